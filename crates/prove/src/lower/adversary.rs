//! The rules about late messages and restarts that an [extended](heardof_core::ir::adversary)
//! algorithm cannot state itself: the limits on restarts, and calm rounds.
//!
//! Example: with `#[restart_limit] fn few`, every condition that assumes a round also assumes
//! `restart limit few` of the state after it.

use super::conditions::{Assembly, Draft, When};
use super::dependencies::{Basis, Conclusion};
use super::duties::Caller;
use super::eval::trouble;
use super::symbols::Symbols;
use super::world::Lowered;
use crate::origin::Origin;
use crate::requirement::Subject;
use crate::term::{Sort, Term};
use heardof_core::ir::Pos;

impl Assembly<'_> {
    fn limits(&self) -> Vec<usize> {
        self.algorithm.source.restart_limits().map(|(spec, _)| spec).collect()
    }

    /// Assumes the limits of the state after round `k`, executed as step `step`.
    pub(super) fn assume_limits(&mut self, draft: &mut Draft, k: usize, step: usize) {
        let when = When::At(self.world.after_round(k, step));
        for spec in self.limits() {
            let origin = Origin::RestartLimit(self.name(spec));
            self.assume_spec(draft, origin, Basis::of(Conclusion::Limits(k)), spec, when);
        }
    }

    /// Each limit is defined after every step that the adversary may try. The invariants of that
    /// state are not assumed, because they rest on the limits.
    pub(super) fn defined_limits(&mut self) {
        for spec in self.limits() {
            let name = self.name(spec);
            for (k, round) in self.algorithm.rounds.iter().enumerate() {
                let when = When::At(self.world.after_round(k, 0));
                if let Err(trouble) = self.spec(spec, when) {
                    self.gap_at(Subject::Algorithm, &format!("defined/{name}"), name, &trouble);
                    break;
                }

                let mut draft = self.before(k).concluding(Conclusion::Limits(k));
                if self.assume_unlimited(&mut draft, k, 0, &[]).is_err() {
                    draft.misses(&round.name);
                }
                let obligations = self.obligations(spec, when);
                let place = Caller { round: Some(&round.name), function: name };
                self.owe(Subject::Algorithm, place, &draft, &obligations);
            }
        }
    }

    /// That no request of this step chooses a restart or a late message.
    pub(super) fn calm(&mut self, step: usize) -> Lowered<Term> {
        let request = self.world.chance(step)?.request;
        let Some(Symbols::Option(is_given, choices)) = &request else {
            return trouble(Pos::default(), "the adversary has no choices");
        };

        let terms = &mut self.world.terms;
        let process = terms.variable("i", Sort::Process);
        let i = terms.var(process);
        let is_given = terms.app(*is_given, &[i]);

        // Each choice is a formula over the process and these further variables.
        let mut chosen = vec![];
        if let Some(Symbols::Scalar(restarts)) = choices.part("restart") {
            chosen.push((vec![], terms.app(*restarts, &[i])));
        }
        if let Some(Symbols::Tuple(rounds)) = choices.part("late") {
            let maps = rounds.iter().filter_map(|late| late.contents(terms, &[i]));
            chosen.extend(maps.map(|late| (late.variables.to_vec(), late.present)));
        }

        let mut parts = vec![];
        for (receiver, choice) in chosen {
            let absent = terms.not(choice);
            let body = terms.implies(is_given, absent);
            parts.push(terms.forall(&[vec![process], receiver].concat(), body));
        }
        Ok(terms.and(parts))
    }
}
