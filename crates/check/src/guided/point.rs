//! A sampled state with the run that has led to it. Runs share their common prefixes.
//!
//! Example: the messages that may arrive late at a point are those that its ancestors have sent.

use super::digest::{Digest, variant};
use super::local::{Local, Sent, states};
use super::turn::{Message, Move};
use crate::predicate::set_of;
use heardof_core::history::History;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};
use std::rc::Rc;

pub(super) struct Point {
    pub(super) locals: Vec<Rc<Local>>,
    /// The rounds before it.
    pub(super) depth: usize,
    /// Its rounds, requests and restarts. A lighter run mostly has smaller states.
    pub(super) weight: usize,
    /// The processes that all have heard in every round, as a mask.
    pub(super) kernel: u64,
    pub(super) history: Option<Rc<(History, Digest)>>,
    pub(super) start: Rc<Start>,
    /// `None` in a first state.
    pub(super) edge: Option<Edge>,
}

/// The first state of a run.
pub(super) struct Start {
    pub(super) inputs: Vec<Datum>,
    pub(super) system: SystemData,
    pub(super) digest: Digest,
    /// Those of `system`, as a mask.
    pub(super) byzantine: u64,
    /// What was sent before it: the round of the phase, the sender, the receiver and the message.
    pub(super) sent: Vec<(usize, Pid, Pid, Message)>,
}

/// The round that has led to a point.
pub(super) struct Edge {
    pub(super) before: Rc<Point>,
    pub(super) chosen: Move,
    /// By sender; `None` for one that is not active.
    pub(super) sent: Vec<Option<Sent>>,
    /// By process: see [`Update::effect`](super::local::Update::effect).
    pub(super) effects: Vec<Digest>,
}

impl Point {
    /// The correct processes that have not halted, as a mask.
    pub(super) fn active(&self) -> u64 {
        let running = self.locals.iter().enumerate().filter(|(_, it)| it.has_halted != Ok(true));
        running.fold(0, |mask, (p, _)| mask | 1 << p) & !self.start.byzantine
    }

    /// The processes whose flags and variants are those of `p`, as a mask. They probably have the
    /// same role.
    pub(super) fn alike(&self, p: usize) -> u64 {
        let variants = |q: usize| self.locals[q].fields().iter().map(variant);
        (0..self.locals.len()).filter(|q| variants(*q).eq(variants(p))).map(|q| 1 << q).sum()
    }

    /// The system, without the histories of late messages that no function of the specification reads.
    pub(super) fn system(&self) -> SystemData {
        SystemData {
            now: states(&self.locals),
            round: self.depth,
            kernel: set_of(self.kernel),
            ..self.start.system.clone()
        }
    }

    /// Whether its processes and its clients are in the states of `other`.
    pub(super) fn has_states_of(&self, other: &Point) -> bool {
        let history = |point: &Point| point.history.as_ref().map(|history| history.1);
        self.locals.iter().zip(&other.locals).all(|(a, b)| a.digest == b.digest)
            && history(self) == history(other)
    }

    /// The rounds of its run, from the last one back.
    pub(super) fn edges(&self) -> impl Iterator<Item = &Edge> {
        std::iter::successors(self.edge.as_ref(), |edge| edge.before.edge.as_ref())
    }

    /// The points of its run, from the first one on.
    pub(super) fn path(self: &Rc<Point>) -> Vec<Rc<Point>> {
        let mut path = vec![self.clone()];
        path.extend(self.edges().map(|edge| edge.before.clone()));
        path.reverse();
        path
    }

    /// What `from` has sent to `to` in the next round of earlier phases, the latest first.
    pub(super) fn old_messages(
        &self,
        rounds: usize,
        (from, to): (Pid, Pid),
    ) -> impl Iterator<Item = &Message> {
        let alike = self.edges().skip(rounds - 1).step_by(rounds);
        let own =
            alike.filter_map(move |edge| edge.sent[from.index()].as_ref()?[to.index()].as_ref());

        let link = (self.depth % rounds, from, to);
        let earlier = self.start.sent.iter().filter(move |(k, q, p, _)| (*k, *q, *p) == link);
        own.chain(earlier.map(|(.., message)| message))
    }
}

/// A recursive drop of a run with thousands of rounds would overflow the stack.
impl Drop for Point {
    fn drop(&mut self) {
        let mut last = self.edge.take();
        while let Some(mut before) = last.and_then(|edge| Rc::into_inner(edge.before)) {
            last = before.edge.take();
        }
    }
}
