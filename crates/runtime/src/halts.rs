//! Finds the instances that `validate` keeps from a decision. For example, a repaired program
//! rejects the input with which its earlier version has entered a height.

use crate::event::Event;
use crate::validator::Validator;
use heardof_core::Process;
use heardof_core::process::Rounds;
use heardof_node::{InstanceId, Node};
use std::collections::{BTreeMap, BTreeSet};

/// How often the instances are looked at, in nanoseconds.
const INTERVAL: u64 = 250_000_000;
/// An instance has halted when each member has had so many phases since a rejection.
const PHASES_PER_MEMBER: u64 = 2;

pub(crate) struct Halts {
    members: u64,
    /// The undecided instances in which a message was rejected, each with its round at that time.
    rejected_in: BTreeMap<InstanceId, u64>,
    halted: BTreeSet<InstanceId>,
    unreported: Vec<InstanceId>,
    looks_at: u64,
}

impl Halts {
    pub(crate) fn new(members: usize) -> Halts {
        Halts {
            members: members as u64,
            rejected_in: BTreeMap::new(),
            halted: BTreeSet::new(),
            unreported: vec![],
            looks_at: 0,
        }
    }

    /// `has_result` also knows of the decisions that were fetched from peers.
    pub(crate) fn look<P: Process>(
        &mut self,
        node: &Node<P>,
        validator: &Validator<P::Input>,
        mut has_result: impl FnMut(InstanceId) -> bool,
        now: u64,
    ) {
        if now < self.looks_at {
            return;
        }
        self.looks_at = now + INTERVAL;

        let round = |instance| node.round(instance).unwrap_or(0);
        let mut open_state = |instance| node.state(instance).filter(|_| !has_result(instance));
        for instance in validator.take_rejections() {
            self.rejected_in.entry(instance).or_insert(round(instance));
        }
        self.rejected_in.retain(|instance, _| open_state(*instance).is_some());

        let rounds = PHASES_PER_MEMBER * self.members * P::Rounds::len() as u64;
        let fruitless =
            self.rejected_in.iter().filter(|(it, since)| round(**it) >= *since + rounds);
        let tainted = validator.inherited().filter(|instance| {
            open_state(*instance).is_some_and(|state| validator.rejects(*instance, state))
        });

        let halted: BTreeSet<_> = fruitless.map(|(instance, _)| *instance).chain(tainted).collect();
        self.unreported.extend(halted.difference(&self.halted));
        self.halted = halted;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.halted.is_empty()
    }

    pub(crate) fn poll_event(&mut self) -> Option<Event> {
        self.unreported.pop().map(|instance| Event::Blocked { instance })
    }
}
