//! The flags that switch optimisations of the checker off, as in `check raft --no-reduction`.

use clap::Args as Arguments;

/// How a check computes its states.
#[derive(Arguments, Clone, Copy, Debug)]
pub(crate) struct Engine {
    /// Disables symmetry reduction and the sharing of results between states: slower, with the same
    /// verdict
    #[arg(long)]
    pub no_reduction: bool,
    /// Interprets the algorithm instead of running the compiled functions: slower, with the same
    /// verdict
    #[arg(long)]
    pub interpret: bool,
}
