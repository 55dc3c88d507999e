//! The hashes of the last answers. For example, two replicas whose sums between the indices 7 and 12
//! are equal have given the same answers there.

use crate::state::command::CommandId;
use std::collections::VecDeque;

/// A cache that is further behind takes a copy of the state instead.
const MAX_STEPS: usize = 1 << 18;

pub(super) struct Tally {
    /// It has all commands after this index, before which the sum is that.
    floor: (u64, u64),
    /// The index of each command, and the wrapping sum after it.
    steps: VecDeque<(u64, u64, CommandId)>,
}

impl Tally {
    pub(super) fn after(index: u64) -> Tally {
        Tally { floor: (index, 0), steps: VecDeque::new() }
    }

    pub(super) fn add(&mut self, index: u64, id: CommandId, hash: u64) {
        let sum = self.steps.back().map_or(self.floor.1, |(_, sum, _)| *sum);
        self.steps.push_back((index, sum.wrapping_add(hash), id));
        if self.steps.len() > MAX_STEPS {
            self.floor = self.steps.pop_front().map_or(self.floor, |(index, sum, _)| (index, sum));
        }
    }

    pub(super) fn between(&self, since: u64, position: u64) -> Option<u64> {
        let sum_at = |index| {
            let count = self.steps.partition_point(|(step, ..)| *step <= index);
            count.checked_sub(1).map_or(self.floor.1, |last| self.steps[last].1)
        };
        (since >= self.floor.0).then(|| sum_at(position).wrapping_sub(sum_at(since)))
    }

    pub(super) fn index_of(&self, id: CommandId) -> Option<u64> {
        self.steps.iter().rev().find(|(.., found)| *found == id).map(|(index, ..)| *index)
    }
}
