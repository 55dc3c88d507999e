//! Replays the recordings that the service writes while it has the data of an earlier version:
//! `cargo run --release --features tools --bin kv-tools -- replay data/p?.trace`.

use heardof_algorithms::{Raft, StableLog};
use heardof_runtime::Batch;

// A replay does not look inside the commands, so their type does not matter.
heardof::cli!(StableLog<Batch<()>>, Raft<Batch<()>>);
