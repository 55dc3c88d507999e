//! A counterexample to induction as values of the program, so that other tools can execute it.
//!
//! Example: the model with `x(p0) = 1` and `HO(p0) = {p1}` gives a system in which p0 has `x: 1`,
//! and a round in which it hears p1.

use super::{MOST_TIES, Moments, Step, at};
use crate::condition::{Condition, ConditionKind, Problem};
use crate::finite::{Element, Model};
use crate::lower::requests;
use crate::refutation::numbered::numbered;
use crate::refutation::read::{Reader, has_symbols};
use crate::refutation::scale::Scale;
use heardof_core::ir::SpecKind;
use heardof_core::machine::{Machine, Moment, Subject};
use heardof_core::mailbox::{Mailbox, Tape};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Map, Phase, Pid, Set, Sort};
use heardof_lean::LeanCollect;
use std::collections::BTreeSet;

/// The state of a counterexample, and its round. What no formula mentions has the least value of
/// its type.
#[derive(Clone, Debug)]
#[non_exhaustive]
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

/// What a process is given in the round of a [`Witness`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Act {
    /// Its heard-of set.
    pub heard: Set<Pid>,
    /// What it hears instead of what was sent, by sender.
    pub forged: Map<Pid, Datum>,
    /// Its coin.
    pub coin: bool,
    /// Its request.
    pub request: Option<Datum>,
    /// The script of a [`Tape`] that leads to the state of the model.
    pub ties: Vec<usize>,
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
        condition.hypotheses.iter().filter_map(|h| h.origin().round()).lean_collect();
    if assumed.len() > 1 {
        return Err("it shows several rounds".into());
    }
    let is_named = |round: &str| {
        assumed.first().map_or_else(
            || condition.name.split('/').any(|part| part == round),
            |one| *one == round,
        )
    };
    let k = algorithm.rounds.iter().position(|round| is_named(&round.name));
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
    step.in_first_state(|before, moment| {
        let round = Pid::all(before.len())
            .filter(|_| has_round)
            .map(|p| step.act(p, before, moment))
            .collect::<Result<_, _>>()?;
        Ok(Witness { round, ..step.state_before(before, moment)? })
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
    let phase = Phase::new(0);
    let parameters = &state.parameters;
    let coordinator = machine.coordinator(phase, n, parameters).ok()?;

    for id in Pid::all(n).filter(|p| !state.byzantine.contains(p)) {
        let now = &state.now[id.index()];
        let fields = || algorithm.fields.iter().filter(|field| !is_open(field.name, &field.sort));
        let guesses = fields()
            .filter(|field| may_guess && field.sort == algorithm.input)
            .filter_map(|field| now.field(field.name));

        let drew = false.into();
        let start = Moment {
            id,
            n,
            round: 0,
            phase,
            coordinator,
            parameters,
            coin: false,
            request: None,
            drew,
        };
        state.first[id.index()] = guesses
            .chain([&inputs[id.index()]])
            .filter_map(|input| machine.init(input, &start).ok())
            .find(|first| fields().all(|field| first.field(field.name) == now.field(field.name)))?;
    }
    Some(SystemData { now: state.first.clone(), ..state })
}

impl Step<'_> {
    fn state_before(&self, before: &[Datum], moment: Moments<'_, '_>) -> Result<Witness, String> {
        let (sort, Moment { n, round, phase, parameters, .. }) =
            (&self.machine.algorithm().input, moment(Pid::new(0)));
        let stem = if matches!(sort, Sort::Struct(..)) { "" } else { "input" };
        let input = |p: Pid| self.parsed(&self.reader.text(stem, "", sort, &[at(p)]), sort);
        let inputs: Vec<Datum> = Pid::all(n).map(input).collect::<Result<_, _>>()?;
        let coordinator = self
            .machine
            .coordinator(Phase::new(0), n, parameters)
            .map_err(|why| why.to_string())?;
        let init = |(p, input): (Pid, &Datum)| {
            let start =
                Moment { round: 0, phase: Phase::new(0), coordinator, request: None, ..moment(p) };
            self.machine.init(input, &start).map_err(|why| format!("{p} has no first state: {why}"))
        };
        let first = Pid::all(n).zip(&inputs).map(init).collect::<Result<_, _>>()?;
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
        let coordinators =
            [phase.number(), phase.number() + 1].into_iter().filter_map(named).collect();
        let state = SystemData {
            now: before.to_vec(),
            first,
            round,
            parameters: parameters.clone(),
            kernel,
            byzantine,
        };
        Ok(Witness { state, inputs, coordinators, round: vec![] })
    }

    fn act(&self, p: Pid, before: &[Datum], moment: Moments<'_, '_>) -> Result<Act, String> {
        if self.reader.is_faulty(p) || self.machine.halted(&before[p.index()]) == Ok(true) {
            return Ok(Act::default());
        }
        let heard: Set<Pid> = Pid::all(before.len()).filter(|q| self.hears(p, *q)).collect();
        let forgers =
            heard.iter().filter(|q| self.reader.is_forged(q.index() as u32, p.index() as u32));
        let forged =
            forgers.map(|q| Ok((*q, self.forged(*q, p)?))).collect::<Result<_, String>>()?;
        let Moment { coin, request, .. } = moment(p);
        Ok(Act {
            heard,
            forged,
            coin,
            request: request.cloned(),
            ties: self.ties(p, before, moment).unwrap_or_default(),
        })
    }

    /// `None` if the step is stuck, or no way to resolve ties leads to the state of the model.
    fn ties(&self, p: Pid, before: &[Datum], moment: Moments<'_, '_>) -> Option<Vec<usize>> {
        let (mailbox, mut script): (Mailbox<Datum>, _) =
            (self.messages(p, before, moment).ok()?.into_iter().collect(), vec![]);
        for _ in 0..MOST_TIES {
            let tape = Tape::new(script);
            let after = self
                .machine
                .update(
                    self.k,
                    &before[p.index()],
                    &mailbox.clone().with_ties(tape.clone()),
                    &moment(p),
                )
                .ok()?;
            if self.differs(p, &after) == Ok(None) {
                return Some(tape.script());
            }
            script = tape.next_script()?;
        }
        None
    }
}
