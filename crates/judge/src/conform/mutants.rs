//! Runs the mutants of an algorithm as if they were implementations.
//!
//! Example: a test kills the mutant without `p.epoch += 1` if it compares `epoch`, or a later
//! message that contains it.

use super::case::{Answer, Call, Case, Reaction};
use super::oracle::{Coins, Oracle, Rejection};
use crate::outcomes::Part;
use heardof_check::mutants::generate;
use heardof_core::Program;
use heardof_core::ir::Algorithm;
use heardof_explorer::scenario::model::Model;

/// The mutants of the functions that an implementation has.
pub struct Mutants(Vec<Mutant>);

/// Why a suite does not kill a mutant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Survival {
    /// It differs in a step, but no run was found in which it gets there: a predicate may exclude
    /// the step, or the mutant makes other allowed choices before it.
    Unreached,
    /// The model allows its result in every step that was searched.
    Alike,
}

pub(super) struct Mutant {
    pub(super) name: String,
    program: Program,
    /// The index of the only round that differs, unless another function does.
    place: Option<usize>,
}

/// Whether a part is compared after a call.
pub(super) type View<'a> = &'a dyn Fn(Call, Part) -> bool;

impl Mutants {
    /// Leaves out those of `coordinator`, because a test names the coordinator.
    pub fn of(algorithm: &Algorithm) -> Mutants {
        let all = generate(algorithm).into_iter();
        let own = all.filter(|mutant| mutant.algorithm.coordinator == algorithm.coordinator);

        let compiled = own.filter_map(|mutant| {
            let rounds = &mutant.algorithm.rounds;
            let changed = (0..rounds.len()).filter(|k| rounds[*k] != algorithm.rounds[*k]);
            let place = if let [only] = Vec::from_iter(changed)[..] { Some(only) } else { None };
            let function = mutant.id.split('/').next().unwrap_or_default();
            let name = format!("{function}: {}", mutant.description);

            // A mutant that is outside the language is no program.
            Some(Mutant { name, program: Program::new(&mutant.algorithm).ok()?, place })
        });
        Mutants(compiled.collect())
    }

    /// How many there are.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Mutant> {
        self.0.iter()
    }
}

impl Mutant {
    /// Whether `case` has a round that may execute the mistake.
    pub(super) fn is_called_in(&self, algorithm: &Algorithm, case: &Case) -> bool {
        let mut places = case.script.steps.iter().map(|step| step.round % algorithm.rounds.len());
        self.place.is_none_or(|own| places.any(|place| place == own))
    }

    /// Whether it panics in `case`, or reports something that the model does not allow.
    pub(super) fn fails(
        &self,
        model: &Model<'_>,
        case: &Case,
        view: View<'_>,
        coins: Coins,
    ) -> bool {
        let Case { script, expected } = case;
        let parts = |call| script.parts(model.algorithm(), call).filter(move |it| view(call, *it));
        let mut reactions = vec![];

        for (result, (_, expected)) in script.play(&self.program).zip(expected) {
            let Ok((call, reaction)) = result else { return true };
            let differs = parts(call).any(|part| reaction.value(part) != expected.value(part));
            reactions.push((call, reaction));

            // If other choices explain it, the later mailboxes belong to another run.
            if differs {
                let mut oracle = Oracle::new(model, script, coins);
                let accept = |(call, reaction): &(Call, Reaction)| {
                    let values = parts(*call).map(|part| (part, reaction.value(part).clone()));
                    oracle.accept(script, *call, &Answer::from_iter(values))
                };
                return matches!(reactions.iter().try_for_each(accept), Err(Rejection::Differs(_)));
            }
        }
        false
    }
}
