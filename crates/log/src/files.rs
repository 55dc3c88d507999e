//! Reads stored files one batch at a time, so that a long file is never in memory as a whole.

use crate::journal::{MARK, Reading, take_snapshot, visit_file};
use crate::machine::StateMachine;
use crate::replica::{Replica, head_length};
use heardof_node::storage::{Owner, Refusal};
use std::io;
use std::path::Path;

/// What takes the content of a disk while it is read.
pub(crate) trait ReadsDisk {
    /// Reads the file of a snapshot, which comes first. How many bytes the state is; `None`: it is that of another machine.
    fn snapshot(&mut self, owner: &Owner, path: &Path) -> io::Result<Result<Option<u64>, Refusal>>;
    /// One more journal is read, and what it says of decisions may be taken out.
    fn journal(&mut self, _: &mut Reading) {}
}

/// The bytes of the snapshot.
impl ReadsDisk for Option<Vec<u8>> {
    fn snapshot(&mut self, owner: &Owner, path: &Path) -> io::Result<Result<Option<u64>, Refusal>> {
        let found = take_snapshot(owner, std::fs::read(path)?);
        Ok(found.map(|found| Some(self.insert(found).len() as u64)))
    }
}

/// It takes the state, and applies what journals say before the next one takes memory.
impl<S: StateMachine> ReadsDisk for Replica<S> {
    fn snapshot(&mut self, owner: &Owner, path: &Path) -> io::Result<Result<Option<u64>, Refusal>> {
        let mut reader = self.machine().snapshot_reader();
        let (mut head, mut has_head, mut parts, mut length, mut end, mut is_right) = (vec![], false, 0, 0, None, true);
        let mut visit = |k: u64, round: Option<u64>, part: &[u8]| {
            if (k, round.is_some()) == (MARK, true) {
                end = round;
                return;
            }
            is_right &= k == parts && end.is_none();
            (parts, length) = (parts + 1, length + part.len() as u64);
            if has_head {
                is_right = is_right && reader.put(part);
                return;
            }
            head.extend_from_slice(part);
            if let Some(length) = head_length(&head) {
                has_head = true;
                is_right = is_right && reader.put(&head[length..]);
                head.truncate(length);
            }
        };
        if visit_file(owner, path, &mut visit)? && is_right && end == Some(length) && self.adopt(&head, reader).is_some() {
            return Ok(Ok(Some(length)));
        }
        // Something is wrong, and this says what.
        let snapshot = take_snapshot(owner, std::fs::read(path)?);
        Ok(snapshot.map(|snapshot| self.restore(&snapshot).map(|_| snapshot.len() as u64)))
    }

    fn journal(&mut self, reading: &mut Reading) {
        self.replay(reading.take_decided(self.applied()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Batch, put_command};
    use crate::disk::Disk;
    use crate::journal::{Journal, write_snapshot};
    use crate::{Past, machine::Plain};
    use heardof_core::Pid;
    use std::collections::BTreeMap;
    use std::path::PathBuf;

    const SLOTS: u64 = 200;

    fn owner() -> Owner {
        Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) }
    }

    fn batch(slot: u64) -> Batch {
        let request = vec![slot as u8; 30_000];
        let mut records = vec![];
        put_command(&mut records, 0, 1 + slot as u32, &request);
        Batch::new(7, slot, None, 0, &records)
    }

    /// A folder with a snapshot and two journals, without zeros at the end of the second one. Half of the slots come after the snapshot.
    fn folder(name: &str) -> PathBuf {
        let folder = std::env::temp_dir().join(format!("heardof-files-{name}-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("there is room");
        let mut replica = Replica::new(Pid::new(0), 1, 9, Plain::default());
        (0..SLOTS / 2).for_each(|slot| replica.learn(slot, batch(slot)));
        std::fs::write(folder.join("snapshot.3"), write_snapshot(&owner(), &replica.snapshot())).expect("there is room");
        for (number, zeros) in [(3, 100_000), (4, 0)] {
            let (mut journal, first) = Journal::new(&owner(), &replica, BTreeMap::new());
            let mut bytes = first.bytes;
            let begun = replica.applied();
            for slot in begun..begun + SLOTS / 4 {
                replica.learn(slot, batch(slot));
                assert!(journal.note(&mut replica));
                bytes.extend(journal.write(&replica).map_or(vec![], |write| write.bytes));
            }
            bytes.resize(bytes.len() + zeros, 0);
            std::fs::write(folder.join(format!("journal.{number}")), bytes).expect("there is room");
        }
        folder
    }

    /// What a replica finds that reads all files as a whole, or in parts.
    fn opened(folder: &Path, as_whole: bool) -> Result<Replica<Plain>, String> {
        let mut replica = Replica::new(Pid::new(0), 1, 10, Plain::default());
        let found = if as_whole { Disk::open(folder, owner()) } else { Disk::open_with(folder, owner(), &mut replica) };
        let past: Past = found.map_err(|why| why.to_string())?.1;
        replica.with_past(past).ok_or_else(|| "another state".into())
    }

    #[test]
    fn a_disk_says_the_same_as_a_whole_and_in_parts() {
        let folder = folder("parts");
        let [whole, parts] = [true, false].map(|as_whole| opened(&folder, as_whole).expect("its own disk"));
        assert!(whole.applied() > SLOTS / 2, "{whole:?}");
        assert!(whole.snapshot() == parts.snapshot() && format!("{whole:?}") == format!("{parts:?}"), "{parts:?}");
        std::fs::remove_dir_all(folder).expect("it is there");
    }

    #[test]
    fn damage_is_refused_in_the_same_words() {
        let folder = folder("damaged");
        for (name, at, cut) in [
            ("snapshot.3", 1000, false),
            ("snapshot.3", 1_500_000, false),
            ("snapshot.3", 1_500_000, true),
            ("snapshot.3", 20, true),
            ("journal.3", 5, false),
            ("journal.3", 400_000, false),
            ("journal.4", 400_000, true),
        ] {
            let path = folder.join(name);
            let right = std::fs::read(&path).expect("it is there");
            let mut bytes = right.clone();
            bytes[at] ^= 1;
            bytes.truncate(if cut { at } else { bytes.len() });
            std::fs::write(&path, bytes).expect("there is room");
            let [whole, parts] = [true, false].map(|as_whole| opened(&folder, as_whole).map(|replica| replica.snapshot()));
            assert!(whole == parts, "{name}, {at}, {cut}: {:?}, {:?}", whole.map(|s| s.len()), parts.map(|s| s.len()));
            assert_eq!(whole.is_ok(), name == "journal.4", "{name}, {at}, {cut}");
            std::fs::write(&path, right).expect("there is room");
        }
        std::fs::remove_dir_all(folder).expect("it is there");
    }
}
