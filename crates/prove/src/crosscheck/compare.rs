//! Compares one formula with the evaluator at one place of an execution.

use super::evaluate::Evaluator;
use super::plan::{Item, Plan};
use super::run::{Run, Update};
use super::sample::Sampler;
use super::window::{Universe, Window};
use super::witness::{Candidates, Goal};
use super::{Disagreement, Mismatch, Obstacle};
use crate::lower::record::{Carrier, Place, Source, Waiting, When};
use crate::term::{Sort, Term, TermNode};
use heardof_core::ir::Speaks;
use heardof_core::ir::adversary::{Choices, is_calm};
use heardof_core::machine::{Stuck, Subject};
use heardof_core::{Datum, Pid, Progress};
use std::collections::BTreeMap;

/// With larger numbers in states or in the source, an overflow may be one of 64 bits, which the
/// prover assumes not to happen.
const SMALL_NUMBER: u64 = 1 << 10;

/// A comparison without a disagreement.
pub(super) enum Outcome {
    /// The formula has this truth value, as it should.
    Agreed(bool),
    Skipped(Obstacle),
}

/// Why a comparison did not end in agreement.
enum Problem {
    Obstacle(Obstacle),
    Disagreement(Box<Disagreement>),
}

impl From<Obstacle> for Problem {
    fn from(obstacle: Obstacle) -> Problem {
        Problem::Obstacle(obstacle)
    }
}

/// The truth value of a formula that agrees.
type Compared = Result<bool, Problem>;

/// The comparisons in one execution.
pub(super) struct Comparer<'c, 'a, 's> {
    plan: &'a Plan<'a>,
    run: &'c Run<'c>,
    universe: &'c Universe,
    evaluator: &'c mut Evaluator<'a>,
    /// Draws the steps that formulas must reject; `None` if that is not checked.
    sampler: Option<&'c mut Sampler<'s>>,
    /// The evaluator's results, by specification function and index of the (first) state.
    results: BTreeMap<(usize, usize), Result<bool, Stuck>>,
}

impl<'c, 'a, 's> Comparer<'c, 'a, 's> {
    pub(super) fn new(
        run: &'c Run<'c>,
        universe: &'c Universe,
        evaluator: &'c mut Evaluator<'a>,
        sampler: Option<&'c mut Sampler<'s>>,
    ) -> Self {
        Comparer {
            plan: evaluator.plan,
            run,
            universe,
            evaluator,
            sampler,
            results: BTreeMap::new(),
        }
    }

    /// The comparisons of an item when the state at `offset` is copy 0. There are none if the item
    /// does not apply there.
    pub(super) fn compare(
        &mut self,
        item: &Item<'_>,
        offset: usize,
    ) -> Result<Vec<Outcome>, Box<Disagreement>> {
        let window = Window { run: self.run, universe: self.universe, offset, result: None };
        let length = self.run.rounds_per_phase();
        let position = window.round() % length;
        let failure = self
            .run
            .failure
            .as_ref()
            .filter(|failure| Some(failure.source) == item.source && failure.offset == offset);
        let compared = match (item.source, failure) {
            (_, Some(failure)) => vec![self.undefined(item, &window, &failure.stuck)],
            (Some(Source::Init), _) if offset == 0 && !self.run.first.is_empty() => {
                self.init(item, &window)
            }
            _ if window.system(*item.copies.end()).is_err() => vec![],
            (None, _) => vec![self.fact(item, &window)],
            (Some(Source::RoundNumber { round }), _) if round == position => {
                vec![self.fact(item, &window)]
            }
            (Some(Source::Round { round, step }), _) if round == (position + step) % length => {
                self.round(item, &window, step)
            }
            (Some(Source::Unblocked { round, waiting }), _) if round == position => {
                vec![self.unblocked(item, &window, round, waiting)]
            }
            (Some(Source::Spec { spec, when }), _) => vec![self.spec(item, &window, spec, when)],
            (Some(Source::Signatures(carrier)), _) => {
                Pid::all(self.run.n).map(|p| self.signatures(item, &window, carrier, p)).collect()
            }
            // The evaluator is not stuck, so the obligations exclude nothing that they must.
            (Some(Source::Halted), _) => vec![window.step(0).map(|_| true).map_err(Problem::from)],
            (Some(Source::Coordinator), _) => vec![Ok(true)],
            (
                Some(
                    Source::Init
                    | Source::RoundNumber { .. }
                    | Source::Round { .. }
                    | Source::Unblocked { .. },
                ),
                _,
            ) => vec![],
        };
        let outcome = |compared| match compared {
            Ok(truth) => Some(Ok(Outcome::Agreed(truth))),
            Err(Problem::Obstacle(Obstacle::NotReached)) => None,
            Err(Problem::Obstacle(obstacle)) => Some(Ok(Outcome::Skipped(obstacle))),
            Err(Problem::Disagreement(disagreement)) => Some(Err(disagreement)),
        };
        compared.into_iter().filter_map(outcome).collect()
    }

    fn fact(&mut self, item: &Item<'_>, window: &Window<'_>) -> Compared {
        // A rank may name a process that this system lacks. The evaluator then continues with it.
        let may_lack_process = self.plan.has_rings && !item.obligations.is_empty();
        if may_lack_process && self.violates_obligation(item, window)? {
            return Err(Obstacle::Undefined.into());
        }

        for formula in item.conjunctions.iter().flatten() {
            self.satisfiable(item, window, (&item.name, formula))?;
        }
        Ok(true)
    }

    /// A fact holds for each process, with some values of the auxiliary symbols.
    fn satisfiable(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
        (name, fact): (&str, &Term),
    ) -> Result<(), Problem> {
        for p in Pid::all(self.run.n) {
            let goal = self.instance(fact, p);
            let is_closed = goal.bound.is_empty();
            if !self.evaluator.has_witness(window, &[goal])? {
                return Err(disagreement(name, item, window, Mismatch::Unsatisfiable));
            }
            if is_closed {
                break;
            }
        }
        Ok(())
    }

    /// What a formula about all processes says about `p`. Any other formula stays as it is.
    fn instance<'g>(&self, formula: &'g Term, p: Pid) -> Goal<'g> {
        let terms = self.plan.terms;
        let bound = match terms.node(*formula) {
            TermNode::Forall(variables, _)
                if terms.variable_sort(variables[0]) == Sort::Process =>
            {
                vec![(variables[0], p.index() as i64)]
            }
            _ => vec![],
        };
        Goal { formulas: std::slice::from_ref(formula), bound, wanted: true }
    }

    fn init(&mut self, item: &Item<'_>, window: &Window<'_>) -> Vec<Compared> {
        let first = &self.run.first;
        let of_process = |p: Pid| {
            let update = Update { states: vec![first[p.index()].clone()], is_complete: true };
            self.transition(item, window, (0, first), p, &update)
        };
        Pid::all(first.len()).flat_map(of_process).collect()
    }

    fn round(&mut self, item: &Item<'_>, window: &Window<'c>, index: usize) -> Vec<Compared> {
        let Ok(step) = window.step(index) else { return vec![] };
        let mut compared = vec![];
        let stuck = step
            .mailboxes
            .as_ref()
            .err()
            .or_else(|| step.updates.iter().find_map(|update| update.as_ref().err()));
        compared.extend(stuck.map(|stuck| self.undefined(item, window, stuck)));
        for (p, update) in Pid::all(self.run.n).zip(&step.updates) {
            if let Ok(update) = update {
                compared.extend(self.transition(item, window, (index + 1, &step.after), p, update));
            }
        }
        compared
    }

    /// The formulas allow the state of `p` in `result`, which is a copy and its states. If asked
    /// for, they also reject another state.
    fn transition(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
        result: (usize, &[Datum]),
        p: Pid,
        update: &Update,
    ) -> Vec<Compared> {
        let taken = Window { result: Some(result), ..*window };
        let goals = self.step_goals(item, p);
        let mut compared = vec![match self.evaluator.has_witness(&taken, &goals) {
            Ok(true) => Ok(true),
            Ok(false) => self
                .axioms(item, &taken)
                .and_then(|()| self.differs(item, &taken, Mismatch::ExcludesStep(p))),
            Err(obstacle) => Err(obstacle.into()),
        }];
        if let Some(sampler) =
            self.sampler.as_mut().filter(|_| update.is_complete && !self.plan.is_approximate(item))
        {
            let mut states = result.1.to_vec();
            states[p.index()] = sampler.mutated(&self.plan.algorithm.state, &states[p.index()]);
            if !update.states.contains(&states[p.index()]) {
                let other = Window { result: Some((result.0, &states)), ..*window };
                // Most of these steps have no witness, and a second search would use up the budget.
                let allowed =
                    self.evaluator.has_witness_among(Candidates::Suggested, &other, &goals);
                compared.push(match allowed {
                    Ok(true) => self.differs(item, &other, Mismatch::AllowsStep(p)),
                    allowed => allowed.map_err(Problem::from),
                });
            }
        }
        compared
    }

    /// What holds if the formulas allow a step of `p`. All axioms are included, also those of
    /// symbols that the step does not read: a condition assumes them anyway.
    fn step_goals<'g>(&self, item: &'g Item<'_>, p: Pid) -> Vec<Goal<'g>> {
        let formulas = item
            .axioms
            .iter()
            .map(|axiom| &axiom.formula)
            .chain(item.conjunctions.iter().flatten());
        formulas.map(|formula| self.instance(formula, p)).collect()
    }

    /// Each axiom of a step is satisfiable by itself.
    fn axioms(&mut self, item: &Item<'_>, window: &Window<'_>) -> Result<(), Problem> {
        item.axioms
            .iter()
            .try_for_each(|axiom| self.satisfiable(item, window, (&axiom.label, &axiom.formula)))
    }

    fn unblocked(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
        round: usize,
        waiting: Waiting,
    ) -> Compared {
        let (system, step) = (window.system(0)?, window.step(0)?);
        // If `send` is stuck, the round's own item checks the obligations.
        let mailboxes = step.mailboxes.as_ref().map_err(|_| Obstacle::NotReached)?;
        let waits = |p: &Pid| {
            let progress = self.run.machine.ready(
                round,
                &system.now[p.index()],
                &mailboxes[p.index()],
                &self.run.round(system, step).moment(*p, &step.acts[p.index()]),
            )?;
            let heard = &step.ho.heard[p.index()];
            Ok(match progress {
                Progress::Block => true,
                Progress::Sync(count) => {
                    waiting == Waiting::BlockOrSync
                        && heard.len() + usize::from(!heard.contains(p)) < count
                }
                Progress::GoAhead | Progress::Deadline => false,
            })
        };
        let waiting: Result<Vec<bool>, Stuck> = step.ho.active.iter().map(waits).collect();
        self.predicate(item, window, waiting.map(|each| !each.contains(&true)))
    }

    /// The formula about what `p` holds or receives is true exactly if the signatures in that are
    /// valid.
    fn signatures(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
        carrier: Carrier,
        p: Pid,
    ) -> Compared {
        let (run, algorithm) = (self.run, self.plan.algorithm);
        let wanted = match carrier {
            Carrier::State { copy, field } => {
                let (system, field) = (window.system(copy)?, &algorithm.fields[field]);
                let value = system.now[p.index()].field(field.name).ok_or(Obstacle::Unsupported)?;
                run.byzantine.contains(&p) || run.knowledge(system).admits(&field.sort, value)
            }
            Carrier::Forged { round, step } => {
                let (knowledge, step) = (run.knowledge(window.system(step)?), window.step(step)?);
                if step.ho.round % run.rounds_per_phase() != round {
                    return Err(Obstacle::NotReached.into());
                }
                let forgers = step.ho.heard[p.index()].intersection(&run.byzantine);
                forgers.all(|q| {
                    knowledge.admits(
                        &algorithm.rounds[round].message,
                        &step.forged[p.index()][q.index()],
                    )
                })
            }
        };
        for formula in item.conjunctions.iter().flatten() {
            if !self
                .evaluator
                .has_witness(window, &[Goal { wanted, ..self.instance(formula, p) }])?
            {
                return Err(disagreement(&item.name, item, window, Mismatch::Value(wanted)));
            }
        }
        Ok(wanted)
    }

    fn spec(&mut self, item: &Item<'_>, window: &Window<'_>, spec: usize, when: When) -> Compared {
        let (first, last) = match when {
            When::At(place) => (place, place),
            When::Step(old, new) => (old, new),
        };
        if !(self.is_at(window, first)? && self.is_at(window, last)?) {
            return Err(Obstacle::NotReached.into());
        }
        // The function of this predicate cannot read the requests that it stands for.
        if is_calm(&self.plan.algorithm.specs[spec].function.name) {
            let step = window.step(first.copy)?;
            let mut all = step.acts.iter().map(|act| Choices::of(act.request.as_ref()));
            let holds = all.all(|choices| !choices.restarts && choices.late.is_empty());
            return self.predicate(item, window, Ok(holds));
        }

        let subject = match self.plan.algorithm.specs[spec].speaks {
            Speaks::State => Subject::State(window.system(first.copy)?),
            Speaks::Step => Subject::Step(window.system(first.copy)?, window.system(last.copy)?),
            Speaks::Heard => Subject::Heard(&window.step(first.copy)?.ho),
            Speaks::StateHeard => {
                Subject::StateHeard(window.system(first.copy)?, &window.step(first.copy)?.ho)
            }
            Speaks::Size => Subject::Size(self.run.n, &self.run.parameters),
            Speaks::HeardTwice => return Err(Obstacle::Unsupported.into()),
        };
        let result = self
            .results
            .entry((spec, window.offset + first.copy))
            .or_insert_with(|| self.run.machine.holds(spec, subject));
        let result = result.clone();
        self.predicate(item, window, result)
    }

    /// Whether a copy of the state is where a formula expects it.
    fn is_at(&self, window: &Window<'_>, place: Place) -> Result<bool, Obstacle> {
        let (system, length) = (window.system(place.copy)?, self.run.rounds_per_phase());
        let is_start = system.round == 0 && system.kernel.len() == self.run.n;
        Ok(system.round / length == window.round() / length + place.phases
            && (is_start || !place.start))
    }

    /// Each translation has the value that the evaluator has computed.
    fn predicate(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
        result: Result<bool, Stuck>,
    ) -> Compared {
        let wanted = match result {
            Ok(wanted) => wanted,
            Err(stuck) => return self.undefined(item, window, &stuck),
        };
        for formulas in &item.conjunctions {
            if !self.evaluator.has_witness(window, &[Goal { formulas, bound: vec![], wanted }])? {
                return self.differs(item, window, Mismatch::Value(wanted));
            }
        }
        Ok(wanted)
    }

    /// The evaluator is stuck, so an obligation must be false. The axioms must not prove it by a
    /// contradiction.
    fn undefined(&mut self, item: &Item<'_>, window: &Window<'_>, stuck: &Stuck) -> Compared {
        if matches!(stuck, Stuck::Native(_) | Stuck::Sort(_)) || self.plan.is_abstracted(item) {
            return Err(Obstacle::Unsupported.into());
        }
        self.axioms(item, window)?;
        if self.violates_obligation(item, window)? {
            return Ok(false);
        }
        if *stuck == Stuck::Overflow && self.has_large_numbers() {
            return Err(Obstacle::Overflow.into());
        }
        Err(disagreement(&item.name, item, window, Mismatch::Stuck(stuck.clone())))
    }

    /// The formula and the evaluator differ. That is no defect where a rotation is outside its
    /// domain: the evaluator then continues with a process that does not exist, and the obligation
    /// about the ring is false.
    fn differs(&mut self, item: &Item<'_>, window: &Window<'_>, mismatch: Mismatch) -> Compared {
        if self.plan.has_rings && self.violates_obligation(item, window)? {
            return Err(Obstacle::Undefined.into());
        }
        Err(disagreement(&item.name, item, window, mismatch))
    }

    fn violates_obligation(
        &mut self,
        item: &Item<'_>,
        window: &Window<'_>,
    ) -> Result<bool, Obstacle> {
        self.evaluator.has_witness(
            window,
            &[Goal { formulas: &item.obligations, bound: vec![], wanted: false }],
        )
    }

    fn has_large_numbers(&self) -> bool {
        self.run.largest_number().max(self.plan.literals.last().copied().unwrap_or(0))
            > SMALL_NUMBER
    }
}

fn disagreement(
    formula: &str,
    item: &Item<'_>,
    window: &Window<'_>,
    mismatch: Mismatch,
) -> Problem {
    let execution = window.describe(item.copies.clone());
    Problem::Disagreement(Box::new(Disagreement {
        formula: formula.to_string(),
        mismatch,
        execution,
    }))
}
