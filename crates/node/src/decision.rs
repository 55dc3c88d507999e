//! How a finished instance answers a message: with its decision, if the sender has missed it.
//!
//! ```text
//! payload of a decision   flags u8 | a state that has the outputs
//! flags                   1: the sender wants no reply; 2: processes may lie, and the sender still takes part in rounds
//! ```
//!
//! If the state is too long for a message, or may have [bodies](crate::bodies), the sender empties
//! its other fields.

use crate::InstanceId;
use crate::bodies::{MIN_BODY, Role};
use crate::injected_bug::{Bug, injected};
use crate::shared::{Doing, Shared};
use crate::validation::emptied;
use crate::wire::{Section, SectionKind};
use heardof_core::ir::Field;
use heardof_core::process::{Process, Rounds};
use heardof_core::value::decode_all;
use heardof_core::{Datum, Pid};

/// The result of a finished instance, borrowed from the instance or from the archive.
pub(crate) struct Decision<'a, P> {
    pub(crate) id: InstanceId,
    /// The round before which the instance finished.
    pub(crate) round: u64,
    pub(crate) outputs: &'a P,
    /// Whether the receiver is to confirm that it has finished too.
    pub(crate) wants_reply: bool,
    /// Whether the receiver's pacemaker is to wait for the sender.
    pub(crate) helps: bool,
}

const NO_REPLY: u8 = 1;
const HELPS: u8 = 2;
/// How many decisions are not shortened after one that could not be.
const SKIPPED_SHORTENINGS: u16 = 1023;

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
                let Some((_, wants_reply)) = decode::<P>(shared, section.payload) else {
                    return Peer::Unknown;
                };
                shared.counters.decisions_known += 1;
                if wants_reply {
                    Decision { wants_reply: false, ..self }.send(shared, from);
                }
                return Peer::Finished;
            }
            // The sender is slow, and needs no help: the last acknowledgement of every phase is
            // late.
            SectionKind::Message if self.is_of_last_phase(section.round) => {
                shared.counters.messages_late += 1
            }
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
        payload
            .push(if self.wants_reply { 0 } else { NO_REPLY } | if self.helps { HELPS } else { 0 });
        self.outputs.encode(&mut payload);
        let packs = shared.values.bodies.is_some();
        if payload.len() > if packs { MIN_BODY } else { shared.send_queues.limit() }
            && let Some(outputs) = with_backoff(&mut shared.send_queues.shortenings_to_skip, || {
                only_outputs(self.outputs)
            })
        {
            payload.truncate(1);
            outputs.encode(&mut payload);
        }
        shared.counters.decisions_out += 1;
        let Decision { id: instance, round, .. } = *self;
        let kind = SectionKind::Decision;
        let section = Section { kind, instance, count: 1, round, payload: &payload };
        let sent = shared.send_packed(to, &section, Role::Answers);
        shared.counters.lane_full += u64::from(sent != Ok(true));
        shared.scratch = payload;
    }
}

/// Shortening converts the whole state, and always fails if a field has no empty value, as in a slot
/// of the log. To try it for every message of a straggler would make this process fall behind, too.
fn with_backoff<T>(to_skip: &mut u16, shorten: impl FnOnce() -> Option<T>) -> Option<T> {
    if *to_skip > 0 {
        *to_skip -= 1;
        return None;
    }

    let shortened = shorten();
    if shortened.is_none() {
        *to_skip = SKIPPED_SHORTENINGS;
    }
    shortened
}

/// `state` with all fields emptied that are not outputs.
#[cold]
fn only_outputs<P: Process>(state: &P) -> Option<P> {
    let mut others = P::fields().into_iter().filter(|field| !field.output);
    let empty = |state: Datum, field: Field| {
        let value = emptied(state.field(field.name)?, &field.sort);
        state.with_field(field.name, value)
    };
    P::from_datum(&others.try_fold(state.to_datum(), empty)?)
}

/// Whether the sender of this payload claims that it still takes part in rounds.
pub(crate) fn is_of_helper(payload: &[u8]) -> bool {
    payload.first().is_some_and(|flags| flags & HELPS != 0)
}

/// The outputs in a payload, and whether its sender wants a reply. A malformed payload is counted.
pub(crate) fn decode<P: Process>(shared: &mut Shared, payload: &[u8]) -> Option<(P, bool)> {
    let decoded = payload.split_first().and_then(|(flag, state)| {
        Some((shared.run(Doing::Decode, || decode_all(state)).ok()?, flag & NO_REPLY == 0))
    });
    shared.counters.decisions_malformed += u64::from(decoded.is_none());
    decoded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_shortening_that_fails_is_rarely_repeated() {
        for (result, expected) in [(Some(()), 2048), (None, 2)] {
            let mut to_skip = 0;
            let mut attempts = 0;
            for _ in 0..2048 {
                with_backoff(&mut to_skip, || {
                    attempts += 1;
                    result
                });
            }
            assert_eq!(attempts, expected);
        }
    }
}
