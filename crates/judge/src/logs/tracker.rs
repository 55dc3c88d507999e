//! Keeps all states of one process that explain its log so far. Between two events, the process may
//! take any number of *silent* rounds, in which nothing arrives.
//!
//! A possibility is *in the run* if the other processes can supply its messages. For that it must be
//! *at rest* whenever it receives, which means that a silent phase leads back to its state.
//!
//! Example: an unreported coin leaves two states, until a message shows its side.

use super::events::{Action, Event, Message, MessageId, Update};
use super::handlers::Handlers;
use super::path::{Move, Path};
use crate::conform::{Part, fields};
use crate::gaps::{Gap, Gaps};
use crate::input::Line;
use crate::outcomes::{Decision, Difference, Outcomes, TooMany};
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Pid};
use rustc_hash::FxHashSet;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The most states that explain a log up to some line.
pub const MAX_STATES: usize = 1 << 12;

/// The most outcomes of one event. Many of them may be equal, or differ from what is reported.
const MAX_OUTCOMES: usize = 16 * MAX_STATES;
/// The moves after which the paths are cut, at least. The run waits for the quietest process, and the
/// moves of the others stay in memory until then.
const MIN_UNCUT: usize = 2;

/// The messages that the possibilities in the run have sent.
pub(super) type Sent = FxHashSet<MessageId>;

/// Why an event is not accepted.
#[derive(Debug)]
pub enum Rejection {
    /// A field has another value.
    State(Difference),
    /// The model does not send this message here.
    Message {
        /// Its receiver.
        to: Pid,
        /// A round of the phase that has its type, and its value.
        actual: (usize, Datum),
        /// What the model may send to this receiver instead.
        expected: Vec<(usize, Datum)>,
    },
    /// The model has no such step: it panics for this reason, or else it has no `restart`.
    NoStep(Option<Stuck>),
    /// There are more than [`MAX_STATES`].
    TooManyStates,
}

#[derive(Clone)]
pub(super) struct Possibility {
    point: Point,
    is_in_run: bool,
    path: Path,
}

/// What decides the future of a possibility.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    /// The next round of the phase.
    place: usize,
    /// A restart follows a round, and would undo a message that the next round is to send.
    may_restart: bool,
    /// For each message that is looked for: the round that has sent it.
    senders: Vec<Option<usize>>,
    state: Datum,
}

/// The possibilities that silent rounds lead to. Those in the run come first.
#[derive(Default)]
struct Closure {
    all: Vec<Possibility>,
    numbers: BTreeMap<Point, usize>,
    /// The silent rounds of each.
    edges: Vec<Vec<(Decision, usize)>>,
}

pub(super) struct Tracker<'a> {
    handlers: &'a Handlers<'a>,
    p: Pid,
    /// It is never empty. Those in the run come first.
    possible: Rc<[Possibility]>,
    /// Each reading of the messages that it has logged. It may repeat them at any time.
    logged: FxHashSet<MessageId>,
    /// How many moves were cut off, and the length of the paths at the next attempt.
    cut: usize,
    next_cut: usize,
}

impl From<TooMany> for Rejection {
    fn from(_: TooMany) -> Rejection {
        Rejection::TooManyStates
    }
}

impl<'a> Tracker<'a> {
    pub(super) fn new(handlers: &'a Handlers<'a>, p: Pid, first: Datum) -> Self {
        let point = Point::new(0, false, first);
        let possible = Rc::new([Possibility { point, is_in_run: true, path: Path::default() }]);
        Tracker { handlers, p, possible, logged: FxHashSet::default(), cut: 0, next_cut: MIN_UNCUT }
    }

    pub(super) fn is_in_run(&self) -> bool {
        self.possible[0].is_in_run
    }

    pub(super) fn possible(&self) -> Rc<[Possibility]> {
        self.possible.clone()
    }

    /// Goes back or forth to other possibilities, and returns the present ones.
    pub(super) fn replace(&mut self, possible: Rc<[Possibility]>) -> Rc<[Possibility]> {
        std::mem::replace(&mut self.possible, possible)
    }

    /// From time to time, the new moves that all possibilities share.
    pub(super) fn cut(&mut self) -> Vec<Move> {
        let first = &self.possible[0].path;
        if first.length() < self.next_cut {
            return vec![];
        }

        let common = self.possible.iter().fold(first.clone(), |common, it| common.common(&it.path));
        let moves = common.moves(self.cut);
        common.cut();
        self.cut = common.length();
        // Paths that stay apart are compared ever more rarely.
        self.next_cut = first.length() + MIN_UNCUT.max(first.length() - self.cut);
        moves
    }

    /// The other moves of a path that explains the events so far. If possible, it ends with a wait.
    pub(super) fn settled(&self) -> Vec<Move> {
        let waiting = self.closure(&[]).ok().and_then(|closure| {
            let is_as_good = |k: &usize| closure.all[*k].is_in_run == self.is_in_run();
            (0..closure.all.len()).filter(is_as_good).find_map(|k| self.waiting(&closure, k))
        });
        waiting.unwrap_or_else(|| self.possible[0].path.clone()).moves(self.cut)
    }

    /// Takes the next event, and compares these fields. After a rejection, nothing has changed.
    pub(super) fn accept(
        &mut self,
        event: &Rc<Event>,
        reported: &[(usize, Datum)],
        sent: &mut Sent,
        gaps: &mut Gaps,
    ) -> Result<(), (Line, Rejection)> {
        let outcomes = match &event.action {
            Action::Init => Ok(passed(self.possible.to_vec(), event)),
            Action::Update(update) => self.updated(event, update, sent),
            Action::Restart => self.restarted(event),
            Action::Send(messages) => {
                let new = self.new_among(messages, sent, gaps);
                Ok(passed(self.sending(event.line, &new, sent)?, event))
            }
        };
        let mut outcomes = outcomes.map_err(|rejection| (event.line, rejection))?;
        if outcomes.all.is_empty() {
            return Err((event.line, Rejection::NoStep(outcomes.panic)));
        }

        for (field, actual) in reported {
            let compared = outcomes
                .compare(Part::Field(*field), actual, |it| &fields(&it.point.state)[*field]);
            compared.map_err(|difference| (event.line, Rejection::State(difference)))?;
        }
        outcomes.all.sort_by_key(|it| !it.is_in_run);
        self.possible = outcomes.distinct(|it| it.point.clone()).into();
        Ok(())
    }

    fn updated(
        &self,
        event: &Rc<Event>,
        update: &Update,
        sent: &Sent,
    ) -> Result<Outcomes<Possibility>, Rejection> {
        let closure = self.closure(&[])?;
        let mut outcomes = Outcomes::new(MAX_OUTCOMES);

        for (k, old) in closure.all.iter().enumerate() {
            let Point { place, state, .. } = &old.point;
            if !update.places.contains(place) {
                continue;
            }

            let is_sent =
                |it: &Message| it.in_round(*place).is_some_and(|it| sent.contains(&it.id));
            let in_run = match &update.mailbox[..] {
                _ if !old.is_in_run => None,
                [] => Some(old.path.clone()),
                mailbox => mailbox.iter().all(is_sent).then(|| self.waiting(&closure, k)).flatten(),
            };

            let path = in_run.as_ref().unwrap_or(&old.path);
            let outcome = |decision, state| Possibility {
                point: Point::new(self.next_place(*place), true, state),
                is_in_run: in_run.is_some(),
                path: path.then(Move::Round(Some(event.clone()), decision)),
            };
            self.handlers.updates((self.p, *place), state, Some(update), &mut outcomes, outcome)?;
        }
        Ok(outcomes)
    }

    fn restarted(&self, event: &Rc<Event>) -> Result<Outcomes<Possibility>, Rejection> {
        let mut outcomes = Outcomes::new(MAX_OUTCOMES);
        for old in self.closure(&[])?.all.iter().filter(|it| it.point.may_restart) {
            let outcome = |decision, state| Possibility {
                point: Point::new(old.point.place, false, state),
                is_in_run: old.is_in_run,
                path: old.path.then(Move::Restart(event.clone(), decision)),
            };
            self.handlers.restarts(self.p, &old.point.state, &mut outcomes, outcome)?;
        }
        Ok(outcomes)
    }

    /// The messages that repeat no earlier one. An equal value of another round is another message.
    fn new_among<'m>(
        &self,
        messages: &'m [Message],
        sent: &Sent,
        gaps: &mut Gaps,
    ) -> Vec<&'m Message> {
        let mut in_batch = FxHashSet::default();
        let is_new = |message: &&Message| {
            let is_logged = message.ids().any(|id| self.logged.contains(&id));
            // It names a round, and the earlier message was only ever explained in another.
            if is_logged && !message.ids().any(|id| sent.contains(&id)) {
                gaps.add(Gap::Repeated, message.line);
            }
            !is_logged && in_batch.insert(Vec::from_iter(message.ids()))
        };
        messages.iter().filter(is_new).collect()
    }

    /// The possibilities whose silent rounds send these messages, in any order.
    fn sending(
        &mut self,
        line: Line,
        new: &[&Message],
        sent: &mut Sent,
    ) -> Result<Vec<Possibility>, (Line, Rejection)> {
        if new.is_empty() {
            return Ok(self.possible.to_vec());
        }

        let closure = self.closure(new).map_err(|rejection| (line, rejection))?;
        let found =
            |it: &Possibility| it.point.senders.iter().take_while(|it| it.is_some()).count();
        let most = closure.all.iter().map(found).max().unwrap_or(0);
        if let Some(missing) = new.get(most) {
            let best = closure.all.iter().filter(|it| found(it) == most);
            return Err((missing.line, self.other_messages(best, missing)));
        }

        // The run commits to one round for each message, because its receiver needs to know that.
        let mut outcomes = closure.all;
        outcomes.retain(|it| found(it) == most);
        let senders = outcomes[0].point.senders.clone();
        for (message, place) in new.iter().zip(senders.iter().flatten()) {
            sent.insert(message.in_round(*place).expect("that round has sent it").id);
            self.logged.extend(message.ids());
        }
        for it in &mut outcomes {
            it.is_in_run &= std::mem::take(&mut it.point.senders) == senders;
        }
        Ok(outcomes)
    }

    fn other_messages<'p>(
        &self,
        possible: impl Iterator<Item = &'p Possibility>,
        missing: &Message,
    ) -> Rejection {
        let message = |Possibility { point: Point { place, state, .. }, .. }: &Possibility| {
            let outbox = self.handlers.send(self.p, *place, state).ok()?;
            Some((outbox.message_to(missing.peer)?.clone(), *place))
        };
        let expected = BTreeMap::from_iter(possible.filter_map(message));
        let expected = expected.into_iter().map(|(value, place)| (place, value)).collect();
        let actual = (missing.readings[0].place, missing.readings[0].value.clone());
        Rejection::Message { to: missing.peer, actual, expected }
    }

    /// Follows silent rounds until they lead to nothing new, and notes which send the `wanted`.
    fn closure(&self, wanted: &[&Message]) -> Result<Closure, Rejection> {
        let mut closure = Closure::default();
        for group in self.possible.chunk_by(|a, b| a.is_in_run == b.is_in_run) {
            for start in group {
                let point = Point { senders: vec![None; wanted.len()], ..start.point.clone() };
                let point = self.noting(point, wanted);
                closure.add(point, start.is_in_run, || start.path.clone())?;
            }

            while let Some(old) = closure.all.get(closure.edges.len()).cloned() {
                let Point { place, state, senders, .. } = old.point;
                let mut edges = vec![];
                let mut outcomes = Outcomes::new(MAX_OUTCOMES);
                self.handlers.updates(
                    (self.p, place),
                    &state,
                    None,
                    &mut outcomes,
                    |how, it| (how, it),
                )?;
                for (decision, state) in outcomes.all {
                    let next = Point::new(self.next_place(place), true, state);
                    let next = self.noting(Point { senders: senders.clone(), ..next }, wanted);
                    let path = || old.path.then(Move::Round(None, decision.clone()));
                    let number = closure.add(next, old.is_in_run, path)?;
                    edges.push((decision, number));
                }
                closure.edges.push(edges);
            }
        }
        Ok(closure)
    }

    /// Notes the messages that the next round sends for the first time.
    fn noting(&self, mut point: Point, wanted: &[&Message]) -> Point {
        if !point.senders.contains(&None) {
            return point;
        }
        let Ok(outbox) = self.handlers.send(self.p, point.place, &point.state) else {
            return point;
        };

        for (message, sender) in wanted.iter().zip(&mut point.senders) {
            let value = message.in_round(point.place).map(|reading| &reading.value);
            if sender.is_none() && value.is_some() && value == outbox.message_to(message.peer) {
                *sender = Some(point.place);
                point.may_restart = false;
            }
        }
        point
    }

    /// The path of a possibility with a wait at its end, if it is at rest.
    fn waiting(&self, closure: &Closure, start: usize) -> Option<Path> {
        let mut reached = BTreeMap::from([(start, vec![])]);
        for _ in 0..self.handlers.rounds() {
            for (from, decisions) in std::mem::take(&mut reached) {
                for (decision, to) in &closure.edges[from] {
                    let longer = || [&decisions[..], std::slice::from_ref(decision)].concat();
                    reached.entry(*to).or_insert_with(longer);
                }
            }
        }

        let Possibility { point, path, .. } = &closure.all[start];
        let (_, phase) =
            reached.into_iter().find(|(k, _)| closure.all[*k].point.state == point.state)?;
        Some(path.then(Move::Wait(phase.into())))
    }

    fn next_place(&self, place: usize) -> usize {
        (place + 1) % self.handlers.rounds()
    }
}

impl Point {
    fn new(place: usize, may_restart: bool, state: Datum) -> Point {
        Point { place, may_restart, senders: vec![], state }
    }
}

impl Closure {
    /// The number of a point. The first path to it stays.
    fn add(
        &mut self,
        point: Point,
        is_in_run: bool,
        path: impl FnOnce() -> Path,
    ) -> Result<usize, TooMany> {
        if let Some(number) = self.numbers.get(&point) {
            return Ok(*number);
        }
        if self.all.len() == MAX_STATES {
            return Err(TooMany);
        }

        self.numbers.insert(point.clone(), self.all.len());
        self.all.push(Possibility { point, is_in_run, path: path() });
        Ok(self.all.len() - 1)
    }
}

fn passed(mut possible: Vec<Possibility>, event: &Event) -> Outcomes<Possibility> {
    possible.iter_mut().for_each(|it| it.path = it.path.then(Move::Passed(event.line)));
    Outcomes::of(possible)
}
