//! Scripts about requests.
