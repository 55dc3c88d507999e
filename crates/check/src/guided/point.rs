//! A sampled state with the run that has led to it. Runs share their common prefixes.
//!
//! Example: the messages that may arrive late at a point are those that its ancestors have sent.

use super::digest::Digest;
use super::local::{Local, Sent, states};
use super::turn::{Message, Move};
use crate::predicate::set_of;
use heardof_core::heard_of::HeardOfData;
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
}

/// The round that has led to a point.
pub(super) struct Edge {
    pub(super) before: Rc<Point>,
    pub(super) chosen: Move,
    /// By sender; `None` for one that has halted.
    pub(super) sent: Vec<Option<Sent>>,
    /// By process: see [`Update::effect`](super::local::Update::effect).
    pub(super) effects: Vec<Digest>,
    /// Only if a predicate reads them.
    pub(super) sets: Option<Box<HeardOfData>>,
}

impl Point {
    /// The system, with empty histories of late messages.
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
        alike.filter_map(move |edge| edge.sent[from.index()].as_ref()?[to.index()].as_ref())
    }
}
