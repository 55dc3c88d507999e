//! The handle as a program uses it, with replicas in one process.

mod cluster;
mod commands;
mod divergence;
mod idle;
mod limits;
mod members;
mod monitoring;
mod requests;
mod sharing;
mod subscriptions;
mod versions;
mod volatile;
