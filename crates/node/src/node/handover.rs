//! Connects a node to the [keeper](crate::keeper) of its finished instances. For example,
//! `remove_instances` frees the memory and the log entry of an instance whose decision is on the
//! keeper's disk.

use super::Node;
use crate::InstanceId;
use crate::app::App;
use crate::decision::Decision;
use crate::output::Output;
use crate::signal::Signal;
use crate::storage::{MOVED, Owner};
use crate::wire::{Header, Section};
use heardof_core::Pid;
use heardof_core::process::Process;
use std::collections::BTreeSet;

impl<P: Process> Node<P> {
    /// Leaves the finished instances to the application's keeper. The node keeps each one until it
    /// is [removed](Node::remove_instances), within [`Config::max_finished`](crate::Config), and
    /// forgets the retired ones that it has recovered.
    pub fn hand_over_finished(&mut self) {
        self.allow_large_messages();
        self.archive.close().for_each(|instance| self.index.remove(instance));
    }

    /// The owner of the node's log.
    pub fn owner(&self) -> Owner {
        let Header { cluster, fingerprint, sender } = self.header;
        Owner { cluster, fingerprint, process: sender }
    }

    /// The live instances, and the finished ones that are not archived.
    pub fn known_instances(&mut self) -> Vec<InstanceId> {
        let places = self.instances.places().map(|(place, instance)| (place, instance.id()));
        places.filter(|(place, id)| self.index.get(*id) == Some(*place)).map(|(_, id)| id).collect()
    }

    /// Stops and forgets these instances, and replaces their entries in the log by markers. The
    /// keeper must know durably that they never start again.
    pub fn remove_instances(&mut self, now: u64, instances: &[InstanceId], app: &mut dyn App<P>) {
        self.begin(now);
        let mut places = BTreeSet::new();
        for instance in instances {
            if let Some(place) = self.place_of(*instance) {
                self.event(now, place, app, |instance, turn| instance.abandon(turn));
                places.insert(place);
            }
        }

        self.waiting.retain(|place| !places.contains(place));
        let finished = std::mem::take(&mut self.finished);
        for place in finished {
            if places.contains(&place) {
                self.forget(place);
            } else {
                self.finished.push_back(place);
            }
        }

        for instance in instances.iter().filter(|_| self.shared.config.park) {
            self.shared.outputs.push_back((*instance, Output::Over { bytes: MOVED.to_vec() }));
        }
    }

    /// Sends bytes to the keeper of a peer. They have to fit into a frame.
    pub fn send_to_keeper(&mut self, to: Pid, bytes: &[u8]) {
        self.shared.signal(to, 0, 0, Signal::Keeper(bytes));
    }

    /// Sends the result of an instance in which this process runs no more rounds.
    pub fn send_decision(&mut self, to: Pid, instance: InstanceId, round: u64, outputs: &P) {
        let decision = Decision { id: instance, round, outputs, wants_reply: false, helps: false };
        decision.send(&mut self.shared, to);
    }
}

impl<P: Process> Node<P> {
    /// Whether the keeper takes a section.
    #[inline]
    pub(super) fn is_intercepted(
        &self,
        from: Pid,
        section: &Section<'_>,
        app: &mut dyn App<P>,
    ) -> bool {
        self.archive.is_closed()
            && app.keeper().is_some_and(|keeper| {
                keeper.intercept(
                    self.now,
                    from,
                    section,
                    self.index.get(section.instance).is_some(),
                )
            })
    }
}
