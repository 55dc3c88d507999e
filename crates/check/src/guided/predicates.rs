//! Decides the `#[safety]` predicates on a proposed round, and fits single turns to them.
//!
//! Example: if every process must hear a majority, a turn that hears only itself gets further senders
//! until it has one.

use super::digest::Digest;
use super::point::Point;
use super::turn::{Hearing, Turn};
use crate::fault::subsets;
use crate::hash::{FastMap, members};
use crate::options::CheckError;
use crate::predicate::{Rule, View, set_of};
use crate::random::Random;
use crate::step::Setting;
use crate::work::{self, Meter, with_excess};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::{Pid, Program};

/// The cache is emptied at so many verdicts.
const MAX_VERDICTS: usize = 1 << 16;

pub(super) struct Predicates<'a> {
    setting: Setting<'a>,
    meter: &'a Meter,
    /// Indices of `specs`.
    specs: Vec<usize>,
    /// Their decomposition. It only guides the proposals.
    rule: Rule,
    /// The verdicts of the conditions on single processes.
    verdicts: FastMap<Digest, bool>,
}

impl<'a> Predicates<'a> {
    /// `None` if the algorithm has none.
    pub(super) fn new(
        program: &Program,
        setting: Setting<'a>,
        meter: &'a Meter,
    ) -> Result<Option<Self>, CheckError> {
        let all = &setting.machine.algorithm().specs;
        let specs = Vec::from_iter((0..all.len()).filter(|k| all[*k].kind == SpecKind::Safety));
        if specs.is_empty() {
            return Ok(None);
        }

        let rule = Rule::of(program, specs.iter().map(|k| &program.typed().specs[*k]))?;
        Ok(Some(Predicates { setting, meter, specs, rule, verdicts: FastMap::default() }))
    }

    /// Whether all processes must hear the same set.
    pub(super) fn are_uniform(&self) -> bool {
        self.rule.uniform
    }

    /// Whether they hold, as they are written. One that panics does not.
    pub(super) fn admit(&self, at: &Point, chosen: &[Turn]) -> bool {
        let Setting { machine, n, .. } = self.setting;
        let sets = heard_of(at, |p| Some(chosen[p].hearing(at.active())));
        let system = at.system();

        self.specs.iter().all(|spec| {
            let subject = match machine.algorithm().specs[*spec].speaks {
                Speaks::StateHeard => Subject::StateHeard(&system, &sets),
                _ => Subject::Heard(&sets),
            };
            let (verdict, excess) = with_excess(|| machine.holds(*spec, subject));
            self.meter.spend(excess + work::CALL + work::COMBINATION * (n * n) as u64);
            verdict == Ok(true)
        })
    }

    /// A hearing near the `wanted` one that satisfies the conditions on `p` alone; `None` if there
    /// is none.
    pub(super) fn nearest(
        &mut self,
        at: &Point,
        (p, wanted): (Pid, Hearing),
        random: &mut Random,
    ) -> Option<Hearing> {
        if self.admit_alone(at, p, wanted) {
            return Some(wanted);
        }

        // Most predicates ask for enough messages that arrive as they were sent.
        let active = at.active();
        let mut hearing = Hearing { safe: wanted.heard & active, ..wanted };
        while !self.admit_alone(at, p, hearing) {
            let sender = random.subset(active & !hearing.heard, 1);
            if sender == 0 {
                return self.any(at, (p, wanted), random);
            }
            hearing.heard |= sender;
            hearing.safe |= sender;
        }
        Some(hearing)
    }

    /// Tries all heard-of sets and coins, those with few changes to a random set first.
    fn any(
        &mut self,
        at: &Point,
        (p, wanted): (Pid, Hearing),
        random: &mut Random,
    ) -> Option<Hearing> {
        let speaking = at.active() | at.start.byzantine;
        let first =
            if random.one_in(2) { wanted.heard } else { random.below(1 << self.setting.n) as u64 };
        let coins = [wanted.coin, !wanted.coin].into_iter().take(1 + usize::from(self.rule.coins));

        let sets = subsets(speaking).map(|changed| (first ^ changed) & speaking);
        let with_coins = |heard| {
            coins.clone().map(move |coin| Hearing { heard, safe: heard & at.active(), coin })
        };
        sets.flat_map(with_coins).find(|hearing| self.admit_alone(at, p, *hearing))
    }

    fn admit_alone(&mut self, at: &Point, p: Pid, hearing: Hearing) -> bool {
        let Predicates { setting, meter, rule, verdicts, .. } = self;
        let hearing = Hearing { coin: hearing.coin && rule.coins, ..hearing };
        let mut key = Digest::of(&(p, hearing, at.depth, at.kernel, at.active()));
        if rule.reads_state {
            key =
                at.locals.iter().fold(key.and(at.start.digest), |key, local| key.and(local.digest));
        }

        if verdicts.len() >= MAX_VERDICTS {
            verdicts.clear();
        }
        meter.spend(2 * work::LOOKUP);
        *verdicts.entry(key).or_insert_with(|| {
            meter.spend(work::CALL + work::FRAGMENT * rule.conditions_on_one());
            let sets = heard_of(at, |q| (q == p.index()).then_some(hearing));
            let system = rule.reads_state.then(|| at.system());
            let view = View { system: system.as_ref(), heard: &sets };
            let holds = |of_state| rule.admits_one(setting.text, view, p, of_state) == Ok(true);
            holds(false) && holds(true)
        })
    }
}

/// The sets of the round after `at`. An active process without a hearing hears nothing.
fn heard_of(at: &Point, hearing: impl Fn(usize) -> Option<Hearing>) -> HeardOfData {
    let mut all = vec![Hearing::default(); at.locals.len()];
    for p in members(at.active()) {
        all[p] = hearing(p).unwrap_or_default();
    }

    HeardOfData {
        heard: all.iter().map(|it| set_of(it.heard)).collect(),
        safe: all.iter().map(|it| set_of(it.safe)).collect(),
        coins: all.iter().map(|it| it.coin).collect(),
        active: set_of(at.active()),
        byzantine: at.start.system.byzantine.clone(),
        round: at.depth,
        kernel_before: set_of(at.kernel),
        parameters: at.start.system.parameters.clone(),
    }
}
