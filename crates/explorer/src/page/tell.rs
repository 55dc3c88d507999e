//! Turns a recorded run into the data of a page: the compiled algorithm replays it round by round.
//!
//! Counterexamples of the checker and traces of real or simulated processes contain the heard-of
//! sets. The messages sent, the messages lost, and every state follow from them.

use super::story::{
    Disturbances, End, Field, Late, Mark, Message, Process, Round, Run, State, Step,
};
use heardof_check::Violation;
use heardof_core::datum::Datum;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, Extension, is_hidden, visible};
use heardof_core::machine::{Compiled, Machine, Moment, Stuck};
use heardof_core::mailbox::{Mailbox, Outbox, Tape};
use heardof_core::trace::{self, Forgeries, Trace};
use heardof_core::typed::Effects;
use heardof_core::{Map, Phase, Pid, Set, Sort};
use std::cell::Cell;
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
    pub(super) heard: Vec<Pid>,
    /// What it hears instead of what was sent, by sender.
    pub(super) forged: Map<Pid, Datum>,
    pub(super) coin: Option<bool>,
    pub(super) ties: Vec<usize>,
    /// The recorded digest of its state after the round, which determines its choices.
    pub(super) digest: Option<u64>,
    pub(super) request: Option<Datum>,
}

/// The run that shows a violation. One with late messages or restarts is an error: it needs
/// [`violation_extended`].
pub fn violation(machine: &dyn Machine, violation: &Violation) -> Result<Run, Stuck> {
    plain(violation_extended(machine, violation)?)
}

/// The run that shows a violation, with its late messages and restarts.
pub fn violation_extended(
    machine: &dyn Machine,
    violation: &Violation,
) -> Result<(Run, Disturbances), Stuck> {
    let found = &violation.run;
    let states = Pid::all(found.n)
        .zip(&found.before)
        .map(|(p, state)| (!found.byzantine.contains(&p)).then(|| state.clone()));
    let mut teller = Teller::new(machine, found.n, &found.parameters, states.collect());
    for (p, process) in teller.run.processes.iter_mut().enumerate() {
        process.byzantine = found.byzantine.contains(&Pid::new(p));
    }
    for round in &found.rounds {
        let one = |p: usize| Given {
            part: if found.byzantine.contains(&Pid::new(p)) { Part::Away } else { Part::Acts },
            came_back: false,
            heard: round.heard[p].iter().copied().collect(),
            forged: round.forged[p].clone(),
            coin: round.coins[p],
            ties: round.ties[p].clone(),
            digest: None,
            request: round.requests[p].clone(),
        };
        teller.round(round.number, &(0..found.n).map(one).collect::<Vec<_>>())?;
        teller.run.rounds.last_mut().expect("it was just added").good = round.good;
    }
    let after = found.rounds.last().map_or(0, |round| round.number + 1);
    teller.run.marks.push(match &found.stuck {
        Some((p, why)) => Mark {
            after,
            process: Some(p.index()),
            says: format!("✗ {p} has no next state: {why}"),
        },
        None => Mark { after, process: None, says: format!("✗ {}", violation.property) },
    });
    Ok(teller.finish())
}

/// The run alone, unless its picture would then be misleading.
pub(super) fn plain((run, disturbances): (Run, Disturbances)) -> Result<Run, Stuck> {
    if disturbances.is_empty() {
        Ok(run)
    } else {
        Err(Stuck::Sort(
            "the run has late messages or restarts, which a plain picture lacks".into(),
        ))
    }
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
        let state = machine
            .init(&read(&trace.header.input, &a.input)?, &teller.moment(p, 0, coin, None)?)?;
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
    plain(teller.finish())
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
    Ok(match (trace.rounds.get(round), &trace.sending) {
        (Some(record), _) => Given {
            part: Part::Acts,
            came_back,
            heard: record.heard.iter().map(|(q, _)| *q).collect(),
            forged: record.heard.iter().filter_map(forged).collect::<Result<_, _>>()?,
            coin: record.coin,
            digest: Some(record.state),
            request: asked(&record.request)?,
            ..Given::default()
        },
        (None, sending) if round == trace.rounds.len() => {
            let sending = sending.as_ref().filter(|sending| sending.round == round);
            let request = sending.map_or(Ok(None), |sending| asked(&sending.request))?;
            Given {
                part: Part::Sends,
                came_back,
                coin: sending.and_then(|sending| sending.coin),
                request,
                ..Given::default()
            }
        }
        _ => Given::default(),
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
    match state.map(visible) {
        None => vec![],
        Some(Datum::Struct(_, _, values)) => values.iter().map(Datum::to_string).collect(),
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
    disturbances: Disturbances,
}

impl<'a> Teller<'a> {
    pub(super) fn new(
        machine: &'a dyn Machine,
        n: usize,
        parameters: &'a Datum,
        states: Vec<Option<Datum>>,
    ) -> Teller<'a> {
        let a = machine.algorithm();
        let fields = a.fields.iter().filter(|f| !is_hidden(f.name)).map(Field::from).collect();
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
            disturbances: Disturbances::default(),
        }
    }

    pub(super) fn finish(self) -> (Run, Disturbances) {
        (self.run.with_roles(self.parameters), self.disturbances)
    }

    pub(super) fn moment<'m>(
        &self,
        id: Pid,
        round: usize,
        coin: Option<bool>,
        request: Option<&'m Datum>,
    ) -> Result<Moment<'m>, Stuck>
    where
        'a: 'm,
    {
        let phase = Phase::new(round / self.machine.algorithm().rounds.len());
        let coordinator = self.machine.coordinator(phase, self.n, self.parameters)?;
        let (n, parameters, coin) = (self.n, self.parameters, coin.unwrap_or(false));
        Ok(Moment {
            id,
            n,
            round,
            phase,
            coordinator,
            parameters,
            coin,
            request,
            drew: Cell::new(false),
        })
    }

    /// What each process sends in a round; `None`: nothing is known of it, or it has halted.
    fn sent(&self, number: usize, given: &[Given]) -> Result<Vec<Option<Outbox<Datum>>>, Stuck> {
        let k = number % self.machine.algorithm().rounds.len();
        let heard: Set<Pid> = given.iter().flat_map(|given| given.heard.iter().copied()).collect();
        let one = |q: Pid| {
            let mine = &given[q.index()];
            match &self.states[q.index()] {
                // A process that did not finish the round is known to have sent only the messages
                // that were heard.
                Some(state)
                    if (mine.part == Part::Acts || heard.contains(&q))
                        && !self.machine.halted(state)? =>
                {
                    self.machine
                        .send(k, state, &self.moment(q, number, mine.coin, mine.request.as_ref())?)
                        .map(Some)
                }
                _ => Ok(None),
            }
        };
        Pid::all(self.n).map(one).collect()
    }

    /// Records the messages that are sent in a round, whatever arrives in their place.
    fn remember(&mut self, number: usize, given: &[Given]) -> Result<(), Stuck> {
        let a = self.machine.algorithm();
        let Some(extension) = Extension::of(a).filter(Extension::has_late_messages) else {
            return Ok(());
        };

        let (k, phase) = (number % a.rounds.len(), number / a.rounds.len());
        let on_time = |mine: &Given| {
            let mut choices = Choices::in_round(k, mine.request.as_ref());
            choices.late.clear();
            Given { request: extension.request(k, &choices), ..mine.clone() }
        };
        let outboxes = self.sent(number, &Vec::from_iter(given.iter().map(on_time)))?;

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
        let a = self.machine.algorithm();
        let (k, phase) = (number % a.rounds.len(), number / a.rounds.len());
        let sent = self.sent(number, given)?;
        let (mut steps, mut states) = (vec![], self.states.clone());
        for (p, mine) in Pid::all(self.n).zip(given) {
            let state = self.states[p.index()].as_ref();
            let halted = state.map_or(Ok(true), |state| self.machine.halted(state))?;
            if let (Part::Acts, Some(_), true) = (mine.part, state, halted) {
                self.run.processes[p.index()].end.get_or_insert((number, End::Halted));
            }
            let mut step =
                Step { came_back: mine.came_back, after: texts(state), ..Step::default() };
            if let (Part::Acts, Some(state), false) = (mine.part, state, halted) {
                let mut mailbox = Mailbox::default();
                for q in Pid::all(self.n) {
                    let (as_sent, instead) = (
                        sent[q.index()].as_ref().and_then(|outbox| outbox.message_to(p)),
                        mine.forged.get(&q),
                    );
                    let heard = mine.heard.contains(&q);
                    let Some(message) = instead.filter(|_| heard).or(as_sent) else { continue };
                    let said = Message {
                        from: q.index(),
                        text: message.to_string(),
                        forged: heard && instead.is_some(),
                    };
                    if heard {
                        mailbox.deliver(q, message.clone());
                        step.heard.push(said);

                        let late = self.late(k, (q, p), given[q.index()].request.as_ref(), message);
                        let key = (number, q.index(), p.index());
                        self.disturbances.late.extend(late.map(|late| (key, late)));
                    } else if given[q.index()].part == Part::Acts {
                        step.missed.push(said);
                    }
                }
                let mailbox = if mine.ties.is_empty() {
                    mailbox
                } else {
                    mailbox.with_ties(Tape::new(mine.ties.clone()))
                };
                let now = self.moment(p, number, mine.coin, mine.request.as_ref())?;
                let after = match self.compiled.zip(mine.digest) {
                    Some((machine, digest)) => {
                        trace::recorded_update(machine, k, state, &mailbox, &now, digest)?
                    }
                    None => self.machine.update(k, state, &mailbox, &now)?,
                };
                (step.acts, step.coin, step.ties) = (true, mine.coin, mine.ties.clone());
                let choices = Choices::in_round(k, mine.request.as_ref());
                step.request = choices.request.as_ref().map(Datum::to_string);
                self.disturbances.restarts.extend(choices.restarts.then_some((number, p.index())));
                step.after = texts(Some(&after));
                states[p.index()] = Some(after);
            }
            steps.push(step);
        }
        let coordinator = if self.led {
            Some(self.machine.coordinator(Phase::new(phase), self.n, self.parameters)?.index())
        } else {
            None
        };
        self.run.rounds.push(Round {
            number,
            name: a.rounds[k].name.clone(),
            phase,
            coordinator,
            good: false,
            steps,
        });
        self.remember(number, given)?;
        self.states = states;
        Ok(())
    }
}

#[cfg(test)]
pub mod tests;
