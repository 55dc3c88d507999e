//! The runs of the simulation with algorithms of the catalogue: `run_ordered("raft", 7, true)`.

use super::oracle::Coverage;
use super::storm::run_among;
use crate::{Batches, Ordering};
use heardof_algorithms::{Raft, StableLog};
use std::sync::LazyLock;

/// The names for [`run_ordered`]. With the last, the operator changes among the others.
pub const ORDERINGS: [&str; 4] = ["slots", "raft", "stable_log", "mixed"];

static RAFT: LazyLock<Ordering> = LazyLock::new(Ordering::of::<Raft<Batches>>);
static STABLE_LOG: LazyLock<Ordering> = LazyLock::new(Ordering::of::<StableLog<Batches>>);

/// Like [`run`](super::run), with tiny segments of one of the [`ORDERINGS`].
pub fn run_ordered(ordering: &str, seed: u64, is_traced: bool) -> Coverage {
    let orderings = match ordering {
        "slots" => vec![],
        "raft" => vec![RAFT.clone()],
        "stable_log" => vec![STABLE_LOG.clone()],
        "mixed" => vec![Ordering::slots(), RAFT.clone(), STABLE_LOG.clone()],
        _ => panic!("expected one of {ORDERINGS:?}, found {ordering}"),
    };
    run_among(seed, orderings, is_traced)
}
