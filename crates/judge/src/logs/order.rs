//! Orders the events of all logs so that each message is sent before it is received.
//!
//! Example: p0 waits for a message that p1 sends only after it has heard a later one of p0. No order
//! exists, so one of the two messages was never sent.

use super::Outcome;
use super::records::{Action, Logs, Message};
use crate::lines::Line;
use heardof_core::{Datum, Pid};
use rustc_hash::FxHashSet;

#[derive(Default)]
pub(super) struct Order {
    /// By process and index. Without a `cycle`, these are all.
    pub(super) events: Vec<(Pid, usize)>,
    /// How many of the first ones depend on no event that is missing in the logs.
    pub(super) grounded: usize,
    /// The events that receive a message from after the end of its sender's log, with that sender.
    pub(super) unsent: Vec<(Line, Pid)>,
    /// Why the other events have no order.
    pub(super) cycle: Option<Outcome>,
}

struct Sorter<'a> {
    logs: &'a Logs,
    /// The index of the next event of each process.
    next: Vec<usize>,
    /// By sender and receiver.
    sent: FxHashSet<(Pid, Pid, &'a Datum)>,
    order: Order,
}

impl Order {
    pub(super) fn of(logs: &Logs) -> Order {
        let next = vec![0; logs.n()];
        let mut sorter = Sorter { logs, next, sent: FxHashSet::default(), order: Order::default() };
        sorter.advance();
        sorter.order.grounded = sorter.order.events.len();

        while let Some((p, message)) = sorter.beyond_a_log() {
            sorter.order.unsent.push((message.line, message.peer));
            sorter.sent.extend(message.readings.iter().map(|(_, value)| (message.peer, p, value)));
            sorter.advance();
        }
        Order { cycle: sorter.cycle(), ..sorter.order }
    }
}

impl<'a> Sorter<'a> {
    /// The processes take turns until all of them wait or have ended.
    fn advance(&mut self) {
        loop {
            let before = self.order.events.len();
            for p in Pid::all(self.logs.n()) {
                if !self.has_ended(p) && self.awaited(p).is_none() {
                    self.take(p);
                }
            }
            if self.order.events.len() == before {
                return;
            }
        }
    }

    fn take(&mut self, p: Pid) {
        let index = self.next[p.index()];
        if let Action::Send(messages) = &self.logs.event(p, index).action {
            for message in messages {
                self.sent
                    .extend(message.readings.iter().map(|(_, value)| (p, message.peer, value)));
            }
        }
        self.order.events.push((p, index));
        self.next[p.index()] += 1;
    }

    fn has_ended(&self, p: Pid) -> bool {
        self.next[p.index()] == self.logs.processes[p.index()].events.len()
    }

    /// A message of the next event of `p` that is not yet sent.
    fn awaited(&self, p: Pid) -> Option<&'a Message> {
        let event = self.logs.processes[p.index()].events.get(self.next[p.index()])?;
        event.mailbox().iter().find(|message| {
            message.readings.iter().all(|(_, value)| !self.sent.contains(&(message.peer, p, value)))
        })
    }

    fn waiting(&self) -> impl Iterator<Item = (Pid, &'a Message)> {
        Pid::all(self.logs.n()).filter_map(|p| Some((p, self.awaited(p)?)))
    }

    /// A process that waits for one whose log has ended. A crash may have cut off the rest.
    fn beyond_a_log(&self) -> Option<(Pid, &'a Message)> {
        self.waiting().find(|(_, message)| self.has_ended(message.peer))
    }

    /// Blames a message of the cycle, if possible one that its sender never logs.
    fn cycle(&self) -> Option<Outcome> {
        let (mut p, mut message) = self.waiting().next()?;
        let mut cycle = vec![];
        // Each sender waits too, so the walk is inside a cycle after n steps.
        for step in 0..2 * self.logs.n() {
            cycle.extend((step >= self.logs.n()).then_some((p, message)));
            p = message.peer;
            message = self.awaited(p)?;
        }

        let is_logged = |(p, awaited): &&(Pid, &Message)| {
            let is_same = |sent: &Message| {
                sent.peer == *p && sent.readings.iter().any(|it| awaited.readings.contains(it))
            };
            let mut events = self.logs.processes[awaited.peer.index()].events.iter();
            events
                .any(|event| matches!(&event.action, Action::Send(all) if all.iter().any(is_same)))
        };
        let &(process, message) = cycle.iter().min_by_key(is_logged)?;
        Some(Outcome::NeverSent { process, line: message.line, sender: message.peer })
    }
}
