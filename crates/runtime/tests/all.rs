//! Runtimes on loopback.

mod instances;
mod log;
mod requests;
mod support;
