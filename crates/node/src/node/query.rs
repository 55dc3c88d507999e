//! What a driver may ask a node, for example `node.status(7)`.

use super::{ARCHIVED, Node};
use crate::decision::Decision;
use crate::instance::{Instance, Status};
use crate::{Counters, InstanceId};
use heardof_core::Pid;
use heardof_core::process::Process;

impl<P: Process> Node<P> {
    fn find(&self, instance: InstanceId) -> Option<&Instance<P>> {
        self.place_of(instance).map(|place| self.instances.get(place))
    }

    fn archived(&self, instance: InstanceId) -> Option<Decision<'_, P>> {
        self.index
            .get(instance)
            .filter(|place| place & ARCHIVED != 0)
            .map(|place| self.archive.get(place ^ ARCHIVED))
    }

    /// What an instance is doing; `None`: it is not known here, or forgotten.
    pub fn status(&self, instance: InstanceId) -> Option<Status> {
        self.find(instance)
            .map(Instance::status)
            .or_else(|| self.archived(instance).map(|_| Status::Retired))
    }
    /// The current round of an instance, or its last one.
    pub fn round(&self, instance: InstanceId) -> Option<u64> {
        self.find(instance)
            .map(Instance::round)
            .or_else(|| self.archived(instance).map(|decision| decision.round))
    }
    /// The local state of an instance. For a retired instance that adopted a decision, this may be
    /// the state of the process that sent it.
    pub fn state(&self, instance: InstanceId) -> Option<&P> {
        self.find(instance)
            .map(Instance::state)
            .or_else(|| self.archived(instance).map(|decision| decision.outputs))
    }
    /// How many instances are live.
    pub fn live(&self) -> usize {
        self.live
    }
    /// How many finished instances are remembered.
    pub fn remembered(&self) -> usize {
        self.finished.len() + self.archive.len()
    }
    /// The bytes of messages of later phases that all instances store, and of those for
    /// [unjoined](Node::keep_unjoined_messages) instances. See
    /// [`EARLY_BYTES`](crate::limits::EARLY_BYTES) for the limit of the former.
    pub fn early_bytes(&self) -> usize {
        self.shared.early.total()
    }
    /// Whether it waits for peers before the first round of its first instances.
    pub fn is_gathering(&self) -> bool {
        self.gathering.lasts()
    }
    /// Whether a valid frame of another process has come in.
    pub fn heard_anybody(&self) -> bool {
        self.gathering.heard_anybody()
    }

    /// Whether it has heard a peer, or serves an object for which it needs none.
    pub fn has_company(&self) -> bool {
        self.gathering.has_company()
    }
    /// Whether the instance is helping or retired here, and all other processes have announced that
    /// they have finished.
    pub fn all_finished(&self, instance: InstanceId) -> bool {
        self.find(instance).is_some_and(|instance| {
            instance.status() == Status::Retired && instance.unfinished().next().is_none()
        })
    }
    /// The other processes that have not announced that they have finished an instance: see
    /// [`Config::farewell`](crate::Config::farewell).
    pub fn unfinished(&self, instance: InstanceId) -> Vec<Pid> {
        self.find(instance).map(|instance| instance.unfinished().collect()).unwrap_or_default()
    }
    /// The other processes that have announced that they have finished an instance.
    pub fn finished_peers(&self, instance: InstanceId) -> Vec<Pid> {
        self.find(instance)
            .map(|instance| self.shared.others().filter(|q| instance.has_finished(*q)).collect())
            .unwrap_or_default()
    }
    /// The event counters.
    pub fn counters(&self) -> &Counters {
        &self.shared.counters
    }
}
