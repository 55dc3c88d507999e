//! The handle as a program uses it, with replicas in one process.

mod backup;
mod cluster;
mod commands;
mod divergence;
mod idle;
mod limits;
mod members;
mod monitoring;
mod operations;
mod requests;
mod sharing;
mod subscriptions;
mod versions;
mod volatile;
