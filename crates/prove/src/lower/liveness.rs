//! The ladder of stages: good phases lead to each stage, and every phase preserves it.
//!
//! The checker takes a good phase from a boundary at stage k − 1 and looks at the waypoints of
//! stage k on the way and at the progress predicates of stage k at its end; and any phase from a
//! boundary at stage k to its end. The conditions say the same with copies of the state, one for
//! each round, from one waypoint to the next: what was known at the last waypoint, the relations of
//! the rounds since then with their predicates, and the invariants at the boundaries between them.
//! A stage is kept over a whole phase; in the middle of it the progress predicate need not hold.
//! Where it does, the condition follows from one of each round ([`Condition::steps`]), which are
//! easier to prove.
//!
//! The phases that must keep a stage satisfy the `eventually_always` predicates. If there are no
//! others, good phases follow each other directly, and no stage has to be kept. Then the stages may
//! be left out if [`CONSECUTIVE_PHASES`] good phases suffice.
//!
//! A termination with a rank need not follow from the last stage: see `ranks`.
//!
//! Worked example: two-phase commit has a waypoint before Outcome, so stage 1 is Prepare and Votes
//! in one condition (`liveness/1/Votes/manager_decided`) and Outcome in another
//! (`liveness/1/Outcome/all_decided`).

use super::conditions::{Assembly, Draft, When, after};
use super::world::{Lowered, Place};
use crate::condition::{Condition, ConditionKind};
use crate::name::Topic;
use crate::origin::Origin;
use crate::ranking::{Ranking, has_rank, recurring_stages};
use crate::requirement::{Subject, claims};
use heardof_core::ir::{EVENTUALLY_ALWAYS, SpecKind};
use std::collections::BTreeSet;

/// How many good phases in a row must reach termination if there are no stages: one to recover from
/// bad phases, and one to finish.
pub(crate) const CONSECUTIVE_PHASES: usize = 2;

impl Assembly<'_> {
    /// The progress predicates of a stage at the end of a phase.
    pub(super) fn at_end(&self, stage: usize) -> Vec<usize> {
        self.of_kind(|kind| matches!(kind, SpecKind::Progress { stage: s, before } if *s == stage && before.is_empty()))
    }
    /// Its waypoints before round `k`.
    pub(super) fn waypoints(&self, stage: usize, k: usize) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        self.of_kind(|kind| matches!(kind, SpecKind::Progress { stage: s, before } if *s == stage && before.contains(name)))
    }
    /// The predicates of a good phase of a stage that speak of round `k`.
    pub(super) fn good(&self, stage: usize, k: usize) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        self.of_kind(|kind| kind.constrains(stage, name))
    }

    /// The stages that have a progress predicate. Stages are numbered from 1.
    pub(super) fn stages(&self) -> BTreeSet<usize> {
        let stages = self.algorithm.specs.iter().filter_map(|s| match s.kind {
            SpecKind::Progress { stage, .. } if stage > 0 => Some(stage),
            _ => None,
        });
        stages.collect()
    }

    /// The stages whose good phases the proof of termination assumes.
    pub(super) fn good_stages(&self) -> BTreeSet<usize> {
        let (mut stages, terminates) = (self.stages(), !self.of_kind(SpecKind::is_goal).is_empty());
        if has_rank(&self.algorithm.source) {
            stages.extend(recurring_stages(&self.algorithm.source));
        }
        let needs_no_stages =
            self.algorithm.source.has_consecutive_good_phases() || !self.terminating().is_empty();
        if stages.is_empty() && terminates && needs_no_stages {
            BTreeSet::from([1])
        } else {
            stages
        }
    }

    /// All conditions of the ladder.
    pub(super) fn liveness(&mut self) {
        let stages = self.stages();
        let last = stages.last().copied().unwrap_or(0);
        let consecutive = self.algorithm.source.has_consecutive_good_phases();
        for stage in stages {
            self.climb(stage);
            if !consecutive {
                self.stays(stage);
            }
        }
        let source = &self.algorithm.source;
        for spec in self
            .of_kind(SpecKind::is_goal)
            .into_iter()
            .filter(|spec| claims(source, &source.specs[*spec]))
        {
            let name = self.name(spec);
            if let Some(ranking) = Ranking::of(self.algorithm, spec) {
                self.ranked(&ranking);
                continue;
            }
            if !self.terminating().is_empty() {
                self.after_components(spec);
                continue;
            }
            if last == 0 && consecutive {
                self.after_consecutive_phases(spec);
                continue;
            }
            if last == 0 {
                let why = match source.has_fairness() {
                    true => format!("it has no rank; add a `#[rank({name})]`"),
                    false => {
                        "no stage of progress implies it; add a `#[progress(stage = 1)]`".into()
                    }
                };
                self.gap(
                    Subject::Spec(spec),
                    &Topic::Termination { claim: name }.to_string(),
                    &why,
                );
                continue;
            }
            let mut draft = self.before(0);
            self.assume_specs(&mut draft, Origin::Progress, &self.at_end(last), Place::HERE);
            let goal = self.spec(spec, When::At(Place::HERE));
            self.prove(
                Subject::Spec(spec),
                Topic::Termination { claim: name },
                ConditionKind::Liveness,
                &draft,
                goal,
                name,
            );
        }
    }

    /// The condition `liveness/consecutive/NAME`: a termination holds after [`CONSECUTIVE_PHASES`]
    /// good phases in a row.
    fn after_consecutive_phases(&mut self, spec: usize) {
        let (name, mut draft) = (self.name(spec), self.before(0));
        let rounds = CONSECUTIVE_PHASES * self.algorithm.rounds.len();
        let end = self.world.before_round(0, rounds);
        let goal = self
            .assume_rounds(&mut draft, 0, rounds - 1, 1)
            .and_then(|()| self.spec(spec, When::At(end)));
        self.prove(
            Subject::Spec(spec),
            Topic::Consecutive { claim: name },
            ConditionKind::Liveness,
            &draft,
            goal,
            name,
        );
    }

    /// Assumes rounds `from..=to` with the predicates of `stage`, the first from copy 0 of the
    /// state, and the invariants between them. Rounds beyond the phase are those of the next.
    pub(super) fn assume_rounds(
        &mut self,
        draft: &mut Draft,
        from: usize,
        to: usize,
        stage: usize,
    ) -> Lowered<()> {
        let length = self.algorithm.rounds.len();
        for number in from..=to {
            let (k, step) = (number % length, number - from);
            self.assume_round(draft, k, step, &self.good(stage, k))?;
            self.assume_lemmas(draft, k, step);
            if number < to {
                let invariants = self.invariants((k + 1) % length);
                self.assume_specs(
                    draft,
                    Origin::Invariant,
                    &invariants,
                    self.world.after_round(k, step),
                );
                self.assume_signatures(draft, step + 1);
            }
        }
        Ok(())
    }

    /// A good phase leads from one stage to the next, from waypoint to waypoint.
    fn climb(&mut self, stage: usize) {
        let rounds = &self.algorithm.rounds;
        let (mut from, mut reached) = (0, self.at_end(stage - 1));
        for (k, round) in rounds.iter().enumerate() {
            let ends = k + 1 == rounds.len();
            let goals = if ends { self.at_end(stage) } else { self.waypoints(stage, k + 1) };
            if goals.is_empty() {
                continue;
            }
            let mut draft = self.before(from);
            self.assume_specs(&mut draft, Origin::Progress, &reached, Place::HERE);
            let trouble = self.assume_rounds(&mut draft, from, k, stage).err();
            for &spec in &goals {
                let name = self.name(spec);
                let there = after(k + 1 - from, ends);
                let goal = trouble.clone().map_or_else(|| self.spec(spec, When::At(there)), Err);
                self.prove(
                    Subject::Spec(spec),
                    Topic::Climb { stage, round: &round.name, claim: name },
                    ConditionKind::Liveness,
                    &draft,
                    goal,
                    name,
                );
            }
            (from, reached) = (k + 1, goals);
        }
    }

    /// A stage, once reached at the end of a phase, is there at the end of the next, which need not
    /// be good.
    fn stays(&mut self, stage: usize) {
        let rounds = self.algorithm.rounds.len();
        let reached = self.at_end(stage);
        let mut draft = self.before(0);
        self.assume_specs(&mut draft, Origin::Progress, &reached, Place::HERE);
        let trouble = self.assume_rounds(&mut draft, 0, rounds - 1, EVENTUALLY_ALWAYS).err();
        let through = match trouble {
            None => (0..rounds - 1)
                .flat_map(|k| self.stays_for_a_round(stage, k, &reached, &reached))
                .collect(),
            Some(_) => vec![],
        };
        for &spec in &reached {
            let name = self.name(spec);
            let goal =
                trouble.clone().map_or_else(|| self.spec(spec, When::At(after(rounds, true))), Err);
            let made = self.conditions.len();
            self.prove(
                Subject::Spec(spec),
                Topic::Stays { stage, claim: name, round: None },
                ConditionKind::Liveness,
                &draft,
                goal,
                name,
            );
            if trouble.is_none() && rounds > 1 {
                let last = self.stays_for_a_round(stage, rounds - 1, &reached, &[spec]);
                let parts = &mut self.conditions[made..];
                // The goal has the same conjuncts after a round as after a phase.
                let fits = parts.len() == last.len();
                for (condition, last) in parts.iter_mut().zip(last).filter(|_| fits) {
                    condition.steps = through.iter().cloned().chain([last]).collect();
                }
            }
        }
    }
    /// A stage that was reached is there after round `k` of the phase: more than is asked for, and
    /// easier to prove where it is so.
    fn stays_for_a_round(
        &mut self,
        stage: usize,
        k: usize,
        reached: &[usize],
        goals: &[usize],
    ) -> Vec<Condition> {
        let (name, ends) = (&self.algorithm.rounds[k].name, k + 1 == self.algorithm.rounds.len());
        // Proofs of steps are shared by name, so each occurrence of a round in the phase needs its
        // own.
        let occurrence =
            self.algorithm.rounds[..=k].iter().filter(|round| round.name == *name).count();
        let round = if occurrence == 1 { name.clone() } else { format!("{name}#{occurrence}") };
        let mut draft = self.before(k);
        self.assume_specs(&mut draft, Origin::Progress, reached, Place::HERE);
        let trouble = self.assume_round(&mut draft, k, 0, &self.good(EVENTUALLY_ALWAYS, k)).err();
        self.assume_lemmas(&mut draft, k, 0);
        let made = self.conditions.len();
        for &spec in goals {
            let name = self.name(spec);
            let goal =
                trouble.clone().map_or_else(|| self.spec(spec, When::At(after(1, ends))), Err);
            self.prove(
                Subject::Spec(spec),
                Topic::Stays { stage, claim: name, round: Some(&round) },
                ConditionKind::Liveness,
                &draft,
                goal,
                name,
            );
        }
        self.conditions.split_off(made)
    }
}
