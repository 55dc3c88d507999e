//! What follows when other members take this replica for a [rival](super::rivals). For example, a
//! clone of a running member's volume stops for good: it would replace the member at its next restart.

use crate::cluster::occupant::Doubt;
use crate::server::Beginning;
use heardof_node::lineage::is_majority;

pub(in crate::server) struct Acceptance {
    seniority: Seniority,
    verdict: Verdict,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Seniority {
    /// It has not been ready since its start.
    New,
    /// The same, and its directory has got a new number, because a witness has contradicted it.
    OlderCopy,
    Established,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::server) enum Verdict {
    Accepted,
    /// It is not ready before a member has found out whether it is a rival.
    Pending,
    /// A member reaches another process under its name.
    Duplicate,
    /// That process has the original of its directory.
    Copy,
}

impl Acceptance {
    pub(in crate::server) fn new(beginning: Beginning) -> Acceptance {
        let seniority = match beginning {
            Beginning::Start => Seniority::New,
            Beginning::OlderCopy => Seniority::OlderCopy,
            Beginning::ChangeOfMembers => Seniority::Established,
        };
        Acceptance { seniority, verdict: Verdict::Accepted }
    }

    pub(in crate::server) fn note_ready(&mut self) {
        self.seniority = Seniority::Established;
    }

    pub(super) fn note_older_copy(&mut self) {
        self.seniority = Seniority::OlderCopy;
    }

    pub(in crate::server) fn is_older_copy(&self) -> bool {
        self.seniority == Seniority::OlderCopy
    }

    pub(in crate::server) fn verdict(&self) -> Verdict {
        self.verdict
    }

    #[inline]
    pub(super) fn is_duplicate(&self) -> bool {
        self.verdict == Verdict::Duplicate && self.seniority != Seniority::Established
    }

    /// Takes the doubts of those among `n` members that have one. Returns whether the verdict is new.
    pub(super) fn review(&mut self, doubts: impl Iterator<Item = Doubt> + Clone, n: usize) -> bool {
        let least = if self.is_older_copy() { Doubt::Twin } else { Doubt::Copy };
        let accusers = doubts.clone().filter(|doubt| *doubt >= least).count();

        // A member that has missed a move may call the old machine. That must not stop the new one.
        let is_established = self.seniority == Seniority::Established;
        let is_copy =
            accusers > 0 && !(is_established && is_majority(n.saturating_sub(accusers), n));

        let verdict = match doubts.max() {
            _ if is_copy => Verdict::Copy,
            Some(Doubt::Twin | Doubt::Copy) => Verdict::Duplicate,
            Some(Doubt::Unverified) if !is_established => Verdict::Pending,
            Some(Doubt::Unverified) | None => Verdict::Accepted,
        };
        std::mem::replace(&mut self.verdict, verdict) != verdict
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Beginning::{ChangeOfMembers, OlderCopy, Start};
    use Doubt::{Copy, Twin, Unverified};

    #[test]
    fn a_copy_stops_unless_it_serves_with_a_majority() {
        for case @ (beginning, doubts, verdict) in [
            (Start, &[][..], Verdict::Accepted),
            (Start, &[Unverified], Verdict::Pending),
            (Start, &[Twin, Twin], Verdict::Duplicate),
            (Start, &[Copy], Verdict::Copy),
            (OlderCopy, &[Unverified], Verdict::Pending),
            (OlderCopy, &[Twin], Verdict::Copy),
            (ChangeOfMembers, &[Unverified], Verdict::Accepted),
            (ChangeOfMembers, &[Copy], Verdict::Duplicate),
            (ChangeOfMembers, &[Copy, Copy], Verdict::Copy),
        ] {
            let mut acceptance = Acceptance::new(beginning);
            acceptance.review(doubts.iter().copied(), 3);
            assert_eq!(acceptance.verdict(), verdict, "{case:?}");
        }
    }
}
