//! What replicas for side-by-side benchmarks of replication libraries share: the command line, the
//! requests, the state.
//!
//! `--id 1 --peers a,b,c --clients a,b,c`; ids begin with 1. A request is
//! `length 4 │ id 8 │ payload`, its answer the id, once the command is decided and applied. The id
//! 2^64 − 1 asks whether the replica leads, 2^64 − 3 for a digest of its state.

use heardof_log::Config;
use serde::{Deserialize, Serialize};

pub const ASK_LEADER: u64 = u64::MAX;
pub const NOT_LEADER: u64 = u64::MAX - 1;
pub const ASK_DIGEST: u64 = u64::MAX - 2;

/// Counts and folds commands.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Fold {
    pub count: u64,
    pub fold: u64,
}

impl Fold {
    #[inline]
    pub fn add(&mut self, payload: &[u8]) {
        self.count += 1;
        let mut h = self.fold ^ payload.len() as u64;
        let chunks = payload.chunks_exact(8);
        let rest = chunks.remainder();
        for c in chunks {
            h = (h ^ u64::from_le_bytes(c.try_into().expect("eight bytes")))
                .wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            h = (h ^ u64::from_le_bytes(word)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        self.fold = h;
    }
}

/// Takes the next request from the bytes, if it is whole.
#[inline]
pub fn request<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (head, rest) = bytes.split_first_chunk::<4>()?;
    let (request, rest) = rest.split_at_checked(u32::from_le_bytes(*head) as usize)?;
    *bytes = rest;
    Some(request)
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
    Ok(Config { storage, ..Config::parse(me, after("--peers")?, after("--clients")?)? })
}
