//! Scripts about clocks.
