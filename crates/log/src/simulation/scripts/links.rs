//! Scripts about links.
