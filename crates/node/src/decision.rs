//! How a finished instance answers a message: with its decision, if the sender has missed it.
//!
//! ```text
//! payload of a decision   0 if the sender wants a reply, else 1 (u8) | a state that has the outputs
//! ```

use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::shared::{Doing, Shared};
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;
use heardof_core::process::{Process, Rounds};
use heardof_core::value::decode_all;

/// The result of a finished instance, borrowed from the instance or from the archive.
pub(crate) struct Decision<'a, P> {
    pub(crate) id: InstanceId,
    /// The round before which the instance finished.
    pub(crate) round: u64,
    pub(crate) outputs: &'a P,
    /// Whether the receiver is to confirm that it has finished too.
    pub(crate) wants_reply: bool,
}

/// What a section shows about its sender.
#[derive(PartialEq, Eq)]
pub(crate) enum Peer {
    Finished,
    Unknown,
}

impl<P: Process> Decision<'_, P> {
    /// Answers a section for this instance, unless its sender needs no answer.
    pub(crate) fn answer(self, shared: &mut Shared, from: Pid, section: &Section<'_>) -> Peer {
        match section.kind {
            SectionKind::Here => {}
            SectionKind::Decision => {
                let Some((_, wants_reply)) = decode::<P>(shared, section.payload) else { return Peer::Unknown };
                shared.counters.decisions_known += 1;
                if wants_reply {
                    Decision { wants_reply: false, ..self }.send(shared, from);
                }
                return Peer::Finished;
            }
            // The sender is slow, and needs no help: the last acknowledgement of every phase is late.
            SectionKind::Message if self.is_of_last_phase(section.round) => shared.counters.messages_late += 1,
            _ if injected(Bug::SilentInTheEnd) => {}
            SectionKind::Message | SectionKind::Ask | SectionKind::Pull => self.send(shared, from),
        }
        Peer::Unknown
    }

    fn is_of_last_phase(&self, round: u64) -> bool {
        let phase = |round: u64| round / P::Rounds::len() as u64;
        round < self.round && phase(round) == phase(self.round - 1)
    }

    pub(crate) fn send(&self, shared: &mut Shared, to: Pid) {
        let mut payload = std::mem::take(&mut shared.scratch);
        payload.clear();
        payload.push(u8::from(!self.wants_reply));
        self.outputs.encode(&mut payload);
        shared.counters.decisions_out += 1;
        shared.send(to, SectionKind::Decision, self.id, self.round, &payload);
        shared.scratch = payload;
    }
}

/// The outputs in a payload, and whether its sender wants a reply. A malformed payload is counted.
pub(crate) fn decode<P: Process>(shared: &mut Shared, payload: &[u8]) -> Option<(P, bool)> {
    let decoded = payload.split_first().and_then(|(flag, state)| Some((shared.run(Doing::Decode, || decode_all(state)).ok()?, *flag == 0)));
    shared.counters.decisions_malformed += u64::from(decoded.is_none());
    decoded
}
