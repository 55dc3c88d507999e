//! Scripts about routes.
