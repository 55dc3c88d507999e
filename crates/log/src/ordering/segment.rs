//! The log is a chain of segments, each with one ordering and fixed members. A seal ends a segment,
//! and so does a change of the members.
//!
//! ```text
//!   slots 0 ·· 3: "seal 1 raft/9f.. -" │ 4 ·· 70: "seal 1 raft/9f.. -" │ 71 ·· 90: "epoch 1" │ 91 ··
//!   └ the built-in ordering ──────────┘ └ a run of Raft, from `init` ─┘ └ another run ──────┘
//! ```
//!
//! A segment is named by its first slot. This file has its formats.

use crate::batch::Batch;
use crate::cluster::holders::Claim;
use std::fmt;
use std::sync::Arc;

const SLOTS: &str = "slots";

/// What orders a segment: `slots`, or `NAME/FINGERPRINT`.
#[derive(Clone, Eq, Debug, Default)]
pub(crate) enum OrderingId {
    #[default]
    Slots,
    /// The fingerprint covers the parameters.
    Algorithm { name: Arc<str>, fingerprint: u64 },
}

impl PartialEq for OrderingId {
    /// A replica compares that of its segment many times in a turn, and [shares](Support::share)
    /// its name for that.
    #[inline]
    fn eq(&self, other: &OrderingId) -> bool {
        match (self, other) {
            (OrderingId::Slots, OrderingId::Slots) => true,
            (
                OrderingId::Algorithm { name, fingerprint },
                OrderingId::Algorithm { name: other_name, fingerprint: other_fingerprint },
            ) => {
                fingerprint == other_fingerprint
                    && (Arc::ptr_eq(name, other_name) || name == other_name)
            }
            _ => false,
        }
    }
}

impl OrderingId {
    pub(crate) fn name(&self) -> &str {
        match self {
            OrderingId::Slots => SLOTS,
            OrderingId::Algorithm { name, .. } => name,
        }
    }

    #[inline]
    pub(crate) fn is_algorithm(&self) -> bool {
        matches!(self, OrderingId::Algorithm { .. })
    }

    fn parse(word: &str) -> Option<OrderingId> {
        if word == SLOTS {
            return Some(OrderingId::Slots);
        }
        let (name, fingerprint) = word.split_once('/')?;
        let fingerprint = u64::from_str_radix(fingerprint, 16).ok()?;
        Some(OrderingId::Algorithm { name: name.into(), fingerprint })
    }
}

impl fmt::Display for OrderingId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OrderingId::Slots => f.write_str(SLOTS),
            OrderingId::Algorithm { name, fingerprint } => write!(f, "{name}/{fingerprint:016x}"),
        }
    }
}

/// Why the members have left an algorithm.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Cause {
    Stall,
    Panic,
    Halt,
    /// It has produced a message that is too long to be sent.
    Oversize,
}

impl Cause {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Cause::Stall => "stall",
            Cause::Panic => "panic",
            Cause::Halt => "halt",
            Cause::Oversize => "oversize",
        }
    }

    pub(crate) fn parse(word: &str) -> Option<Cause> {
        let all = [Cause::Stall, Cause::Panic, Cause::Halt, Cause::Oversize];
        all.into_iter().find(|cause| cause.name() == word)
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The algorithms that the members have left, and that no later seal has named:
/// `abandoned ORDERING=CAUSE ..`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Abandoned(Vec<(OrderingId, Cause)>);

impl Abandoned {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &(OrderingId, Cause)> {
        self.0.iter()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn cause_of(&self, ordering: &OrderingId) -> Option<Cause> {
        self.iter().find(|(known, _)| known == ordering).map(|(_, cause)| *cause)
    }

    pub(crate) fn insert(&mut self, ordering: OrderingId, cause: Cause) {
        self.0.push((ordering, cause));
    }

    pub(crate) fn remove(&mut self, ordering: &OrderingId) {
        self.0.retain(|(known, _)| known != ordering);
    }

    pub(crate) fn parse(line: &str) -> Option<Abandoned> {
        let entries = line.strip_prefix("abandoned ")?.split(' ').map(|word| {
            let (ordering, cause) = word.split_once('=')?;
            Some((OrderingId::parse(ordering)?, Cause::parse(cause)?))
        });
        entries.collect::<Option<_>>().map(Abandoned)
    }
}

impl fmt::Display for Abandoned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("abandoned")?;
        self.iter().try_for_each(|(ordering, cause)| write!(f, " {ordering}={cause}"))
    }
}

/// `segment FIRST ORDERING`. Every log begins with the default.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Segment {
    pub(crate) first: u64,
    pub(crate) ordering: OrderingId,
}

impl Segment {
    pub(crate) fn parse(line: &str) -> Option<Segment> {
        let (first, ordering) = line.strip_prefix("segment ")?.split_once(' ')?;
        Some(Segment { first: first.parse().ok()?, ordering: OrderingId::parse(ordering)? })
    }
}

impl fmt::Display for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "segment {} {}", self.first, self.ordering)
    }
}

/// An entry of the log without commands, besides a charter or a change of the members.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Marker {
    /// `seal 1 ORDERING INCARNATION`: ends its segment. The incarnation, if there is one, has lost
    /// its votes and has asked for the seal.
    Seal { next: OrderingId, admits: Option<u64> },
    /// `barrier 1 QUESTION`: was created after the reads of that question began.
    Barrier { question: u64 },
    /// `abandon 1 CAUSE`: a [forced seal](crate::ordering::ending), or the last entry of an
    /// algorithm that has failed at another member. The slots follow.
    Abandon { cause: Cause },
    /// Ends the segment of an algorithm, even if the claim has no effect.
    Claim(Claim),
    /// `clock 1 OFFSET`: the clock of the log is so many milliseconds ahead of the
    /// [wall time](crate::cluster::wall_time).
    Clock { offset: i64 },
}

impl Marker {
    pub(crate) fn parse(text: &str) -> Option<Marker> {
        match text.split(' ').collect::<Vec<_>>()[..] {
            ["seal", "1", next, admits] => Some(Marker::Seal {
                next: OrderingId::parse(next)?,
                admits: if admits == "-" { None } else { Some(admits.parse().ok()?) },
            }),
            ["barrier", "1", question] => {
                Some(Marker::Barrier { question: question.parse().ok()? })
            }
            ["abandon", "1", cause] => Some(Marker::Abandon { cause: Cause::parse(cause)? }),
            ["clock", "1", offset] => Some(Marker::Clock { offset: offset.parse().ok()? }),
            ref words => Claim::parse(words).map(Marker::Claim),
        }
    }
}

impl fmt::Display for Marker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Marker::Seal { next, admits: None } => write!(f, "seal 1 {next} -"),
            Marker::Seal { next, admits: Some(admits) } => write!(f, "seal 1 {next} {admits}"),
            Marker::Barrier { question } => write!(f, "barrier 1 {question}"),
            Marker::Abandon { cause } => write!(f, "abandon 1 {cause}"),
            Marker::Claim(claim) => claim.fmt(f),
            Marker::Clock { offset } => write!(f, "clock 1 {offset}"),
        }
    }
}

impl Batch {
    pub(crate) fn with_marker(origin: u64, number: u64, time: u64, marker: &Marker) -> Batch {
        Batch::with_timed_text(origin, number, time, marker)
    }

    pub(crate) fn marker(&self) -> Option<Marker> {
        Marker::parse(self.text()?)
    }

    /// Whether it ends the segment of an algorithm.
    #[inline]
    pub(crate) fn ends_segment(&self) -> bool {
        !self.has_commands()
            && (matches!(
                self.marker(),
                Some(Marker::Seal { .. } | Marker::Abandon { .. } | Marker::Claim(_))
            ) || self.changes().is_some())
    }
}

/// The orderings that a replica can run: `PREFERRED,ACCEPTED,..`. All replicas can run the slots.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Support {
    pub(crate) preferred: OrderingId,
    pub(crate) accepted: Vec<OrderingId>,
}

impl Support {
    #[inline]
    pub(crate) fn includes(&self, ordering: &OrderingId) -> bool {
        !ordering.is_algorithm() || self.lists(ordering)
    }

    /// Each turn asks several times whether a replica may vote. Slots must not pay for this search.
    #[inline(never)]
    fn lists(&self, ordering: &OrderingId) -> bool {
        self.preferred == *ordering || self.accepted.contains(ordering)
    }

    /// Replaces an ordering by an equal one of these, with which it then compares quickly.
    pub(crate) fn share(&self, ordering: &mut OrderingId) {
        let mut all = std::iter::once(&self.preferred).chain(&self.accepted);
        if let Some(equal) = all.find(|own| *own == ordering) {
            ordering.clone_from(equal);
        }
    }

    pub(crate) fn parse(word: &str) -> Option<Support> {
        let mut all = word.split(',').map(OrderingId::parse);
        Some(Support { preferred: all.next()??, accepted: all.collect::<Option<_>>()? })
    }
}

impl fmt::Display for Support {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.preferred)?;
        self.accepted.iter().try_for_each(|ordering| write!(f, ",{ordering}"))
    }
}

/// The first slot of a replica's segment, and the orderings that it can run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct OrderingReport {
    pub(crate) segment: u64,
    pub(crate) support: Support,
    /// An operator has asked it for the preferred ordering, although that is abandoned.
    pub(crate) is_retrying: bool,
    /// The algorithm of that segment has failed at it, perhaps before an ordinary seal.
    pub(crate) failure: Option<Cause>,
}

#[cfg(test)]
impl OrderingId {
    /// The slots, or an algorithm with any other name.
    pub(crate) fn named(name: &str) -> OrderingId {
        OrderingId::parse(name)
            .unwrap_or(OrderingId::Algorithm { name: name.into(), fingerprint: 1 })
    }
}
