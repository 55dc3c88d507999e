//! Proof obligations besides the specification: every operation is defined, and `ready` enforces
//! the predicates that safety relies on.
//!
//! Well-definedness: on every path of `init`, `halted`, `coordinator`, `send`, `update`, `ready`
//! and of the specification, `a - b` has `b ≤ a`, no result overflows, no panic is reached, some
//! arm of a `match` fits, and a ring has from 1 to n processes. Nothing may be assumed that is not
//! known where the function is evaluated: a constraint on parameters must be defined for all
//! parameters, a property where the invariants hold. What is taken from a mailbox is an option and
//! needs no condition, and neither does a number of 64 bits that grows slowly.
//!
//! Enforcement: the node does not leave a round while `ready` says `Block`. So if no process blocks
//! on what it heard, each `#[safety]` predicate must hold; in any state, reachable or not. Where no
//! round of an algorithm ever blocks, its predicates are assumptions on the network, and listed as
//! such.

use super::conditions::{Assembly, Draft, When, after};
use super::dependencies::{Basis, Conclusion};
use super::eval::{Eval, Moment, Obligation};
use super::rounds::nobody_blocks;
use super::sources::{Revision, Source};
use super::value::{Value, is_true};
use super::world::{Lowered, Place, World};
use crate::condition::ConditionKind;
use crate::injected_bug::{Bug, injected};
use crate::name::Topic;
use crate::origin::Origin;
use crate::requirement::Subject;
use crate::term::{Sort, Term};
use heardof_core::ir::components::is_generated;
use heardof_core::ir::{Boundary, Speaks, SpecKind};
use heardof_core::typed::Function;

/// The function whose evaluation reaches an operation, as the name of a condition has it.
#[derive(Clone, Copy)]
pub(super) struct Caller<'n> {
    pub(super) round: Option<&'n str>,
    pub(super) function: &'n str,
}

impl<'a> Assembly<'a> {
    /// `function` before round `k`. The only round of a phase is not named.
    fn caller(&self, k: usize, function: &'a str) -> Caller<'a> {
        let rounds = &self.algorithm.rounds;
        Caller { round: (rounds.len() > 1).then_some(&rounds[k].name), function }
    }

    /// No operation is undefined.
    pub(super) fn defined(&mut self) {
        self.alone(Caller { round: None, function: "init" }, &self.algorithm.init, None);
        for (k, round) in self.algorithm.rounds.iter().enumerate() {
            if let Some(halted) = &self.algorithm.halted {
                self.alone(self.caller(k, "halted"), halted, Some(k));
            }
            // In `send` nothing has been received yet: the communication predicate is assumed for
            // `update` only.
            let sending = self.before(k).concluding(Conclusion::Send(k));
            let mut hearing = sending.clone().concluding(Conclusion::Update(k));
            let obligations = match self.relation(k, 0) {
                Ok(relation) => relation.obligations,
                // That the round has no formula is said where its relation is needed.
                Err(trouble) => {
                    self.gap_at(
                        Subject::Algorithm,
                        &format!("defined/{}", round.name),
                        &round.name,
                        &trouble,
                    );
                    vec![]
                }
            };
            let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
            self.assume_specs(&mut hearing, Origin::Safety, &safety, Place::HERE);
            self.assume_component_step(&mut hearing, k);
            let caller = |function| Caller { round: Some(&round.name), function };
            for (function, draft) in [("send", &sending), ("update", &hearing)] {
                let own = obligations.iter().filter(|(of, _)| *of == function);
                let own = Vec::from_iter(own.map(|(_, obligation)| obligation.clone()));
                self.owe(Subject::Algorithm, caller(function), draft, &own);
            }
            match nobody_blocks(&mut self.world, round) {
                // The proof of the component covers its `ready`.
                _ if self.world.contract_of(k).is_some() => {}
                Ok((_, obligations)) => {
                    let draft = self.before(k).concluding(Conclusion::Ready(k));
                    self.owe(Subject::Algorithm, caller("ready"), &draft, &obligations);
                }
                Err(trouble) => self.gap_at(
                    Subject::Algorithm,
                    &format!("defined/{}/ready", round.name),
                    "ready",
                    &trouble,
                ),
            }
        }
        for spec in 0..self.algorithm.specs.len() {
            self.asked(spec);
        }
    }
    /// A function of the specification is defined wherever it is asked: where the invariants hold,
    /// and a round was executed if it speaks of one. What chooses the parameters, or the first
    /// states, is asked about all of them.
    fn asked(&mut self, spec: usize) {
        let name = Caller { round: None, function: self.name(spec) };
        match &self.algorithm.specs[spec].kind {
            // A helper is a part of the function that calls it, and `#[sometimes]` is left to the
            // checker.
            SpecKind::Helper | SpecKind::Sometimes | SpecKind::RestartLimit => {}
            SpecKind::Resilience => self.owe_all(spec, name, When::At(Place::HERE), &mut |all| {
                if injected(Bug::ResilienceAssumed) { all.draft(0) } else { Draft::default() }
            }),
            SpecKind::Initial => {
                self.owe_all(spec, name, When::At(Place::START), &mut |all| all.starting())
            }
            kind => {
                let rounds = &self.algorithm.rounds;
                for k in (0..rounds.len()).filter(|k| is_asked(kind, *k, &rounds[*k].name)) {
                    let caller = self.caller(k, name.function);
                    let when = self.when(spec, k);
                    self.owe_all(spec, caller, when, &mut |all| match when {
                        When::At(_) => all.before(k),
                        When::Step(_, there) => all.through(k, there),
                    });
                }
            }
        }
    }
    /// What a function is asked about at round `k`.
    fn when(&self, spec: usize, k: usize) -> When {
        match self.algorithm.specs[spec].speaks {
            Speaks::Step => When::Step(Place::HERE, after(1, k + 1 == self.algorithm.rounds.len())),
            _ => When::At(Place::HERE),
        }
    }
    fn owe_all(
        &mut self,
        spec: usize,
        caller: Caller<'_>,
        when: When,
        draft: &mut dyn FnMut(&mut Self) -> Draft,
    ) {
        let obligations = self.obligations(spec, when);
        if !obligations.is_empty() {
            let draft = draft(self);
            self.owe(Subject::Spec(spec), caller, &draft, &obligations);
        }
    }
    /// What is known of first states.
    pub(super) fn starting(&mut self) -> Draft {
        let mut draft = self.draft(0);
        match self.first_states() {
            Ok(formula) => {
                draft.assume(Origin::InitialStates, Basis::of(Conclusion::Init), formula)
            }
            Err(_) => draft.misses("init"),
        }
        draft
    }
    /// What is known of the states before and after round `k`.
    fn through(&mut self, k: usize, there: Place) -> Draft {
        let mut draft = self.before(k);
        if self.assume_round(&mut draft, k, 0, &[]).is_err() {
            draft.misses(&self.algorithm.rounds[k].name);
        }
        let next = self.invariants((k + 1) % self.algorithm.rounds.len());
        self.assume_specs(&mut draft, Origin::Invariant, &next, there);
        draft
    }

    /// `init` on any input, or `halted` on any state before round `k`.
    fn alone(&mut self, caller: Caller<'_>, function: &'a Function, k: Option<usize>) {
        let name = caller.function;
        let draft = match k {
            None => self.draft(0).concluding(Conclusion::Init),
            Some(k) => self.before(k).concluding(Conclusion::Send(k)),
        };
        match alone(&mut self.world, function, k.is_none()) {
            Ok(obligations) => self.owe(Subject::Algorithm, caller, &draft, &obligations),
            Err(trouble) => {
                self.gap_at(Subject::Algorithm, &format!("defined/{name}"), name, &trouble)
            }
        }
    }
    /// Every phase has a coordinator. That a text which rotates is not followed elsewhere does not
    /// make it defined.
    pub(super) fn coordinated(&mut self) {
        let Some(function) =
            self.algorithm.coordinator.as_ref().filter(|_| !injected(Bug::CoordinatorFree))
        else {
            return;
        };
        let draft = self.draft(0).concluding(Conclusion::Send(0));
        let phase = self.world.phase(Place::HERE);
        let codings = self.world.sources.codings.len();
        let before =
            (self.world.terms.clone(), self.world.rotations.clone(), self.world.facts.clone());
        let loops = self.world.sources.inductions.len();
        let approximations = self.world.sources.approximations.len();
        match Eval::new(&mut self.world).coordinator_obligations(function, phase) {
            // Nothing is owed: no symbol of a rotation stays behind that no formula mentions.
            Ok(obligations) if obligations.is_empty() => {
                self.world.sources.codings.truncate(codings);
                (self.world.terms, self.world.rotations, self.world.facts) = before;
                self.world.sources.inductions.truncate(loops);
                self.world.sources.approximations.truncate(approximations);
            }
            Ok(obligations) => {
                let caller = Caller { round: None, function: "coordinator" };
                self.owe(Subject::Algorithm, caller, &draft, &obligations)
            }
            Err(trouble) => {
                self.gap_at(Subject::Algorithm, "defined/coordinator", "coordinator", &trouble)
            }
        }
    }

    /// Adds the conditions for these obligations. Helpers are inlined, so an operation has an
    /// obligation for each call that reaches it. These share one condition.
    pub(super) fn owe(
        &mut self,
        subject: Subject,
        caller: Caller<'_>,
        draft: &Draft,
        obligations: &[Obligation],
    ) {
        let mut places: Vec<(&Obligation, Vec<Term>)> = vec![];
        for obligation in obligations {
            let place = |it: &Obligation| (it.what, it.at, it.exact);
            let known = places.iter_mut().find(|(first, _)| place(first) == place(obligation));
            match known.filter(|_| self.world.sources.revision == Revision::Current) {
                Some((_, formulas)) => formulas.push(obligation.formula),
                None => places.push((obligation, vec![obligation.formula])),
            }
        }

        for (&Obligation { what, at, exact, .. }, formulas) in places {
            let mut draft = draft.clone();
            if !exact {
                draft.misses(match what {
                    "div" | "growth" | "pow" | "wrap" => "the exact condition for an overflow",
                    _ => "the early end of an iterator",
                });
            }

            let goal = match formulas[..] {
                [only] => only,
                _ => {
                    let goal = self.world.terms.and(formulas);
                    self.world.sources.merged.insert(goal);
                    goal
                }
            };
            let Caller { round, function } = caller;
            let topic = Topic::Defined { round, function, operation: what, line: at.line };
            self.prove(subject, topic, ConditionKind::Defined, &draft, Ok(goal), function);
        }
    }

    /// `ready` enforces the safety predicates, or they are assumed.
    pub(super) fn enforced(&mut self) {
        let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
        if safety.is_empty() {
            return;
        }
        let rounds = &self.algorithm.rounds;
        let unblocked: Vec<_> = rounds
            .iter()
            .map(|round| nobody_blocks(&mut self.world, round).map(|(formula, _)| formula))
            .collect();
        // A `ready` without a formula may block.
        let never_blocks = unblocked.iter().all(|formula| {
            formula.as_ref().is_ok_and(|formula| is_true(&self.world.terms, *formula))
        });
        for spec in safety {
            let name = self.name(spec);
            if never_blocks {
                self.assumed.push(name.to_string());
                continue;
            }
            for (k, (round, unblocked)) in rounds.iter().zip(&unblocked).enumerate() {
                let mut draft = self.draft(k);
                self.assume_position(&mut draft);
                let goal = unblocked.clone().and_then(|formula| {
                    let basis = Basis::Step(vec![Conclusion::Send(k), Conclusion::Ready(k)]);
                    draft.assume(Origin::Unblocked(&round.name), basis, formula);
                    self.spec(spec, When::At(Place::HERE))
                });
                self.prove(
                    Subject::Spec(spec),
                    Topic::Enforced { claim: name, round: &round.name },
                    ConditionKind::Enforced,
                    &draft,
                    goal,
                    name,
                );
            }
        }
    }

    /// Functions of the specification that no condition uses because they have no formula, with the
    /// reason.
    pub(super) fn without_formula(&mut self) {
        let algorithm = self.algorithm;
        for spec in (0..algorithm.specs.len())
            .filter(|spec| algorithm.specs[*spec].kind != SpecKind::Sometimes)
        {
            // A clause of a contract is reported where a condition needs it.
            if is_generated(self.name(spec)) {
                continue;
            }
            let when = self.when(spec, self.algorithm.rounds.len() - 1);
            if let Err(trouble) = self.spec(spec, when) {
                let name = self.name(spec);
                self.gap_at(Subject::Spec(spec), name, name, &trouble);
            }
        }
    }
}

/// Whether a function of the specification is asked about the state before round `k`, or about the
/// round.
pub fn is_asked(kind: &SpecKind, k: usize, round: &String) -> bool {
    match kind {
        SpecKind::Invariant(Boundary::Phase) | SpecKind::Rank { .. } => k == 0,
        SpecKind::Progress { before, .. } if before.is_empty() => k == 0,
        SpecKind::Invariant(Boundary::Before(rounds))
        | SpecKind::Progress { before: rounds, .. } => rounds.contains(round),
        SpecKind::Lemma { rounds }
        | SpecKind::Liveness { rounds, .. }
        | SpecKind::Fair { rounds, .. } => rounds.is_empty() || rounds.contains(round),
        _ => true,
    }
}

/// What must hold for `init` on any input, or `halted` on any state, to be defined.
fn alone<'a>(
    world: &mut World<'a>,
    function: &'a Function,
    init: bool,
) -> Lowered<Vec<Obligation>> {
    let variable = world.terms.variable("i", Sort::Process);
    let id = world.terms.var(variable);
    let arguments = match init {
        true => vec![world.input.clone().at(&mut world.terms, &[id]), Value::Context],
        false => vec![world.state_at(0, id)?],
    };
    let mut eval = Eval::new(world);
    eval.me = Some(Moment { id, receiver: None, place: Place::START, step: None });
    eval.scope.push(variable);
    eval.call(function, arguments)?;
    eval.world.sources.note(
        if init { Source::Init } else { Source::Halted },
        &[],
        &eval.obligations,
    );
    Ok(eval.obligations)
}
