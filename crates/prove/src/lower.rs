//! From an algorithm to its verification conditions.
//!
//! [`lower`] reads the typed program of an [`Algorithm`] and writes a [`Problem`]: a condition for
//! every claim of the specification, over symbols named after the algorithm's fields. `symbols`
//! turns sorts into symbols. `eval` turns expressions into terms, with `patterns`, `operators`, and
//! `builtins` for the operations of the table. `rounds` makes the relation of a round.
//! `conditions`, `liveness`, `ranks`, `halted` and `duties` put hypotheses and goals together.
//!
//! Worked example: One-Third Rule's `inductive/Exchange/locked` assumes the invariants over `x`,
//! `has_decision`, `decision`, the relation
//!
//! ```text
//! ∀i. if 2·n < 3·|HO(i)| then (if 2·n < 3·|{j | j ∈ HO(i) ∧ most_often(i) = x(j)}| then has_decision'(i) ∧ decision'(i) = most_often(i)
//!     else ..) ∧ x'(i) = most_often(i) else x'(i) = x(i) ∧ ..
//! ```
//!
//! and the axiom of `most_often`, and concludes the invariant `locked` over the primed symbols. (A
//! prime is written `_` in names.)
//!
//! # Conditions
//!
//! [`Topic`](crate::name::Topic) lists them. `conditions` makes those about invariants, lemmas and
//! properties, and `duties` those about panics and `ready`. A condition of a round assumes the lemmas
//! above its goal. A goal that is a conjunction becomes a condition for each conjunct.
//!
//! # What is abstracted, and why it is sound
//!
//! * A coordinator that rotates is *some* function `coord` of the phase: what is proved holds for
//!   every function, so for the real one.
//! * Values are integers; where only their order and equality is used, whatever holds of all
//!   integers holds of what the program has. Where the algorithm calculates with them, they are in
//!   the range of their word: see `words`.
//! * An element of a type parameter that is a join-semilattice is a value with an order of its own:
//!   see `lattice`.
//! * Where an option is none, the symbol of its value stands for anything. So does an entry outside
//!   of a sequence or map.
//! * A collection is a few functions with its places or keys as further arguments: see `value`.
//!   That it is finite is used only to choose from it and to count it. A collection inside a key is
//!   represented by a code: see `nested`.
//! * An operation without a formula is *some* function that obeys its laws: see `uninterpreted`.
//! * `exists_value` ranges over the values that occur in a state, in hypotheses and goals alike;
//!   see `system`.
//! * The object of a generic algorithm is *some* function of numbers: see `heardof_ir::objects`.
//! * Ties of `pick` and `max_by_key` are resolved by the adversary, and so is each call of
//!   `choose_from`.
//! * Late messages and restarts are requests of an extended algorithm: see `adversary`.
//! * Numbers of 64 bits are unbounded. Those that grow slowly fit for the sizes that the verdict
//!   states. Those that may be forged or grow fast have conditions: see `ranges`.
//!
//! # Fail closed
//!
//! A construct that cannot be translated is an error with its position. An error in a goal or in a
//! round puts the conditions that need it into [`Problem::uncovered`]. A hypothesis without formula
//! is left out and is listed there as well: what is proved without it holds, and a counterexample
//! shows nothing ([`Condition::missing`](crate::condition::Condition::missing)). Conditions that
//! rest on each other cover nothing: see `dependencies`.
//!
//! # Limits
//!
//! One evaluation is limited in its steps and its depth, and in the size of each value (`bounds`);
//! exceeding these is an error like any other. The lowering as a whole runs under [`crate::limit`].
//! When that stops it, the conditions of the completed passes remain, and no claim is covered.

mod adversary;
mod arithmetic;
mod bits;
mod blocking;
mod bounds;
mod builtins;
mod codes;
mod components;
mod conditions;
mod coverage;
mod dependencies;
mod duties;
mod eval;
mod faults;
mod halted;
pub(crate) mod indices;
mod iterators;
mod lattice;
mod listed;
pub(crate) mod liveness;
mod loops;
mod mailbox;
mod maps;
mod members;
mod nested;
mod occurs;
pub mod open;
mod operators;
mod options;
mod panics;
mod patterns;
mod ranges;
mod ranks;
pub(crate) mod record;
mod requests;
pub(crate) mod reserved;
mod roles;
mod rotations;
mod rounds;
mod sequences;
mod sets;
mod signatures;
mod simplify;
mod sources;
mod substitute;
mod summaries;
pub(crate) mod sums;
mod symbols;
mod system;
mod uninterpreted;
mod value;
mod words;
mod world;

pub use coverage::NO_ORDER;
pub use duties::is_asked;
pub use sources::Revision;

use crate::condition::{Problem, Uncovered};
use crate::effort::SLACK;
use crate::limit::{self, Limits};
use crate::requirement::{Coverage, Requirements, Subject};
use crate::term::Terms;
use crate::ways::Ways;
use conditions::Assembly;
use heardof_core::Machine;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::lacks_choices;
use heardof_core::ir::sorts::SortError;
use heardof_core::typed::Typed;
use record::Record;
use std::sync::Arc;
use std::time::Duration;
pub(crate) use world::requests;
use world::{Encoding, World};

/// The limits of one lowering. Every attempt at a proof copies the terms, so they get only a small
/// part of the memory.
const LIMITS: Limits = Limits::memory(64 << 20).and_steps(200_000_000);
/// A shorter timeout is meant for the solver, and would make the set of conditions depend on the
/// machine's load.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// The verification conditions of an algorithm, and the requirements that they establish.
#[derive(Clone, Debug)]
pub struct Lowering {
    /// The conditions.
    pub problem: Problem,
    /// The marked functions of the specification.
    pub requirements: Requirements,
    /// What the formulas stand for, for [`cross_check`](crate::crosscheck::cross_check).
    pub(crate) record: Record,
}

/// Lowers an algorithm whose sorts are inferred, as [`describe`](heardof_core::describe()) gives it.
/// If it declares late messages or restarts, pass its
/// [extension](heardof_core::ir::adversary::extended); otherwise nothing is covered. `timeout` is
/// time on an idle machine, as in [`crate::effort`].
pub fn lower(algorithm: &Algorithm, timeout: Duration) -> Lowering {
    lower_program(algorithm, Typed::new(algorithm).map(Arc::new), timeout, Revision::Current)
}

/// Lowers the typed program that `machine` already has, to the formulas of `revision`.
pub fn lower_machine(machine: &dyn Machine, timeout: Duration, revision: Revision) -> Lowering {
    lower_program(machine.algorithm(), machine.typed_program(), timeout, revision)
}

fn lower_program(
    algorithm: &Algorithm,
    typed: Result<Arc<Typed>, SortError>,
    timeout: Duration,
    revision: Revision,
) -> Lowering {
    let limits = LIMITS.and_time(timeout.max(MIN_TIMEOUT).saturating_mul(SLACK));
    let assembled = typed
        .map_err(|error| error.to_string())
        .and_then(|typed| assemble(&typed, limits, revision));
    let ((problem, coverage), record) = assembled.unwrap_or_else(|reason| {
        let gap = Uncovered { name: Uncovered::EVERYTHING.into(), reason };
        let problem = Problem {
            terms: Terms::new(),
            conditions: vec![],
            assumed: vec![],
            uncovered: vec![gap.clone()],
            ways: Ways::new(),
        };
        (
            (problem, Coverage { gaps: vec![(Subject::Algorithm, gap)], ..Coverage::default() }),
            Record::default(),
        )
    });
    Lowering { requirements: Requirements::new(algorithm, &problem, &coverage), problem, record }
}

/// The error says why the algorithm has no symbols.
fn assemble(
    typed: &Typed,
    limits: Limits,
    revision: Revision,
) -> Result<((Problem, Coverage), Record), String> {
    let assembly = in_revision(typed, limits, revision)?;
    let record = assembly.world.record();
    Ok((assembly.finish(), record))
}

fn start(typed: &Typed, encoding: Encoding, revision: Revision) -> Assembly<'_> {
    let lattices = lattice::lattices(&typed.source);
    let mut world = World::new(typed, lattices, words::matter(typed), encoding);
    world.sources.revision = revision;
    Assembly::new(world)
}

fn with_conditions(typed: &Typed, limits: Limits) -> Result<Assembly<'_>, String> {
    in_revision(typed, limits, Revision::Current)
}

/// The conditions, in the extended encoding only if that closes a gap.
fn in_revision(typed: &Typed, limits: Limits, revision: Revision) -> Result<Assembly<'_>, String> {
    if lacks_choices(&typed.source) {
        return Err("the formulas would leave out its late messages or restarts".into());
    }

    let basic = run_passes(typed, limits, Encoding::Basic, revision, PASSES)?;
    let gaps = &basic.coverage.gaps;
    if gaps.last().is_none_or(|(_, gap)| gap.is_interruption()) {
        return Ok(basic);
    }

    let extended = run_passes(typed, limits, Encoding::Extended, revision, PASSES)?;
    Ok(if extended.coverage.gaps == *gaps { basic } else { extended })
}

/// The conditions of the basic encoding, if that covers only a part of the algorithm. Stored
/// certificates may prove these instead of those of [`lower`].
pub fn superseded(machine: &dyn Machine) -> Option<Problem> {
    let typed = machine.typed_program().ok()?;
    let (problem, _) =
        run_passes(&typed, LIMITS, Encoding::Basic, Revision::Of013, PASSES).ok()?.finish();
    (!problem.uncovered.is_empty()).then_some(problem)
}

/// Adds conditions, or gaps.
type Pass = fn(&mut Assembly<'_>);

const PASSES: &[Pass] = &[
    |all| all.component_assumptions(),
    |all| all.component_liveness(),
    |all| all.initial(),
    |all| all.inductive(),
    |all| all.properties(),
    |all| all.liveness(),
    |all| all.halted(),
    |all| all.component_inputs(),
    |all| all.defined(),
    |all| all.defined_limits(),
    |all| all.enforced(),
    |all| all.coordinated(),
    |all| all.good_rounds_end(),
    |all| all.without_formula(),
    |all| all.without_condition(),
    |all| all.loop_steps(),
    |all| all.count_indices(),
    |all| all.check_dependencies(),
];

fn run_passes<'a>(
    typed: &'a Typed,
    limits: Limits,
    encoding: Encoding,
    revision: Revision,
    passes: &[Pass],
) -> Result<Assembly<'a>, String> {
    let mut assembly = limit::within(limits, || start(typed, encoding, revision))
        .map_err(|exceeded| exceeded.to_string())?;
    let mut completed = 0;
    let finished = limit::within(limits, || {
        match faults::of(&mut assembly.world) {
            Ok(faults) => assembly.world.faults = faults,
            Err(trouble) => {
                return assembly.gap_at(
                    Subject::Algorithm,
                    Uncovered::EVERYTHING,
                    "faults",
                    &trouble,
                );
            }
        }
        for pass in passes {
            pass(&mut assembly);
            completed = assembly.conditions.len();
        }
    });
    if let Err(exceeded) = finished {
        // An interrupted pass may leave auxiliary conditions behind that the specification does not
        // demand.
        assembly.conditions.truncate(completed);
        assembly.gap(
            Subject::Algorithm,
            Uncovered::REST,
            &format!("{exceeded} while the algorithm was translated to formulas"),
        );
    }
    Ok(assembly)
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::ir::components::with_contracts;
    use std::path::Path;

    /// The position of `component_inputs` in [`PASSES`].
    const INPUTS: usize = 7;

    /// Without that pass, `input` and `update` of the component are defined if the other is.
    #[test]
    fn the_check_of_dependencies_alone_stops_a_circular_proof() {
        let file = Path::new("../../testdata/verdicts/component_input_circle.rs");
        let reading = heardof_reader::read(file, &|path| std::fs::read(path), "").unwrap();
        let outer = reading.algorithms.iter().find(|read| read.algorithm.name == "outer").unwrap();
        let typed = Typed::new(&with_contracts(&outer.algorithm).unwrap()).unwrap();
        let gaps = |passes: &[Pass]| {
            let (problem, _) =
                run_passes(&typed, LIMITS, Encoding::Basic, Revision::Current, passes)
                    .unwrap()
                    .finish();
            Vec::from_iter(problem.uncovered.iter().map(Uncovered::to_string)).join("\n")
        };

        assert_eq!(gaps(PASSES), "");
        let gaps = gaps(&[&PASSES[..INPUTS], &PASSES[INPUTS + 1..]].concat());
        for part in ["would be circular", "update:sub@", "input_stays"] {
            assert!(gaps.contains(part), "{gaps}");
        }
    }
}
