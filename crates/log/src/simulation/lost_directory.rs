//! Data directories vanish under running replicas. For example, a clean-up job deletes those of all
//! members, and a backup still saves every acknowledged write.

use super::volume::Volume;
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::operation::{Action, Outcome};
use crate::platform::environment::lock;
use std::collections::BTreeMap;

/// A replica notices the loss within this time, and the others learn of it.
const NOTICE_TIME: u64 = 1000 * MS;
const BACKUP_TIME: u64 = 10_000 * MS;

impl World {
    /// One of three or more members of a whole cluster loses its directory, and then starts with an
    /// empty one.
    pub(super) fn lose_directory(&mut self, host: usize) {
        self.count("directories lost under a replica");
        let covering = self.remove_directory(host);
        self.load = Some(20 * MS);
        self.run_for(NOTICE_TIME);
        assert!(!self.hosts[host].view().is_ready, "host {host} is ready without its directory");

        self.write_more(10);
        self.assert_is_saved_by(host);
        if self.random.one_in(2) {
            self.terminate(host);
        }
        let mut found = lock(&self.hosts[host].volume).files();
        found.retain(|name, _| !name.starts_with(super::operations::BACKUP));
        assert!(found == covering, "host {host} changes a directory that is not its own");

        self.oracle.borrow_mut().note_loss(host, self.hosts[host].view());
        self.crash(host, Crash::Process);
        self.hosts[host].volume = Volume::default();
        self.start(host);
    }

    /// Deletes the directory, or covers it with a copy. Returns the files that are there then.
    fn remove_directory(&mut self, host: usize) -> BTreeMap<String, Vec<u8>> {
        let mut volume = lock(&self.hosts[host].volume);
        let mut files = if self.random.one_in(2) { volume.files() } else { BTreeMap::new() };
        files.retain(|name, _| !name.starts_with(super::operations::BACKUP));
        volume.replace_directory(files.clone());
        files
    }

    /// A backup at this host has all that any client has seen.
    fn assert_is_saved_by(&mut self, host: usize) {
        let seen = self.last_seen();
        let call = self.call(host, Action::StreamBackup);
        let (answer, volume) = self.finish(call, BACKUP_TIME);
        assert!(matches!(answer, Some(Ok(Outcome::Backup(_)))), "host {host} saves nothing");

        let file = lock(&volume).files().remove(super::operations::BACKUP);
        self.check_backup(&file.expect("the backup is reported"), seen);
        self.run_for(TIMEOUT);
    }
}

#[cfg(test)]
mod tests {
    use super::super::world::Shape;
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn without_a_majority_of_directories_nothing_is_acknowledged_and_a_backup_has_all() {
        for (seed, replicas, lost) in [(1, 1, 1), (2, 3, 2), (3, 3, 3), (4, 3, 3)] {
            let has_store = seed == 4;
            let shape = Shape {
                replicas,
                has_disks: true,
                is_typed: true,
                has_store,
                size_divisor: 1 << 10,
            };
            let mut world = World::new(seed, shape);
            world.make_whole();
            world.write_more(10);

            world.load = Some(20 * MS);
            (0..lost).for_each(|host| _ = world.remove_directory(host));
            world.run_for(NOTICE_TIME);
            let writes = |world: &World| world.oracle.borrow().coverage["writes"];
            let acknowledged = writes(&world);

            world.assert_is_saved_by(0);
            assert_eq!(writes(&world), acknowledged, "seed {seed}");
            assert!(world.hosts.iter().all(|host| host.is_running() && !host.view().is_ready));
        }
    }
}
