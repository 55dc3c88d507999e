//! What comes from outside, fuzzed: coverage-guided, one target for each module here.
//!
//! ```console
//! cargo run -p xtask -- deep --minutes 20 fuzz
//! ```
//!
//! No sanitizer: there is no unsafe code to find anything in. Each target has `run`, which panics
//! where something is wrong, and `seeds`, with which it begins. The seeds and whatever was found
//! lie in `corpus/`, and every one of them is run by the ordinary tests
//! (`crates/net/tests/fuzzed.rs`, `crates/store/tests/service/fuzzed.rs`).

pub mod clients;
pub mod cluster_files;
pub mod frames;
pub mod logs;
pub mod traces;

/// The fuzzer takes any panic for a crash. One of an algorithm is not: the node stops its instance,
/// and says so.
pub fn let_algorithms_panic() {
    let crash = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        if !info.location().is_some_and(|at| at.file().contains("algorithms/")) {
            crash(info);
        }
    }));
}
