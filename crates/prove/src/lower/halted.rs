//! Checks that a good phase is still possible after some processes have halted.
//!
//! A halted process neither hears nor is heard. A predicate that counts all processes, such as
//! `ho.min_len() == ho.n()`, can then no longer be satisfied, and termination that relies on it
//! never happens. So where some process has halted and none forwards its outputs, the predicates
//! must hold if all running processes hear each other. That is the best case for a predicate that
//! is monotone in the heard-of sets. For any other predicate the best case is unknown, so the
//! condition is that no such state exists.
//!
//! Worked example: every process hears all processes, decides and halts. If one process decides a
//! round before the other, the other never hears two.

use super::conditions::{Assembly, When};
use super::duties::is_asked;
use super::eval::Eval;
use super::simplify::mentions;
use super::value::Value;
use super::world::{Lowered, Place};
use crate::condition::ConditionKind;
use crate::injected_bug::{Bug, injected};
use crate::name::Topic;
use crate::requirement::Subject;
use crate::term::linear::linear;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use heardof_core::ir::transfer::forwarding_terminates;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::typed::{Effects, Function};
use std::collections::BTreeSet;

/// When a predicate has its best chance.
enum Best {
    /// Independent of the heard-of sets.
    Unrelated,
    /// When each process hears all that it can; then this has to hold.
    AllHeard(Term),
    /// That depends.
    Unclear,
}

impl Assembly<'_> {
    /// The conditions `liveness/halted/ROUND/PREDICATE`.
    pub(super) fn halted(&mut self) {
        let mut terminations = self.of_kind(SpecKind::is_goal);
        if terminations.is_empty()
            && let Some(&last) = self.stages().last()
        {
            terminations = self.at_end(last);
        }
        if self.algorithm.halted.is_none() || terminations.is_empty() || injected(Bug::HaltedHeard)
        {
            return;
        }
        for (k, round) in self.algorithm.rounds.iter().enumerate() {
            let predicates = self.of_kind(|kind| match kind {
                SpecKind::Safety => true,
                SpecKind::Liveness { rounds, .. } => {
                    rounds.is_empty() || rounds.contains(&round.name)
                }
                _ => false,
            });
            let waiting = match self.left_waiting(&terminations) {
                Ok(waiting) => waiting,
                Err(trouble) => {
                    self.gap_at(
                        Subject::Liveness,
                        &format!("liveness/halted/{}", round.name),
                        "halted",
                        &trouble,
                    );
                    continue;
                }
            };
            for spec in predicates.into_iter().chain(self.fair_predicates(k)) {
                let (name, mut draft) = (self.name(spec), self.before(k));
                let enough = match self.best(spec) {
                    Ok(Best::Unrelated) => continue,
                    Ok(Best::AllHeard(predicate)) => Ok(predicate),
                    Ok(Best::Unclear) => {
                        draft.misses(name);
                        Ok(self.world.terms.bool(false))
                    }
                    Err(trouble) => Err(trouble),
                };
                let goal = enough.map(|enough| self.world.terms.implies(waiting, enough));
                self.prove(
                    Subject::Liveness,
                    Topic::Halted { round: &round.name, claim: name },
                    ConditionKind::Liveness,
                    &draft,
                    goal,
                    name,
                );
            }
        }
    }

    /// The `#[fair]` functions that speak of the heard-of sets of round `k`.
    fn fair_predicates(&self, k: usize) -> Vec<usize> {
        let round = &self.algorithm.rounds[k].name;
        let mut fair =
            self.of_kind(|kind| matches!(kind, SpecKind::Fair { .. }) && is_asked(kind, k, round));
        fair.retain(|spec| {
            matches!(self.algorithm.specs[*spec].speaks, Speaks::Heard | Speaks::StateHeard)
        });
        fair
    }

    /// When a predicate has its best chance.
    fn best(&mut self, spec: usize) -> Lowered<Best> {
        let goal = self.spec(spec, When::At(Place::HERE))?;
        let chance = self.world.chance(0)?;
        let heard = Heard {
            sets: chance.heard,
            least: self.world.least.values().map(|(fun, _)| *fun).collect(),
        };
        let terms = &self.world.terms;
        let mut effects = self.algorithm.specs[spec].function.effects();
        if let Some(Function { body: Ok(body), params, .. }) = &self.algorithm.coordinator
            && params.first().is_some_and(|phase| !body.mentions(phase))
        {
            effects = effects.without(Effects::COORDINATOR);
        }
        let tosses = mentions(terms, goal, &|t| applies(terms, t, chance.coin));
        Ok(match (heard.is_in(terms, goal), tosses) {
            // What is chosen from a heard-of set, or computed from its size, depends on it through
            // an axiom.
            (false, _) if self.has_axiom_about(goal, &heard) => Best::AllHeard(goal),
            // Its quantifiers range over the processes that have not halted, and no later round
            // brings one back.
            (false, _)
                if effects.contains(Effects::QUANTIFIES) && !effects.intersects(of_moment()) =>
            {
                Best::AllHeard(goal)
            }
            (false, _) => Best::Unrelated,
            (true, false) if hearing_helps(terms, goal, &heard, true) => Best::AllHeard(goal),
            _ => Best::Unclear,
        })
    }

    /// Whether the form of `formula` shows that further messages keep it true.
    pub(super) fn is_monotone(&mut self, formula: Term) -> bool {
        let Ok(chance) = self.world.chance(0) else { return false };
        let heard = Heard { sets: chance.heard, least: vec![] };

        hearing_helps(&self.world.terms, formula, &heard, true)
            && !self.has_axiom_about(formula, &heard)
    }

    /// Whether the axioms of the aggregates in a formula, or of those in these axioms, speak of
    /// heard-of sets.
    fn has_axiom_about(&self, formula: Term, heard: &Heard) -> bool {
        let (terms, mut found, mut pending) = (&self.world.terms, BTreeSet::new(), vec![formula]);
        while !pending.is_empty() {
            let symbols = terms.occurring(&pending);
            let facts = self.world.facts.iter().filter(|fact| {
                symbols.contains(&fact.about) && terms.symbol(fact.about).role == Role::Aggregate
            });
            pending = facts.map(|fact| fact.formula).filter(|axiom| found.insert(*axiom)).collect();
        }
        found.into_iter().any(|axiom| heard.is_in(terms, axiom))
    }

    /// `terminations` do not hold, some process has halted and none forwards outputs, and every
    /// process hears as many as possible.
    fn left_waiting(&mut self, terminations: &[usize]) -> Lowered<Term> {
        let mut open = vec![];
        for spec in terminations {
            let formula = self.spec(*spec, When::At(Place::HERE))?;
            open.push(self.world.terms.not(formula));
        }
        let (vp, vq) = (
            self.world.terms.variable("p", Sort::Process),
            self.world.terms.variable("q", Sort::Process),
        );
        let (p, q) = (self.world.terms.var(vp), self.world.terms.var(vq));
        let outputs = self.outputs(p)?;
        let mut eval = Eval::new(&mut self.world);
        let (follows, goes_on) = (eval.follows(p), eval.active(Place::HERE, p)?);
        let (receives, sends) = (eval.counts(Place::HERE, p)?, eval.may_send(Place::HERE, q)?);
        let heard = self.world.heard(0, p)?;
        let terms = &mut self.world.terms;
        let halted = terms.not(goes_on);
        let halted = terms.and([follows, halted]);
        let mut waiting = vec![terms.or(open), terms.exists(&[vp], halted)];
        if let Some(outputs) = outputs {
            let nothing = terms.not(outputs);
            let silent = terms.implies(halted, nothing);
            waiting.push(terms.forall(&[vp], silent));
        }
        let (both, inside) = (terms.and([receives, sends]), terms.member(q, heard));
        let hears = terms.implies(both, inside);
        waiting.push(terms.forall(&[vp, vq], hears));
        Ok(terms.and(waiting))
    }

    /// Whether process `p` has all of its outputs; none if it would not pass them on.
    pub(super) fn outputs(&mut self, p: Term) -> Lowered<Option<Term>> {
        let algorithm = &self.algorithm.source;
        let state = self.world.state_at(0, p)?;
        let Value::Struct(_, fields) = &state else { return Ok(None) };
        let names: Vec<&str> =
            algorithm.fields.iter().filter(|field| field.output).map(|field| field.name).collect();
        let mut there = vec![];
        for (_, value) in fields.iter().filter(|(name, _)| names.contains(name)) {
            match value.parts(&mut self.world.terms) {
                Some((some, _)) => there.push(some),
                None => return Ok(None),
            }
        }
        let helps = forwarding_terminates(self.algorithm);
        Ok((helps && !there.is_empty()).then(|| self.world.terms.and(there)))
    }
}

/// What a predicate reads if it depends on more than who is running and who is heard.
pub(super) fn of_moment() -> Effects {
    Effects::ROUND
        | Effects::PHASE
        | Effects::COORDINATOR
        | Effects::COIN
        | Effects::STATE
        | Effects::INITIAL_STATE
        | Effects::OCCURRING_VALUES
        | Effects::PAST_KERNEL
}

/// Whether `t` is an application of `fun`.
fn applies(terms: &Terms, t: Term, fun: Fun) -> bool {
    matches!(terms.node(t), TermNode::App(f, _) if *f == fun)
}

/// The symbols that describe the heard-of sets.
struct Heard {
    /// The set of each process.
    sets: Fun,
    /// The sizes of the smallest ones.
    least: Vec<Fun>,
}

impl Heard {
    fn is_in(&self, terms: &Terms, t: Term) -> bool {
        mentions(terms, t, &|part| applies(terms, part, self.sets) || self.is_least(terms, part))
    }
    fn is_least(&self, terms: &Terms, t: Term) -> bool {
        self.least.iter().any(|fun| applies(terms, t, *fun))
    }
}

/// Whether a formula that is true of some heard-of sets is true of the largest; or, where `truer`
/// is not wanted, one that is false.
fn hearing_helps(terms: &Terms, formula: Term, heard: &Heard, truer: bool) -> bool {
    let speaks = |t: Term| heard.is_in(terms, t);
    if !speaks(formula) {
        return true;
    }
    let helps = |t: Term, truer: bool| hearing_helps(terms, t, heard, truer);
    match terms.node(formula) {
        TermNode::Not(inner) => helps(*inner, !truer),
        TermNode::And(list) | TermNode::Or(list) => list.iter().all(|t| helps(*t, truer)),
        TermNode::Forall(_, body) | TermNode::Exists(_, body) => helps(*body, truer),
        TermNode::Ite(condition, a, b) => {
            !speaks(*condition) && helps(*a, truer) && helps(*b, truer)
        }
        TermNode::Member(element, set) => !speaks(*element) && grows(terms, *set, heard, truer),
        TermNode::Eq(a, b) if truer => {
            let (set, number) = (
                |t: Term| applies(terms, t, heard.sets),
                |t: Term| terms.find("n").is_some_and(|n| applies(terms, t, n)),
            );
            let all = |size: Term| {
                heard.is_least(terms, size)
                    || matches!(terms.node(size), TermNode::Card(of) if grows(terms, *of, heard, true))
            };
            let whole = |size: Term, n: Term| number(n) && all(size);
            // Where all hear as many as possible they hear the same; and no set is larger than n.
            let same =
                |a: Term, b: Term| set(a) && (set(b) || matches!(terms.node(b), TermNode::Var(_)));
            whole(*a, *b) || whole(*b, *a) || same(*a, *b) || same(*b, *a)
        }
        // `a < b` is `0 < b - a`.
        TermNode::Lt(a, b) | TermNode::Le(a, b) => {
            let side = |t: Term, truer: bool| {
                linear(terms, t).0.into_iter().all(|(summand, factor)| match terms.node(summand) {
                    _ if !speaks(summand) => true,
                    TermNode::Card(set) => grows(terms, *set, heard, truer == (factor > 0)),
                    _ if heard.is_least(terms, summand) => truer == (factor > 0),
                    _ => false,
                })
            };
            side(*b, truer) && side(*a, !truer)
        }
        _ => false,
    }
}

/// Whether a set only grows with the heard-of sets; or, where `larger` is not wanted, only shrinks.
fn grows(terms: &Terms, set: Term, heard: &Heard, larger: bool) -> bool {
    match terms.node(set) {
        TermNode::App(fun, arguments) if *fun == heard.sets => {
            larger && !arguments.iter().any(|t| heard.is_in(terms, *t))
        }
        TermNode::Comprehension(_, body) => hearing_helps(terms, *body, heard, larger),
        _ => !heard.is_in(terms, set),
    }
}
