//! Scripts about stalls.
