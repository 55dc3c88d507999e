//! What a process without storage remembers of its finished instances: the order of the last ones,
//! and the numbers of the others. For example, the instances 0 to 999 take one range.

use crate::InstanceId;
use std::collections::{BTreeMap, VecDeque};

/// How many records a process without storage keeps.
pub const RECORDS_IN_MEMORY: usize = 1 << 16;

#[derive(Default)]
pub(super) struct Window {
    /// The instances with records, oldest first.
    order: VecDeque<InstanceId>,
    /// Inclusive ranges.
    forgotten: BTreeMap<InstanceId, InstanceId>,
}

impl Window {
    /// Adds an instance. Returns the one whose record has to go.
    pub(super) fn push(&mut self, instance: InstanceId) -> Option<InstanceId> {
        self.order.push_back(instance);
        if self.order.len() <= RECORDS_IN_MEMORY {
            return None;
        }

        let oldest = self.order.pop_front()?;
        let next = oldest.checked_add(1).and_then(|next| self.forgotten.remove(&next));
        let last = next.unwrap_or(oldest);
        let first = match self.forgotten.range(..oldest).next_back() {
            Some((first, before)) if *before + 1 == oldest => *first,
            _ => oldest,
        };
        self.forgotten.insert(first, last);
        Some(oldest)
    }

    pub(super) fn has_forgotten(&self, instance: InstanceId) -> bool {
        self.forgotten.range(..=instance).next_back().is_some_and(|(_, last)| instance <= *last)
    }

    pub(super) fn release(&mut self, below: InstanceId) {
        self.order.retain(|instance| *instance >= below);
        self.forgotten.retain(|_, last| *last >= below);
    }
}
