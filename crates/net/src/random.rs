//! Randomness from the operating system, for example `options.seed = random_seed()`.

use std::hash::{BuildHasher, Hasher, RandomState};

/// A number that no other process can predict. The standard library draws the keys of its hasher
/// from the operating system.
pub fn random_seed() -> u64 {
    RandomState::new().build_hasher().finish()
}
