//! Which data directory holds the vote of each member. A directory that replaces a lost one gets
//! that vote through a [`Claim`] in the log:
//!
//! ```text
//!   the old directory may vote ·············│
//!   slots      .. 70: the claim │ a window  │ 135 ..
//!                                           │ the new directory votes
//! ```
//!
//! A replica votes only within a window of what it has applied. So the old directory learns that it
//! is superseded before it can vote in a slot of the new one. Under an algorithm a claim ends the
//! segment, and the new directory votes from the next one on.
//!
//! `testdata/models/holders.rs` is the proved model of these rules; change it with them.

use super::members::Members;
use std::fmt;
use std::net::SocketAddr;

/// `claim 1 EPOCH PROCESS IDENTITY LIFE REPLACED`, in a heartbeat and then in the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Claim {
    epoch: u64,
    process: usize,
    identity: SocketAddr,
    /// The [number](super::standing::Standing::life) of the directory.
    life: u64,
    /// The [end](Holder::claim_end) of the claim that it replaces, or 0. So a repeated or late claim
    /// has no effect.
    replaced: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Holder {
    /// In the first epoch, replicas may know each other by different identities.
    process: usize,
    identity: SocketAddr,
    life: u64,
    /// The slot after its claim.
    claim_end: u64,
    /// The first slot in which it votes.
    first: u64,
}

/// `holders PROCESS,IDENTITY,LIFE,CLAIM_END,FIRST ..`. A member that is not listed has the directory
/// with which it has founded or joined the cluster.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Holders(Vec<Holder>);

/// What the holder of its name means for a directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tenure {
    /// It is the holder, from this slot on.
    From(u64),
    /// It has not voted before the holder's claim, and needs a later one.
    Unclaimed,
    Superseded,
}

impl Claim {
    pub(crate) fn process(&self) -> usize {
        self.process
    }

    pub(crate) fn parse(words: &[&str]) -> Option<Claim> {
        let ["claim", "1", epoch, process, identity, life, replaced] = words else { return None };
        Some(Claim {
            epoch: epoch.parse().ok()?,
            process: process.parse().ok()?,
            identity: identity.parse().ok()?,
            life: life.parse().ok()?,
            replaced: replaced.parse().ok()?,
        })
    }
}

impl Holder {
    /// The directory has this number, and believes that it may vote from this slot on.
    pub(crate) fn tenure_of(&self, life: u64, votes_from: Option<u64>) -> Tenure {
        match votes_from {
            _ if life == self.life => Tenure::From(self.first),
            Some(from) if from < self.claim_end => Tenure::Superseded,
            Some(_) | None => Tenure::Unclaimed,
        }
    }

    /// Whether a directory whose votes end before the slot `reach` may be an earlier one. Such a
    /// directory has not applied the claim.
    pub(crate) fn may_supersede(&self, reach: u64, window: u64) -> bool {
        reach < self.claim_end.saturating_add(window)
    }
}

impl Holders {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub(crate) fn of(&self, process: usize) -> Option<&Holder> {
        self.0.iter().find(|holder| holder.process == process)
    }

    pub(crate) fn named(&self, identity: SocketAddr) -> Option<&Holder> {
        self.0.iter().find(|holder| holder.identity == identity)
    }

    /// The claim of the directory `life` to the vote of one of these members.
    pub(crate) fn claim(&self, members: &Members, process: usize, life: u64) -> Claim {
        let identity = members.list[process].peer;
        Claim { epoch: members.epoch, process, identity, life, replaced: self.claim_end(process) }
    }

    pub(crate) fn accepts(&self, claim: &Claim, epoch: u64) -> bool {
        claim.epoch == epoch && claim.replaced == self.claim_end(claim.process)
    }

    /// The slot before `claim_end` has decided a claim. Earlier directories may vote in `window`
    /// more slots.
    pub(crate) fn apply(&mut self, claim: Claim, epoch: u64, claim_end: u64, window: u64) {
        if self.accepts(&claim, epoch) {
            let Claim { process, identity, life, .. } = claim;
            self.0.retain(|holder| holder.process != process);
            self.0.push(Holder { process, identity, life, claim_end, first: claim_end + window });
        }
    }

    /// The log has decided these members.
    pub(crate) fn renumber(&mut self, members: &Members) {
        let renumbered =
            |holder: &Holder| Some(Holder { process: members.place(holder.identity)?, ..*holder });
        self.0 = self.0.iter().filter_map(renumbered).collect();
    }

    pub(crate) fn parse(line: &str) -> Option<Holders> {
        let holder = |word: &str| {
            let fields: Vec<&str> = word.split(',').collect();
            let [process, identity, life, claim_end, first] = fields[..] else { return None };
            Some(Holder {
                process: process.parse().ok()?,
                identity: identity.parse().ok()?,
                life: life.parse().ok()?,
                claim_end: claim_end.parse().ok()?,
                first: first.parse().ok()?,
            })
        };
        let words = line.strip_prefix("holders")?.split_whitespace();
        words.map(holder).collect::<Option<_>>().map(Holders)
    }

    fn claim_end(&self, process: usize) -> u64 {
        self.of(process).map_or(0, |holder| holder.claim_end)
    }
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Claim { epoch, process, identity, life, replaced } = self;
        write!(f, "claim 1 {epoch} {process} {identity} {life} {replaced}")
    }
}

impl fmt::Display for Holders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("holders")?;
        self.0.iter().try_for_each(|Holder { process, identity, life, claim_end, first }| {
            write!(f, " {process},{identity},{life},{claim_end},{first}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members() -> Members {
        let identities = ["a", "b", "c"].map(crate::identity);
        Members::first(&identities, &identities)
    }

    /// Directory 7 has claimed process 2 in slot 70.
    fn claimed() -> Holders {
        let mut holders = Holders::default();
        holders.apply(holders.claim(&members(), 2, 7), 0, 71, 64);
        holders
    }

    #[test]
    fn only_the_holder_votes() {
        let holder = *claimed().of(2).expect("it is claimed");
        for case @ (life, votes_from, tenure) in [
            (7, None, Tenure::From(135)),
            (6, Some(0), Tenure::Superseded),
            (6, Some(70), Tenure::Superseded),
            (6, Some(71), Tenure::Unclaimed),
            (8, None, Tenure::Unclaimed),
        ] {
            assert_eq!(holder.tenure_of(life, votes_from), tenure, "{case:?}");
        }
        assert_eq!([134, 135].map(|reach| holder.may_supersede(reach, 64)), [true, false]);
    }

    #[test]
    fn a_late_claim_has_no_effect() {
        let mut holders = claimed();
        holders.apply(Holders::default().claim(&members(), 2, 8), 0, 80, 64);
        holders.apply(holders.claim(&members(), 2, 8), 1, 90, 64);
        assert_eq!(holders, claimed());
    }

    #[test]
    fn a_holder_lasts_as_long_as_its_member() {
        let mut holders = Holders::parse(&claimed().to_string()).expect("it was just written");
        let without = |name| members().without(crate::identity(name)).expect("it is a member");

        holders.renumber(&without("a"));
        assert_eq!(holders.of(1).map(|holder| holder.tenure_of(7, None)), Some(Tenure::From(135)));

        holders.renumber(&without("c"));
        assert!(holders.is_empty());
    }
}
