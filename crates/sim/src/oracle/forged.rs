//! What the oracle is told about the lies in one instance, and which of them the model allows.
//!
//! Example: a faulty process may send any value of the message type, but in a cluster of four no value has the process id 200.

use heardof_core::process::Process;
use heardof_core::{Datum, Pid, Set, Sort, System, Value};
use std::collections::BTreeMap;

/// The faulty processes of an instance, and the messages that the model cannot compute.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forged {
    /// The faulty members. They have no recordings.
    pub(crate) faulty: Set<Pid>,
    /// The processes that properties and predicates do not cover: the faulty members, and perhaps crashed ones.
    pub(crate) byzantine: Set<Pid>,
    /// The encodings of forged and altered messages that were delivered, by round, receiver and sender.
    pub(crate) messages: BTreeMap<(usize, Pid, Pid), Vec<u8>>,
    /// Whether every message between correct processes arrived well within a round time-out.
    pub(crate) is_timely: bool,
}

impl Forged {
    pub(super) fn get(&self, round: usize, to: Pid, from: Pid) -> Option<&[u8]> {
        self.messages.get(&(round, to, from)).map(Vec::as_slice)
    }
}

/// What the model expects instead, if no faulty process can send this message in this state.
pub(super) fn inadmissible<P: Process, M: Value>(system: &System<P>, message: &M) -> Option<String> {
    let (sort, n) = (M::sort(), system.n());
    if !sort.any(&|sort| *sort == Sort::Pid) {
        return None;
    }
    let mut is_outside = false;
    message.to_datum().occurrences(&sort, &Sort::Pid, &mut |id| is_outside |= matches!(id, Datum::Pid(p) if p.index() >= n));
    is_outside.then(|| format!("a message with process ids below {n}"))
}
