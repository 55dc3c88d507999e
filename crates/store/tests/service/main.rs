//! Real replicas in processes of their own, and what their clients see whatever happens.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod access;
mod backup;
mod behind;
#[path = "../../../../fuzz/src/clients.rs"]
mod clients;
mod cluster;
mod commands;
mod deploy;
mod disks;
mod faults;
mod fuzzed;
mod hostile;
mod leaders;
mod limits;
mod memory;
mod monitoring;
mod moves;
mod operate;
mod releases;
#[path = "../../../../fuzz/src/replay.rs"]
mod replay;
mod requests;
mod rescue;
mod soak;
mod upgrade;
