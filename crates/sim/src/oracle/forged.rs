//! What the oracle is told about the lies in one instance, and which of them the model allows.
//!
//! Example: a faulty process may send any value of the message type, but in a cluster of four no
//! value has the process id 200.

use heardof_core::process::{Faults, Process};
use heardof_core::signatures::Knowledge;
use heardof_core::trace::inadmissible;
use heardof_core::value::decode_all;
use heardof_core::{Datum, Pid, Set, Sort, System, Value};
use std::collections::BTreeMap;

/// The faulty processes of an instance, and the messages that the model cannot compute.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forged {
    /// The faulty members. They have no recordings.
    pub(crate) faulty: Set<Pid>,
    /// The processes that properties and predicates do not cover: the faulty members, and perhaps
    /// crashed ones.
    pub(crate) byzantine: Set<Pid>,
    /// The encodings of forged and altered messages that were delivered, by round, receiver and
    /// sender.
    pub(crate) messages: BTreeMap<(usize, Pid, Pid), Vec<u8>>,
    /// Whether every message between correct processes arrived well within a round time-out.
    pub(crate) is_timely: bool,
}

impl Forged {
    pub(super) fn get(&self, round: usize, to: Pid, from: Pid) -> Option<&[u8]> {
        self.messages.get(&(round, to, from)).map(Vec::as_slice)
    }

    /// The first message of the next round that no faulty process can send: its receiver, its
    /// sender, and what the model expects instead.
    pub(super) fn inadmissible<P: Process, M: Value>(
        &self,
        system: &System<P>,
    ) -> Option<(Pid, Pid, String)> {
        let (first, round) = (Pid::new(0), system.round());
        let mut messages =
            self.messages.range((round, first, first)..(round + 1, first, first)).peekable();
        let sort = messages
            .peek()
            .map(|_| M::sort())
            .filter(|sort| sort.any(&|sort| *sort == Sort::Pid) || sort.has_signatures())?;
        let states: Vec<Datum> =
            system.states().iter().filter(|_| sort.has_signatures()).map(P::to_datum).collect();
        let f = if let Faults::Byzantine { at_most } = P::faults(system.parameters()) {
            at_most
        } else {
            0
        };
        let knowledge = Knowledge::new(&P::sort(), &states, &self.faulty, f);
        messages.find_map(|((_, to, from), bytes)| {
            let message =
                decode_all::<M>(bytes).expect("only decoded messages are kept").to_datum();
            Some((*to, *from, inadmissible(&message, &sort, system.n(), &knowledge)?))
        })
    }
}
