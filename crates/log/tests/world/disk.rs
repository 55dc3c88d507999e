//! A disk without files: what was synced, and what is being written.

use super::Counters;
use heardof_log::journal::{Journal, Write};
use heardof_log::{Past, Replica, Vote};
use heardof_node::storage::{Owner, Refusal};
use std::collections::BTreeMap;

pub struct Disk {
    owner: Owner,
    snapshot: Option<Vec<u8>>,
    journals: Vec<Vec<u8>>,
    pub journal: Journal,
    pub writes: Option<Write>,
    /// A snapshot that is not durable yet, and how many journals it makes superfluous.
    pub keeping: Option<(Vec<u8>, usize)>,
    /// Which write is under way.
    pub number: u64,
}

impl Disk {
    /// An empty disk, for a replica that has applied nothing.
    pub fn new(owner: Owner, replica: &mut Replica<Counters>) -> Disk {
        let (journal, first) = Journal::new(&owner, replica, BTreeMap::new());
        let journals = vec![first.bytes.clone()];
        first.done(replica);
        Disk { owner, snapshot: None, journals, journal, writes: None, keeping: None, number: 0 }
    }

    /// Begins a journal, as a replica does that starts, or has taken the state of another one.
    pub fn begin(&mut self, replica: &mut Replica<Counters>, votes: BTreeMap<u64, Vote>) {
        let (journal, first) = Journal::new(&self.owner, replica, votes);
        self.keeping = Some((replica.snapshot(), self.journals.len()));
        self.journals.push(first.bytes.clone());
        first.done(replica);
        (self.journal, self.writes) = (journal, None);
        self.number += 1;
    }

    /// The same for one that goes on: its votes are needed.
    pub fn begin_again(&mut self, replica: &mut Replica<Counters>) {
        let nothing = Journal::new(&self.owner, replica, BTreeMap::new()).0;
        let votes = std::mem::replace(&mut self.journal, nothing).into_votes();
        self.begin(replica, votes);
    }

    /// The snapshot is durable.
    pub fn kept(&mut self) {
        if let Some((snapshot, before)) = self.keeping.take() {
            self.snapshot = Some(snapshot);
            self.journals.drain(..before);
        }
    }

    /// So many bytes of what was being written are there.
    pub fn write(&mut self, bytes: &[u8]) {
        self.journals.last_mut().expect("there is one").extend_from_slice(bytes);
    }

    /// What a process finds that starts again.
    pub fn read(&self) -> Result<Past, Refusal> {
        Past::read(&self.owner, self.snapshot.clone(), self.journals.iter().map(Vec::as_slice))
    }
}
