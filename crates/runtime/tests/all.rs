//! Runtimes on loopback.

mod byzantine;
mod instances;
mod log;
mod requests;
mod safeguards;
mod stable_log;
mod support;
