//! Reads a data directory at a start. Nothing in it is changed, whatever is found.

use super::files::Files;
use crate::cluster::standing::Standing;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::journal::{Reading, StoredRounds, Tail, visit_snapshot};
use crate::machine::InnerMachine;
use crate::ordering::Orderings;
use crate::platform::fs::{File, Mode};
use crate::replica::{HeadSplitter, Past, Replica};
use heardof_net::NetError;
use heardof_node::storage::{Owner, Refusal};
use std::io;
use std::ops::Range;

/// Takes the content of a directory while it is read, so that no file is in memory as a whole.
pub(super) trait Loader {
    /// Reads the snapshot, which comes first, and returns its length.
    fn snapshot(&mut self, owner: &Owner, file: &mut dyn File) -> io::Result<Result<u64, Refusal>>;
    fn needs_preview(&self) -> bool {
        false
    }
    /// Looks at one journal. All are shown before the first call of `journal`.
    fn preview(&mut self, _: &Reading) {}
    /// The same for the rounds in the last journal.
    fn preview_rounds(&mut self, _: &StoredRounds) {}
    /// One more journal has been read. The loader may take decisions out.
    fn journal(&mut self, _: &mut Reading) {}
    /// Why the last call could not use what it was given.
    fn rejection(&mut self) -> Option<ReplicaError> {
        None
    }
}

/// Keeps the bytes of the snapshot.
impl Loader for Option<Vec<u8>> {
    fn snapshot(&mut self, owner: &Owner, file: &mut dyn File) -> io::Result<Result<u64, Refusal>> {
        let bytes = self.insert(vec![]);
        visit_snapshot(owner, file, |part| bytes.extend_from_slice(part))
    }
}

/// Installs the state, and applies each journal before the next one takes memory.
pub(super) struct Restoring<'a, S> {
    pub(super) replica: &'a mut Replica<S>,
    pub(super) orderings: &'a Orderings,
}

impl<S: InnerMachine> Loader for Restoring<'_, S> {
    fn snapshot(&mut self, owner: &Owner, file: &mut dyn File) -> io::Result<Result<u64, Refusal>> {
        let mut reader = self.replica.machine().snapshot_reader();
        let (mut head, mut is_readable) = (HeadSplitter::default(), true);
        let length = visit_snapshot(owner, file, |part| {
            head.put(part, |state| is_readable = is_readable && reader.put(state))
        })?;
        if length.is_ok() {
            // A failure is reported through `rejection`.
            self.replica.adopt(head.bytes(), reader, is_readable);
        }
        Ok(length)
    }

    fn needs_preview(&self) -> bool {
        self.replica.machine().needs_preview()
    }

    fn preview(&mut self, reading: &Reading) {
        reading.batches().for_each(|batch| self.replica.preview_batch(batch));
    }

    /// The requests in the state of an algorithm take the place of votes. If the program lacks the
    /// algorithm or cannot resume it, the start of the segment reports that.
    fn preview_rounds(&mut self, rounds: &StoredRounds) {
        if let Ok(Some(node)) = rounds.resume_offline(self.orderings) {
            node.visit_state(&mut |request| {
                request.0.iter().for_each(|batch| self.replica.preview_batch(batch))
            });
        }
    }

    fn journal(&mut self, reading: &mut Reading) {
        if self.replica.has_own_storage() {
            self.replica.retain_committed(reading.decided_before(self.replica.applied()));
        }
        self.replica.replay(reading.take_decided(self.replica.applied()));
    }

    fn rejection(&mut self) -> Option<ReplicaError> {
        self.replica.take_failure()
    }
}

/// What a directory holds, besides what its [`Loader`] has taken.
pub(super) struct Loaded {
    pub(super) past: Past,
    pub(super) standing: Standing,
    pub(super) rounds: StoredRounds,
    /// The journals know of no slot from this one on that was applied.
    pub(super) journaled: u64,
    /// The number of the snapshot, or 0; and its length.
    pub(super) first: u64,
    pub(super) snapshot_bytes: u64,
    /// The last journals that end in filler. The next journal gets the number at the end of this
    /// range.
    pub(super) filled: Range<u64>,
}

pub(super) fn load(
    files: &Files,
    owner: &Owner,
    loader: &mut dyn Loader,
) -> Result<Loaded, ReplicaError> {
    let fail =
        |error| NetError::Storage { process: owner.process, path: files.directory.clone(), error };
    let refused =
        |name, number| move |refusal| NetError::Refused { path: files.path(name, number), refusal };
    let snapshot = files.numbers("snapshot").map_err(fail)?.pop();
    let marker = files.marker().map_err(fail)?.unwrap_or_default();
    let first = snapshot.unwrap_or(0);
    let mut journals = files.numbers("journal").map_err(fail)?;
    journals.retain(|number| *number >= first);

    let present =
        journals.iter().zip(first..).take_while(|(found, expected)| *found == expected).count()
            as u64;
    let required = if injected(Bug::LastJournalOptional) {
        0
    } else {
        marker.end.max(snapshot.map_or(0, |number| number + 1))
    };
    let end = first + present;
    if present < journals.len() as u64 || end < required {
        let why = if present == 0 && snapshot.is_none() {
            "the file is missing, and so is a snapshot that replaces it"
        } else {
            "the file is missing"
        };
        return Err(refused("journal", end)(Refusal::Damaged { at: 0, why }).into());
    }

    let mut snapshot_bytes = 0;
    if let Some(number) = snapshot {
        let path = files.path("snapshot", number);
        let mut file = files.open(&path, Mode::Read).map_err(fail)?;
        snapshot_bytes = loader
            .snapshot(owner, &mut *file)
            .map_err(fail)?
            .map_err(refused("snapshot", number))?;
        loader.rejection().map_or(Ok(()), |failure| Err(failure.at(path)))?;
    }

    let read = |reading: &mut Reading, number: u64| -> Result<Tail, NetError> {
        let file = files.open(&files.path("journal", number), Mode::Read).map_err(fail)?;
        let tail = reading.journal(owner, Some(number), file).map_err(fail)?;
        tail.and_then(|tail| check_tail(tail, marker.contains(&number), snapshot == Some(number)))
            .map_err(refused("journal", number))
    };
    if loader.needs_preview() {
        for number in &journals {
            let mut reading = Reading::default();
            read(&mut reading, *number)?;
            loader.preview(&reading);
            if journals.last() == Some(number) {
                loader.preview_rounds(&reading.rounds);
            }
        }
    }
    let (mut reading, mut filled) = (Reading::default(), first..end);
    for number in journals {
        if read(&mut reading, number)? != Tail::Filled {
            filled.start = number + 1;
        }
        loader.journal(&mut reading);
        loader
            .rejection()
            .map_or(Ok(()), |failure| Err(failure.at(files.path("journal", number))))?;
    }
    let journaled = reading.applied();
    let rounds = std::mem::take(&mut reading.rounds);
    let (past, standing) = reading.end();
    Ok(Loaded { past, standing, rounds, journaled, first, snapshot_bytes, filled })
}

/// Refuses a journal whose end no crash can have left. Earlier releases name a journal before its
/// first write, but write it before the snapshot that belongs to it.
fn check_tail(tail: Tail, was_filled: bool, has_snapshot: bool) -> Result<Tail, Refusal> {
    match tail {
        _ if injected(Bug::DamageIsTorn) => Ok(tail),
        Tail::Truncated { at } if was_filled || at > 0 => {
            Err(Refusal::Damaged { at, why: "the file is cut short" })
        }
        Tail::Unfilled { at } if was_filled || at == 0 && has_snapshot => Err(Refusal::Damaged {
            at,
            why: "the file is cut short or overwritten, so votes may be missing",
        }),
        _ => Ok(tail),
    }
}
