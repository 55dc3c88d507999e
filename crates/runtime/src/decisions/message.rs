//! What processes tell each other about finished instances. For example, `Fetch([7])` is answered
//! with `Serving`, the `Attest` of instance 7, and its decision as the node would send it.
//!
//! This is `keeper 1`. A list has its length as a `u32`, and an unknown message is ignored.
//!
//! ```text
//! attest    1 | instance u64 | attestation
//! inquire   2 | instances
//! survey    3 | from u64 | count u64 | hash u64
//! holdings  4 | from u64 | floor u64 | option of a released range | list of (first, last, count, hash) | instances
//! fetch     5 | instances
//! serving   6 | bytes u64 | instances
//! released  7 | below u64
//! ```

use super::record::Attestation;
use heardof_core::Pid;
use heardof_core::value::{Value, decode_all};
use heardof_node::InstanceId;
use heardof_node::disk::decisions::{Floor, MAX_SPANS, Span, Summary};

/// The most instances in a list.
pub(super) const MAX_INSTANCES: usize = 256;

/// The messages to send, with their receivers.
pub(super) type Outbox = Vec<(Pid, Message)>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Message {
    /// The sender has finished this instance, durably.
    Attest(InstanceId, Attestation),
    /// Asks for the `Attest` of these instances.
    Inquire(Vec<InstanceId>),
    /// Asks for the receiver's `Holdings` from an instance on. The summary is that of the sender's.
    Survey(InstanceId, Summary),
    Holdings(Holdings),
    /// Asks for the decisions of these instances.
    Fetch(Vec<InstanceId>),
    /// The answer to `Fetch`: these decisions follow, with so many bytes in all.
    Serving(u64, Vec<InstanceId>),
    /// The sender has released the instances below this one.
    Released(InstanceId),
}

/// The decisions of a process. The lists are empty if the receiver has the same ones.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Holdings {
    /// That of the survey.
    pub(super) from: InstanceId,
    pub(super) floor: Floor,
    /// Ascending, and not before `from`.
    pub(super) spans: Vec<Span>,
    /// Those that the spans do not have yet.
    pub(super) recent: Vec<InstanceId>,
}

impl Message {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![];
        let out = &mut bytes;
        match self {
            Message::Attest(instance, attestation) => {
                (1_u8, *instance).encode(out);
                attestation.encode(out);
            }
            Message::Inquire(instances) => (2_u8, instances.clone()).encode(out),
            Message::Survey(from, own) => (3_u8, *from, own.count, own.hash).encode(out),
            Message::Holdings(Holdings { from, floor, spans, recent }) => {
                let flat =
                    |span: &Span| (span.first, span.last, span.summary.count, span.summary.hash);
                (4_u8, *from, floor.below, floor.last_range).encode(out);
                (spans.iter().map(flat).collect::<Vec<_>>(), recent.clone()).encode(out);
            }
            Message::Fetch(instances) => (5_u8, instances.clone()).encode(out),
            Message::Serving(length, instances) => (6_u8, *length, instances.clone()).encode(out),
            Message::Released(below) => (7_u8, *below).encode(out),
        }
        bytes
    }

    /// `None` unless the message is well-formed and within the limits.
    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Message> {
        let (number, mut rest) = bytes.split_first()?;
        Some(match number {
            1 => Message::Attest(u64::decode(&mut rest).ok()?, Attestation::decode(&mut rest)?),
            2 => Message::Inquire(instances(rest)?),
            3 => {
                let (from, count, hash) = decode_all(rest).ok()?;
                Message::Survey(from, Summary { count, hash })
            }
            4 => Message::Holdings(Holdings::decode(rest)?),
            5 => Message::Fetch(instances(rest)?),
            6 => Message::Serving(u64::decode(&mut rest).ok()?, instances(rest)?),
            7 => Message::Released(decode_all(rest).ok()?),
            _ => return None,
        })
    }
}

impl Holdings {
    fn decode(mut input: &[u8]) -> Option<Holdings> {
        let (from, below, last_range, spans): (_, _, Option<(u64, u64)>, Vec<_>) =
            Value::decode(&mut input).ok()?;
        let span =
            |(first, last, count, hash)| Span { first, last, summary: Summary { count, hash } };
        let spans: Vec<Span> = spans.into_iter().map(span).collect();

        let is_valid = spans.len() <= MAX_SPANS
            && spans.iter().all(|span| from <= span.first && span.first <= span.last)
            && spans.windows(2).all(|pair| pair[0].last < pair[1].first)
            && last_range.is_none_or(|(first, last)| first <= last && last < below);
        let floor = Floor { below, last_range };
        is_valid.then_some(Holdings { from, floor, spans, recent: instances(input)? })
    }
}

fn instances(bytes: &[u8]) -> Option<Vec<InstanceId>> {
    decode_all(bytes).ok().filter(|all: &Vec<InstanceId>| all.len() <= MAX_INSTANCES)
}
