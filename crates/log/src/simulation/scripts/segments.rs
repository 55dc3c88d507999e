//! Scripts about segments.
