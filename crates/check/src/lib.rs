//! Explicit-state checking of Heard-Of algorithms for small n. This crate is internal, and has no
//! stable API.
//!
//! * [`run`]: `check`, all sizes, parameters and initial configurations; [`options`]: what to
//!   check, and what is refused
//! * [`search()`]: a check that chooses its own bounds; `work`: its budget
//! * [`run::onward`]: a search that starts in a given state
//! * [`requirement`]: the result for each marked function; [`scope`]: the bounds of that result;
//!   [`limits`]: time, memory and the size of enumerations
//! * `domain`: the values that are tried; [`cuts`]: the domains that were not covered completely
//! * `text`, `formula`, `atoms`, `predicate`, `quorums`, `phase_order`: static analysis of
//!   symmetry, formulas, predicates, thresholds and stored phases
//! * `step`, `joint`: one round of the whole system, as a product of the distinct outcomes of its
//!   processes
//! * [`induction()`]: every state that satisfies the invariants, reachable or not, through one round
//! * [`fault`]: what may be heard instead of what was sent
//! * `explore`, `live`: everything reachable; leads-to under good phases
//! * `diagram`: the same safety on sets of states, where that is faster
//! * `guided`: samples of runs beyond the exhaustive bounds
//! * `survey`: the steps of single processes, for the test suites of `conform`
//! * [`sift()`]: which of many invariants reachable states violate
//! * [`counterexample`]: runs that a person can follow and a machine can replay
//! * [`mutants`]: mutations of an algorithm, and the matrix of what kills them
//!
//! A check covers only the bounds that it reports: it is not a proof.

mod atoms;
pub mod coordinators;
pub mod counterexample;
pub mod cuts;
mod diagram;
mod domain;
mod ending;
mod error;
mod explore;
pub mod fault;
mod footprint;
mod formula;
mod guided;
mod hash;
mod induct;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
mod inline;
mod inputs;
mod joint;
mod judge;
pub mod limits;
mod live;
pub mod mutants;
mod note;
mod numbered;
mod operations;
pub mod options;
mod partial;
mod phase_order;
mod predicate;
mod quorums;
mod random;
mod remainders;
pub mod requirement;
mod roles;
pub mod run;
pub mod scope;
pub mod sift;
mod step;
mod survey;
mod symmetry;
mod text;
mod violation;
mod waiting;
mod work;

pub use counterexample::{Counterexample, ReplayError};
pub use induct::{InductionFigures, InductionReport, assess_induction, induction};
pub use limits::{Interrupt, Limit};
pub use note::Note;
pub use options::{CheckError, Options, Values};
pub use requirement::{Assessment, Requirement, Status};
pub use roles::differ_in_order;
pub use run::search::{Search, Searched, search};
pub use run::{Figures, Monitor, Progress, Report, assess, check, least_room};
pub use sift::{Sifted, sift};
pub use violation::{Violation, ViolationKind};
