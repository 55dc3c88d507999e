//! The tests of the network that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod cluster_file;
#[path = "../../../fuzz/src/cluster_files.rs"]
mod cluster_files;
#[path = "../../../fuzz/src/frames.rs"]
mod frames;
mod fuzzed;
mod garbage;
#[path = "../../../fuzz/src/logs.rs"]
mod logs;
mod refused;
#[path = "../../../fuzz/src/replay.rs"]
mod replay;
mod restarts;
mod sockets;
mod support;
#[path = "../../../fuzz/src/traces.rs"]
mod traces;
