//! From formulas to conditions: which hypotheses, which goal, under which name.

use super::bounds::checked;
use super::dependencies::{Basis, Conclusion, Dependencies};
use super::eval::{Eval, Obligation};
use super::ranges::bounds_size;
use super::rounds::{Relation, relation};
use super::signatures;
pub(super) use super::sources::When;
use super::sources::{Revision, Source};
use super::world::{Fact, Lowered, Place, Trouble, World};
use crate::condition::{Condition, ConditionKind, Hypothesis, Problem, Uncovered};
use crate::eliminate::eliminate;
use crate::limit;
use crate::name::{Name, Topic};
use crate::origin::Origin;
use crate::pieces::goals;
use crate::requirement::{Coverage, Subject};
use crate::term::{Fun, Sort, Term, TermNode, Terms};
use crate::ways::Ways;
use heardof_core::ir::adversary::is_calm;
use heardof_core::ir::components::Contract;
use heardof_core::ir::{Boundary, Pos, Speaks, SpecKind};
use heardof_core::typed::Typed;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// The conditions of an algorithm while they are put together.
pub(super) struct Assembly<'a> {
    pub(super) world: World<'a>,
    pub(super) algorithm: &'a Typed,
    specs: BTreeMap<(usize, When), (Lowered<Term>, Vec<Obligation>)>,
    relations: BTreeMap<(usize, usize), Lowered<Relation>>,
    pub(super) conditions: Vec<Condition>,
    pub(super) assumed: Vec<String>,
    pub(super) coverage: Coverage,
    /// The specification functions that were the goal of a condition, apart from those about
    /// definedness.
    pub(super) claimed: BTreeSet<usize>,
    /// The conditions that assume invariants of their first state, each with the round that follows
    /// this state.
    pub(super) boundaries: BTreeMap<String, usize>,
    pub(super) dependencies: Dependencies,
    /// The first rounds of the components whose input is shown to be defined before that round.
    pub(super) defined_inputs: BTreeSet<usize>,
}

/// A condition's parts as far as they are known.
#[derive(Clone, Default)]
pub(super) struct Draft {
    pub(super) hypotheses: Vec<Hypothesis>,
    /// Why each of them is true, by its formula.
    bases: BTreeMap<Term, Basis>,
    /// What its conditions establish, if they are about the algorithm and not about one claim.
    conclusion: Option<Conclusion>,
    /// What is assumed in the text and has no formula.
    pub(super) missing: Vec<String>,
    /// The round at whose start copy 0 of the state stands.
    pub(super) boundary: usize,
    /// Whether the invariants due there are assumed.
    pub(super) has_invariants: bool,
}

impl Draft {
    /// Adds a hypothesis, unless another label has the same formula.
    pub(super) fn assume(&mut self, origin: Origin<'_>, basis: Basis, formula: Term) {
        if let Entry::Vacant(entry) = self.bases.entry(formula) {
            entry.insert(basis);
            self.hypotheses.push(Hypothesis { label: origin.to_string(), formula });
        }
    }
    /// The draft for conditions that establish `conclusion`.
    pub(super) fn concluding(self, conclusion: Conclusion) -> Draft {
        Draft { conclusion: Some(conclusion), ..self }
    }
    /// What other conditions of the same step may rely on. They rely on no other goal.
    fn conclusion(&self, subject: Subject, kind: ConditionKind) -> Option<Conclusion> {
        let round = self.boundary;
        self.conclusion.or(match (subject, kind) {
            (Subject::Spec(spec), ConditionKind::Enforced) => {
                Some(Conclusion::Predicate { spec, round })
            }
            (Subject::Spec(spec), ConditionKind::Inductive | ConditionKind::Property) => {
                Some(Conclusion::Claim { spec, round })
            }
            // Everything that is said of the round rests on it.
            (Subject::Algorithm, _) => Some(Conclusion::Update(round)),
            (Subject::Spec(_) | Subject::Liveness, _) => None,
        })
    }
    /// Notes that something of this name should be assumed.
    pub(super) fn misses(&mut self, name: &str) {
        if !self.missing.iter().any(|known| known == name) {
            self.missing.push(name.to_string());
        }
    }
}

/// Where a copy of the state stands that is `copy` rounds after the first; `ends`: at the end of
/// the phase.
pub(super) fn after(copy: usize, ends: bool) -> Place {
    Place { copy, start: false, phases: usize::from(ends) }
}

impl<'a> Assembly<'a> {
    pub(super) fn new(mut world: World<'a>) -> Self {
        let algorithm = world.algorithm;
        let zero = world.terms.int(0);
        world.coordinator.is_followed = Eval::new(&mut world).coordinator_text(zero).is_ok();
        let (specs, relations, coverage, claimed, boundaries) = Default::default();
        Assembly {
            world,
            algorithm,
            specs,
            relations,
            conditions: vec![],
            assumed: vec![],
            coverage,
            claimed,
            boundaries,
            dependencies: Dependencies::default(),
            defined_inputs: BTreeSet::new(),
        }
    }

    pub(super) fn finish(self) -> (Problem, Coverage) {
        let mut seen = BTreeSet::new();
        let uncovered = self
            .coverage
            .gaps
            .iter()
            .map(|(_, gap)| gap)
            .filter(|gap| seen.insert(*gap))
            .cloned()
            .collect();
        let (mut terms, conditions, assumed) = (self.world.terms, self.conditions, self.assumed);
        terms.share();
        (Problem { terms, conditions, assumed, uncovered, ways: Ways::new() }, self.coverage)
    }

    /// Covers nothing if the conditions rest on each other. This must be the last pass.
    pub(super) fn check_dependencies(&mut self) {
        if let Err(flaw) = std::mem::take(&mut self.dependencies).check(&self.conditions) {
            self.gap(Subject::Algorithm, Uncovered::EVERYTHING, &flaw.to_string());
        }
    }

    /// Notes what no condition covers, and why.
    pub(super) fn gap(&mut self, subject: Subject, name: &str, reason: &str) {
        self.coverage.gaps.push((subject, Uncovered { name: name.into(), reason: reason.into() }));
    }
    pub(super) fn gap_at(
        &mut self,
        subject: Subject,
        name: &str,
        function: &str,
        trouble: &Trouble,
    ) {
        self.gap(subject, name, &format!("`{function}`, {}: {}", trouble.at, trouble.what));
    }

    // Formulas, each made once.

    /// What a specification function says of a when.
    pub(super) fn spec(&mut self, number: usize, when: When) -> Lowered<Term> {
        if !self.specs.contains_key(&(number, when)) {
            let made = self.made(number, when);
            if let (Ok(formula), obligations) = &made {
                self.world.sources.note(
                    Source::Spec { spec: number, when },
                    &[*formula],
                    obligations,
                );
            }
            self.specs.insert((number, when), made);
        }
        self.specs[&(number, when)].0.clone()
    }
    fn made(&mut self, number: usize, when: When) -> (Lowered<Term>, Vec<Obligation>) {
        let spec = &self.algorithm.specs[number];
        if let When::At(place) = when
            && is_calm(&spec.function.name)
        {
            return (self.calm(place.copy), vec![]);
        }

        let mut eval = Eval::new(&mut self.world);
        let arguments = match eval.subjects(spec.speaks, when) {
            Ok(arguments) => arguments,
            Err(trouble) => return (Err(trouble), vec![]),
        };
        let result = eval
            .call(&spec.function, arguments)
            .and_then(|value| eval.as_scalar(Pos::default(), value));
        let obligations = eval.obligations;
        let result = result.map(|formula| match self.world.sources.revision {
            Revision::Of013 => formula,
            _ => with_separate_arms(&mut self.world.terms, formula),
        });
        (
            result.and_then(|formula| checked_without_quantifiers(&mut self.world.terms, formula)),
            obligations,
        )
    }
    /// The obligations of a specification function.
    pub(super) fn obligations(&mut self, number: usize, when: When) -> Vec<Obligation> {
        let _ = self.spec(number, when);
        self.specs[&(number, when)].1.clone()
    }
    /// Round `k` of the phase from copy `step` of the state to the next.
    pub(super) fn relation(&mut self, k: usize, step: usize) -> Lowered<Relation> {
        if !self.relations.contains_key(&(k, step)) {
            let made = relation(&mut self.world, &self.algorithm.rounds[k], step);
            let made = made.and_then(|made| checked(&self.world.terms, made.round).map(|_| made));
            self.relations.insert((k, step), made);
        }
        self.relations[&(k, step)].clone()
    }

    // Hypotheses.

    /// The specification functions of a kind.
    pub(super) fn of_kind(&self, wanted: impl Fn(&SpecKind) -> bool) -> Vec<usize> {
        let specs = self.algorithm.specs.iter().enumerate();
        specs.filter(|(_, s)| wanted(&s.kind)).map(|(k, _)| k).collect()
    }
    /// The invariants due before round `k`.
    pub(super) fn invariants(&self, k: usize) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        self.of_kind(|kind| match kind {
            SpecKind::Invariant(Boundary::Phase) => k == 0,
            SpecKind::Invariant(Boundary::Always) => true,
            SpecKind::Invariant(Boundary::Before(rounds)) => rounds.contains(name),
            _ => false,
        })
    }
    pub(super) fn name(&self, spec: usize) -> &'a str {
        &self.algorithm.specs[spec].name
    }

    /// Assumes what some functions say. One without a formula is left out: what is proved holds all
    /// the same, and what is refuted may not be false. That it has none is reported where it is a
    /// goal, or by [`Assembly::without_formula`].
    pub(super) fn assume_specs(
        &mut self,
        draft: &mut Draft,
        origin: fn(&'a str) -> Origin<'a>,
        specs: &[usize],
        place: Place,
    ) {
        let round = |copy: usize| (draft.boundary + copy) % self.algorithm.rounds.len();
        let next = round(place.copy);
        let last = place.copy.checked_sub(1).map(round);

        for &spec in specs {
            let basis = match (&self.algorithm.specs[spec].kind, last) {
                (SpecKind::Resilience | SpecKind::Initial | SpecKind::Liveness { .. }, _) => {
                    Basis::Assumption
                }
                (SpecKind::Safety, _) => Basis::of(Conclusion::Predicate { spec, round: next }),
                (_, None) => Basis::Induction,
                (_, Some(round)) => Basis::of(Conclusion::Claim { spec, round }),
            };
            self.assume_spec(draft, origin(self.name(spec)), basis, spec, When::At(place));
        }
    }
    /// The same for one function.
    pub(super) fn assume_spec(
        &mut self,
        draft: &mut Draft,
        origin: Origin<'_>,
        basis: Basis,
        spec: usize,
        when: When,
    ) {
        match self.spec(spec, when) {
            Ok(formula) => draft.assume(origin, basis, formula),
            Err(_) => draft.misses(self.name(spec)),
        }
    }
    /// A draft with what holds everywhere.
    pub(super) fn draft(&mut self, boundary: usize) -> Draft {
        let mut draft = Draft { boundary, ..Draft::default() };
        let sizes = self.of_kind(|kind| *kind == SpecKind::Resilience);
        self.assume_specs(&mut draft, Origin::Resilience, &sizes, Place::HERE);
        draft
    }
    /// A draft with the invariants before round `k` as well.
    pub(super) fn before(&mut self, k: usize) -> Draft {
        let mut draft = Draft { has_invariants: true, ..self.draft(k) };
        let invariants = self.invariants(k);
        self.assume_specs(&mut draft, Origin::Invariant, &invariants, Place::HERE);
        self.assume_signatures(&mut draft, 0);
        self.assume_components(&mut draft, k);
        draft
    }
    /// Assumes that the signatures and certificates in a copy of the state are valid.
    pub(super) fn assume_signatures(&mut self, draft: &mut Draft, copy: usize) {
        for field in 0..self.algorithm.source.fields.len() {
            match self.world.valid_field(copy, field) {
                Ok(formula) => {
                    draft.assume(Origin::Axiom(signatures::NAME), Basis::Definition, formula)
                }
                Err(_) => draft.misses(signatures::NAME),
            }
        }
    }
    /// Assumes round `k` from copy `step` of the state, and what its heard-of sets satisfy.
    pub(super) fn assume_round(
        &mut self,
        draft: &mut Draft,
        k: usize,
        step: usize,
        good: &[usize],
    ) -> Lowered<()> {
        self.assume_relation(draft, k, step, good)?;
        self.assume_component_round(draft, k, step);
        Ok(())
    }
    /// The same without the guarantees of a component.
    pub(super) fn assume_relation(
        &mut self,
        draft: &mut Draft,
        k: usize,
        step: usize,
        good: &[usize],
    ) -> Lowered<()> {
        self.assume_unlimited(draft, k, step, good)?;
        self.assume_limits(draft, k, step);
        Ok(())
    }
    /// The same without the limits on restarts.
    pub(super) fn assume_unlimited(
        &mut self,
        draft: &mut Draft,
        k: usize,
        step: usize,
        good: &[usize],
    ) -> Lowered<()> {
        let place = self.world.before_round(k, step);
        let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
        self.assume_specs(draft, Origin::Safety, &safety, place);
        self.assume_specs(draft, Origin::Liveness, good, place);
        let relation = self.relation(k, step)?;
        let name = &self.algorithm.rounds[k].name;
        // The next state has the ranges of its types, so a step that panics may have none.
        let mut parts = vec![Conclusion::Send(k), Conclusion::Update(k)];
        let has_requests = |it: &Contract| it.component.has_own_requests(&self.algorithm.source);
        // The relation then contains some code of the component.
        parts.extend(
            self.world
                .contract_of(k)
                .filter(|it| has_requests(it))
                .map(|_| Conclusion::Component(k)),
        );
        let is_defined = Basis::Step(parts);
        draft.assume(Origin::Round(name), is_defined.clone(), relation.round);
        draft.assume(Origin::Frame(name), is_defined, relation.frame);
        Ok(())
    }
    /// A halted process neither hears nor is heard: a fact about the heard-of sets of a round.
    fn halting(&mut self, step: usize) -> Lowered<()> {
        if self.algorithm.halted.is_none() {
            return Ok(());
        }
        let about = self.world.chance(step)?.heard;
        if self.world.facts.iter().any(|fact| fact.about == about) {
            return Ok(());
        }
        let terms = &mut self.world.terms;
        let (vp, vq) = (terms.variable("p", Sort::Process), terms.variable("q", Sort::Process));
        let (p, q) = (terms.var(vp), terms.var(vq));
        let set = terms.app(about, &[p]);
        let heard = terms.member(q, set);
        let mut eval = Eval::new(&mut self.world);
        let (receives, sends) =
            (eval.active(after(step, false), p)?, eval.may_send(after(step, false), q)?);
        let terms = &mut self.world.terms;
        let both = terms.and([receives, sends]);
        let body = terms.implies(heard, both);
        let formula = terms.forall(&[vp, vq], body);
        self.world.facts.push(Fact { about, label: Origin::Axiom("halted").to_string(), formula });
        Ok(())
    }

    // Conditions.

    /// Adds the conditions for a goal, one for each of its conjuncts.
    pub(super) fn prove(
        &mut self,
        subject: Subject,
        topic: Topic<'_>,
        kind: ConditionKind,
        draft: &Draft,
        goal: Lowered<Term>,
        function: &str,
    ) {
        if let Subject::Spec(spec) = subject
            && kind != ConditionKind::Defined
        {
            self.claimed.insert(spec);
        }
        let conclusion = draft.conclusion(subject, kind);
        conclusion.into_iter().for_each(|conclusion| self.dependencies.attempt(conclusion));

        let goal = match goal.and_then(|goal| checked(&self.world.terms, goal)) {
            Ok(goal) => goal,
            Err(trouble) => return self.gap_at(subject, &topic.to_string(), function, &trouble),
        };
        let is_merged = self.world.sources.merged.contains(&goal);
        let parts = if is_merged { vec![goal] } else { goals(&mut self.world.terms, goal) };
        self.world.sources.splits.push((goal, parts.clone()));
        let many = parts.len() > 1;
        for (k, goal) in parts.into_iter().enumerate() {
            let conjunct = many.then_some(k + 1);
            let taken = |name: &String| {
                self.conditions.iter().inspect(|_| limit::step()).any(|c| c.name == *name)
            };
            let name = (1..)
                .map(|k| Name { topic, conjunct, occurrence: (k > 1).then_some(k) }.to_string())
                .find(|name| !taken(name))
                .expect("some number is free");
            let hypotheses = draft
                .hypotheses
                .iter()
                .filter(|h| !super::value::is_true(&self.world.terms, h.formula))
                .cloned()
                .collect();
            let missing = draft.missing.clone();
            let mut condition = Condition { name, kind, hypotheses, goal, steps: vec![], missing };
            if let Err(trouble) = self.add_facts(&mut condition, draft.boundary) {
                return self.gap_at(subject, &condition.name, function, &trouble);
            }
            limit::allocate(
                condition.hypotheses.iter().map(|h| size_of::<Hypothesis>() + h.label.len()).sum(),
            );
            self.coverage.subjects.insert(condition.name.clone(), subject);
            if let Some(conclusion) = conclusion {
                self.dependencies.add(&condition, conclusion, &draft.bases);
            }
            self.boundaries
                .extend(draft.has_invariants.then(|| (condition.name.clone(), draft.boundary)));
            self.conditions.push(condition);
        }
    }

    /// Assumes what is known by definition of the symbols that a condition mentions, and of those
    /// mentioned by that.
    pub(super) fn add_facts(&mut self, condition: &mut Condition, boundary: usize) -> Lowered<()> {
        let formulas: Vec<Term> =
            condition.hypotheses.iter().map(|h| h.formula).chain([condition.goal]).collect();
        let mut symbols = BTreeSet::new();
        let mut seen = BTreeSet::new();
        formulas.into_iter().for_each(|t| mentioned(&self.world.terms, t, &mut seen, &mut symbols));
        for step in 0..self.world.steps() {
            self.halting(step)?;
        }
        self.world.define_sums();
        self.world.define_rotations();
        self.world.define_nested();
        self.world.define_reserved();
        let ranges = &self.world.ranges;
        let range_facts = if bounds_size(condition) { &ranges.size_facts } else { &ranges.facts };
        loop {
            let before = condition.hypotheses.len();
            let is_about_ranges =
                self.world.ranges.large.is_some_and(|large| symbols.contains(&large));
            for fact in
                self.world.facts.iter().chain(range_facts.iter().filter(|_| is_about_ranges))
            {
                if symbols.contains(&fact.about)
                    && !condition.hypotheses.iter().any(|h| h.formula == fact.formula)
                {
                    condition.hypotheses.push(Hypothesis {
                        label: fact.label.clone(),
                        formula: checked(&self.world.terms, fact.formula)?,
                    });
                    mentioned(&self.world.terms, fact.formula, &mut seen, &mut symbols);
                }
            }
            if condition.hypotheses.len() == before {
                break;
            }
        }
        if !self.world.corruption.unrestricted.is_disjoint(&symbols)
            && !condition.missing.iter().any(|name| name == signatures::NAME)
        {
            condition.missing.push(signatures::NAME.into());
        }
        for (symbol, operation) in &self.world.sources.approximations {
            let definition = Origin::Definition(operation).to_string();
            if symbols.contains(symbol) && !condition.missing.contains(&definition) {
                condition.missing.push(definition);
            }
        }
        if let (Some(phase), Some(round)) =
            (self.world.numbers.get("phase"), self.world.numbers.get("round"))
            && symbols.contains(phase)
            && symbols.contains(round)
        {
            let (phase, round) = (*phase, *round);
            let terms = &mut self.world.terms;
            let (phase, round, at) =
                (terms.constant(phase), terms.constant(round), terms.int(boundary as i64));
            let rounds = terms.times(self.algorithm.rounds.len() as i64, phase);
            let number = terms.add([rounds, at]);
            let formula = terms.eq(round, number);
            self.world.sources.note(Source::RoundNumber { round: boundary }, &[formula], []);
            condition
                .hypotheses
                .push(Hypothesis { label: Origin::Sort("round").to_string(), formula });
        }
        Ok(())
    }

    /// The initial states satisfy the invariants due before the first round.
    pub(super) fn initial(&mut self) {
        let mut draft = self.draft(0);
        match self.first_states() {
            Ok(formula) => {
                draft.assume(Origin::InitialStates, Basis::of(Conclusion::Init), formula)
            }
            Err(trouble) => return self.gap_at(Subject::Algorithm, "initial", "init", &trouble),
        }
        let initial = self.of_kind(|kind| *kind == SpecKind::Initial);
        self.assume_specs(&mut draft, Origin::Initial, &initial, Place::START);
        for spec in self.invariants(0) {
            let goal = self.spec(spec, When::At(Place::START));
            let name = self.name(spec);
            self.prove(
                Subject::Spec(spec),
                Topic::Initial { claim: name },
                ConditionKind::Initial,
                &draft,
                goal,
                name,
            );
        }
    }
    pub(super) fn first_states(&mut self) -> Lowered<Term> {
        let variable = self.world.terms.variable("i", Sort::Process);
        let i = self.world.terms.var(variable);
        let mut eval = Eval::new(&mut self.world);
        eval.scope.push(variable);
        let first = eval.first_state(i)?;
        let state = self.world.state(0)?;
        let mut equations = vec![];
        let fits = state.equations(&mut self.world.terms, &[i], &first, &mut equations);
        fits.map_err(|what| Trouble {
            at: self.algorithm.init.body.as_ref().map(|body| body.at).unwrap_or_default(),
            what,
        })?;
        let terms = &mut self.world.terms;
        let parts: Vec<Term> = equations.iter().map(|equation| equation.formula(terms)).collect();
        let body = terms.and(parts);
        let formula = terms.forall(&[variable], body);
        self.world.sources.note(Source::Init, &[formula], []);
        Ok(formula)
    }

    /// Every round keeps the invariants, and has the properties of two states.
    pub(super) fn inductive(&mut self) {
        let rounds = &self.algorithm.rounds;
        for (k, round) in rounds.iter().enumerate() {
            let mut draft = self.before(k);
            let trouble = self.assume_round(&mut draft, k, 0, &[]).err();
            let next = (k + 1) % rounds.len();
            let there = after(1, next == 0);
            // Each lemma may use those above it, what is proved of the round may use all.
            for spec in self.lemmas(k) {
                let name = self.name(spec);
                let goal = trouble
                    .clone()
                    .map_or_else(|| self.spec(spec, When::Step(Place::HERE, there)), Err);
                self.prove(
                    Subject::Spec(spec),
                    Topic::Lemma { round: &round.name, claim: name },
                    ConditionKind::Property,
                    &draft,
                    goal.clone(),
                    name,
                );
                let basis = Basis::of(Conclusion::Claim { spec, round: k });
                match goal {
                    Ok(formula) => draft.assume(Origin::Lemma(name), basis, formula),
                    Err(_) => draft.misses(name),
                }
            }
            for spec in self.invariants(next) {
                let name = self.name(spec);
                let goal = trouble.clone().map_or_else(|| self.spec(spec, When::At(there)), Err);
                let function = if trouble.is_some() { round.name.as_str() } else { name };
                self.prove(
                    Subject::Spec(spec),
                    Topic::Inductive { round: &round.name, claim: name },
                    ConditionKind::Inductive,
                    &draft,
                    goal,
                    function,
                );
            }
            let steps = self.of_kind(|kind| *kind == SpecKind::Property);
            for spec in
                steps.into_iter().filter(|s| self.algorithm.specs[*s].speaks == Speaks::Step)
            {
                let name = self.name(spec);
                let goal = trouble
                    .clone()
                    .map_or_else(|| self.spec(spec, When::Step(Place::HERE, there)), Err);
                self.prove(
                    Subject::Spec(spec),
                    Topic::Property { round: &round.name, claim: name },
                    ConditionKind::Property,
                    &draft,
                    goal,
                    name,
                );
            }
        }
    }
    /// The lemmas about round `k`.
    fn lemmas(&self, k: usize) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        self.of_kind(|kind| matches!(kind, SpecKind::Lemma { rounds } if rounds.is_empty() || rounds.contains(name)))
    }
    /// Assumes the lemmas about round `k`, executed as step `step`. They are proved from what is
    /// assumed of the round already.
    pub(super) fn assume_lemmas(&mut self, draft: &mut Draft, k: usize, step: usize) {
        let when = When::Step(self.world.before_round(k, step), self.world.after_round(k, step));
        for spec in self.lemmas(k) {
            // One that cannot be said is reported where it is to be proved.
            let basis = Basis::of(Conclusion::Claim { spec, round: k });
            self.assume_spec(draft, Origin::Lemma(self.name(spec)), basis, spec, when);
        }
    }
    /// The invariants before every round imply the properties of one state.
    pub(super) fn properties(&mut self) {
        for (k, round) in self.algorithm.rounds.iter().enumerate() {
            let draft = self.before(k);
            let states = self.of_kind(|kind| *kind == SpecKind::Property);
            for spec in
                states.into_iter().filter(|s| self.algorithm.specs[*s].speaks != Speaks::Step)
            {
                let name = self.name(spec);
                let goal = self.spec(spec, When::At(Place::HERE));
                self.prove(
                    Subject::Spec(spec),
                    Topic::Property { round: &round.name, claim: name },
                    ConditionKind::Property,
                    &draft,
                    goal,
                    name,
                );
            }
        }
    }
}

/// Writes `∀i. if c(i) then a else b` as `∀i. (c(i) ⇒ a) ∧ (¬c(i) ⇒ b)` if an arm has quantifiers.
/// A `match` on the role of a process then has the same small goals as a list of implications.
fn with_separate_arms(terms: &mut Terms, formula: Term) -> Term {
    if !terms.facts(formula).quantified {
        return formula;
    }
    match terms.node(formula).clone() {
        TermNode::Ite(test, a, b) if terms.facts(test).open && !terms.facts(test).quantified => {
            let arms = [(test, a), (terms.not(test), b)].map(|(guard, arm)| {
                let arm = with_separate_arms(terms, arm);
                terms.implies(guard, arm)
            });
            terms.and(arms)
        }
        node @ (TermNode::And(_) | TermNode::Or(_) | TermNode::Forall(..)) => {
            let old = terms.children(formula);
            let new = Vec::from_iter(old.iter().map(|part| with_separate_arms(terms, *part)));
            if new == old { formula } else { terms.rebuild(&node, &new) }
        }
        _ => formula,
    }
}

/// Eliminates needless quantifiers. Fails if the result is too large.
fn checked_without_quantifiers(terms: &mut Terms, formula: Term) -> Lowered<Term> {
    let formula = eliminate(terms, formula);
    checked(terms, formula)
}

/// The symbols in a term.
fn mentioned(terms: &Terms, t: Term, seen: &mut BTreeSet<Term>, out: &mut BTreeSet<Fun>) {
    if !seen.insert(t) {
        return;
    }
    if let TermNode::App(fun, _) = terms.node(t) {
        out.insert(*fun);
    }
    terms.children(t).into_iter().for_each(|c| mentioned(terms, c, seen, out));
}
