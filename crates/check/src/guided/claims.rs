//! Judges sampled states and steps, and caches each verdict under what its functions read.
//!
//! Example: agreement of committed entries is evaluated once for each combination of logs and commit
//! indices, whatever the terms and the messages are.

use super::digest::Digest;
use super::point::Point;
use crate::error::is_panic;
use crate::footprint::{Footprint, Scope};
use crate::hash::FastMap;
use crate::judge::Judge;
use crate::violation::Breach;
use crate::work::{self, Meter, has_searching_claim, with_excess};
use heardof_core::ir::SpecKind;
use heardof_core::machine::{Interpreted, Machine, Stuck, Subject};
use heardof_core::typed::Typed;
use std::cell::LazyCell;

/// The cache is emptied at so many verdicts.
const MAX_VERDICTS: usize = 1 << 18;

/// The work of an evaluation for each pair of processes.
const WORK_PER_PAIR: u64 = 200;

/// In a long run, a claim that searches costs so many times the work of its closures, because it
/// also copies and sorts long lists.
const SEARCH_FACTOR: u64 = 10;

/// What the runs are judged by, as indices of `specs`.
#[derive(Default)]
pub(crate) struct Due {
    /// For each round of the phase: the claims of the state before it.
    pub(super) before: Vec<Vec<usize>>,
    /// The same for its step.
    pub(super) steps: Vec<Vec<usize>>,
    pub(super) sometimes: Vec<usize>,
    /// See [`has_searching_claim`].
    pub(super) searches: bool,
}

impl Due {
    /// The properties, and unless `goals_only` also the invariants and lemmas.
    pub(crate) fn of(text: &Interpreted, goals_only: bool) -> Due {
        let judge = Judge::new(text);
        let is_wanted = |kind: &SpecKind| {
            *kind == SpecKind::Property || !goals_only && matches!(kind, SpecKind::Invariant(_))
        };

        let rounds = 0..text.algorithm().rounds.len();
        Due {
            before: rounds.clone().map(|k| judge.due(k, is_wanted)).collect(),
            steps: rounds.map(|k| judge.step_properties(k, !goals_only)).collect(),
            sometimes: text.algorithm().sometimes().map(|(spec, _)| spec).collect(),
            searches: has_searching_claim(text),
        }
    }
}

/// Functions of the specification that are due together.
pub(super) struct Claims {
    specs: Vec<(usize, Footprint)>,
    /// The result that is no finding.
    usual: bool,
    /// What the work of their closures is multiplied by.
    factor: u64,
    /// Each function with the states or steps that satisfy it.
    satisfied: FastMap<Digest, ()>,
}

impl Claims {
    pub(super) fn new(typed: &Typed, specs: Vec<usize>, searches: bool) -> Claims {
        let of = |spec: &usize| match &typed.specs[*spec].function.body {
            Ok(body) => Footprint::of(typed, body, &[]),
            Err(_) => Footprint::EVERYTHING,
        };
        let specs = specs.iter().map(|spec| (*spec, of(spec))).collect();
        let factor = if searches { SEARCH_FACTOR } else { 1 };
        Claims { specs, usual: true, factor, satisfied: FastMap::default() }
    }

    /// The claim that a `#[sometimes]` function is false.
    pub(super) fn never(typed: &Typed, spec: usize) -> Claims {
        Claims { usual: false, ..Claims::new(typed, vec![spec], false) }
    }

    /// Whether they read nothing but fields of the current states.
    pub(super) fn are_timeless(&self) -> bool {
        self.specs.iter().all(|(_, footprint)| footprint.scope == Scope::Fields)
    }

    /// The first function that fails on `new`, or on the step to it from `old`.
    ///
    /// # Errors
    /// If one is beyond a limit of the evaluator.
    pub(super) fn breach(
        &mut self,
        (machine, meter): (&dyn Machine, &Meter),
        old: Option<&Point>,
        new: &Point,
    ) -> Result<Option<Breach>, Stuck> {
        if self.satisfied.len() >= MAX_VERDICTS {
            self.satisfied.clear();
        }

        let n = new.locals.len() as u64;
        let systems = LazyCell::new(|| (old.map(Point::system), new.system()));
        for (spec, footprint) in &self.specs {
            meter.spend(work::LOOKUP * n);
            let key = view(new, footprint).and((spec, old.map(|old| view(old, footprint))));
            if self.satisfied.contains_key(&key) {
                continue;
            }

            let (old, new) = &*systems;
            let subject = old.as_ref().map_or(Subject::State(new), |old| Subject::Step(old, new));
            let (verdict, excess) = with_excess(|| machine.holds(*spec, subject));
            meter.spend(self.factor * excess + work::CALL + WORK_PER_PAIR * n * n);
            match verdict {
                Ok(result) if result == self.usual => _ = self.satisfied.insert(key, ()),
                Ok(_) => return Ok(Some(Breach::Claim(*spec))),
                Err(why) if is_panic(&why) => return Ok(Some(Breach::Undefined(*spec, why))),
                Err(why) => return Err(why),
            }
        }
        Ok(None)
    }
}

/// What a function with this footprint sees of `point`.
fn view(point: &Point, Footprint { fields: [fields, _], scope }: &Footprint) -> Digest {
    let time = (*scope != Scope::Fields).then_some((point.depth, point.kernel));
    let start = (*scope == Scope::Everything).then_some(point.start.digest);
    point.locals.iter().fold(Digest::of(&(time, start)), |all, it| all.and(it.view(*fields)))
}
