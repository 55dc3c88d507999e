//! The state machine that a user of the log implements.

pub(crate) mod digests;
pub(crate) mod founding;
mod inner;
pub(crate) mod programs;

pub(crate) use inner::{Committed, InnerMachine, Milestone, Standstill, TurnStep};

use std::any::Any;
use std::sync::{Arc, Mutex, OnceLock};

/// A frozen copy of the state, which appends itself as [`StateMachine::snapshot`] does, possibly in
/// another thread.
pub type Frozen = Box<dyn FnOnce(&mut Vec<u8>) + Send>;

/// A frozen copy of the state, which computes its digest in another thread.
pub type FrozenDigest = Box<dyn FnOnce() -> u64 + Send + Sync>;

/// Takes the next bytes of a snapshot; false: no more are needed.
pub type TakePiece<'a> = dyn FnMut(&[u8]) -> bool + 'a;

/// A frozen copy of the state, which can be written repeatedly, in any thread, in pieces of any
/// length. Returns whether the whole state was written and taken. An incomplete copy fails only the
/// snapshot, backup or transfer that needed it.
pub type SnapshotWriter = Arc<dyn Fn(&mut TakePiece<'_>) -> bool + Send + Sync>;

/// Why a state machine cannot go on: see [`StateMachine::fault`].
pub type Fault = Arc<dyn std::error::Error + Send + Sync>;

/// The first fault of a machine, or of one of its background jobs.
#[derive(Clone, Debug, Default)]
pub struct FaultCell(Arc<OnceLock<Fault>>);

impl FaultCell {
    #[cold]
    pub(crate) fn set(&self, fault: impl Into<Box<dyn std::error::Error + Send + Sync>>) {
        self.0.get_or_init(|| fault.into().into());
    }

    #[inline]
    pub(crate) fn get(&self) -> Option<&Fault> {
        self.0.get()
    }

    /// Why a job has failed. A bare state machine gives no reason.
    pub(crate) fn reason(&self) -> String {
        self.get().map_or("the state machine cannot write its state".into(), ToString::to_string)
    }
}

/// Reads a snapshot in pieces of any length, in a thread of its own.
pub trait SnapshotReader: Any + Send {
    /// Consumes the next bytes. Returns false if they are invalid.
    fn put(&mut self, bytes: &[u8]) -> bool;

    /// Why the bytes so far could not be stored, whether or not they are valid. `is_complete`: no
    /// more follow.
    fn storage_failure(&mut self, _is_complete: bool) -> Option<String> {
        None
    }
}

/// It keeps the bytes for [`StateMachine::restore`].
impl SnapshotReader for Vec<u8> {
    fn put(&mut self, bytes: &[u8]) -> bool {
        self.extend_from_slice(bytes);
        true
    }
}

/// Stands for the state in the snapshot file of a machine with its own storage.
pub(crate) const CHECKPOINT: &[u8] = b"HOC1";

/// The replicated state. All replicas execute the same commands in the same order, so the state
/// must depend on nothing else: no clock, no random numbers.
pub trait StateMachine {
    /// Executes a command and appends its answer.
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>);
    /// Why the machine cannot go on, for example after a command that it cannot decode, or a
    /// snapshot that it cannot read or write. The replica checks this after each command, stops
    /// with this error, and leaves its stored data for a program that can read it.
    fn fault(&self) -> Option<&Fault> {
        None
    }
    /// Whether a restart has to read the journals twice, for [`preview`](StateMachine::preview).
    fn needs_preview(&self) -> bool {
        false
    }
    /// Shows each command in the journals at a restart, before any of them is executed. Some may
    /// never be decided.
    fn preview(&mut self, _command: &[u8]) {}
    /// Whether a command changes nothing, whatever the state: then it needs no place in the log,
    /// and [`read`](StateMachine::read) answers it.
    fn is_read(&self, _command: &[u8]) -> bool {
        false
    }
    /// Appends the answer of such a command, as [`apply`](StateMachine::apply) does. Other replicas
    /// do not execute it.
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.apply(command, answer);
    }
    /// Executes a command whose client is at another replica, or one that a restart replays. It must
    /// have the same effect as [`apply`](StateMachine::apply), and may omit the work that only
    /// produces the answer. What it appends to `scratch` is discarded.
    #[inline]
    fn apply_unanswered(&mut self, command: &[u8], scratch: &mut Vec<u8>) {
        if !self.is_read(command) {
            self.apply(command, scratch);
        }
    }
    /// Frees a bounded part of what no command can see any more, such as expired keys. Returns
    /// whether more is left. Each replica calls it at its own pace, so it must change no answer, no
    /// snapshot and no digest.
    fn reclaim(&mut self) -> bool {
        false
    }
    /// What the protocol of this replica may [see](crate::ReplicaHandle::view) of the state.
    fn view(&self) -> Option<&dyn Any> {
        None
    }
    /// Whether commands get an index, by which a recovery can [skip](crate::Copies::skip_command)
    /// one that no replica can finish. The result must be constant.
    fn allows_skips(&self) -> bool {
        false
    }
    /// For a machine that allows skips: whether the next command may get the process killed, for
    /// example for its memory. The replica then records it before it executes it.
    fn is_hazardous(&self, _command: &[u8]) -> bool {
        false
    }
    /// Names the next command in an event, if it is hazardous or skipped.
    fn describe(&self, command: &[u8]) -> String {
        format!("{} bytes", command.len())
    }
    /// Receives the log's clock at the time the leader proposed the following commands, in
    /// milliseconds since 1970. It never decreases, and is the same on all replicas.
    fn time(&mut self, _now: u64) {}
    /// Receives by how many milliseconds that clock is ahead of the wall clocks of a majority, from
    /// the next command on. It is 0 unless those were set, or all machines were down. Subtract it from
    /// a time that clients see, and keep deadlines by the log's clock. The call is the same on all
    /// replicas, and is repeated after each restore.
    fn clock_offset(&mut self, _offset: i64) {}
    /// Whether a [`read`](StateMachine::read) depends on that clock, as one of an expiring key does.
    /// If so, a read goes through an idle log to advance the clock, which costs a write.
    fn reads_need_time(&self) -> bool {
        true
    }
    /// The names that have appeared since the last call and that this replica's clients may
    /// [wait](crate::Protocol::waits) for. `listens` is whether any client waits. Not part of the
    /// replicated state.
    fn appeared(&mut self, _listens: bool) -> Vec<Vec<u8>> {
        vec![]
    }
    /// The version of this program. Replicas report others of another version, and compare no
    /// digests with them.
    fn program_version(&self) -> u32 {
        0
    }
    /// Freezes the state for a digest that replicas compare. Equal states must have equal digests,
    /// also after a snapshot was restored. `None` disables the comparison.
    fn digest(&self) -> Option<FrozenDigest> {
        None
    }
    /// Appends the whole state.
    fn snapshot(&self, out: &mut Vec<u8>);
    /// Freezes the state, to be written while commands continue. No client is answered until this
    /// returns, so override it for a large state that can be copied quickly.
    fn freeze(&self) -> Frozen {
        let mut written = vec![];
        self.snapshot(&mut written);
        Box::new(move |out| out.append(&mut written))
    }
    /// Restores the output of [`snapshot`](StateMachine::snapshot). Returns false if the bytes are
    /// invalid; the state may then be anything.
    fn restore(&mut self, snapshot: &[u8]) -> bool;
    /// Like [`freeze`](StateMachine::freeze), but streams the state to another replica. For a large
    /// state, override this and the next two methods: replicas then never hold a whole snapshot in
    /// memory, and catch up sooner.
    fn snapshot_writer(&self) -> SnapshotWriter {
        let (state, written) = (Mutex::new(Some(self.freeze())), OnceLock::new());
        Arc::new(move |take| {
            let bytes = written.get_or_init(|| {
                let mut bytes = vec![];
                let state = state.lock().map_or(None, |mut state| state.take());
                state.into_iter().for_each(|state| state(&mut bytes));
                bytes
            });
            take(bytes)
        })
    }
    /// Reads what a [writer](StateMachine::snapshot_writer) has written.
    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        Box::new(vec![])
    }
    /// Installs the state that this [reader](StateMachine::snapshot_reader) has read. Returns false
    /// if the snapshot was incomplete.
    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let reader: Box<dyn Any> = reader;
        reader.downcast::<Vec<u8>>().is_ok_and(|bytes| self.restore(&bytes))
    }

    /// A restore, a recovery or an import makes this state the first one of a new cluster. Later
    /// commands of the old one may be lost, so skip the numbers that they may have handed out.
    /// `now` is the wall clock of this machine, in milliseconds since 1970. The other replicas get
    /// the result as a snapshot.
    fn begin_history(&mut self, _now: u64) {}
}

/// A state for tests: all commands, one after the other.
#[cfg(test)]
#[derive(Default, PartialEq)]
pub(crate) struct Plain(pub Vec<u8>);

#[cfg(test)]
impl StateMachine for Plain {
    fn apply(&mut self, command: &[u8], _: &mut Vec<u8>) {
        self.0.extend_from_slice(command);
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.0);
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        self.0 = snapshot.to_vec();
        true
    }
}
