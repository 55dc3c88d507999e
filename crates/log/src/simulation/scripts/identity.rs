//! Scripts about identity.
