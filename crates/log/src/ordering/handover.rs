//! How a member that shuts down leaves the rounds of an algorithm. The log does not know the roles of
//! that algorithm, so it starts the algorithm anew without this member.
//!
//! ```text
//!   announces the role `closing` ──► proposes a seal ──► waits until the others have it ──► exits
//! ```
//!
//! The others suspect a member that does not vote from the first round of a segment, so no round
//! waits for it. For the log, not to start the next segment is a crash just after the seal.

use super::segment::Segment;
use heardof_node::lineage::is_majority;

#[derive(Default)]
pub(crate) struct Handover(Stage);

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Stage {
    #[default]
    NotBegun,
    /// The others are to learn that this member is closing.
    Announcing,
    /// The segment with this first slot is the last one in which this member takes part.
    Sealing { last: u64 },
    /// The others cannot continue without this member.
    Abandoned,
}

/// What another member that votes has last reported.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Voter {
    /// It still lists this member as a voter.
    pub(crate) counts_own_vote: bool,
    /// The first slot of its segment.
    pub(crate) segment: u64,
}

pub(crate) struct Facts<'a> {
    /// The first slot of the segment, if this member votes there under an algorithm.
    pub(crate) segment: Option<u64>,
    /// It is ready, and has no open requests. Those come first, because they need the rounds.
    pub(crate) is_idle: bool,
    pub(crate) members: usize,
    pub(crate) others: &'a [Voter],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Step {
    /// Tell the others of the role `closing`.
    Announce,
    /// Ask them for new reports.
    Ask,
    DemandSeal,
    AwaitSeal,
    /// No hand-over keeps this member from exiting.
    Leave,
}

impl Handover {
    /// Whether this member reports that it no longer votes.
    pub(crate) fn is_closing(&self) -> bool {
        matches!(self.0, Stage::Announcing | Stage::Sealing { .. })
    }

    /// Whether this member leaves that segment to the others.
    pub(crate) fn skips(&self, segment: &Segment) -> bool {
        matches!(self.0, Stage::Sealing { last } if last < segment.first)
            && segment.ordering.is_algorithm()
    }

    /// Is called in each turn of a replica that shuts down.
    pub(crate) fn step(&mut self, facts: &Facts<'_>) -> Step {
        let Facts { segment, is_idle, members, others } = *facts;
        let Some(current) = segment.filter(|_| is_majority(others.len(), members)) else {
            if self.is_closing() {
                self.0 = Stage::Abandoned;
            }
            return Step::Leave;
        };
        assert!(others.len() < members, "the other voters are members besides this one");

        let informed = others.iter().filter(|voter| !voter.counts_own_vote).count();
        match self.0 {
            Stage::NotBegun if is_idle => {
                self.0 = Stage::Announcing;
                Step::Announce
            }
            Stage::Announcing if is_majority(informed, members) => {
                self.0 = Stage::Sealing { last: current };
                Step::DemandSeal
            }
            Stage::Announcing => Step::Ask,
            Stage::Sealing { last } if last == current => Step::AwaitSeal,
            // The others may have to fetch the seal from this member.
            Stage::Sealing { last } if others.iter().any(|voter| voter.segment <= last) => {
                Step::Ask
            }
            Stage::NotBegun | Stage::Sealing { .. } | Stage::Abandoned => Step::Leave,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Stage::*;
    use super::*;

    #[test]
    fn a_member_of_three_stays_until_the_others_have_its_seal() {
        let unaware = Voter { counts_own_vote: true, segment: 70 };
        let aware = Voter { counts_own_vote: false, ..unaware };
        let sealed = Voter { segment: 80, ..aware };
        let sealing = Sealing { last: 70 };

        for case @ (before, segment, is_idle, others, step, after) in [
            (NotBegun, Some(70), true, &[unaware, unaware][..], Step::Announce, Announcing),
            (NotBegun, Some(70), false, &[unaware, unaware], Step::Leave, NotBegun),
            (NotBegun, None, true, &[unaware, unaware], Step::Leave, NotBegun),
            (NotBegun, Some(70), true, &[unaware], Step::Leave, NotBegun),
            (Announcing, Some(70), true, &[aware, unaware], Step::Ask, Announcing),
            (Announcing, Some(70), true, &[aware, aware], Step::DemandSeal, sealing),
            (Announcing, Some(70), true, &[aware], Step::Leave, Abandoned),
            (sealing, Some(70), true, &[aware, aware], Step::AwaitSeal, sealing),
            (sealing, Some(80), true, &[sealed, aware], Step::Ask, sealing),
            (sealing, Some(80), true, &[sealed, sealed], Step::Leave, sealing),
            (sealing, Some(80), true, &[sealed], Step::Leave, Abandoned),
            (Abandoned, Some(70), true, &[aware, aware], Step::Leave, Abandoned),
        ] {
            let mut handover = Handover(before);
            let found = handover.step(&Facts { segment, is_idle, members: 3, others });
            assert_eq!((found, handover.0), (step, after), "{case:?}");
        }
    }
}
