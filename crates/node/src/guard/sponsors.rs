//! The instances that each peer has made this process join, where peers may lie. For example, p2
//! names a million instances. It gets its share of the places, and the application and the other
//! peers keep theirs.

use crate::InstanceId;
use heardof_core::Pid;
use std::collections::VecDeque;

#[derive(Debug)]
pub(crate) struct Sponsors {
    /// By process. Some of the instances may have finished.
    joined: Vec<VecDeque<InstanceId>>,
}

impl Sponsors {
    pub(super) fn new(n: usize) -> Sponsors {
        Sponsors { joined: vec![VecDeque::new(); n] }
    }

    /// The instance that has to be finished before `q` may cause another, if `q` has used up its
    /// share of `places`. All peers together get less than half of them.
    pub(crate) fn pop_if_full(&mut self, q: Pid, places: usize) -> Option<InstanceId> {
        let share = (places / (2 * self.joined.len())).max(1);
        let joined = &mut self.joined[q.index()];
        if joined.len() < share { None } else { joined.pop_front() }
    }

    /// Charges a running instance to `q`.
    pub(crate) fn push(&mut self, q: Pid, instance: InstanceId) {
        self.joined[q.index()].push_back(instance);
    }
}
