//! Runtimes on loopback.
