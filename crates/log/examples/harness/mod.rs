//! What replicas for side-by-side benchmarks of replication libraries share: the command line, the
//! requests, the state.
//!
//! `--id 1 --peers a,b,c --clients a,b,c`; ids begin with 1. A request is
//! `length 4 │ id 8 │ payload`, its answer the id, once the command is decided and applied. The id
//! 2^64 − 1 asks whether the replica leads, 2^64 − 3 for a digest of its state.
//!
//! With `--structs`, each payload becomes an [`Operation`]. `--slow-timers` is for valgrind.

mod state;

pub use state::{Fold, Operation};

use heardof_log::Config;
use std::time::Duration;

pub const ASK_LEADER: u64 = u64::MAX;
pub const NOT_LEADER: u64 = u64::MAX - 1;
pub const ASK_DIGEST: u64 = u64::MAX - 2;

/// Takes the next request from the bytes, if it is whole.
#[inline]
pub fn request<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (head, rest) = bytes.split_first_chunk::<4>()?;
    let (request, rest) = rest.split_at_checked(u32::from_le_bytes(*head) as usize)?;
    *bytes = rest;
    Some(request)
}

pub fn has_flag(flag: &str) -> bool {
    std::env::args().any(|word| word == flag)
}

/// The length of a timer in this run.
pub fn timer(normal: Duration) -> Duration {
    normal * if has_flag("--slow-timers") { 20 } else { 1 }
}

pub fn config() -> Result<Config, Box<dyn std::error::Error>> {
    let words: Vec<String> = std::env::args().collect();
    let after = |name: &str| {
        words.iter().skip_while(|word| *word != name).nth(1).ok_or(format!("{name} is missing"))
    };
    let storage = if after("--mode").is_ok_and(|mode| mode == "fsync") {
        Some(after("--dir")?.into())
    } else {
        None
    };
    let me = after("--id")?.parse::<usize>()?.checked_sub(1).ok_or("--id: expected 1 or more")?;
    let config = Config::parse(me, after("--peers")?, after("--clients")?)?;
    Ok(Config { storage, timeout: timer(config.timeout), ..config })
}
