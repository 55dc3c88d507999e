//! Randomness from the operating system, for example `options.seed = random_seed()`.

/// A number that no other process can predict.
pub fn random_seed() -> u64 {
    getrandom::u64().expect("the operating system has a source of randomness")
}
