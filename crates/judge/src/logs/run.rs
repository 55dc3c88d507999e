//! Executes the paths of all processes in lock-step, and evaluates the properties.
//!
//! Every message arrives late, and a process waits for it in silent phases. This execution computes
//! the messages anew, so it does not rely on the trackers.
//!
//! Example: p0 sends a request in phase 0 while p1 waits, and p1 receives it in phase 1.

use super::handlers::Handlers;
use super::path::{Decision, Move, Path};
use super::records::{Action, Logs, Update};
use super::tracker::Sent;
use crate::lines::{Line, Problem};
use heardof_core::ir::Speaks;
use heardof_core::machine::{Stuck, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Set};
use rustc_hash::FxHashMap;
use std::collections::VecDeque;

/// The last rounds that are kept for a scenario.
const KEPT_ROUNDS: usize = 48;

/// What the execution has found.
#[derive(Default)]
pub(super) struct Run {
    /// How many events it has passed.
    pub(super) events: usize,
    pub(super) last_line: Option<Line>,
    /// The first event of a path that it could not reach.
    pub(super) first_missing: Option<Line>,
    /// The property that is false in its last round.
    pub(super) violated: Option<String>,
    pub(super) first: Vec<Datum>,
    pub(super) last_rounds: VecDeque<Round>,
    /// The first round in which each message was sent.
    pub(super) sent: FxHashMap<Sent, usize>,
}

pub(super) struct Round {
    pub(super) number: usize,
    pub(super) before: Vec<Datum>,
    pub(super) steps: Vec<Step>,
}

/// What one process does in a round. Events are indices.
pub(super) struct Step {
    pub(super) event: Option<usize>,
    pub(super) decision: Decision,
    pub(super) restart: Option<(usize, Decision)>,
}

/// The rest of a path.
struct Cursor<'a> {
    p: Pid,
    moves: VecDeque<&'a Move>,
    /// The rest of a silent phase.
    waiting: &'a [Decision],
}

/// With `until`, the run ends a phase after the last event of that process.
pub(super) fn execute(
    handlers: &Handlers<'_>,
    logs: &Logs,
    paths: &[Path],
    until: Option<Pid>,
) -> Result<Run, Problem> {
    let processes = || Pid::all(logs.n());
    let first = processes().map(|p| handlers.init(p, &logs.processes[p.index()].input));
    let mut run = Run { first: first.collect::<Result<_, _>>()?, ..Run::default() };
    let cursors = processes().zip(paths);
    let cursors = cursors.map(|(p, path)| Cursor { p, moves: path.moves().into(), waiting: &[] });
    let mut cursors = Vec::from_iter(cursors);

    let mut system = SystemData {
        now: run.first.clone(),
        first: run.first.clone(),
        round: 0,
        parameters: handlers.parameters().clone(),
        kernel: processes().collect(),
        byzantine: Set::new(),
    };
    run.violated = violated(handlers, Speaks::State, Subject::State(&system));

    // After two phases in which all wait, no further message can appear.
    let mut idle_rounds = 0;
    while run.violated.is_none() && idle_rounds <= 2 * handlers.rounds() {
        let remaining = |cursors: &[Cursor<'_>]| cursors.iter().map(|it| it.moves.len()).sum();
        let before: usize = remaining(&cursors);
        let place = system.round % handlers.rounds();
        let steps = cursors.iter_mut().map(|cursor| cursor.next(logs, place, &mut run));
        let Some(steps) = steps.collect::<Option<Vec<_>>>() else { break };

        let has_ended = until.is_some_and(|p| cursors[p.index()].next_event(logs).is_none());
        idle_rounds = match (has_ended, remaining(&cursors) < before) {
            (true, _) => idle_rounds + 2,
            (false, true) => 0,
            (false, false) => idle_rounds + 1,
        };
        let round = Round { number: system.round, before: system.now.clone(), steps };
        system = run.take(handlers, logs, system, round).map_err(stuck)?;
    }

    let missing = cursors.iter().filter_map(|cursor| cursor.next_event(logs));
    run.first_missing = missing.min();
    Ok(run)
}

/// Takes the steps of one path by itself.
pub(super) fn repeat(
    handlers: &Handlers<'_>,
    logs: &Logs,
    p: Pid,
    path: &Path,
) -> Result<(), Problem> {
    let mut state = handlers.init(p, &logs.processes[p.index()].input)?;
    let mut place = 0;

    for step in path.moves() {
        state = match step {
            Move::Round(event, decision) => {
                let at = (p, place);
                handlers.send(p, place, &state).map_err(stuck)?;
                place = (place + 1) % handlers.rounds();
                handlers.update(at, &state, update(logs, p, *event), decision)
            }
            Move::Restart(_, decision) => handlers.restart(p, &state, decision),
            Move::Wait(_) | Move::Passed(_) => continue,
        }
        .map_err(stuck)?;
    }
    Ok(())
}

pub(super) fn update(logs: &Logs, p: Pid, event: Option<usize>) -> Option<&Update> {
    if let Action::Update(update) = &logs.event(p, event?).action { Some(update) } else { None }
}

fn stuck(why: Stuck) -> Problem {
    Problem::Model(format!("a step of the model has no result: {why}"))
}

/// A property of this kind that is false, or panics.
fn violated(handlers: &Handlers<'_>, speaks: Speaks, subject: Subject<'_>) -> Option<String> {
    let mut properties = handlers.properties().filter(|(_, spec)| spec.speaks == speaks);
    let found = properties.find(|(k, _)| handlers.machine().holds(*k, subject) != Ok(true));
    found.map(|(_, spec)| spec.name.clone())
}

impl Run {
    fn pass(&mut self, logs: &Logs, p: Pid, event: usize) {
        self.events += 1;
        self.last_line = Some(logs.event(p, event).line);
    }

    /// Executes a round, and returns the system after it.
    fn take(
        &mut self,
        handlers: &Handlers<'_>,
        logs: &Logs,
        old: SystemData,
        round: Round,
    ) -> Result<SystemData, Stuck> {
        let place = round.number % handlers.rounds();
        let mut new = SystemData { round: old.round + 1, kernel: Set::new(), ..old.clone() };
        for (p, step) in Pid::all(logs.n()).zip(&round.steps) {
            let state = &old.now[p.index()];
            let outbox = handlers.send(p, place, state)?;
            for q in Pid::all(logs.n()) {
                if let Some(message) = outbox.message_to(q) {
                    self.sent.entry((p, q, place, message.clone())).or_insert(round.number);
                }
            }

            let event = update(logs, p, step.event);
            new.now[p.index()] = handlers.update((p, place), state, event, &step.decision)?;
        }
        self.violated = violated(handlers, Speaks::Step, Subject::Step(&old, &new));

        // The restarts after a round are a second step.
        let before_restarts = new.clone();
        for (p, step) in Pid::all(logs.n()).zip(&round.steps) {
            if let Some((_, decision)) = &step.restart {
                new.now[p.index()] = handlers.restart(p, &new.now[p.index()], decision)?;
            }
        }
        if self.violated.is_none() && new.now != before_restarts.now {
            self.violated = violated(handlers, Speaks::Step, Subject::Step(&before_restarts, &new));
        }
        if self.violated.is_none() {
            self.violated = violated(handlers, Speaks::State, Subject::State(&new));
        }

        if self.last_rounds.len() == KEPT_ROUNDS {
            self.last_rounds.pop_front();
        }
        self.last_rounds.push_back(round);
        Ok(new)
    }
}

impl Cursor<'_> {
    /// The step in the next round. `None` if the path has ended without a wait.
    fn next(&mut self, logs: &Logs, place: usize, run: &mut Run) -> Option<Step> {
        loop {
            if let [decision, rest @ ..] = self.waiting {
                self.waiting = rest;
                return Some(Step { event: None, decision: decision.clone(), restart: None });
            }

            match *self.moves.front()? {
                Move::Wait(phase) if !self.can_go_on(logs, place, run) => {
                    self.waiting = phase;
                    continue;
                }
                Move::Wait(_) => {}
                Move::Passed(event) => run.pass(logs, self.p, *event),
                Move::Restart(..) => unreachable!("it is a part of the round before it"),
                Move::Round(event, decision) => {
                    self.moves.pop_front();
                    event.iter().for_each(|event| run.pass(logs, self.p, *event));
                    let restart = self.restart(logs, run);
                    return Some(Step { event: *event, decision: decision.clone(), restart });
                }
            }
            self.moves.pop_front();
        }
    }

    /// Whether the messages of the move behind a wait were sent in earlier phases.
    fn can_go_on(&self, logs: &Logs, place: usize, run: &Run) -> bool {
        let Some(Move::Round(Some(event), _)) = self.moves.get(1) else { return false };
        logs.event(self.p, *event).mailbox().iter().all(|message| {
            let value = message.in_round(place).cloned();
            value.is_some_and(|value| run.sent.contains_key(&(message.peer, self.p, place, value)))
        })
    }

    /// Takes the restart that follows the round, if there is one.
    fn restart(&mut self, logs: &Logs, run: &mut Run) -> Option<(usize, Decision)> {
        while let Some(Move::Passed(event)) = self.moves.front() {
            run.pass(logs, self.p, *event);
            self.moves.pop_front();
        }

        let Move::Restart(event, decision) = self.moves.front()? else { return None };
        let restart = (*event, decision.clone());
        run.pass(logs, self.p, *event);
        self.moves.pop_front();
        Some(restart)
    }

    fn next_event(&self, logs: &Logs) -> Option<Line> {
        let event = self.moves.iter().find_map(|next| match next {
            Move::Round(event, _) => *event,
            Move::Restart(event, _) | Move::Passed(event) => Some(*event),
            Move::Wait(_) => None,
        });
        event.map(|event| logs.event(self.p, event).line)
    }
}
