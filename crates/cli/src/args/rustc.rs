//! The flags for the comparison with the compiled file, as in `prove paxos.rs --rustc`.

use clap::Args as Arguments;

/// Whether a file is cross-checked with rustc.
#[derive(Arguments, Clone, Copy, Debug)]
pub(crate) struct Rustc {
    /// Demands the comparison of a file with its compiled code: exits with 2 if it cannot be made,
    /// for example without a Rust toolchain [default: before a success, a file is compiled and its
    /// functions are run, if there is a toolchain]
    #[arg(long)]
    pub rustc: bool,
    /// Skips that comparison: nothing is compiled
    #[arg(long, conflicts_with = "rustc")]
    pub no_rustc: bool,
}
