//! The callers of a `Linearizable` algorithm. For example, `call(Read)` waits here until the node
//! reports its answer.

use crate::inbox::{Ticket, timed_out};
use heardof_core::{Datum, Process, Value};
use heardof_log::Error;
use heardof_node::operations::{CallEvent, CallId};
use heardof_node::{Node, Status};
use std::collections::BTreeMap;

/// A caller, whatever it waits for.
pub trait Caller: Send {
    /// Returns whether it goes on waiting.
    fn hear(&mut self, event: CallEvent) -> bool;
    fn is_overdue(&mut self, now: u64) -> bool;
    fn fail(&mut self, error: Error);
}

/// A ticket, and what it makes of an event. `None`: it goes on waiting.
pub(crate) struct Waiting<T>(Ticket<T>, fn(CallEvent) -> Option<Result<T, Error>>);

/// A caller of `request`. The first event of a call is that it was read.
pub(crate) fn until_read(ticket: Ticket<()>) -> Box<dyn Caller> {
    Box::new(Waiting(ticket, |_| Some(Ok(()))))
}

/// A caller of `call`.
pub(crate) fn until_answered<T: Value>(ticket: Ticket<T>) -> Box<dyn Caller> {
    Box::new(Waiting(ticket, |event| match event {
        CallEvent::Read(_) => None,
        CallEvent::Answered(answer) => Some(T::from_datum(&answer).ok_or(Error::Unknown)),
        CallEvent::Unknown | CallEvent::Dropped => Some(Err(Error::Unknown)),
    }))
}

impl<T: Send> Caller for Waiting<T> {
    fn hear(&mut self, event: CallEvent) -> bool {
        self.1(event).map(|result| self.0.answer(result)).is_none()
    }
    fn is_overdue(&mut self, now: u64) -> bool {
        self.0.is_overdue(now)
    }
    fn fail(&mut self, error: Error) {
        self.0.answer(Err(error));
    }
}

#[derive(Default)]
pub(crate) struct Callers {
    waiting: BTreeMap<CallId, Box<dyn Caller>>,
    /// Only the node knows whether their calls may have had an effect.
    overdue: Vec<CallId>,
}

impl Callers {
    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn accept<P: Process>(
        &mut self,
        node: &mut Node<P>,
        now: u64,
        operation: Datum,
        mut caller: Box<dyn Caller>,
    ) {
        if node.status(0) == Some(Status::Retired) {
            return caller.fail(Error::Refused("the algorithm has halted".into()));
        }
        let Some(operations) = node.operations() else {
            return caller.fail(Error::Refused("`call` needs `#[spec(Linearizable)]`".into()));
        };

        caller.is_overdue(now);
        self.waiting.insert(operations.call(operation), caller);
    }

    /// Returns whether the node has more to write or to send.
    pub(crate) fn advance<P: Process>(&mut self, node: &mut Node<P>, now: u64) -> bool {
        while let Some((id, event)) = node.poll_call() {
            if self.waiting.get_mut(&id).is_some_and(|caller| !caller.hear(event)) {
                self.waiting.remove(&id);
            }
        }

        for id in self.overdue.drain(..) {
            let is_unread = node.operations().is_some_and(|operations| operations.withdraw(id));
            if let Some(mut caller) = self.waiting.remove(&id) {
                caller.fail(if is_unread { timed_out() } else { Error::Unknown });
            }
        }

        if node.is_durable() && node.status(0) == Some(Status::Retired) {
            self.abort();
        }
        node.advance_calls(now)
    }

    pub(crate) fn expire(&mut self, now: u64) {
        for (id, caller) in &mut self.waiting {
            self.overdue.extend(caller.is_overdue(now).then_some(*id));
        }
    }

    pub(crate) fn abort(&mut self) {
        std::mem::take(&mut self.waiting)
            .values_mut()
            .for_each(|caller| caller.fail(Error::Unknown));
    }
}
