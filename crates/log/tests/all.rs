//! The handle as a program uses it, with replicas in one process.

mod cluster;
mod commands;
mod divergence;
mod idle;
mod limits;
mod members;
mod sharing;
mod versions;
mod volatile;
