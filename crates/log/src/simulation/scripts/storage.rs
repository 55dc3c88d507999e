//! Scripts about storage.
