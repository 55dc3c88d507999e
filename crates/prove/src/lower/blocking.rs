//! Checks that `ready` lets every process leave each round of a good phase.
//!
//! A process stays in a round while `ready` returns `Block`, or `Sync(k)` with fewer than k
//! processes heard. A good phase in which that happens never ends, so the stage after it is never
//! reached. `liveness/STAGE/ROUND/ready` demands that no process waits, given the invariants, the
//! progress known before the round, and the predicates of the good round. It demands nothing once
//! the algorithm has terminated, or a halted process forwards its outputs.
//!
//! A predicate that `ready` enforces holds because the round ends, so it cannot be the reason why
//! the round ends. For such an algorithm `liveness/STAGE/ROUND/delivered` demands the same without
//! the `#[safety]` predicates, if correct running processes hear each other.
//!
//! A good phase begins only after the phase before it has ended. Where the conditions above rely on
//! progress inside the phase, or on the time, coins or states of a good one,
//! `liveness/ROUND/any_phase` demands the same without that. So it does if a message that good
//! rounds lack could make a process wait, and with faults: a message that is altered, that a late
//! one replaces, or that a faulty process withholds, does not arrive by waiting.

use super::conditions::{Assembly, When};
use super::dependencies::Basis;
use super::eval::Eval;
use super::halted::of_moment;
use super::rounds::readiness;
use super::value::{Faults, is_true};
use super::world::{Lowered, Place, Waiting};
use crate::condition::ConditionKind;
use crate::name::Topic;
use crate::origin::Origin;
use crate::requirement::Subject;
use crate::term::{Sort, Term};
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::has_late_messages;

const DELIVERED: Origin<'_> = Origin::Other("correct processes hear each other");

impl Assembly<'_> {
    /// The conditions `liveness/STAGE/ROUND/ready`.
    pub(super) fn good_rounds_end(&mut self) {
        let stages = self.good_stages();
        if stages.is_empty() {
            return;
        }
        let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
        let enforces = !safety.is_empty() && self.assumed.is_empty();
        for (k, round) in self.algorithm.rounds.iter().enumerate() {
            self.world.waiting = Waiting::BlockOrSync;
            let ready = readiness(&mut self.world, round);
            self.world.waiting = Waiting::Block;
            if ready.as_ref().is_ok_and(|ready| is_true(&self.world.terms, ready.all_leave)) {
                continue;
            }
            let may_wait_elsewhere = ready.as_ref().is_ok_and(|ready| {
                self.depends_on_faults(ready.one_leaves)
                    || self.depends_on_good_moment(k, ready.one_leaves)
                    || !self.is_monotone(ready.one_leaves)
            });
            let goal = ready.and_then(|ready| self.unless_finished(ready.all_leave));
            let delivered = enforces.then(|| self.all_delivered());
            if may_wait_elsewhere
                || k > 0 && stages.iter().all(|&stage| !self.waypoints(stage, k).is_empty())
            {
                let mut draft = self.before(k);
                let goal = self.all_delivered().and_then(|delivered| {
                    draft.assume(DELIVERED, Basis::Assumption, delivered);
                    goal.clone()
                });
                let name = Topic::AnyPhase { round: &round.name };
                self.prove(Subject::Liveness, name, ConditionKind::Liveness, &draft, goal, "ready");
            }
            for &stage in &stages {
                let mut draft = self.before(k);
                let reached =
                    if k == 0 { self.at_end(stage - 1) } else { self.waypoints(stage, k) };
                self.assume_specs(&mut draft, Origin::Progress, &reached, Place::HERE);
                self.assume_specs(&mut draft, Origin::Liveness, &self.good(stage, k), Place::HERE);
                if let Some(delivered) = delivered.clone() {
                    let mut draft = draft.clone();
                    let goal = delivered.and_then(|delivered| {
                        draft.assume(DELIVERED, Basis::Assumption, delivered);
                        goal.clone()
                    });
                    let name = Topic::Climb { stage, round: &round.name, claim: "delivered" };
                    self.prove(
                        Subject::Liveness,
                        name,
                        ConditionKind::Liveness,
                        &draft,
                        goal,
                        "ready",
                    );
                }
                self.assume_specs(&mut draft, Origin::Safety, &safety, Place::HERE);
                let name = Topic::Climb { stage, round: &round.name, claim: "ready" };
                self.prove(
                    Subject::Liveness,
                    name,
                    ConditionKind::Liveness,
                    &draft,
                    goal.clone(),
                    "ready",
                );
            }
        }
    }

    /// Whether both the good rounds at position `k` and the formula `leaves` depend on more than
    /// who is heard. Waiting for further messages cannot make up for the rest.
    fn depends_on_good_moment(&mut self, k: usize, leaves: Term) -> bool {
        let moment = of_moment();
        let mut predicates = self.good_stages().into_iter().flat_map(|stage| self.good(stage, k));
        predicates.any(|spec| self.algorithm.specs[spec].function.effects().intersects(moment))
            && self.reads_beyond_network(leaves)
    }

    /// Whether a fault may falsify the formula `leaves`, however long a process waits.
    fn depends_on_faults(&mut self, leaves: Term) -> bool {
        match self.world.faults {
            Faults::Benign if !has_late_messages(&self.algorithm.source) => false,
            Faults::Benign | Faults::Value(_) => self.reads_beyond_network(leaves),
            Faults::Byzantine(_) => true,
        }
    }

    /// Whether the formula `leaves` depends on more than who is heard.
    fn reads_beyond_network(&mut self, leaves: Term) -> bool {
        let variable = self.world.terms.variable("p", Sort::Process);
        let p = self.world.terms.var(variable);
        let Ok(heard) = self.world.heard(0, p) else { return true };
        let mut of_network = vec![heard, self.world.terms.n()];
        of_network.extend(self.world.correct(p));
        self.world.parameter_values().map(&mut |term| {
            of_network.push(term);
            term
        });

        let terms = &self.world.terms;
        let known = terms.occurring(&of_network);
        terms.occurring(&[leaves]).iter().any(|symbol| !known.contains(symbol))
    }

    /// `goal`, or the algorithm has terminated, or a halted process forwards its outputs.
    fn unless_finished(&mut self, goal: Term) -> Lowered<Term> {
        let mut cases = vec![goal];
        let terminations = self.of_kind(SpecKind::is_goal);
        if !terminations.is_empty() {
            let each = terminations
                .into_iter()
                .map(|spec| self.spec(spec, When::At(Place::HERE)))
                .collect::<Lowered<Vec<_>>>()?;
            cases.push(self.world.terms.and(each));
        }
        let variable = self.world.terms.variable("p", Sort::Process);
        let p = self.world.terms.var(variable);
        if let Some(outputs) = self.outputs(p)? {
            let mut eval = Eval::new(&mut self.world);
            let (correct, running) = (eval.follows(p), eval.active(Place::HERE, p)?);
            let terms = &mut self.world.terms;
            let halted = terms.not(running);
            let forwards = terms.and([correct, halted, outputs]);
            cases.push(terms.exists(&[variable], forwards));
        }
        let any = self.world.terms.or(cases);
        // The invariants and progress predicates among the hypotheses may share bound variables
        // with the termination predicates.
        Ok(self.world.terms.renamed(any))
    }

    /// Every correct process that has not halted hears every other one. Byzantine processes may
    /// stay silent.
    fn all_delivered(&mut self) -> Lowered<Term> {
        let variables = ["p", "q"].map(|name| self.world.terms.variable(name, Sort::Process));
        let [p, q] = variables.map(|variable| self.world.terms.var(variable));
        let mut eval = Eval::new(&mut self.world);
        let (receives, sends) = (eval.counts(Place::HERE, p)?, eval.counts(Place::HERE, q)?);
        let heard = self.world.heard(0, p)?;
        let terms = &mut self.world.terms;
        let (both, hears) = (terms.and([receives, sends]), terms.member(q, heard));
        let body = terms.implies(both, hears);
        Ok(terms.forall(&variables, body))
    }
}
