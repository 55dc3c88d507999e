//! A scenario with the frames that an algorithm computes from it, and its verdict.
//!
//! An edit evaluates only the rounds from the first changed one on. Example: appending round 200
//! evaluates one round.

use super::findings::{Finding, Kind, Role, function, role};
use super::model::{Model, value};
use super::start::start;
use super::step::{Frame, step};
use super::text::address;
use super::{Choices, Expectation, Scenario, Subject};
use crate::Verdict;
use crate::diagnosis::Reason;
use crate::diagnosis::notes::premise_note;
use crate::object::shown_values;
use crate::repetition::Loop;
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::machine::{self, Machine};
use heardof_core::{Datum, Pid};
use std::collections::BTreeSet;

#[derive(Clone)]
pub struct Run {
    scenario: Scenario,
    /// The start, then one for each round up to the first that is stuck. Without a first state, the
    /// reason.
    frames: Result<Vec<Frame>, Finding>,
}

/// A finding, and the index of its frame; `None` if it is about the whole run.
pub type Placed = (Option<usize>, Finding);

/// What a run shows.
pub struct Report {
    pub verdict: Verdict,
    /// In the order of the run. Of the findings about one function it has the first.
    pub findings: Vec<Placed>,
    /// The violations that the scenario expects. They do not fail it.
    pub expected: Vec<Placed>,
    /// How many properties, invariants and lemmas were evaluated.
    pub claims: usize,
    pub expectations: usize,
}

impl Run {
    pub fn new(model: &Model<'_>, scenario: Scenario) -> Run {
        let frames = start(model, &scenario.setup, &scenario.late).map(|first| vec![first]);
        let mut run = Run { scenario, frames };
        run.evaluate(model, 0);
        run
    }

    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// Frame k is the state after k rounds.
    pub fn frames(&self) -> &[Frame] {
        self.frames.as_deref().unwrap_or_default()
    }

    /// The input of `p`; `None` if the run starts in given states.
    pub fn input(&self, model: &Model<'_>, p: Pid) -> Option<Datum> {
        let setup = Some(&self.scenario.setup).filter(|setup| setup.origin.is_none())?;
        let text = setup.inputs.get(&p).map_or("()", String::as_str);
        value(text, &model.algorithm().input, setup.n).ok()
    }

    pub fn machine<'m>(&self, model: &'m Model<'_>) -> &'m dyn Machine {
        model.machine(&self.scenario.setup, self.scenario.late.bound)
    }

    /// Makes it a run of `subject`. Returns the name of the algorithm that it was written for, if
    /// that is another.
    pub fn rename(&mut self, subject: &Subject) -> Option<String> {
        Some(std::mem::replace(&mut self.scenario.subject, subject.clone()).algorithm)
            .filter(|other| *other != subject.algorithm)
    }

    /// Lets the run have at most `count` late messages, whatever its algorithm declares.
    pub fn allow_late_messages(&mut self, model: &Model<'_>, count: u8) {
        let mut scenario = self.scenario.clone();
        scenario.late.set_bound(Some(count));
        self.replace(model, scenario);
    }

    /// Makes the run of a violation of liveness expect that claim at its end, and repeat its loop.
    pub(super) fn expect_liveness(
        &mut self,
        model: &Model<'_>,
        violation: &heardof_check::Violation,
    ) {
        let mut scenario = self.scenario.clone();
        let last = scenario.rounds.last_mut();
        let expected = last.map_or(&mut scenario.setup.expected, |last| &mut last.expected);
        expected.push(Expectation::Holds(violation.property.clone()));
        scenario.repeated = Loop::of(violation);
        self.replace(model, scenario);
    }

    /// The loop of the scenario, unless an edit has opened it.
    pub(crate) fn closed_loop(&self, model: &Model<'_>) -> Option<Loop> {
        let repeated = self.scenario.repeated?;
        let [first, .., last] = self.lap(repeated)? else { return None };
        let algorithm = self.machine(model).algorithm();

        let is_whole =
            (last.state.round - first.state.round).is_multiple_of(algorithm.rounds.len());
        let returns = repeated.connects(algorithm, &first.state.now, &last.state.now);
        (is_whole && !last.is_stuck() && returns).then_some(repeated)
    }

    /// The frames from the start of a loop on.
    fn lap(&self, repeated: Loop) -> Option<&[Frame]> {
        self.frames().get(repeated.start.checked_sub(self.scenario.setup.first_round())?..)
    }

    /// The first process whose `ready` blocks, and the number of that round.
    pub(super) fn first_blocked(&self, model: &Model<'_>) -> Option<(Pid, usize)> {
        self.frames().array_windows().find_map(|[before, after]| {
            Some((after.first_blocked(self.machine(model), &before.state)?, before.state.round))
        })
    }

    /// Changes to another scenario of the same model.
    pub fn replace(&mut self, model: &Model<'_>, scenario: Scenario) {
        if scenario.setup != self.scenario.setup || scenario.late != self.scenario.late {
            *self = Run::new(model, scenario);
            return;
        }
        let common = self
            .scenario
            .rounds
            .iter()
            .zip(&scenario.rounds)
            .take_while(|(old, new)| old == new)
            .count();
        self.scenario = scenario;
        self.evaluate(model, common);
    }

    /// Replaces the choices of the round with this index, or appends a round. Later rounds keep
    /// their choices.
    pub fn set(&mut self, model: &Model<'_>, index: usize, choices: Choices) {
        let rounds = &mut self.scenario.rounds;
        match rounds.get_mut(index) {
            Some(known) => *known = choices,
            None => rounds.push(choices),
        }
        self.evaluate(model, index);
    }

    /// Keeps the first `rounds` rounds.
    pub fn truncate(&mut self, rounds: usize) {
        self.scenario.rounds.truncate(rounds);
        self.frames.iter_mut().for_each(|frames| frames.truncate(rounds + 1));
    }

    /// The frame that `choices` would give after the first `index` rounds.
    pub fn attempt(&self, model: &Model<'_>, index: usize, choices: &Choices) -> Option<Frame> {
        let earlier = self.frames().get(..=index).filter(|all| !all[index].is_stuck())?;
        Some(step(model, self.machine(model), earlier, choices))
    }

    /// Computes the frames after the first `unchanged` rounds.
    fn evaluate(&mut self, model: &Model<'_>, unchanged: usize) {
        let machine = self.machine(model);
        let Ok(frames) = &mut self.frames else { return };
        frames.truncate(unchanged + 1);
        for choices in &self.scenario.rounds[frames.len() - 1..] {
            if frames.last().is_some_and(Frame::is_stuck) {
                break;
            }
            frames.push(step(model, machine, frames, choices));
        }
    }

    fn expected(&self, frame: usize) -> &[Expectation] {
        frame
            .checked_sub(1)
            .map_or(&self.scenario.setup.expected, |round| &self.scenario.rounds[round].expected)
    }

    fn is_evaluated(&self, spec: usize) -> bool {
        self.frames().iter().any(|frame| frame.values[spec].is_some())
    }

    /// The findings of the frames, without the violations after a broken assumption; and apart from
    /// them the expected violations.
    fn findings(&self) -> (Vec<Placed>, Vec<Placed>) {
        let mut expected = vec![];
        let mut all: Vec<Placed> = self
            .frames
            .as_ref()
            .err()
            .map(|obstacle| (Some(0), obstacle.clone()))
            .into_iter()
            .collect();
        let (mut reported, mut is_outside) = (BTreeSet::<&String>::new(), false);
        for (index, frame) in self.frames().iter().enumerate() {
            let is_expected = |name: &String| {
                self.expected(index)
                    .iter()
                    .any(|e| matches!(e, Expectation::Violated(is) if is == name))
            };
            for finding in &frame.findings {
                let name = finding.function.as_ref().filter(|_| finding.kind != Kind::Unmet);
                let is_first = name.is_none_or(|name| reported.insert(name));
                let is_new = is_first && !name.is_some_and(is_expected);
                let is_violation = finding.kind == Kind::Violation;
                if is_new && !(is_outside && is_violation) {
                    all.push((Some(index), finding.clone()));
                } else if is_first && !is_new && is_violation {
                    expected.push((Some(index), finding.clone()));
                }
                // A scenario that expects a broken assumption shows what happens without it, so its
                // violations count.
                is_outside |= is_new && finding.kind == Kind::Outside;
            }
        }
        (all, expected)
    }

    /// Whether `expect always name` applies and is met.
    fn always(&self, model: &Model<'_>, name: &str) -> Option<Placed> {
        let inapplicable = |why: String| {
            Some((None, Finding::inapplicable(format_args!("expect always {name}"), why)))
        };
        let spec = match function(self.machine(model).algorithm(), name) {
            Ok(spec) if self.is_evaluated(spec) => spec,
            Ok(_) => return inapplicable(format!("`{name}` is not evaluated in this run")),
            Err(why) => return inapplicable(why),
        };
        let index = self.frames().iter().position(|frame| {
            frame.values[spec].as_ref().is_some_and(|value| *value != Ok(true))
        })?;
        let has_finding = self.frames()[index]
            .findings
            .iter()
            .any(|it| it.kind != Kind::Unmet && it.function.as_deref() == Some(name));
        let is_excused = self.expected(index).contains(&Expectation::Violated(name.into()));
        (!has_finding || is_excused).then(|| {
            (Some(index), Finding::new(Kind::Unmet, format!("`expect always {name}` is not met")))
        })
    }

    pub fn report(&self, model: &Model<'_>) -> Report {
        let (mut findings, expected) = self.findings();
        findings.extend(
            self.scenario
                .always
                .iter()
                .filter(|_| self.frames.is_ok())
                .filter_map(|name| self.always(model, name)),
        );
        if self.scenario.repeated.is_some() && self.closed_loop(model).is_none() {
            let text = "`repeat` has no effect: the run does not return to that state";
            findings.push((None, Finding::new(Kind::Note, text)));
        }
        let specs = self.machine(model).algorithm().specs.iter().enumerate();
        let claims = specs
            .filter(|(k, spec)| role(spec) == Some(Role::Claim) && self.is_evaluated(*k))
            .count();
        let expectations = self.scenario.always.len()
            + (0..self.frames().len()).map(|index| self.expected(index).len()).sum::<usize>();
        if claims + expectations == 0 && self.frames.is_ok() {
            let text = "nothing is tested: the run evaluates no property or invariant, and has no \
                        expectation";
            findings.push((None, Finding::new(Kind::Inapplicable, text)));
        }
        let verdict = findings
            .iter()
            .fold(Verdict::Holds, |verdict, (_, finding)| verdict.and(finding.kind.verdict()));
        Report { verdict, findings, expected, claims, expectations }
    }

    /// `in round 7 (phase 1 Append)`
    pub fn place(&self, model: &Model<'_>, frame: usize) -> String {
        let Some(round) =
            frame.checked_sub(1).map(|index| self.scenario.setup.first_round() + index)
        else {
            return "at the start".into();
        };
        format!("in round {round} ({})", address(model.algorithm(), round))
    }

    /// Why the claim of a finding is false.
    fn reason(&self, model: &Model<'_>, (frame, finding): &Placed) -> Option<Reason> {
        let machine = self.machine(model);
        let name =
            finding.function.as_ref().filter(|_| finding.kind.verdict() == Verdict::Violated)?;
        let spec = machine.algorithm().specs.iter().position(|spec| spec.name == *name)?;

        let subject = match (machine.algorithm().specs[spec].speaks, &self.frames()[..=(*frame)?]) {
            (Speaks::State, [.., last]) => machine::Subject::State(&last.state),
            (Speaks::Step, [.., old, new]) => machine::Subject::Step(&old.state, &new.state),
            _ => return None,
        };
        let lap = self.closed_loop(model).and_then(|it| self.lap(it)).unwrap_or_default();
        let lap = Vec::from_iter(lap.iter().map(|frame| &frame.state));
        Reason::new(model.algorithm(), machine, spec, subject, &lap)
    }

    /// What the views say below a finding: its reason, and what it does not mean.
    pub fn remarks(&self, model: &Model<'_>, placed @ (frame, finding): &Placed) -> Vec<String> {
        let algorithm = self.machine(model).algorithm();
        let premise = || {
            let (spec, frames) = (algorithm.linearizable()?, self.frames().get(1..=(*frame)?)?);
            let note = premise_note(algorithm, finding.function.as_ref()?)?;
            frames
                .iter()
                .all(|it| it.values[spec] == Some(Ok(true)))
                .then(|| format!("note: {note}"))
        };
        self.reason(model, placed).iter().flat_map(Reason::lines).chain(premise()).collect()
    }

    /// Whether the round that leads to `frame` is in a whole phase that satisfies the `#[liveness]`
    /// predicates of some stage.
    pub(crate) fn is_in_good_phase(&self, model: &Model<'_>, frame: usize) -> bool {
        let Algorithm { specs, rounds, .. } = self.machine(model).algorithm();
        let place = (self.scenario.setup.first_round() + frame - 1) % rounds.len();
        let first = frame.checked_sub(place).filter(|first| *first > 0);
        let Some(phase) = first.and_then(|it| self.frames().get(it..it + rounds.len())) else {
            return false;
        };

        let admits = |stage: usize| {
            phase.iter().zip(rounds).all(|(frame, round)| {
                let values = specs.iter().zip(&frame.values);
                let mut due = values.filter(|(spec, _)| spec.kind.constrains(stage, &round.name));
                due.all(|(_, value)| value.as_ref().is_none_or(|value| *value == Ok(true)))
            })
        };
        let stages = specs.iter().filter_map(|spec| match spec.kind {
            SpecKind::Liveness { stage, .. } if !spec.kind.is_eventually_always() => {
                stage.or(Some(1))
            }
            SpecKind::Liveness { .. } => Some(1),
            _ => None,
        });
        BTreeSet::from_iter(stages).into_iter().any(admits)
    }

    /// A finding with its place.
    pub fn sentence(&self, model: &Model<'_>, (frame, finding): &Placed) -> String {
        frame.map_or_else(
            || finding.text.clone(),
            |frame| format!("{}: {}", self.place(model, frame), finding.text),
        )
    }

    /// The scenario as a regression test. It expects the properties and the violated claims to
    /// hold. If nothing is violated, it also expects the outputs at the end.
    pub fn as_test(&self, model: &Model<'_>) -> Scenario {
        let (mut scenario, report, algorithm) =
            (self.scenario.clone(), self.report(model), self.machine(model).algorithm());
        let is_violated = |name: &String| {
            report.findings.iter().any(|(_, found)| {
                found.kind == Kind::Violation && found.function.as_ref() == Some(name)
            })
        };
        let is_excused = |name: &String| {
            (0..self.frames().len())
                .any(|k| self.expected(k).contains(&Expectation::Violated(name.clone())))
        };
        for (k, spec) in algorithm.specs.iter().enumerate() {
            let is_wanted = spec.kind == SpecKind::Property || is_violated(&spec.name);
            if is_wanted
                && self.is_evaluated(k)
                && !is_excused(&spec.name)
                && !scenario.always.contains(&spec.name)
            {
                scenario.always.push(spec.name.clone());
            }
        }
        let last = scenario
            .rounds
            .last_mut()
            .filter(|last| last.expected.is_empty())
            .zip(self.frames().last());
        if let Some((choices, Frame { state, .. })) =
            last.filter(|_| report.verdict != Verdict::Violated)
        {
            let is_output = |name: &str| {
                algorithm.fields.iter().any(|field| field.output && field.name == name)
            };
            for process in Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p)) {
                let outputs = shown_values(&state.now[process.index()])
                    .into_iter()
                    .filter(|(name, _)| is_output(name));
                choices.expected.extend(outputs.map(|(name, is)| Expectation::Field {
                    process,
                    field: name.into(),
                    value: is.to_string(),
                }));
            }
        }
        scenario
    }
}

impl Kind {
    pub fn verdict(self) -> Verdict {
        match self {
            Kind::Violation | Kind::Unmet => Verdict::Violated,
            Kind::Outside | Kind::Inapplicable => Verdict::Undecided,
            Kind::Note => Verdict::Holds,
        }
    }
}

impl Report {
    /// What heads a page: the cause of the verdict, or else an expected violation.
    pub fn headline(&self) -> Option<&Placed> {
        self.cause().or(self.expected.first())
    }

    /// The first finding that causes the verdict.
    pub fn cause(&self) -> Option<&Placed> {
        self.findings.iter().find(|(_, finding)| {
            self.verdict != Verdict::Holds && finding.kind.verdict() == self.verdict
        })
    }
}
