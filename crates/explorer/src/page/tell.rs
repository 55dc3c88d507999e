//! Turns a recorded run into the data of a page: the compiled algorithm replays it round by round.
//!
//! Counterexamples of the checker and traces of real or simulated processes contain the heard-of
//! sets. The messages sent, the messages lost, and every state follow from them.

use super::story::{End, Field, Late, Mark, Message, Process, Round, Run, State, Step};
use crate::object::{request_text, shown_fields, shown_values};
use crate::repetition::Loop;
use heardof_check::Violation;
use heardof_core::datum::Datum;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, Extension};
use heardof_core::machine::{Compiled, Machine, Stuck};
use heardof_core::round::{self, Act, Outboxes};
use heardof_core::system::SystemData;
use heardof_core::trace::{self, Forgeries, Trace};
use heardof_core::typed::Effects;
use heardof_core::{Pid, Set, Sort};
use std::collections::BTreeMap;

/// How far a process gets in a round.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Part {
    /// It never enters it.
    #[default]
    Away,
    /// It may have sent, and does not finish it.
    Sends,
    /// It executes it.
    Acts,
}

/// What was recorded of a process in a round.
#[derive(Clone, Debug, Default)]
pub(super) struct Given {
    pub(super) part: Part,
    pub(super) came_back: bool,
    pub(super) act: Act,
    /// Whether it has read its coin.
    pub(super) has_tossed: bool,
    /// The recorded digest of its state after the round, which determines its choices.
    pub(super) digest: Option<u64>,
}

/// The run that shows a violation.
pub fn violation(machine: &dyn Machine, violation: &Violation) -> Result<Run, Stuck> {
    let found = &violation.run;
    let SystemData { now, parameters, byzantine, .. } = found.start();
    let states = Pid::all(found.n)
        .zip(now)
        .map(|(p, state)| (!byzantine.contains(&p)).then(|| state.clone()));
    let mut teller = Teller::new(machine, found.n, parameters, states.collect());
    for (p, process) in teller.run.processes.iter_mut().enumerate() {
        process.byzantine = byzantine.contains(&Pid::new(p));
    }
    for (k, (labels, acts)) in found.rounds.iter().zip(&found.path.acts).enumerate() {
        let one = |(p, act): (Pid, &Act)| Given {
            part: if byzantine.contains(&p) { Part::Away } else { Part::Acts },
            act: act.clone(),
            has_tossed: labels.tossed.contains(&p),
            ..Given::default()
        };
        let given = Vec::from_iter(Pid::all(found.n).zip(acts).map(one));
        teller.round(found.path.states[k].round, &given)?;
        teller.run.rounds.last_mut().expect("it was just added").good = labels.good;
    }

    let after = if found.rounds.is_empty() { 0 } else { found.end().round };
    teller.run.marks.extend(Loop::of(violation).map(Mark::of_loop));
    teller.run.marks.push(match &found.stuck {
        Some(_) if machine.algorithm().is_object() => {
            let fatal = violation.request.as_ref();
            let fatal =
                fatal.map(|it| format!(" in {}", request_text(machine.algorithm(), it, None)));
            let says = format!("✗ the object panics{}", fatal.unwrap_or_default());
            Mark { after, process: None, says }
        }
        Some((p, why)) => Mark {
            after,
            process: Some(p.index()),
            says: format!("✗ {p} has no next state: {why}"),
        },
        None => Mark { after, process: None, says: format!("✗ {}", violation.property) },
    });
    Ok(teller.finish())
}

/// The run of these traces, which can be replayed. A process without a trace is faulty or took no
/// step; `alive` are those that were not killed.
pub fn traces(
    machine: &dyn Compiled,
    traces: &[Trace],
    forgeries: &Forgeries,
    alive: &dyn Fn(usize) -> bool,
) -> Result<Run, Stuck> {
    let Some(first) = traces.first() else { return Ok(Run::default()) };
    let (a, n) = (machine.algorithm(), first.header.n);
    let parameters = read(&first.header.parameters, &a.parameters)?;
    let of = |p: usize| traces.iter().find(|trace| trace.header.id.index() == p);
    let mut teller =
        Teller { compiled: Some(machine), ..Teller::new(machine, n, &parameters, vec![None; n]) };
    for trace in traces {
        let p = trace.header.id;
        let coin = trace
            .rounds
            .first()
            .map_or(trace.sending.as_ref().and_then(|sending| sending.coin), |record| record.coin);
        let (states, act) = (teller.known_states(), Act::new(Set::new(), coin == Some(true), None));
        let at = round::Round::new(machine, &parameters, 0, &states)?.moment(p, &act);
        let state = machine.init(&read(&trace.header.input, &a.input)?, &at)?;
        teller.run.processes[p.index()].start = texts(Some(&state));
        teller.states[p.index()] = Some(state);
    }
    for round in 0..traces.iter().map(|trace| trace.rounds.len()).max().unwrap_or(0) {
        let one = |p: usize| {
            of(p).map_or(Ok(Given::default()), |trace| given(trace, round, a, forgeries))
        };
        teller.round(round, &(0..n).map(one).collect::<Result<Vec<_>, _>>()?)?;
    }
    for p in 0..n {
        let process = &mut teller.run.processes[p];
        process.byzantine = forgeries.faulty().contains(&Pid::new(p));
        process.end = end(of(p), alive(p)).filter(|_| !process.byzantine);
    }
    Ok(teller.finish())
}

fn given(
    trace: &Trace,
    round: usize,
    a: &Algorithm,
    forgeries: &Forgeries,
) -> Result<Given, Stuck> {
    let message = &a.rounds[round % a.rounds.len()].message;
    let forged = |(q, _): &(Pid, u64)| {
        Some(read(forgeries.get(round, trace.header.id, *q)?, message).map(|message| (*q, message)))
    };
    let came_back = trace.recovered.contains(&round);
    let asked =
        |text: &Option<String>| text.as_ref().map(|text| read(text, &a.request)).transpose();
    let (part, coin, request) = match (trace.rounds.get(round), &trace.sending) {
        (Some(record), _) => (Part::Acts, record.coin, asked(&record.request)?),
        _ if round > trace.rounds.len() => return Ok(Given::default()),
        (None, Some(sent)) if sent.round == round => {
            (Part::Sends, sent.coin, asked(&sent.request)?)
        }
        (None, _) => (Part::Sends, None, None),
    };

    let record = trace.rounds.get(round);
    let heard = record.iter().flat_map(|record| &record.heard);
    let mut act = Act::new(heard.clone().map(|(q, _)| *q).collect(), coin == Some(true), request);
    act.forged = heard.filter_map(forged).collect::<Result<_, _>>()?;
    Ok(Given {
        part,
        came_back,
        act,
        has_tossed: coin.is_some(),
        digest: record.map(|it| it.state),
    })
}

fn end(trace: Option<&Trace>, alive: bool) -> Option<(usize, End)> {
    let Some(trace) = trace else { return Some((0, End::Crashed)) };
    let last = trace.rounds.len();
    match &trace.end {
        _ if !trace.forwarded.is_empty() => Some((last, End::Told(trace.forwarded.clone()))),
        Some(trace::End::Halted(round)) => Some((*round, End::Halted)),
        Some(trace::End::Retired(_)) => Some((last, End::Retired)),
        Some(trace::End::Stopped(_)) => Some((last, End::Stopped)),
        None => (!alive).then_some((last, End::Crashed)),
    }
}

fn read(text: &str, sort: &Sort) -> Result<Datum, Stuck> {
    Datum::parse(text, sort)
        .map_err(|error| Stuck::Sort(format!("`{text}` is not a {sort}: {error}")))
}

/// The visible fields of a state as texts.
pub fn texts(state: Option<&Datum>) -> State {
    match state {
        None => vec![],
        Some(state @ Datum::Struct(..)) => {
            shown_values(state).iter().map(|(_, value)| value.to_string()).collect()
        }
        Some(other) => vec![other.to_string()],
    }
}

/// Whether the source of the rounds, or of their helpers, has one of these effects.
pub(super) fn rounds_read(machine: &dyn Machine, effects: Effects) -> bool {
    machine.typed_program().is_ok_and(|typed| typed.visibly_has(typed.round_functions(), effects))
}

pub(super) struct Teller<'a> {
    machine: &'a dyn Machine,
    /// The same machine, if the run is a recording.
    compiled: Option<&'a dyn Compiled>,
    n: usize,
    parameters: &'a Datum,
    led: bool,
    /// By round of the phase, sender, receiver and message: the last phase in which it was sent.
    /// It is empty without late messages.
    last_sent: BTreeMap<(usize, Pid, Pid, Datum), usize>,
    /// `None`: nothing is known of it, and it is heard only where what it says is given.
    pub(super) states: Vec<Option<Datum>>,
    pub(super) run: Run,
}

impl<'a> Teller<'a> {
    pub(super) fn new(
        machine: &'a dyn Machine,
        n: usize,
        parameters: &'a Datum,
        states: Vec<Option<Datum>>,
    ) -> Teller<'a> {
        let fields = shown_fields(machine.algorithm()).iter().map(Field::from).collect();
        let processes = states
            .iter()
            .map(|state| Process { start: texts(state.as_ref()), ..Process::default() })
            .collect();
        let run = Run { fields, processes, ..Run::default() };
        Teller {
            machine,
            compiled: None,
            n,
            parameters,
            led: rounds_read(machine, Effects::COORDINATOR),
            last_sent: BTreeMap::new(),
            states,
            run,
        }
    }

    pub(super) fn finish(self) -> Run {
        self.run.with_roles(self.parameters)
    }

    /// The states, with `()` where nothing is known.
    fn known_states(&self) -> Vec<Datum> {
        self.states.iter().map(|state| state.clone().unwrap_or(Datum::Unit)).collect()
    }

    /// Records the messages that are sent in a round, whatever arrives in their place.
    fn remember(
        &mut self,
        round: round::Round<'_>,
        acts: &[Act],
        senders: &Set<Pid>,
    ) -> Result<(), Stuck> {
        let a = self.machine.algorithm();
        if !Extension::of(a).is_some_and(|extension| extension.has_late_messages()) {
            return Ok(());
        }

        let (k, phase) = (round.place, round.phase().number());
        let mut on_time = acts.to_vec();
        for act in &mut on_time {
            let mut choices = Choices::in_round(k, act.request.as_ref());
            choices.late.clear();
            act.request = choices.into_request(a, k);
        }
        let outboxes = round.outboxes(&on_time, senders)?;

        for (from, outbox) in Pid::all(self.n).zip(outboxes) {
            let entry = |to: Pid| Some((k, from, to, outbox.as_ref()?.message_to(to)?.clone()));
            self.last_sent.extend(Pid::all(self.n).filter_map(entry).map(|key| (key, phase)));
        }
        Ok(())
    }

    /// Whether the `request` of `from` makes `message` a late one in round `k` of the phase.
    fn late(
        &self,
        k: usize,
        (from, to): (Pid, Pid),
        request: Option<&Datum>,
        message: &Datum,
    ) -> Option<Late> {
        let is_late = Choices::in_round(k, request).late.get(&to) == Some(message);
        is_late
            .then(|| Late { phase: self.last_sent.get(&(k, from, to, message.clone())).copied() })
    }

    pub(super) fn round(&mut self, number: usize, given: &[Given]) -> Result<(), Stuck> {
        let before = self.known_states();
        let round = round::Round::new(self.machine, self.parameters, number, &before)?;
        let unknown = Pid::all(self.n).filter(|p| self.states[p.index()].is_none()).collect();
        let active = round.active(&unknown)?;

        // A process that did not finish the round is known to have sent only the messages that were
        // heard.
        let acts = Vec::from_iter(given.iter().map(|mine| mine.act.clone()));
        let is_heard = |q: &Pid| acts.iter().any(|act| act.heard.contains(q));
        let senders = active.filter(|q| given[q.index()].part == Part::Acts || is_heard(q));
        let sent = round.outboxes(&acts, &senders)?;

        let mut steps = vec![];
        for (p, mine) in Pid::all(self.n).zip(given) {
            let mut step = Step { came_back: mine.came_back, ..Step::default() };
            if mine.part == Part::Acts && active.contains(&p) {
                self.states[p.index()] = Some(self.step(round, p, given, &sent, &mut step)?);
            } else if mine.part == Part::Acts && !unknown.contains(&p) {
                self.run.processes[p.index()].end.get_or_insert((number, End::Halted));
            }
            steps.push(Step { after: texts(self.states[p.index()].as_ref()), ..step });
        }

        self.run.rounds.push(Round {
            number,
            name: self.machine.algorithm().rounds[round.place].name.clone(),
            phase: round.phase().number(),
            coordinator: self.led.then_some(round.coordinator.index()),
            good: false,
            steps,
        });
        self.remember(round, &acts, &senders)
    }

    /// Describes the round of `p` in `step`, and returns its next state.
    fn step(
        &mut self,
        round: round::Round<'_>,
        p: Pid,
        given: &[Given],
        sent: &Outboxes,
        step: &mut Step,
    ) -> Result<Datum, Stuck> {
        let Given { act, has_tossed, digest, .. } = &given[p.index()];
        let k = round.place;
        let mailbox = round::deliver(p, act, sent);

        for (q, sender) in Pid::all(self.n).zip(given) {
            let said = |message: &Datum, forged, late| Message {
                from: q.index(),
                text: message.to_string(),
                forged,
                late,
            };
            if let Some(message) = mailbox.get(q) {
                let late = self.late(k, (q, p), sender.act.request.as_ref(), message);
                step.heard.push(said(message, act.forged.get(&q).is_some(), late));
            } else if let (Some(outbox), Part::Acts) = (&sent[q.index()], sender.part) {
                step.missed.extend(outbox.message_to(p).map(|message| said(message, false, None)));
            }
        }

        let choices = Choices::in_round(k, act.request.as_ref());
        (step.acts, step.coin, step.ties) =
            (true, has_tossed.then_some(act.coin), act.ties.clone());
        step.restarts = choices.restarts;

        let after = match self.compiled.zip(*digest) {
            Some((machine, digest)) => {
                let (state, at) = (&round.before[p.index()], round.moment(p, act));
                trace::recorded_update(machine, k, state, &mailbox, &at, digest)
            }
            None => round.update(p, act, &mailbox).state,
        }?;
        let algorithm = self.machine.algorithm();
        step.request = choices.request.map(|it| request_text(algorithm, &it, Some(&after)));
        Ok(after)
    }
}

#[cfg(test)]
pub mod tests;
