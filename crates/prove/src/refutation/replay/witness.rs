//! A counterexample to induction as values of the program, so that other tools can execute it.
//!
//! Example: the model with `x(p0) = 1` and `HO(p0) = {p1}` gives a system in which p0 has `x: 1`,
//! and a round in which it hears p1.

use super::{Step, at};
use crate::condition::{Condition, ConditionKind, Problem};
use crate::finite::{Element, Model};
use crate::lower::requests;
use crate::name::Topic;
use crate::refutation::numbered::numbered;
use crate::refutation::read::{Reader, has_symbols};
use crate::refutation::scale::Scale;
use heardof_core::ir::SpecKind;
use heardof_core::machine::{Machine, Subject};
pub use heardof_core::round::Act;
use heardof_core::round::{self, Round};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Sort};
use std::collections::BTreeSet;

/// The state of a counterexample, and its round. What no formula mentions has the least value of
/// its type.
#[derive(Clone, Debug)]
pub struct Witness {
    /// The state before the round. No run needs to reach it.
    pub state: SystemData,
    /// The inputs that give the first states.
    pub inputs: Vec<Datum>,
    /// The coordinators that the model names, by phase. A proof covers every coordinator, so they
    /// may differ from those of the program.
    pub coordinators: Vec<(usize, Pid)>,
    /// What each process is given in the round; empty if the condition is about one state.
    pub round: Vec<Act>,
}

/// The values of a counterexample to `condition`.
///
/// # Errors
/// If the condition is about several rounds, or the model has a value that the program lacks.
pub fn witness(
    problem: &Problem,
    machine: &dyn Machine,
    condition: &Condition,
    model: &Model,
) -> Result<Witness, String> {
    let algorithm = machine.algorithm();
    let assumed: BTreeSet<&str> =
        condition.hypotheses.iter().filter_map(|h| h.origin().round()).collect();
    if assumed.len() > 1 {
        return Err("it shows several rounds".into());
    }
    let named = assumed.first().copied().or(condition.topic().and_then(Topic::round));
    let k = algorithm.rounds.iter().position(|round| named == Some(&round.name));
    let has_round = !assumed.is_empty() || k.is_some() && condition.kind == ConditionKind::Defined;
    let has_requests = requests(&*machine.typed_program().map_err(|error| error.to_string())?);
    let reader = Reader { terms: &problem.terms, model: &numbered(&problem.terms, model) };
    let step = Step {
        reader,
        machine,
        k: k.unwrap_or(0),
        has_requests,
        scale: Scale::of(&problem.terms, model),
    };
    step.in_first_state(|round| {
        let mut acts = if has_round { step.acts(round)? } else { vec![] };
        for p in Pid::all(acts.len()) {
            // A stuck step has no ties that lead to the state of the model.
            let ties = step.ties(round, p, &acts).ok().and_then(Result::ok);
            acts[p.index()].ties = ties.unwrap_or_default();
        }
        Ok(Witness { round: acts, ..step.state_before(round)? })
    })
}

/// Whether the state of a counterexample is known to be initial, as far as the condition mentions
/// it. No invariant can exclude such a state.
pub fn starts_initially(
    problem: &Problem,
    machine: &dyn Machine,
    condition: &Condition,
    model: &Model,
) -> bool {
    // Such a round may be too large to execute.
    if Scale::of(&problem.terms, model).is_some() {
        return false;
    }
    let Ok(found) = witness(problem, machine, condition, model) else { return false };
    let reader = Reader { terms: &problem.terms, model };
    let Some(start) = initial_state(&reader, machine, found) else { return false };

    machine.algorithm().specs.iter().enumerate().all(|(k, spec)| match spec.kind {
        SpecKind::Initial => machine.holds(k, Subject::State(&start)) == Ok(true),
        SpecKind::Resilience => {
            machine.holds(k, Subject::Size(start.now.len(), &start.parameters)) == Ok(true)
        }
        _ => true,
    })
}

/// A result of `init` that agrees with the model. Inputs that the model leaves open are guessed
/// from the fields.
fn initial_state(reader: &Reader<'_>, machine: &dyn Machine, found: Witness) -> Option<SystemData> {
    let Witness { mut state, inputs, .. } = found;
    let n = state.now.len();
    if state.round > 0 || state.kernel.len() < n {
        return None;
    }

    let algorithm = machine.algorithm();
    let is_open = |name: &str, sort: &Sort| {
        has_symbols(reader.terms, sort)
            && Reader::symbols(name, sort).iter().all(|s| reader.symbol(s).is_none())
    };
    let may_guess =
        !matches!(algorithm.input, Sort::Struct(..)) && is_open("input", &algorithm.input);
    let round = Round::new(machine, &state.parameters, 0, &state.now).ok()?;

    for id in Pid::all(n).filter(|p| !state.byzantine.contains(p)) {
        let now = &state.now[id.index()];
        let fields = || algorithm.fields.iter().filter(|field| !is_open(field.name, &field.sort));
        let guesses = fields()
            .filter(|field| may_guess && field.sort == algorithm.input)
            .filter_map(|field| now.field(field.name));

        state.first[id.index()] = guesses
            .chain([&inputs[id.index()]])
            .filter_map(|input| machine.init(input, &round.moment(id, &Act::default())).ok())
            .find(|first| fields().all(|field| first.field(field.name) == now.field(field.name)))?;
    }
    Some(SystemData { now: state.first.clone(), ..state })
}

impl Step<'_> {
    fn state_before(&self, round: Round<'_>) -> Result<Witness, String> {
        let (sort, n) = (&self.machine.algorithm().input, round.before.len());
        let stem = if matches!(sort, Sort::Struct(..)) { "" } else { "input" };
        let input = |p: Pid| self.parsed(&self.reader.text(stem, "", sort, &[at(p)]), sort);
        let inputs: Vec<Datum> = Pid::all(n).map(input).collect::<Result<_, _>>()?;
        let start = round::start(self.machine, round.parameters, &inputs);
        let start = start.map_err(|why| format!("a process has no first state: {why}"))?;
        let in_kernel = |p: &Pid| !matches!(self.reader.element("kernel", &[]), Some(Element::Set(set)) if !set.contains(&at(*p)));
        let (kernel, byzantine) = (
            Pid::all(n).filter(in_kernel).collect(),
            Pid::all(n).filter(|p| self.reader.is_faulty(*p)).collect(),
        );
        let named =
            |phase: usize| match self.reader.element("coord", &[Element::Number(phase as i64)]) {
                Some(Element::Member(p)) => Some((phase, Pid::new(*p as usize))),
                _ => None,
            };
        let phase = round.phase().number();
        let coordinators = [phase, phase + 1].into_iter().filter_map(named).collect();
        let now = round.before.to_vec();
        let state = SystemData { now, round: round.number, kernel, byzantine, ..start };
        Ok(Witness { state, inputs, coordinators, round: vec![] })
    }
}
