//! The handle as a program uses it, with replicas in one process.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod backup;
mod cluster;
mod commands;
mod deployments;
mod divergence;
mod fallback;
mod formats;
mod founding;
mod hangs;
mod idle;
mod import;
mod large_state;
mod limits;
#[cfg(unix)]
mod local;
mod members;
mod monitoring;
mod objects;
mod on_disk;
mod operations;
mod orderings;
mod processes;
mod profiles;
mod programs;
mod proofs;
mod reads;
mod recovery;
mod reference;
mod requests;
mod service;
mod sharing;
mod space;
mod subscriptions;
mod timers;
mod transfer;
mod versions;
mod volatile;
