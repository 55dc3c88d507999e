//! Components in the proof of the algorithm around them. See `docs/reasons/components.md`.
//!
//! A round of a component gives its field *some* new value that satisfies the component's
//! properties. In return there are conditions such as `component/Agree.Collect/Agree.majority`:
//! the predicates of the outer algorithm imply that of the component.

use super::conditions::{Assembly, Draft, When};
use super::dependencies::{Basis, Conclusion};
use super::duties::Caller;
use super::eval::Eval;
use super::value::{Faults, Value};
use super::world::{Lowered, Place};
use crate::condition::ConditionKind;
use crate::name::Topic;
use crate::origin::Origin;
use crate::ranking::rank_of;
use crate::requirement::{COMPONENT, Subject, claims};
use crate::term::Term;
use heardof_core::ir::components::is_read_by;
use heardof_core::ir::components::{Clause, Contract};
use heardof_core::ir::growth::Growth;
use heardof_core::ir::{EVENTUALLY_ALWAYS, Speaks, SpecKind};

impl<'a> Assembly<'a> {
    /// Assumes what the components guarantee before round `k`.
    pub(super) fn assume_components(&mut self, draft: &mut Draft, k: usize) {
        self.assume_position(draft);
        for contract in self.world.contracts.clone().iter() {
            let has_run = self.has_run(contract, k);
            let waits = self.world.terms.not(has_run);
            let mut facts = vec![(waits, contract.unstarted), (has_run, contract.started)];
            facts.extend(properties(contract, Speaks::State).map(|spec| (has_run, spec)));

            for (premise, spec) in facts {
                match self.spec_if(premise, spec, When::At(Place::HERE)) {
                    Ok(formula) => {
                        draft.assume(Origin::Invariant(self.name(spec)), Basis::Induction, formula)
                    }
                    Err(_) => draft.misses(self.name(spec)),
                }
            }
        }
    }

    /// Assumes what a component guarantees of round `k`, if that is one of its rounds.
    pub(super) fn assume_component_round(&mut self, draft: &mut Draft, k: usize, step: usize) {
        let basis = Basis::Step(vec![Conclusion::Component(k), Conclusion::Inputs(k)]);
        self.assume_guarantees(draft, k, step, &basis);
    }

    /// The same for the state between the component's step and the user's `update`. The next copy
    /// of the state stands for it, so the draft must not assume the relation of the round.
    pub(super) fn assume_component_step(&mut self, draft: &mut Draft, k: usize) {
        let Some(contract) = self.world.contract_of(k).cloned() else { return };
        let basis = Basis::of(Conclusion::Component(k));

        // The guarantees speak of the input. The step keeps it, unless `input` reads what the step
        // changes.
        if self.input_reads_state(&contract) {
            let origin = Origin::Invariant(self.name(contract.started));
            let after = When::At(self.world.after_round(k, 0));
            self.assume_spec(draft, origin, basis, contract.started, after);
        } else if k > contract.component.rounds.start || self.defined_inputs.contains(&k) {
            self.assume_guarantees(draft, k, 0, &basis);
        } else {
            self.assume_component_round(draft, k, 0);
        }
    }

    fn assume_guarantees(&mut self, draft: &mut Draft, k: usize, step: usize, basis: &Basis) {
        let Some(contract) = self.world.contract_of(k).cloned() else { return };
        let after = self.world.after_round(k, step);
        for spec in [contract.started].into_iter().chain(properties(&contract, Speaks::State)) {
            let origin = Origin::Invariant(self.name(spec));
            self.assume_spec(draft, origin, basis.clone(), spec, When::At(after));
        }

        let when = When::Step(self.world.before_round(k, step), after);
        for spec in properties(&contract, Speaks::Step).chain([contract.inputs]) {
            self.assume_spec(draft, Origin::Lemma(self.name(spec)), basis.clone(), spec, when);
        }
    }

    /// Whether `input` may depend on the field of its own component.
    fn input_reads_state(&self, contract: &Contract) -> bool {
        is_read_by(&contract.component, self.algorithm, &[&contract.component.member("input")])
    }

    /// `input`, `parameters` and `keys` are defined before the first round of their component.
    pub(super) fn component_inputs(&mut self) {
        let has_predicates = !self.of_kind(|kind| *kind == SpecKind::Safety).is_empty();
        for contract in self.world.contracts.clone().iter() {
            // The conditions of `inputs_stay` show this too, but only if `update` is defined and
            // the predicates admit the round.
            let k = contract.component.rounds.start;
            if !has_predicates && self.relation(k, 0).is_ok_and(|made| made.obligations.is_empty())
            {
                continue;
            }

            let function = &format!("start/{}", contract.component.member("input"));
            let caller = Caller { round: Some(&self.algorithm.rounds[k].name), function };
            let draft = self.before(k).concluding(Conclusion::Component(k));
            let obligations = self.obligations(contract.startable, When::At(Place::HERE));
            self.owe(Subject::Algorithm, caller, &draft, &obligations);
            self.defined_inputs.insert(k);
        }
    }

    /// Mentions the phase, so that a condition relates the round number to its position. Then a
    /// predicate about the first round demands nothing of the `ready` of a component.
    pub(super) fn assume_position(&mut self, draft: &mut Draft) {
        if !self.world.contracts.is_empty() {
            let phase = self.world.phase(Place::HERE);
            let zero = self.world.terms.int(0);
            draft.assume(
                Origin::Sort("phase"),
                Basis::Definition,
                self.world.terms.le(zero, phase),
            );
        }
    }

    /// The conditions under which the field of each component goes through a run of it.
    pub(super) fn component_assumptions(&mut self) {
        if !self.world.contracts.is_empty() {
            self.small_inflows();
        }

        for contract in self.world.contracts.clone().iter() {
            self.same_faults(contract);

            let may_start = Conclusion::Component(contract.component.rounds.start);
            let draft = self.starting().concluding(may_start);
            let goal = self.spec(contract.unstarted, When::At(Place::START));
            self.require(None, contract.unstarted, &draft, goal);

            let draft = self.draft(0).concluding(may_start);
            for spec in marked(contract, SpecKind::Resilience).chain(contract.coordinator) {
                let goal = self.spec(spec, When::At(Place::HERE));
                self.require(None, spec, &draft, goal);
            }

            marked(contract, SpecKind::Initial).for_each(|spec| self.starts_with(contract, spec));

            for k in contract.component.rounds.clone() {
                for spec in marked(contract, SpecKind::Safety) {
                    let goal = self.spec(spec, When::At(Place::HERE));
                    let draft = self.hearing(k, &[]).concluding(Conclusion::Component(k));
                    self.require(Some(k), spec, &draft, goal);
                }
            }

            (0..self.algorithm.rounds.len()).for_each(|k| self.inputs_stay(contract, k));
        }
    }

    /// The contracts whose termination the proof of termination assumes. Stages of progress count
    /// good phases, so an algorithm that has some assumes none.
    pub(super) fn terminating(&self) -> Vec<Contract> {
        let source = &self.algorithm.source;
        let unranked = source.specs.iter().filter(|spec| rank_of(source, &spec.name).is_none());
        let mut own = unranked.filter(|spec| spec.kind.is_goal());
        if !self.stages().is_empty() || !own.any(|spec| claims(source, spec)) {
            return vec![];
        }

        let terminates = |contract: &&Contract| terminations(contract).next().is_some();
        self.world.contracts.iter().filter(terminates).cloned().collect()
    }

    /// Every good phase is one of each terminating component, for all its stages.
    pub(super) fn component_liveness(&mut self) {
        for Contract { component, clauses, .. } in self.terminating() {
            for (k, round) in component.rounds.zip(&component.algorithm.rounds) {
                for Clause { spec, original } in &clauses {
                    let SpecKind::Liveness { stage, .. } = original.kind else { continue };
                    if !original.kind.constrains(stage.unwrap_or(1), &round.name) {
                        continue;
                    }

                    let own = if stage == Some(EVENTUALLY_ALWAYS) { EVENTUALLY_ALWAYS } else { 1 };
                    let draft = self.hearing(k, &self.good(own, k));
                    let goal = self.spec(*spec, When::At(Place::HERE));
                    let name = self.condition_name(Some(k), *spec);
                    let kind = ConditionKind::Liveness;
                    self.prove(Subject::Liveness, name, kind, &draft, goal, self.name(*spec));
                }
            }
        }
    }

    /// Once the components have terminated, the rest of a good phase reaches a termination.
    pub(super) fn after_components(&mut self, spec: usize) {
        let contracts = self.terminating();
        let length = self.algorithm.rounds.len();
        let end = contracts.last().map_or(length, |last| last.component.rounds.end);

        let mut draft = self.before(end % length);
        for contract in &contracts {
            let known = Vec::from_iter(terminations(contract).chain([contract.started]));
            self.assume_specs(&mut draft, Origin::Progress, &known, Place::HERE);
        }
        if end == length {
            let has_run = self.is_later_phase();
            self.world.sources.guarded.insert(has_run);
            draft.assume(Origin::Other("a phase has ended"), Basis::Assumption, has_run);
        }

        let there = When::At(self.world.before_round(0, length - end));
        let rest = self.assume_rounds(&mut draft, end, length - 1, 1);
        let goal = rest.and_then(|()| self.spec(spec, there));
        let function = self.name(spec);
        let name = Topic::Termination { claim: function };
        self.prove(Subject::Spec(spec), name, ConditionKind::Liveness, &draft, goal, function);
    }

    /// The initial states of a component satisfy its `#[initial]` function.
    fn starts_with(&mut self, contract: &Contract, spec: usize) {
        let first = contract.component.rounds.start;
        let (draft, goal) = if first == 0 {
            let mut draft = self.starting();
            let initial = self.of_kind(|kind| *kind == SpecKind::Initial);
            self.assume_specs(&mut draft, Origin::Initial, &initial, Place::START);
            (draft, self.spec(spec, When::At(Place::START)))
        } else {
            let has_run = self.is_later_phase();
            let starts = self.world.terms.not(has_run);
            (self.before(first), self.spec_if(starts, spec, When::At(Place::HERE)))
        };
        self.require(Some(first), spec, &draft.concluding(Conclusion::Component(first)), goal);
    }

    /// Round `k` changes no input of a component that has started or starts in it.
    fn inputs_stay(&mut self, contract: &Contract, k: usize) {
        let mut draft = self.before(k).concluding(Conclusion::Inputs(k));
        let round = self.assume_relation(&mut draft, k, 0, &[]);

        let has_run = self.has_run(contract, k + 1);
        let when = When::Step(Place::HERE, self.world.after_round(k, 0));
        let goal = round.and_then(|()| self.spec_if(has_run, contract.inputs, when));
        self.require(Some(k), contract.inputs, &draft, goal);

        let mut obligations = self.obligations(contract.inputs, when);
        for obligation in &mut obligations {
            obligation.formula = self.guarded(has_run, obligation.formula);
        }
        let function = &contract.component.member("input");
        let caller = Caller { round: Some(&self.algorithm.rounds[k].name), function };
        self.owe(Subject::Algorithm, caller, &draft, &obligations);
    }

    /// The proof of a component assumes a size of what flows into it. The outer algorithm
    /// may have forged or fast numbers, and numbers that have grown over many rounds.
    fn small_inflows(&mut self) {
        for function in Growth::of(self.algorithm).oversized_arguments() {
            let why = format!(
                "the component calculates with the result of `{function}`, which may be forged or \
                 larger than its own proof assumes; bound it there with `min` or `%`"
            );
            self.gap(Subject::Algorithm, &format!("{COMPONENT}{function}"), &why);
        }
    }

    fn same_faults(&mut self, contract: &Contract) {
        let helper = self.algorithm.helpers.iter().find(|f| f.name == contract.faults());
        let parameters = self.world.parameter_values();
        let faults = helper.map_or(Ok(Value::Faults(Faults::Benign)), |helper| {
            Eval::new(&mut self.world).call(helper, vec![parameters])
        });

        if faults != Ok(Value::Faults(self.world.faults)) {
            let name = format!("{COMPONENT}{}", contract.faults());
            let why = "the component has another fault model; give both the same `faults`";
            self.gap(Subject::Algorithm, &name, why);
        }
    }

    /// That the component has run a round before position `k` of the current phase.
    fn has_run(&mut self, contract: &Contract, k: usize) -> Term {
        if k > contract.component.rounds.start {
            self.world.terms.bool(true)
        } else {
            self.is_later_phase()
        }
    }

    fn is_later_phase(&mut self) -> Term {
        let phase = self.world.phase(Place::HERE);
        let zero = self.world.terms.int(0);
        self.world.terms.lt(zero, phase)
    }

    fn spec_if(&mut self, premise: Term, spec: usize, when: When) -> Lowered<Term> {
        self.spec(spec, when).map(|formula| self.guarded(premise, formula))
    }

    fn guarded(&mut self, premise: Term, formula: Term) -> Term {
        let guarded = self.world.terms.implies(premise, formula);
        self.world.sources.guarded.insert(guarded);
        guarded
    }

    /// What is known of the state before round `k`, and of its heard-of sets.
    fn hearing(&mut self, k: usize, good: &[usize]) -> Draft {
        let mut draft = self.before(k);
        let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
        self.assume_specs(&mut draft, Origin::Safety, &safety, Place::HERE);
        self.assume_specs(&mut draft, Origin::Liveness, good, Place::HERE);
        draft
    }

    fn require(&mut self, k: Option<usize>, spec: usize, draft: &Draft, goal: Lowered<Term>) {
        let name = self.condition_name(k, spec);
        let kind = ConditionKind::Property;
        self.prove(Subject::Algorithm, name, kind, draft, goal, self.name(spec));
    }

    fn condition_name(&self, k: Option<usize>, spec: usize) -> Topic<'a> {
        let round = k.map(|k| self.algorithm.rounds[k].name.as_str());
        Topic::Component { round, claim: self.name(spec) }
    }
}

fn marked(contract: &Contract, kind: SpecKind) -> impl Iterator<Item = usize> {
    contract.clauses.iter().filter(move |c| c.original.kind == kind).map(|clause| clause.spec)
}

fn properties(contract: &Contract, speaks: Speaks) -> impl Iterator<Item = usize> {
    let all = contract.clauses.iter().filter(|c| c.original.kind == SpecKind::Property);
    all.filter(move |clause| clause.original.speaks == speaks).map(|clause| clause.spec)
}

/// The terminations that the component claims. Its proof does not cover the others. One with a rank
/// holds again and again, but need not last.
fn terminations(contract: &Contract) -> impl Iterator<Item = usize> {
    let all = contract.clauses.iter().filter(|c| c.original.kind == SpecKind::Termination);
    let inner = &contract.component.algorithm;
    let lasting = all.filter(|c| rank_of(inner, &c.original.name).is_none());
    lasting.filter(|c| claims(inner, &c.original)).map(|clause| clause.spec)
}
