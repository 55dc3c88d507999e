//! What a user of the log writes.

use std::any::Any;
use std::sync::{Arc, Mutex, OnceLock};

/// A state as it was, which appends itself as [`StateMachine::snapshot`] does, perhaps in another thread.
pub type Frozen = Box<dyn FnOnce(&mut Vec<u8>) + Send>;

/// A state as it was, which computes its digest in another thread.
pub type FrozenDigest = Box<dyn FnOnce() -> u64 + Send + Sync>;

/// Takes the next bytes of a snapshot; false: no more are needed.
pub type TakePiece<'a> = dyn FnMut(&[u8]) -> bool + 'a;

/// A state as it was, which can be written any number of times, in any thread, in pieces of any length. Whether everything was taken.
pub type SnapshotWriter = Arc<dyn Fn(&mut TakePiece<'_>) -> bool + Send + Sync>;

/// Reads a snapshot in pieces of any length, in a thread of its own.
pub trait SnapshotReader: Any + Send {
    /// The next bytes; false if they cannot be right.
    fn put(&mut self, bytes: &[u8]) -> bool;
}

/// It keeps the bytes for [`StateMachine::restore`].
impl SnapshotReader for Vec<u8> {
    fn put(&mut self, bytes: &[u8]) -> bool {
        self.extend_from_slice(bytes);
        true
    }
}

/// What is replicated. All replicas execute the same commands in the same order, so the state must depend on nothing else: no clock, no chance.
pub trait StateMachine {
    /// Executes a command and appends its answer.
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>);
    /// Whether a command changes nothing, whatever the state: then it needs no place in the log, and [`read`](StateMachine::read) answers it.
    fn is_read(&self, _command: &[u8]) -> bool {
        false
    }
    /// Appends the answer of such a command, as [`apply`](StateMachine::apply) does. Other replicas do not execute it.
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.apply(command, answer);
    }
    /// The clock of the log, in milliseconds since 1970: what the leader's showed when it proposed the commands that follow, and never less than
    /// before. All replicas are told the same.
    fn time(&mut self, _now: u64) {}
    /// By which version of its commands the log goes: replicas of an earlier one may take part, who understand no later ones. 0: nothing in it says so yet.
    fn version(&self) -> u32 {
        u32::MAX
    }
    /// Names of what has appeared since the last call, if clients of this replica may [wait](crate::Protocol::waits) for it; `listens`: whether they do. No part of the
    /// replicated state.
    fn appeared(&mut self, _listens: bool) -> Vec<Vec<u8>> {
        vec![]
    }
    /// The version of this program. Replicas report others of another version, and compare no digests with them.
    fn program_version(&self) -> u32 {
        0
    }
    /// The state of now, for a digest that replicas compare. Equal states must have equal digests, also after a snapshot was restored. `None`: states
    /// are not compared.
    fn digest(&self) -> Option<FrozenDigest> {
        None
    }
    /// Appends the whole state.
    fn snapshot(&self, out: &mut Vec<u8>);
    /// The state of now, to be written while commands go on. No client is answered before this returns: a machine with a large state overrides
    /// it, if it can be copied fast.
    fn freeze(&self) -> Frozen {
        let mut written = vec![];
        self.snapshot(&mut written);
        Box::new(move |out| out.append(&mut written))
    }
    /// Becomes what [`snapshot`](StateMachine::snapshot) wrote; false if it is not that, and then the state does not matter any more.
    fn restore(&mut self, snapshot: &[u8]) -> bool;
    /// The same as [`freeze`](StateMachine::freeze) for another replica, which reads the state while it is written. A machine with a large state overrides this and the two that
    /// follow: then its replicas never have all bytes of a snapshot in memory, and one that returns has the state sooner.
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
    /// Becomes what this [reader](StateMachine::snapshot_reader) has read; false if that was no whole snapshot.
    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let reader: Box<dyn Any> = reader;
        reader.downcast::<Vec<u8>>().is_ok_and(|bytes| self.restore(&bytes))
    }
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
