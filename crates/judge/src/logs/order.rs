//! Merges the events of all logs so that each message is sent before it is received.
//!
//! Example: p0 waits for a message that p1 sends only after it has heard a later one of p0. No order
//! exists, so one of the two messages was never sent.

use super::events::{Event, Message, MessageId};
use super::streams::Stream;
use crate::gaps::{Gap, Gaps};
use crate::input::{Line, Malformed};
use heardof_core::Pid;
use rustc_hash::FxHashSet;

pub(super) struct Order<'a> {
    streams: Vec<Stream<'a>>,
    /// The next event of each process.
    next: Vec<Option<Event>>,
    /// The process that has the next turn.
    turn: usize,
    sent: FxHashSet<MessageId>,
}

/// A process receives a message at a line, and its sender has not sent it by then.
pub(super) struct NeverSent {
    pub(super) process: Pid,
    pub(super) line: Line,
    pub(super) sender: Pid,
}

impl<'a> Order<'a> {
    pub(super) fn new(mut streams: Vec<Stream<'a>>) -> Result<Self, Malformed> {
        let next = streams.iter_mut().map(Stream::next).collect::<Result<_, _>>()?;
        Ok(Order { streams, next, turn: 0, sent: FxHashSet::default() })
    }

    pub(super) fn has_ended(&self, p: Pid) -> bool {
        self.next[p.index()].is_none()
    }

    /// The processes take turns. `None` if all of them wait or have ended.
    pub(super) fn next(&mut self, gaps: &mut Gaps) -> Result<Option<(Pid, Event)>, Malformed> {
        let n = self.next.len();
        loop {
            let mut turns = (self.turn..self.turn + n).map(|k| Pid::new(k % n));
            if let Some(p) = turns.find(|p| !self.has_ended(*p) && self.awaited(*p).is_none()) {
                let following = self.streams[p.index()].next()?;
                let event = std::mem::replace(&mut self.next[p.index()], following);
                let event = event.expect("its log has not ended");
                self.sent.extend(event.outbox().iter().flat_map(Message::ids));
                self.turn = p.index() + 1;
                return Ok(Some((p, event)));
            }

            // A crash may have cut off the end of a log.
            let beyond = self.waiting().find(|(_, message)| self.has_ended(message.peer));
            let Some(message) = beyond.map(|(_, message)| message.clone()) else { return Ok(None) };
            gaps.add(Gap::Unsent, message.line);
            self.sent.extend(message.ids());
        }
    }

    /// After the last event: blames a message of the cycle, if possible one that its sender never logs.
    pub(super) fn cycle(mut self) -> Result<Option<NeverSent>, Malformed> {
        let n = self.next.len();
        // Each sender waits too, so the walk is inside a cycle after n steps.
        let sender = |(_, it): &(Pid, &Message)| Some((it.peer, self.awaited(it.peer)?));
        let walk = std::iter::successors(self.waiting().next(), sender).skip(n).take(n);
        let cycle = Vec::from_iter(walk.map(|(p, message)| (p, message.clone())));

        for stream in &mut self.streams {
            while let Some(event) = stream.next()? {
                self.sent.extend(event.outbox().iter().flat_map(Message::ids));
            }
        }
        let is_logged = |(_, it): &&(Pid, Message)| it.ids().any(|id| self.sent.contains(&id));
        let blamed = cycle.iter().min_by_key(is_logged);
        Ok(blamed.map(|(process, it)| NeverSent {
            process: *process,
            line: it.line,
            sender: it.peer,
        }))
    }

    /// A message of the next event of `p` that is not yet sent.
    fn awaited(&self, p: Pid) -> Option<&Message> {
        let mut mailbox = self.next[p.index()].as_ref()?.mailbox().iter();
        mailbox.find(|message| message.ids().all(|id| !self.sent.contains(&id)))
    }

    fn waiting(&self) -> impl Iterator<Item = (Pid, &Message)> {
        Pid::all(self.next.len()).filter_map(|p| Some((p, self.awaited(p)?)))
    }
}
