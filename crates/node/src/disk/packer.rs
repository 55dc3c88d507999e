//! Writes each [body](crate::bodies) once to a log. For example, the four records of an instance of
//! Tendermint name its block more than ten times, and the log has one copy.

use crate::InstanceId;
use crate::bodies::{self, Digest, Hash, packed};
use crate::storage::{Entry, Log};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Sort, Value};
use std::collections::BTreeSet;

/// So many digests are remembered. A body that was forgotten is written again.
const MAX_WRITTEN: usize = 4096;

/// Packs the records of the instances of one algorithm for one file.
#[derive(Clone, Debug)]
pub struct Packer {
    hash: Hash,
    /// The sorts with which an [`Entry::State`] and an [`Entry::Over`] begin.
    state: Sort,
    over: Sort,
    /// Those of the messages that follow a state, by round of the phase.
    messages: Vec<Sort>,
    /// Bodies that the file has, or gets before any later record.
    written: BTreeSet<Digest>,
    body_bytes: u64,
}

impl Packer {
    /// For the records of `P`, in a file that has no bodies yet.
    pub fn new<P: Process>(sha256: Hash) -> Packer {
        Packer {
            hash: sha256,
            state: <(P::Parameters, bool, Option<P::Request>, P)>::sort(),
            over: <(P::Parameters, P)>::sort(),
            messages: P::Rounds::messages(),
            written: BTreeSet::new(),
            body_bytes: 0,
        }
    }

    /// The same for an empty file.
    pub(super) fn renewed(&self) -> Packer {
        Packer { written: BTreeSet::new(), body_bytes: 0, ..self.clone() }
    }

    /// The length of the bodies that it has written to the file.
    pub(super) fn body_bytes(&self) -> u64 {
        self.body_bytes
    }

    /// Adds an entry to the batch, behind those of its bodies that the file lacks.
    pub(super) fn put(&mut self, log: &mut Log, instance: InstanceId, entry: &Entry) {
        let (sort, round, bytes) = match entry {
            Entry::State { round, bytes } => (&self.state, Some(*round), bytes),
            Entry::Over { bytes } => (&self.over, None, bytes),
        };
        if self.written.len() >= MAX_WRITTEN {
            self.written.clear();
        }

        let mut references = vec![];
        for range in bodies::find_in_record(sort, &self.messages, bytes) {
            let (body, digest) = bodies::with_digest(&bytes[range.clone()], self.hash);
            if self.written.insert(digest) {
                log.put_body(&digest, &body);
                self.body_bytes += body.len() as u64;
            }
            references.push((range, digest));
        }

        if references.is_empty() {
            log.put(instance, entry);
        } else {
            log.put_packed(instance, round, &packed::pack(bytes, &references));
        }
    }
}
