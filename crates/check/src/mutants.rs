//! Mutants: an algorithm with one small mistake, and the matrix of which mistakes the checker
//! finds.
//!
//! Mutants test whether a specification rejects wrong algorithms. [`generate`] applies every
//! mutation operator to `init`, `halted`, `coordinator`, `send` and `update` (and the helpers they
//! call), never to the specification; [`run_matrix`] runs a judge (such as [`judge_goals`]) on each
//! mutant at each number of processes; [`Reasons`] explains why the survivors are not mistakes.
//!
//! Worked example: in One-Third Rule's `if 3 * mailbox.len() > 2 * ctx.n() && ..` the operator
//! `threshold` makes two thirds a half. The mutant is called
//! `Exchange.update/threshold#1: 2/3 to 1/2` (the first threshold of that function, counted as it
//! is read), is described as "the threshold goes from 2/3 to 1/2: 44:12:
//! `3 * mailbox.len() > 2 * ctx.n()` → `2 * mailbox.len() > ctx.n()`", and violates agreement from
//! n = 7 on.
//!
//! Ids are stable: they name the function, the operator and the ordinal of the node it applies to,
//! so a change elsewhere in the file does not affect them. Two comparisons changed in the same way
//! form a separate mutant (`threshold#1+#2: 2/3 to 1/2`), because such a mistake is usually made in
//! both places at once.

mod goals;

pub use goals::{default_every_n, default_sizes, goal_options, judge_goals};
pub use heardof_mutate::{
    Judgement, Kill, KillKind, Matrix, MatrixOptions, Mutant, Reasons, ReasonsError, Row,
    Survivors, generate, run_matrix, surface, with_references,
};
