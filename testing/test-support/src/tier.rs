//! How often a slow test repeats: a sample in CI, and all of it in the deep tier.
//!
//! For example, `0..by_tier(25, 100)` are the seeds of a simulation.

/// Returns `deep` if `HEARDOF_DEEP` is set, as in `cargo run -p xtask -- deep repetitions`, and
/// otherwise `sample`.
#[must_use]
pub fn by_tier<T>(sample: T, deep: T) -> T {
    if std::env::var_os("HEARDOF_DEEP").is_some() { deep } else { sample }
}

/// The number in the environment variable `name`, with which a contributor lengthens a test.
///
/// # Panics
/// If the variable is set to something else.
#[must_use]
pub fn setting(name: &str, default: usize) -> usize {
    std::env::var(name)
        .map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name} is a number")))
}
