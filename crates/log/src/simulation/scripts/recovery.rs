//! Scripts about recovery.
