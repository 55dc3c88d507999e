//! Recoveries from several data directories. For example, host 0 is cut off and falls behind, the
//! others go on, and then all stop: host 0 must keep every write that they have acknowledged.

use super::forks::Source;
use crate::Members;
use crate::platform::environment::lock;
use crate::simulation::volume::Content;
use crate::simulation::world::{Crash, World};
use crate::simulation::{MS, TIMEOUT};
use heardof_sim::platform::Cut;

impl World {
    /// Stops a cluster of three under load, recovers host 0 with the directories of a majority or
    /// of all, and adds a new member.
    pub(in crate::simulation) fn recover_together(&mut self) {
        self.count("recoveries from several data directories");
        self.oracle.borrow_mut().recordings = None;
        self.make_whole();
        self.load = Some(5 * MS);
        self.write_more(10);
        self.fall_behind();
        (0..self.hosts.len()).for_each(|host| self.crash(host, Crash::Power));

        let mut hosts: Vec<usize> = (0..self.hosts.len()).collect();
        hosts.retain(|host| {
            self.content(*host).names().iter().any(|name| name.starts_with("journal."))
        });
        if self.hosts.len() == 3 && self.random.one_in(2) {
            hosts.remove(1 + self.random.below(2) as usize);
        }
        let mut contents: Vec<Content> = hosts.iter().map(|host| self.content(*host)).collect();
        if self.shape.has_store {
            self.take_needed_store(&mut contents);
        }
        self.fork_with_kills(&Source::Directories(contents));
        self.continue_alone();
    }

    /// The other hosts get further than host 0, perhaps by a snapshot, a segment or an epoch.
    fn fall_behind(&mut self) {
        match self.random.below(4) {
            0 => {}
            1 => self.leave_behind(0, Crash::Power),
            // It goes on proposing, and votes for values that the others do not decide.
            _ => self.network.borrow_mut().weather.cut = Some((u64::MAX / 2, Cut::Isolate(0))),
        }
        let writes = self.random.pick(&[1, 5, 40]);
        self.write_more(writes);

        if self.random.one_in(4) {
            self.crash(0, Crash::Power);
            self.join();
            self.run_until(40 * TIMEOUT, |world| world.hosts[3].view().votes);
            self.run_for(TIMEOUT);
        }
        self.calm();
    }

    /// A state on disk is not in a data directory. If the recovery asks for that of another member,
    /// the operator copies it.
    fn take_needed_store(&mut self, contents: &mut [Content]) {
        let Err(error) = self.attempt_fork(&Source::Directories(contents.into())) else { return };
        assert!(error.contains("only in the state on disk"), "a recovery fails: {error}");
        assert!(
            lock(&self.hosts[0].volume).store.last() == contents[0].store.last(),
            "a refused recovery changes the state on disk"
        );

        self.count("recoveries with the store of another member");
        let position = error.strip_prefix("copy-").and_then(|rest| rest[..1].parse::<usize>().ok());
        contents[0].store = contents[position.expect("the error names a copy")].store.clone();
    }

    /// Host 0 was recovered. A new member joins it, and both must have every acknowledged write.
    pub(in crate::simulation) fn continue_alone(&mut self) {
        let votes = |world: &World| world.hosts[0].view().votes;
        assert!(self.run_until(20 * TIMEOUT, votes), "{}", self.describe());

        let mut oracle = self.oracle.borrow_mut();
        oracle.members =
            Members { epoch: self.hosts[0].view().epoch, list: oracle.members.list[..1].to_vec() };
        drop(oracle);
        (1..self.hosts.len()).for_each(|host| self.retire(host));
        self.join();
        self.check();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulation::world::Shape;
    use crate::{Batches, Ordering};
    use heardof_algorithms_log::{Raft, StableLog};
    use heardof_test_support::by_tier;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    #[test]
    #[ignore = "slow"]
    fn a_recovery_from_several_directories_loses_no_acknowledged_write() {
        let algorithms = [Ordering::of::<Raft<Batches>>(), Ordering::of::<StableLog<Batches>>()];
        let mut failed = vec![];
        for seed in 0..by_tier(18, 600) {
            let shape = Shape {
                replicas: 3,
                has_disks: true,
                is_typed: true,
                has_store: seed % 2 == 1,
                size_divisor: 1 << 12,
            };
            let run = || {
                let mut world = World::new(seed, shape);
                world.use_orderings(
                    algorithms.get(seed as usize % 3).cloned().into_iter().collect(),
                );
                world.recover_together();
            };
            if catch_unwind(AssertUnwindSafe(run)).is_err() {
                failed.push(seed);
            }
        }
        assert!(failed.is_empty(), "the seeds {failed:?} fail");
    }
}
