//! The clients of one process of a `Linearizable` algorithm.
//!
//! Example: a client calls `Read` in the turn in which its process resumes after a pause.

use crate::chance::Chance;
use crate::history::ClientHistory;
use crate::plan::Plan;
use heardof_core::history::Object;
use heardof_core::{Datum, Pid, Process, Value};
use heardof_node::Node;
use heardof_node::operations::{CallEvent, CallId};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most calls that wait at a process that does not lag.
const MAX_OPEN_CALLS: u64 = 3;

/// The bound of spread numbers. Every word can hold them.
const SPREAD: u64 = 100;

/// What the clients of all processes share.
pub(crate) struct Served {
    pub object: Arc<Object>,
    pub history: RefCell<ClientHistory>,
    /// The latest round that has read a call whose answer a client has seen.
    answered_round: Cell<Option<u64>>,
}

impl Served {
    pub(crate) fn new(object: Arc<Object>) -> Served {
        Served { object, history: RefCell::default(), answered_round: Cell::default() }
    }
}

pub(crate) struct Caller<'a, R> {
    me: Pid,
    n: usize,
    served: &'a Served,
    pool: &'a [R],
    chance: Chance,
    /// The probability of a call at each opportunity, in thousandths.
    share: u32,
    max_open: usize,
    /// Whether calls differ in their last number. Keys have to collide, but equal values
    /// hide a stale read.
    spreads: bool,
    /// The round that has read the last call.
    read_in: Option<u64>,
    /// The number in the history of each call that waits.
    open: BTreeMap<CallId, usize>,
}

impl<'a, R: Value> Caller<'a, R> {
    /// Processes differ in their load: a stale read needs a busy one and an idle one.
    pub(crate) fn new(plan: &Plan, k: usize, pool: &'a [R], served: &'a Served) -> Self {
        let mut chance = Chance::of(plan.seed, 11_000 + k as u64);
        let share = *chance.of_these(&[20, 200, 1000]);
        let max_open = 1 + chance.below(MAX_OPEN_CALLS) as usize;
        Caller {
            me: Pid::new(k),
            n: plan.n,
            served,
            pool,
            chance,
            share,
            max_open,
            spreads: Chance::of(plan.seed, 9105).below(3) > 0,
            read_in: None,
            open: BTreeMap::new(),
        }
    }

    /// Takes the answers, and perhaps makes a call.
    pub(crate) fn turn<P: Process>(&mut self, node: &mut Node<P>, now: u64) {
        if node.operations().is_none() {
            // The calls of the last life stay open for ever. The replay reports a stuck method.
            self.open.clear();
            let members = Vec::from_iter(Pid::all(self.n));
            _ = node.serve_object(self.served.object.clone(), &members, self.chance.bits());
        }

        let mut history = self.served.history.borrow_mut();
        while let Some((id, event)) = node.poll_call() {
            let mut end = || self.open.remove(&id).expect("a call ends once");
            match event {
                CallEvent::Read(round) => self.read_in = Some(round),
                CallEvent::Answered(answer) => {
                    history.answer(end(), answer);
                    self.served.answered_round.update(|round| round.max(self.read_in));
                }
                CallEvent::Dropped => history.drop_call(end()),
                CallEvent::Unknown => _ = end(),
            }
        }

        // Only a process that lags behind an answer can give a stale one, so it always gets a call.
        let lags = node.live_round() <= self.served.answered_round.get();
        if self.open.len() < self.max_open + usize::from(lags)
            && !self.pool.is_empty()
            && (lags || self.chance.permille(self.share))
            && let Some(operations) = node.operations()
        {
            let drawn = self.chance.of_these(self.pool).to_datum();
            let spread = with_last_number(&drawn, self.chance.below(SPREAD));
            let operation =
                spread.filter(|it| self.spreads && R::from_datum(it).is_some()).unwrap_or(drawn);

            let number = history.call(self.me, operation.clone());
            self.open.insert(operations.call(operation), number);
        }
        node.advance_calls(now);
    }
}

/// `None` if the request has no number outside of sets and maps.
fn with_last_number(request: &Datum, number: u64) -> Option<Datum> {
    let mut changed = request.clone();
    match &mut changed {
        Datum::Nat(old) => *old = number,
        Datum::Option(Some(inner)) => return with_last_number(inner, number).map(Datum::some),
        Datum::Tuple(parts) | Datum::Struct(.., parts) | Datum::Variant(.., parts) => {
            let renumber = |part: &mut Datum| with_last_number(part, number).map(|new| *part = new);
            Arc::make_mut(parts).iter_mut().rev().find_map(renumber)?;
        }
        _ => return None,
    }
    Some(changed)
}
