//! The calls of clients to a `Linearizable` algorithm at one process.
//!
//! ```text
//!   call ─► question ─► floor ─► read ─┬─► pending ─┬─► answer ─► at a majority ─► Answered
//!                                      └─► Dropped  └─► abandoned ───────────────► Unknown
//! ```
//!
//! The calls of one turn share a question of the round barrier. The algorithm gets one call at a
//! time, so each answer belongs to a known caller.

use crate::barrier::Barrier;
use crate::long_lived::{Attempt, Offer};
use crate::signal::{FrontierSignal, Question};
use heardof_core::history::{Calls, End, Intake, Object, View};
use heardof_core::ir::adversary::about_histories;
use heardof_core::machine::Stuck;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Faults, Pid};
use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

/// Calls are numbered from 0 in each life of a process.
pub type CallId = u64;

/// What has become of a call. No crash can undo it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CallEvent {
    /// The algorithm has read it in this round. One of the other events follows.
    Read(u64),
    /// Its answer.
    Answered(Datum),
    /// It may take effect at any time, or never.
    Unknown,
    /// The algorithm has started no operation for it. Clients are told that it is unknown, because
    /// only a correct algorithm leaves it without effect.
    Dropped,
}

/// Why a node does not serve an algorithm that claims `Linearizable`.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Unserved {
    /// A forged frontier would break the barrier.
    Liars,
    /// Its operations depend on a `#[sent]` field.
    ReadsSent,
    /// A method of the problem has no result.
    Stuck(Stuck),
}

impl fmt::Display for Unserved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a node cannot keep `Linearizable` in real time: ")?;
        match self {
            Unserved::Liars => f.write_str("a member may lie about its round"),
            Unserved::ReadsSent => f.write_str("it leaves `#[sent]` fields empty"),
            Unserved::Stuck(why) => write!(f, "{why}"),
        }
    }
}

impl std::error::Error for Unserved {}

/// The object that a node has to [serve](crate::Node::serve_object), if the algorithm claims one.
///
/// # Errors
/// If it claims one that a node cannot serve with these faults.
pub fn served_object(typed: &Typed, faults: Faults) -> Result<Option<Arc<Object>>, Unserved> {
    let Some(spec) = typed.source.linearizable() else { return Ok(None) };
    if !matches!(faults, Faults::Benign | Faults::Byzantine { at_most: 0 }) {
        return Err(Unserved::Liars);
    }
    if about_histories(typed).contains(&typed.specs[spec].name) {
        return Err(Unserved::ReadsSent);
    }
    Ok(Object::of(typed).map_err(Unserved::Stuck)?.map(Arc::new))
}

#[derive(Debug)]
struct Call {
    id: CallId,
    operation: Datum,
    /// The first question after its arrival.
    question: u64,
    /// The first round that may read it, once that is known.
    floor: Option<u64>,
}

/// What the instance has to run rounds for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Demand {
    None,
    Call(CallId),
    /// An operation has outlasted its phase.
    Operation,
}

/// The calls of one process.
#[derive(Debug)]
pub struct Operations {
    object: Arc<Object>,
    /// Of the state before the current round.
    view: View,
    barrier: Barrier,
    next_id: CallId,
    /// In the order of their arrival. Those with a floor come first.
    unread: VecDeque<Call>,
    /// The call that the current round can read.
    offered: Option<CallId>,
    /// The call of the pending operation. One from before a restart has none.
    running: Option<CallId>,
    /// Each with its round.
    events: VecDeque<(u64, CallId, CallEvent)>,
    demand: Demand,
    /// When a question is due, unless the peers have reported enough by then.
    asks_at: Option<u64>,
}

impl Operations {
    pub(crate) fn new(object: Arc<Object>, view: View, barrier: Barrier) -> Operations {
        Operations {
            object,
            view,
            barrier,
            next_id: 0,
            unread: VecDeque::new(),
            offered: None,
            running: None,
            events: VecDeque::new(),
            demand: Demand::None,
            asks_at: None,
        }
    }

    /// Takes a call, which has to be a request of the algorithm.
    pub fn call(&mut self, operation: Datum) -> CallId {
        let id = self.next_id;
        let question = self.barrier.next_question();
        self.unread.push_back(Call {
            id,
            operation,
            question,
            floor: self.barrier.floor(question),
        });

        self.next_id += 1;
        self.asks_at = Some(0);
        id
    }

    /// Gives up a call. Returns whether the algorithm is certain never to read it.
    pub fn withdraw(&mut self, id: CallId) -> bool {
        let place = self.unread.binary_search_by_key(&id, |call| call.id);
        place.is_ok_and(|place| self.unread.remove(place).is_some()) && self.offered != Some(id)
    }

    /// The next event that the barrier releases. The caller has checked that the state is durable.
    pub(crate) fn pop_event(&mut self) -> Option<(CallId, CallEvent)> {
        if self.holds_answer() {
            return None;
        }
        self.events.pop_front().map(|(_, id, event)| (id, event))
    }

    pub(crate) fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    fn holds_answer(&self) -> bool {
        matches!(self.events.front(), Some((round, _, CallEvent::Answered(_))) if !self.barrier.releases(*round))
    }

    /// The question to send now. While reports are missing, another is due after each `interval`.
    pub(crate) fn poll_question(&mut self, now: u64, interval: u64) -> Option<Question> {
        let waits =
            self.holds_answer() || self.unread.back().is_some_and(|call| call.floor.is_none());
        let is_due = waits && self.asks_at.take_if(|at| *at <= now).is_some();

        self.asks_at = waits.then(|| self.asks_at.unwrap_or(now.saturating_add(interval)));
        is_due.then(|| self.barrier.ask())
    }

    pub(crate) fn asks_at(&self) -> Option<u64> {
        self.asks_at
    }

    pub(crate) fn hear(&mut self, from: Pid, frontier: u64, signal: FrontierSignal) {
        self.barrier.hear(from, frontier, signal);

        let settled = self.unread.partition_point(|call| call.floor.is_some());
        for call in self.unread.range_mut(settled..) {
            call.floor = self.barrier.floor(call.question);
            if call.floor.is_none() {
                break;
            }
        }
    }

    /// The call whose turn it is, once it has a floor.
    fn next_call(&self) -> Option<&Call> {
        self.unread.front().filter(|call| call.floor.is_some() && self.view.pending().is_none())
    }

    /// What the pacing has to know, if that has changed.
    pub(crate) fn poll_demand(&mut self, is_between_phases: bool) -> Option<(Offer, Attempt)> {
        let outlasts = is_between_phases || self.demand == Demand::Operation;
        let demand = match self.next_call() {
            Some(call) => Demand::Call(call.id),
            None if self.view.pending().is_some() && outlasts => Demand::Operation,
            None => Demand::None,
        };

        (std::mem::replace(&mut self.demand, demand) != demand).then_some(match demand {
            Demand::None => (Offer::Empty, Attempt::First),
            Demand::Call(_) => (Offer::Waiting, Attempt::First),
            Demand::Operation => (Offer::Waiting, Attempt::Retry),
        })
    }

    /// The request with which the instance enters `round`.
    pub(crate) fn enter_round(&mut self, round: u64) -> Option<&Datum> {
        self.offered =
            self.next_call().filter(|call| call.floor <= Some(round)).map(|call| call.id);
        self.offered.and(self.unread.front()).map(|call| &call.operation)
    }

    /// Notes a round that has `read` a request, and has left the state with these fields.
    ///
    /// # Errors
    /// If the algorithm starts an operation that it has not read. Checker and prover take every
    /// operation for that of a client, so their verdicts would not cover the run.
    pub(crate) fn end_round(
        &mut self,
        round: u64,
        read: Option<Datum>,
        field: &dyn Fn(&str) -> Option<Datum>,
    ) -> Result<(), Stuck> {
        let view = self.object.view(field)?;
        let calls = Calls::between(&self.object, [&self.view, &view, &view])?;
        // `next_call` offers no request during an operation. Any such request would be a new call.
        let intake = calls.intake(read.as_ref(), || true);
        let change = calls.with(intake).into_change();
        if let (Intake::Unrequested, Some(started)) = (intake, &change.start) {
            return Err(Stuck::Panic(format!(
                "the operation {started} starts in a round that has not read it as a request"
            )));
        }
        self.view = view;

        if let Some(end) = change.end
            && let Some(id) = self.running.take()
        {
            let event = match end {
                End::Answered(answer) => CallEvent::Answered(answer),
                End::Abandoned => CallEvent::Unknown,
            };
            self.events.push_back((round, id, event));
        }

        if let Some(id) = self.offered.take().filter(|_| read.is_some()) {
            self.unread.pop_front_if(|call| call.id == id);
            self.events.push_back((round, id, CallEvent::Read(round)));
            match change.start {
                Some(_) => self.running = Some(id),
                None => self.events.push_back((round, id, CallEvent::Dropped)),
            }
        }
        Ok(())
    }
}
