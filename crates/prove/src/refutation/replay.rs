//! The program takes the step that a counterexample shows: the states before, the heard-of sets,
//! coins and requests are given to the compiled `send` and `update`, and the states after are
//! compared. Ties may be resolved in any way.
//!
//! If the prover and the program agree on the step, the counterexample applies to the program and
//! not only to its translation.

mod overflow;
pub(super) mod witness;

use super::numbered::numbered;
use super::read::{Reader, has_symbols};
use super::scale::Scale;
use crate::condition::{Condition, Problem};
use crate::finite::evaluate::holds;
use crate::finite::{Element, Model};
use crate::limit;
use crate::lower::requests;
use crate::name::Topic;
use crate::prove::limits;
use crate::term::Role;
use heardof_core::ir::components::is_generated;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::round::{Act, Outcome, Round};
use heardof_core::{Datum, Phase, Pid, Set, Sort};
use std::collections::BTreeSet;
use std::time::Duration;

/// What became of a replay.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Replay {
    /// The program does the same step.
    Same,
    /// It does not: the first process that ends elsewhere. A defect of the prover.
    Different(String),
    /// Not replayed, and why.
    Not(String),
}

/// How many ways to resolve ties are tried for a process.
const MOST_TIES: usize = 10_000;

/// Replays the round of a counterexample, if the condition is about exactly one. It gives up after
/// `timeout`, as time on an idle machine.
pub fn replay(
    problem: &Problem,
    machine: &dyn Machine,
    condition: &Condition,
    model: &Model,
    timeout: Duration,
) -> Replay {
    if crate::lower::record::bounds_size(condition) {
        return Replay::Not(
            "the forged size is too large to execute; compare it with a bound first".into(),
        );
    }

    // A round that changes nothing, or nothing else, has one of the two.
    let rounds: BTreeSet<String> =
        condition.hypotheses.iter().filter_map(|h| h.origin().round()).map(String::from).collect();
    let scale = Scale::of(&problem.terms, model);
    let overflows = scale.and_then(|_| overflow::place(&condition.name));
    let rounds: BTreeSet<String> =
        overflows.map_or(rounds, |(round, _)| BTreeSet::from([round.to_string()]));
    let [round] = rounds.iter().collect::<Vec<_>>()[..] else {
        return Replay::Not(if rounds.is_empty() {
            "it shows no round".into()
        } else {
            "it shows several rounds".into()
        });
    };
    if is_generated(round) {
        return Replay::Not("the proof knows only the properties of the component".into());
    }
    let algorithm = machine.algorithm();
    let Some(k) = algorithm.rounds.iter().position(|r| r.name == *round) else {
        return Replay::Not(format!("no round is called {round}"));
    };
    if algorithm.rounds[k + 1..].iter().any(|r| r.name == *round) {
        return Replay::Not(format!("{round} occurs more than once in the phase"));
    }
    let has_requests = match machine.typed_program() {
        Ok(typed) => requests(&typed),
        Err(error) => return Replay::Not(error.to_string()),
    };
    let reader = Reader { terms: &problem.terms, model: &numbered(&problem.terms, model) };
    // A loop over a forged range would not end in compiled code. The interpreter has a limit.
    let interpreted = overflows.map(|_| Interpreted::of(machine));
    let machine = interpreted.as_ref().map_or(machine, |interpreted| interpreted);
    let step = Step { reader, machine, k, has_requests, scale };
    let replay = |round: Round<'_>| match overflows {
        Some((_, function)) => step.overflow(function, round),
        None => step.replay(round),
    };
    let replayed =
        limit::within(limits(timeout, Duration::ZERO), || match step.in_first_state(replay) {
            Ok(Replay::Different(_)) if names_no_process(problem, model, round) => {
                Err("the id in `Pid::new` is out of range".into())
            }
            replayed => replayed,
        });
    replayed.unwrap_or_else(|exceeded| Err(exceeded.to_string())).unwrap_or_else(Replay::Not)
}

/// Whether the counterexample shows a process that overflows on a forged number. [`Replay::Same`]
/// then means that the program does.
pub fn is_forged_overflow(problem: &Problem, condition: &Condition, model: &Model) -> bool {
    Scale::of(&problem.terms, model).is_some() && overflow::place(&condition.name).is_some()
}

/// Whether some `Pid::new` of the round may get a number that no process has. The formulas then
/// continue with any process.
fn names_no_process(problem: &Problem, model: &Model, round: &str) -> bool {
    let is_pid = |topic| matches!(topic, Topic::Defined { round: Some(own), operation: "pid", .. } if own == round);
    let mut obligations = problem.conditions.iter().filter(|it| it.topic().is_some_and(is_pid));
    obligations.any(|obligation| holds(&problem.terms, model, obligation.goal) != Ok(true))
}

struct Step<'a> {
    reader: Reader<'a>,
    machine: &'a dyn Machine,
    /// The round's place in the phase.
    k: usize,
    has_requests: bool,
    scale: Option<Scale>,
}

impl Step<'_> {
    /// Calls `replay` with the round that starts in the first state of the model.
    fn in_first_state<T>(
        &self,
        replay: impl FnOnce(Round<'_>) -> Result<T, String>,
    ) -> Result<T, String> {
        let algorithm = self.machine.algorithm();
        let n = self.reader.model.n as usize;
        let (phase, round) = self.when();
        let stem = if matches!(algorithm.parameters, Sort::Struct(..)) { "" } else { "parameters" };
        let parameters = self.parsed(
            &self.reader.text(stem, "", &algorithm.parameters, &[]),
            &algorithm.parameters,
        )?;
        let coordinator = match self.reader.element("coord", &[Element::Number(phase as i64)]) {
            Some(Element::Member(p)) => Pid::new(*p as usize),
            _ => self
                .machine
                .coordinator(Phase::new(phase), n, &parameters)
                .map_err(|e| e.to_string())?,
        };
        let before: Vec<Datum> = Pid::all(n).map(|p| self.state(p)).collect::<Result<_, _>>()?;

        // A condition that does not read the phase admits any number for its round.
        let mut round = Round::led_by(coordinator, self.machine, &parameters, round, &before);
        round.place = self.k;
        replay(round)
    }
    /// What the model gives each process, apart from its ties.
    fn acts(&self, round: Round<'_>) -> Result<Vec<Act>, String> {
        let all = || Pid::all(round.before.len());
        let act = |p: Pid| {
            let coin = self.reader.element("coin", &[at(p)]) == Some(&Element::Bool(true));
            let mut act = Act::new(Set::new(), coin, self.request(p)?);
            for q in all().filter(|q| self.takes_step(round, p) && self.hears(p, *q)) {
                act.heard.insert(q);
                if self.reader.is_forged(q.index() as u32, p.index() as u32) {
                    act.forged.insert(q, self.forged(q, p)?);
                }
            }
            Ok(act)
        };
        all().map(act).collect()
    }
    fn takes_step(&self, round: Round<'_>, p: Pid) -> bool {
        !self.reader.is_faulty(p) && self.machine.halted(&round.before[p.index()]) != Ok(true)
    }
    fn replay(&self, round: Round<'_>) -> Result<Replay, String> {
        let acts = self.acts(round)?;
        for p in Pid::all(acts.len()).filter(|p| !self.reader.is_faulty(*p)) {
            let state = &round.before[p.index()];
            let difference =
                match self.machine.halted(state).map_err(|e| format!("{p} is stuck: {e}"))? {
                    true => self.differs(p, state)?.map(|_| format!("{p} has halted")),
                    false => self.ties(round, p, &acts)?.err(),
                };
            if let Some(difference) = difference {
                return Ok(Replay::Different(difference));
            }
        }
        Ok(Replay::Same)
    }
    /// The ties with which `p` reaches the state of the model, or how its last state differs.
    fn ties(
        &self,
        round: Round<'_>,
        p: Pid,
        acts: &[Act],
    ) -> Result<Result<Vec<usize>, String>, String> {
        let mut last = String::new();
        for outcome in outcomes(round, p, acts)? {
            let Outcome { state, tape, .. } = outcome?;
            match self.differs(p, &state.map_err(|e| format!("{p} is stuck: {e}"))?)? {
                Some(difference) => last = difference,
                None => return Ok(Ok(tape.script())),
            }
        }
        Ok(Err(last))
    }
    /// The phase and the round, as far as anything depends on them.
    fn when(&self) -> (usize, usize) {
        let number = |name: &str| match self.reader.element(name, &[]) {
            Some(Element::Number(k)) => usize::try_from(*k).ok(),
            _ => None,
        };
        let rounds = self.machine.algorithm().rounds.len();
        let phase =
            number("phase").or_else(|| number("round").map(|round| round / rounds)).unwrap_or(0);
        (phase, number("round").unwrap_or(phase * rounds + self.k))
    }
    fn parsed(&self, text: &str, sort: &Sort) -> Result<Datum, String> {
        let text = self.scale.map_or_else(|| text.to_string(), |scale| scale.text(text));
        Datum::parse(&text, sort)
            .map_err(|e| format!("`{text}` is not a value of the program: {e}"))
    }
    fn state(&self, p: Pid) -> Result<Datum, String> {
        let sort = &self.machine.algorithm().state;
        self.parsed(&self.reader.text("", "", sort, &[at(p)]), sort)
    }
    fn request(&self, p: Pid) -> Result<Option<Datum>, String> {
        if !self.has_requests {
            return Ok(None);
        }
        let (algorithm, terms) = (self.machine.algorithm(), self.reader.terms);
        let sort = Sort::Option(Box::new(algorithm.request.clone()));
        let is_other = |name: &String| {
            terms
                .find(name)
                .map(|fun| terms.symbol(fun))
                .is_some_and(|s| s.role != Role::Given || s.arguments.is_empty())
        };
        if let Some(name) = Reader::symbols("request", &sort).into_iter().find(is_other) {
            return Err(format!("a field and a part of the request are both called `{name}`"));
        }
        Ok(match self.parsed(&self.reader.text("request", "", &sort, &[at(p)]), &sort)? {
            Datum::Option(request) => request.as_deref().cloned(),
            _ => None,
        })
    }
    fn hears(&self, p: Pid, q: Pid) -> bool {
        matches!(self.reader.element("HO", &[at(p)]), Some(Element::Set(set)) if set.contains(&at(q)))
    }
    fn forged(&self, q: Pid, p: Pid) -> Result<Datum, String> {
        let round = &self.machine.algorithm().rounds[self.k];
        self.parsed(
            &self.reader.text(
                &format!("{}_forged", round.name),
                "",
                &round.message,
                &[at(q), at(p)],
            ),
            &round.message,
        )
    }
    /// The first field in which a state is not what the model says of the state after the round. Of
    /// a field that is not mentioned there, it says nothing.
    fn differs(&self, p: Pid, after: &Datum) -> Result<Option<String>, String> {
        for field in self
            .machine
            .algorithm()
            .fields
            .iter()
            .filter(|field| has_symbols(self.reader.terms, &field.sort))
        {
            let is_mentioned = Reader::symbols(field.name, &field.sort)
                .iter()
                .any(|name| self.reader.symbol(&format!("{name}_")).is_some());
            let Some(found) = after.field(field.name).filter(|_| is_mentioned) else { continue };
            let said = self.reader.text(field.name, "_", &field.sort, &[at(p)]);
            if self.parsed(&said, &field.sort)? != *found {
                return Ok(Some(format!("{p} has {}: {found}, not {said}", field.name)));
            }
        }
        Ok(None)
    }
}

/// The results of the `update` of `p`, up to the limits on ties and time.
fn outcomes<'a>(
    round: Round<'a>,
    p: Pid,
    acts: &[Act],
) -> Result<impl Iterator<Item = Result<Outcome, String>> + 'a, String> {
    let mailbox = round.mailbox(p, acts).map_err(|e| format!("{p} is stuck: {e}"))?;
    Ok(round.outcomes(p, acts[p.index()].clone(), mailbox).enumerate().map(move |(k, outcome)| {
        limit::check_time();
        let is_allowed = k < MOST_TIES;
        is_allowed
            .then_some(outcome)
            .ok_or_else(|| format!("{p} has more than {MOST_TIES} ways to resolve ties"))
    }))
}

fn at(p: Pid) -> Element {
    Element::Member(p.index() as u32)
}
