//! Executes the paths of all processes in lock-step as they grow, and evaluates the properties.
//!
//! Every message arrives late, and a process waits for it in silent phases. This execution computes
//! the messages anew, so it does not rely on the trackers.
//!
//! Example: p0 sends a request in phase 0 while p1 waits, and p1 receives it in phase 1.

use super::events::{Event, MessageId};
use super::handlers::Handlers;
use super::path::Move;
use crate::input::{Line, Problem};
use crate::outcomes::Decision;
use heardof_core::ir::Speaks;
use heardof_core::machine::{Stuck, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Set};
use rustc_hash::FxHashMap;
use std::collections::VecDeque;
use std::rc::Rc;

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
    pub(super) sent: FxHashMap<MessageId, usize>,
}

pub(super) struct Round {
    pub(super) number: usize,
    pub(super) before: Vec<Datum>,
    pub(super) steps: Vec<Step>,
}

/// What one process does in a round.
pub(super) struct Step {
    pub(super) event: Option<Rc<Event>>,
    pub(super) decision: Decision,
    pub(super) restart: Option<(Rc<Event>, Decision)>,
}

/// The rest of a path.
#[derive(Default)]
struct Cursor {
    moves: VecDeque<Move>,
    /// The rest of a silent phase.
    waiting: VecDeque<Decision>,
    /// Whether no more moves will come.
    is_closed: bool,
}

pub(super) struct Execution<'a> {
    handlers: &'a Handlers<'a>,
    run: Run,
    cursors: Vec<Cursor>,
    system: SystemData,
    idle_rounds: usize,
    has_ended: bool,
    /// Why a step had no result.
    failure: Option<Stuck>,
}

impl<'a> Execution<'a> {
    pub(super) fn new(handlers: &'a Handlers<'a>, first: Vec<Datum>) -> Self {
        let system = SystemData {
            now: first.clone(),
            first: first.clone(),
            round: 0,
            parameters: handlers.parameters().clone(),
            kernel: Pid::all(first.len()).collect(),
            byzantine: Set::new(),
        };
        let violated = violated(handlers, Speaks::State, Subject::State(&system));
        Execution {
            handlers,
            cursors: first.iter().map(|_| Cursor::default()).collect(),
            has_ended: violated.is_some(),
            run: Run { first, violated, ..Run::default() },
            system,
            idle_rounds: 0,
            failure: None,
        }
    }

    pub(super) fn is_open(&self, p: Pid) -> bool {
        !self.cursors[p.index()].is_closed
    }

    /// Continues the path of a process, unless it is closed.
    pub(super) fn extend(&mut self, p: Pid, moves: &[Move], is_last: bool) {
        let cursor = &mut self.cursors[p.index()];
        // After the end, only the first event that was not reached matters.
        let is_needless = self.has_ended && cursor.next_event().is_some();
        if !cursor.is_closed && !is_needless {
            cursor.moves.extend(moves.iter().cloned());
        }
        cursor.is_closed |= is_last;
    }

    /// Executes the rounds that the paths determine. With `until`, the run ends a phase after the last
    /// event of that process.
    pub(super) fn advance(&mut self, until: Option<Pid>) {
        while !self.has_ended && self.cursors.iter().all(Cursor::is_ready) {
            let remaining = |cursors: &[Cursor]| cursors.iter().map(|it| it.moves.len()).sum();
            let before: usize = remaining(&self.cursors);
            let place = self.system.round % self.handlers.rounds();
            let steps = self.cursors.iter_mut().map(|cursor| cursor.next(place, &mut self.run));
            let Some(steps) = steps.collect::<Option<Vec<_>>>() else {
                self.has_ended = true;
                return;
            };

            let is_past = until.is_some_and(|p| self.cursors[p.index()].next_event().is_none());
            self.idle_rounds = match (is_past, remaining(&self.cursors) < before) {
                (true, _) => self.idle_rounds + 2,
                (false, true) => 0,
                (false, false) => self.idle_rounds + 1,
            };
            let round = Round { number: self.system.round, before: self.system.now.clone(), steps };
            match self.run.take(self.handlers, &self.system, round) {
                Ok(system) => self.system = system,
                Err(why) => self.failure = Some(why),
            }

            // After two phases in which all wait, no further message can appear.
            let is_idle = self.idle_rounds > 2 * self.handlers.rounds();
            self.has_ended = is_idle || self.run.violated.is_some() || self.failure.is_some();
        }
    }

    /// All paths are closed.
    pub(super) fn finish(mut self, until: Option<Pid>) -> Result<Run, Problem> {
        self.advance(until);
        self.run.first_missing = self.cursors.iter().filter_map(Cursor::next_event).min();
        self.failure.map_or(Ok(self.run), |why| Err(stuck(why)))
    }
}

/// Takes the steps of one path by itself, so that a machine can record their branches.
pub(super) struct Repetition {
    p: Pid,
    place: usize,
    state: Result<Datum, Stuck>,
}

impl Repetition {
    pub(super) fn new(p: Pid, first: Datum) -> Repetition {
        Repetition { p, place: 0, state: Ok(first) }
    }

    pub(super) fn extend(&mut self, handlers: &Handlers<'_>, moves: &[Move]) {
        for step in moves {
            let Ok(state) = &self.state else { return };
            self.state = match step {
                Move::Round(event, decision) => {
                    let (p, place) = (self.p, self.place);
                    self.place = (place + 1) % handlers.rounds();
                    let update = event.as_deref().and_then(Event::update);
                    let sent = handlers.send(p, place, state);
                    sent.and_then(|_| handlers.update((p, place), state, update, decision))
                }
                Move::Restart(_, decision) => handlers.restart(self.p, state, decision),
                Move::Wait(_) | Move::Passed(_) => continue,
            };
        }
    }

    pub(super) fn finish(self) -> Result<(), Problem> {
        self.state.map(drop).map_err(stuck)
    }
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
    fn pass(&mut self, line: Line) {
        self.events += 1;
        self.last_line = Some(line);
    }

    /// Executes a round, and returns the system after it.
    fn take(
        &mut self,
        handlers: &Handlers<'_>,
        old: &SystemData,
        round: Round,
    ) -> Result<SystemData, Stuck> {
        let place = round.number % handlers.rounds();
        let mut new = SystemData { round: old.round + 1, kernel: Set::new(), ..old.clone() };
        for (p, step) in Pid::all(old.now.len()).zip(&round.steps) {
            let state = &old.now[p.index()];
            let outbox = handlers.send(p, place, state)?;
            for q in Pid::all(old.now.len()) {
                if let Some(message) = outbox.message_to(q) {
                    self.sent.entry(MessageId::of(p, q, place, message)).or_insert(round.number);
                }
            }

            let event = step.event.as_deref().and_then(Event::update);
            new.now[p.index()] = handlers.update((p, place), state, event, &step.decision)?;
        }
        self.violated = violated(handlers, Speaks::Step, Subject::Step(old, &new));

        // The restarts after a round are a second step.
        let before_restarts = new.clone();
        for (p, step) in Pid::all(old.now.len()).zip(&round.steps) {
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

impl Cursor {
    /// Whether later moves cannot change its next step.
    fn is_ready(&self) -> bool {
        let mut rounds = self.moves.iter().filter(|next| matches!(next, Move::Round(..)));
        self.is_closed || !self.waiting.is_empty() || rounds.nth(1).is_some()
    }

    /// The step in the next round. `None` if the path has ended without a wait.
    fn next(&mut self, place: usize, run: &mut Run) -> Option<Step> {
        loop {
            if let Some(decision) = self.waiting.pop_front() {
                return Some(Step { event: None, decision, restart: None });
            }
            if let Move::Wait(phase) = self.moves.front()?
                && !self.can_go_on(place, run)
            {
                self.waiting.extend(phase.iter().cloned());
                continue;
            }

            match self.moves.pop_front()? {
                Move::Wait(_) => {}
                Move::Passed(line) => run.pass(line),
                Move::Restart(..) => unreachable!("it is a part of the round before it"),
                Move::Round(event, decision) => {
                    event.iter().for_each(|event| run.pass(event.line));
                    return Some(Step { event, decision, restart: self.restart(run) });
                }
            }
        }
    }

    /// Whether the messages of the move behind a wait were sent in earlier phases.
    fn can_go_on(&self, place: usize, run: &Run) -> bool {
        let Some(Move::Round(Some(event), _)) = self.moves.get(1) else { return false };
        let mut readings = event.mailbox().iter().map(|message| message.in_round(place));
        readings.all(|reading| reading.is_some_and(|it| run.sent.contains_key(&it.id)))
    }

    /// Takes the restart that follows the round, if there is one.
    fn restart(&mut self, run: &mut Run) -> Option<(Rc<Event>, Decision)> {
        while let Some(Move::Passed(line)) = self.moves.front() {
            run.pass(*line);
            self.moves.pop_front();
        }

        let Move::Restart(event, decision) = self.moves.front()? else { return None };
        let restart = (event.clone(), decision.clone());
        run.pass(event.line);
        self.moves.pop_front();
        Some(restart)
    }

    fn next_event(&self) -> Option<Line> {
        self.moves.iter().find_map(|next| match next {
            Move::Round(event, _) => event.as_ref().map(|event| event.line),
            Move::Restart(event, _) => Some(event.line),
            Move::Passed(line) => Some(*line),
            Move::Wait(_) => None,
        })
    }
}
