//! The handle as a program uses it, with replicas in one process; whole logs in virtual time.

mod cluster;
mod commands;
mod divergence;
mod idle;
mod log;
mod members;
mod sharing;
mod versions;
mod volatile;
mod world;
