//! Executes commands on a [`DiskState`]. Its storage takes the place of the log's snapshot.
//!
//! Each commit stores the head of the replica with the state, so a restart begins at the slot of
//! the last commit. The snapshot file in the data directory has only a head and [`CHECKPOINT`]: it
//! says that the storage is durable up to that slot.
//!
//! | record | value |
//! |---|---|
//! | `head 1` | a [`Position`] |
//! | `client NAME` | the completed or retained requests of that client |
//!
//! A snapshot for another replica is `HOD1 │ version 2 │ what the state writes`.

use super::completed::Completed;
use super::contents::Scanner;
use super::entries::first_index;
use super::executor::{Executable, Execution, Executor, Failure, Replicated, check_version};
use super::head::Head;
use crate::activity::Activity;
use crate::encoding::{decode_command, read_cbor, write_cbor};
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::{Digest, DigestJob, StorageDigests};
use crate::machine::founding::InitialDigest;
use crate::machine::{CHECKPOINT, Committed, FaultCell};
use crate::platform::environment::{Environment, lock};
use crate::state::digest::answer_digest;
use crate::state::disk_state::{Commit, DiskState, OnDisk};
use crate::state::fault::{StateFault, StorageStep, call};
use crate::state::{Answers, stamp};
use crate::{SnapshotReader, SnapshotWriter, TakePiece};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use std::any::Any;
use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

const MAGIC: &[u8; 4] = b"HOD1";
/// The length of the magic number and the version.
const PREFIX: usize = 6;
const HEAD: &str = "head 1";
const CLIENT: &str = "client ";

impl<D: DiskState> Replicated for OnDisk<D> {
    type Command = D::Command;
    type Answer = D::Answer;
}

impl<D: DiskState> Executable for OnDisk<D> {
    type Executor = Stored<D>;
}

/// How far a stored state is.
#[derive(Serialize, Deserialize)]
struct Position {
    version: u16,
    /// All slots before this one are applied.
    slot: u64,
    /// Of the replica that has committed it.
    life: u64,
    /// The head of a snapshot of the replica.
    replica: ByteBuf,
    /// Without the completed requests.
    machine: Head,
}

pub(crate) struct Stored<D> {
    /// It is dropped before the state that it reads.
    scanner: Scanner,
    state: OnDisk<D>,
    committed: Committed,
    /// See [`Executor::used_version`].
    version: u16,
    digests: StorageDigests,
    /// Whether the last load has found records.
    has_records: bool,
    /// Whether the state stamps the commands that it proposes.
    has_stamp: bool,
    clock_offset: i64,
}

impl<D: DiskState> Stored<D> {
    /// `None` after a panic, which must not stop the replica.
    fn layout(&self) -> Option<u64> {
        catch_unwind(AssertUnwindSafe(|| self.state.layout())).ok()
    }
}

fn encode(value: &impl Serialize) -> Result<Vec<u8>, StateFault> {
    write_cbor(value).map_err(StateFault::Unserializable)
}

fn decode<T: Serialize + DeserializeOwned>(key: &str, bytes: &[u8]) -> Result<T, StateFault> {
    read_cbor(bytes, &[]).map_err(|_| StateFault::Record(key.into()))
}

fn read_records(
    records: Vec<(String, Vec<u8>)>,
    check_version: &mut dyn FnMut(u16) -> Result<(), StateFault>,
) -> Result<(Head, Committed), StateFault> {
    let mut position = None;
    let mut clients = std::collections::BTreeMap::new();
    for (key, value) in records {
        match key.strip_prefix(CLIENT) {
            Some(client) => _ = clients.insert(client.into(), decode(&key, &value)?),
            None if key == HEAD => position = Some(decode::<Position>(&key, &value)?),
            None => return Err(StateFault::Record(key)),
        }
    }

    let (mut head, committed) = match position {
        Some(Position { version, slot, life, replica, machine }) => {
            check_version(version)?;
            (machine, Committed { slot, life, head: replica.into_vec(), ..Committed::default() })
        }
        None if clients.is_empty() => Default::default(),
        None => return Err(StateFault::Record(HEAD.into())),
    };
    head.completed = Completed::from(clients);
    head.completed.track_changes();
    Ok((head, committed))
}

/// A key with its new value, or with `None` to delete it.
type Change = (String, Option<Vec<u8>>);

fn changed_records(
    version: u16,
    head: &mut Head,
    committed: &Committed,
) -> Result<Vec<Change>, StateFault> {
    let completed = std::mem::take(&mut head.completed);
    let position = Position {
        version,
        slot: committed.slot,
        life: committed.life,
        replica: committed.head.clone().into(),
        machine: head.clone(),
    };
    head.completed = completed;
    let mut records = vec![(HEAD.into(), Some(encode(&position)?))];
    for (name, client) in
        head.completed.take_changes().filter(|_| !injected(Bug::RequestIdsUnstored))
    {
        records.push((format!("{CLIENT}{name}"), client.map(encode).transpose()?));
    }
    Ok(records)
}

impl<D: DiskState> Executor for Stored<D> {
    type State = OnDisk<D>;
    const VERSION: u16 = D::VERSION;
    const RETIRED_FIELDS: &'static [&'static str] = D::RETIRED_FIELDS;
    const ANSWERS: Answers<D::Answer> = D::ANSWERS;
    const HAS_STAMPS: bool = true;
    const IS_ON_DISK: bool = true;

    fn stamp(state: &OnDisk<D>) -> Option<u64> {
        state.stamp()
    }

    fn new(state: OnDisk<D>, _: &Environment, _: &Arc<Activity>) -> Stored<D> {
        let has_contents = !matches!(call(StorageStep::Contents, || state.contents()), Ok(None));
        let answers = D::ANSWERS.1.map(|_| Digest::new(None, 0));
        Stored {
            scanner: Scanner::default(),
            has_stamp: state.stamp().is_some(),
            state,
            committed: Committed::default(),
            version: 0,
            digests: StorageDigests { has_contents, answers, since: 0 },
            has_records: false,
            clock_offset: 0,
        }
    }

    fn set_clock_offset(&mut self, offset: i64) {
        self.clock_offset = offset;
    }

    fn load(&mut self) -> Result<Head, StateFault> {
        let records = call(StorageStep::Records, || self.state.records())?;
        self.committed = Committed::default();
        self.has_records = !records.is_empty();
        let (head, committed) = read_records(records, &mut |version| {
            self.version = self.version.max(version);
            check_version::<Self>(version)
        })?;
        self.digests.since = committed.slot;
        self.committed = committed;
        Ok(head)
    }

    #[inline]
    fn required_version(command: &D::Command) -> u16 {
        D::required_version(command)
    }

    fn used_version(&self) -> u16 {
        self.version
    }

    fn state(&self) -> &OnDisk<D> {
        &self.state
    }

    fn apply(
        &mut self,
        bytes: &[u8],
        execution: Execution,
        dropped: &mut dyn FnMut(&str),
    ) -> Result<D::Answer, Failure> {
        let Execution { id, version, .. } = execution;
        let (stamp, bytes) = stamp::split(bytes);
        let command = decode_command(bytes, D::RETIRED_FIELDS, dropped);
        let command =
            command.map_err(|error| Failure::Fault(StateFault::Command { version, error }))?;
        self.committed.open_bytes += bytes.len();
        self.version = self.version.max(version);

        let mut entry = execution.entry();
        if stamp.is_some() || self.has_stamp {
            entry = entry.stamped(stamp, [id.incarnation, id.number]);
        }
        let apply = || {
            self.state.0.set_clock_offset(self.clock_offset);
            let answer = self.state.0.apply(command, &entry)?;
            self.committed.is_batch_full = self.state.is_batch_full();
            Ok(answer)
        };
        let answer = call(StorageStep::Apply, apply).map_err(Failure::Fault)?;

        if let (Some(sum), Some(hash)) = (&mut self.digests.answers, D::ANSWERS.1)
            && !injected(Bug::AnswersUncompared)
        {
            let digest = answer_digest(id, || hash(&answer, Some(&mut sum.fields)));
            sum.value = sum.value.wrapping_add(digest);
        }
        Ok(answer)
    }

    fn digest(&mut self) -> Option<DigestJob> {
        if self.scanner.is_busy() || injected(Bug::ContentsUncompared) {
            return None;
        }
        let view = call(StorageStep::Contents, || self.state.contents()).transpose()?;
        let layout = self.layout()?;
        Some(self.scanner.start(view, layout))
    }

    fn initial_digest(&self) -> Option<InitialDigest> {
        if self.committed.slot > 0 {
            return None;
        }

        let view = call(StorageStep::Contents, || self.state.contents()).transpose()?;
        let layout = self.layout()?;
        let mut scanner = Scanner::default();
        let digest = scanner.start(view, layout)().ok()?;
        Some(InitialDigest::new(layout, digest.value))
    }

    fn has_commit(&self) -> bool {
        self.has_records
    }

    fn set_events(&mut self, events: crate::events::EventSink) {
        self.state.0.set_reporter(Box::new(move |event| events.emit(event)));
    }

    fn ignores_initial_state(&self) -> bool {
        self.state.has_other_schema()
    }

    fn storage_digests(&self) -> Option<StorageDigests> {
        let answers =
            self.digests.answers.clone().map(|sum| Digest { layout: self.layout(), ..sum });
        Some(StorageDigests { answers, ..self.digests })
    }

    fn writer(&self, _: Head, fault: FaultCell) -> SnapshotWriter {
        let snapshot = call(StorageStep::Snapshot, || self.state.snapshot())
            .map_err(|error| fault.set(error))
            .ok()
            .map(Mutex::new);
        let version = self.version;
        Arc::new(move |take| {
            let Some(snapshot) = &snapshot else { return false };
            let mut out = Pieces { is_wanted: take(MAGIC) && take(&version.to_le_bytes()), take };
            let written = call(StorageStep::Snapshot, || lock(snapshot)(&mut out));
            out.is_wanted && written.map_err(|error| fault.set(error)).is_ok()
        })
    }

    fn reader(&self) -> Box<dyn SnapshotReader> {
        Box::new(Receiving::<D> {
            prefix: vec![],
            is_flushed: false,
            incoming: call(StorageStep::Receive, || self.state.receive()),
        })
    }

    fn install(&mut self, reader: Box<dyn Any>, slot: u64) -> Result<Head, StateFault> {
        let mut receiving =
            *reader.downcast::<Receiving<D>>().map_err(|_| StateFault::UnknownSnapshotFormat)?;
        receiving.flush();
        let Receiving { prefix, incoming, .. } = receiving;
        if prefix == CHECKPOINT {
            return Err(StateFault::StorageBehind { stored: self.committed.slot, needed: slot });
        }
        let version = prefix
            .strip_prefix(MAGIC)
            .and_then(|version| version.try_into().ok())
            .ok_or(StateFault::UnknownSnapshotFormat)?;
        check_version::<Self>(u16::from_le_bytes(version))?;
        let incoming = incoming?;
        self.scanner.cancel();
        call(StorageStep::Install, || self.state.0.install(incoming))?;
        let head = self.load()?;
        let found = self.committed.slot;
        if found == slot {
            Ok(head)
        } else {
            Err(StateFault::WrongSnapshot { found, expected: slot })
        }
    }

    fn committed(&self) -> Option<&Committed> {
        Some(&self.committed)
    }

    fn commit(&mut self, head: &mut Head, committed: Committed) -> Result<(), StateFault> {
        let records = changed_records(self.version, head, &committed)?;
        call(StorageStep::Commit, || {
            self.state.0.commit(&Commit { index: first_index(committed.slot), records })
        })?;
        self.committed = committed;
        Ok(())
    }

    fn sync(&mut self) -> Result<(), StateFault> {
        let (found, expected) =
            (call(StorageStep::Sync, || self.state.0.sync())?, first_index(self.committed.slot));
        if found == expected { Ok(()) } else { Err(StateFault::NotDurable { found, expected }) }
    }
}

/// Hands on what the state writes.
struct Pieces<'a, 'b> {
    take: &'a mut TakePiece<'b>,
    is_wanted: bool,
}

impl Write for Pieces<'_, '_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.is_wanted = self.is_wanted && (self.take)(bytes);
        if self.is_wanted { Ok(bytes.len()) } else { Err(io::ErrorKind::BrokenPipe.into()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A snapshot that is written to the storage while it arrives.
struct Receiving<D: DiskState> {
    prefix: Vec<u8>,
    is_flushed: bool,
    incoming: Result<D::Incoming, StateFault>,
}

impl<D: DiskState> Receiving<D> {
    fn flush(&mut self) {
        if !std::mem::replace(&mut self.is_flushed, true)
            && let Ok(incoming) = &mut self.incoming
            && let Err(fault) = call(StorageStep::Receive, || Ok(incoming.flush()?))
        {
            self.incoming = Err(fault);
        }
    }
}

impl<D: DiskState> SnapshotReader for Receiving<D> {
    fn put(&mut self, bytes: &[u8]) -> bool {
        let (prefix, rest) = bytes.split_at(bytes.len().min(PREFIX - self.prefix.len()));
        self.prefix.extend_from_slice(prefix);
        if !rest.is_empty()
            && self.prefix.starts_with(MAGIC)
            && let Ok(incoming) = &mut self.incoming
            && let Err(fault) = call(StorageStep::Receive, || Ok(incoming.write_all(rest)?))
        {
            self.incoming = Err(fault);
        }
        self.incoming.is_ok()
    }

    fn storage_failure(&mut self, is_complete: bool) -> Option<String> {
        if is_complete {
            self.flush();
        }
        let fault = self.incoming.as_ref().err();
        fault.filter(|_| !injected(Bug::FailedReceiveStops)).map(ToString::to_string)
    }
}
