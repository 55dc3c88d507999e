//! Notices an older copy of a data directory. For example, p1 confirms 900 durable slots in a
//! heartbeat, and after its next start reports that it has found 300.
//!
//! Nothing in a copy shows its age. So each member remembers what the others have confirmed, and
//! repeats that in its own heartbeats. It has a record for each directory, so one that runs under the
//! same name in between erases nothing.
//!
//! `testdata/models/holders.rs` is the proved model of this rule.

use crate::injected_bug::{Bug, injected};
use std::fmt;
use std::net::SocketAddr;

/// So many directories of one member are remembered. Each later one has superseded the others
/// through the log.
const MAX_DIRECTORIES: usize = 4;

/// How much of a directory is durable. Neither number ever decreases.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Extent {
    /// Each start begins another journal.
    pub(crate) journals: u64,
    pub(crate) slots: u64,
}

/// What one process says of its directory: `LIFE RUN JOURNALS SLOTS JOURNALS SLOTS`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Confirmation {
    /// The [number](super::standing::Standing::life) of the directory, and that of the process.
    pub(crate) life: u64,
    pub(crate) run: u64,
    /// At the start of the process, and now.
    pub(crate) found: Extent,
    pub(crate) stored: Extent,
}

/// The last confirmation of each directory that has voted for another member, as lines of
/// `witness IDENTITY CONFIRMATION`. The latest directory comes last.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Witness(Vec<(SocketAddr, Confirmation)>);

/// How a confirmation relates to the one before.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Finding {
    Continued,
    OtherDirectory,
    /// It is from an older copy, or a late message of an earlier process.
    Outdated,
}

impl Extent {
    fn covers(self, other: Extent) -> bool {
        self.journals >= other.journals && self.slots >= other.slots
    }
}

impl Confirmation {
    pub(crate) fn parse(words: &[&str]) -> Option<Confirmation> {
        let number = |k: usize| words.get(k)?.parse().ok();
        let extent = |k| Some(Extent { journals: number(k)?, slots: number(k + 1)? });
        Some(Confirmation {
            life: number(0)?,
            run: number(1)?,
            found: extent(2)?,
            stored: extent(4)?,
        })
    }
}

impl Witness {
    /// A directory that does not vote has nothing to forget, and so gets no record.
    pub(crate) fn hear(&mut self, member: SocketAddr, new: Confirmation, votes: bool) -> Finding {
        let latest = self.of(member).next_back().map(|(_, heard)| heard.life);
        let is_other = latest.is_some_and(|life| life != new.life);
        let finding = if is_other { Finding::OtherDirectory } else { Finding::Continued };
        if is_other && injected(Bug::WitnessForgets) {
            self.retain(|other| other != member);
        }

        let record = self.of(member).find(|(_, heard)| heard.life == new.life);
        match record {
            Some((_, known)) if known.run != new.run && !new.found.covers(known.stored) => {
                return Finding::Outdated;
            }
            // Calls and answers may overtake each other.
            Some((_, known)) if !new.stored.covers(known.stored) => {}
            Some((at, _)) => self.0[at].1 = new,
            None if votes => self.add(member, new),
            None => {}
        }
        finding
    }

    /// The records of a member, with their positions.
    fn of(&self, member: SocketAddr) -> impl DoubleEndedIterator<Item = (usize, Confirmation)> {
        let own = self.0.iter().enumerate().filter(move |(_, (other, _))| *other == member);
        own.map(|(at, (_, heard))| (at, *heard))
    }

    fn add(&mut self, member: SocketAddr, new: Confirmation) {
        self.0.push((member, new));

        let surplus = self.of(member).nth_back(MAX_DIRECTORIES);
        if let Some((at, _)) = surplus {
            self.0.remove(at);
        }
    }

    fn confirmations(&self) -> impl Iterator<Item = &Confirmation> {
        self.0.iter().map(|(_, heard)| heard)
    }

    /// Whether it has heard more of the directory than its running process has. That process is the
    /// last one, so the age of the message does not matter.
    pub(crate) fn contradicts(&self, own: &Confirmation) -> bool {
        self.confirmations().filter(|heard| heard.life == own.life).any(|heard| {
            let extent = if heard.run == own.run { own.stored } else { own.found };
            !extent.covers(heard.stored)
        })
    }

    /// Whether a data directory has voted for this member.
    pub(crate) fn has_directory_of(&self, member: SocketAddr) -> bool {
        self.of(member).next().is_some()
    }

    /// Whether it is worth a write of its own: a member has begun another journal.
    pub(crate) fn outdates(&self, stored: &Witness) -> bool {
        let journal = |heard: &Confirmation| (heard.life, heard.stored.journals);
        !self.confirmations().map(journal).eq(stored.confirmations().map(journal))
    }

    pub(crate) fn retain(&mut self, is_member: impl Fn(SocketAddr) -> bool) {
        self.0.retain(|(member, _)| is_member(*member));
    }

    /// Takes the words after `witness`.
    pub(crate) fn read(&mut self, words: &[&str]) -> Option<()> {
        let (member, confirmation) = words.split_first()?;
        self.0.push((member.parse().ok()?, Confirmation::parse(confirmation)?));
        Some(())
    }
}

impl fmt::Display for Confirmation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Confirmation { life, run, found, stored } = self;
        write!(f, "{life} {run} {} {} ", found.journals, found.slots)?;
        write!(f, "{} {}", stored.journals, stored.slots)
    }
}

impl fmt::Display for Witness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(member, heard)| writeln!(f, "witness {member} {heard}"))
    }
}

#[cfg(test)]
mod tests {
    use super::Finding::{Continued, OtherDirectory, Outdated};
    use super::*;

    fn confirmation(text: &str) -> Confirmation {
        Confirmation::parse(&text.split(' ').collect::<Vec<_>>()).expect("it has six numbers")
    }

    #[test]
    fn a_directory_never_has_less_than_it_has_confirmed() {
        for (next, is_contradicted, finding, is_worth_storing) in [
            ("7 1 2 300 3 950", false, Continued, false),
            ("7 1 2 300 3 850", true, Continued, false),
            ("7 2 3 900 4 900", false, Continued, true),
            ("7 2 3 899 4 999", true, Outdated, false),
            ("7 2 2 900 3 900", true, Outdated, false),
            ("8 2 0 0 1 0", false, OtherDirectory, true),
        ] {
            let member = crate::identity("b");
            let mut witness = Witness::default();
            witness.hear(member, confirmation("7 1 2 300 3 900"), true);
            let before = witness.clone();

            assert_eq!(witness.contradicts(&confirmation(next)), is_contradicted, "{next}");
            assert_eq!(witness.hear(member, confirmation(next), true), finding, "{next}");
            assert_eq!(witness == before, is_contradicted, "{next}");
            assert_eq!(witness.outdates(&before), is_worth_storing, "{next}");
        }
    }

    #[test]
    fn another_directory_erases_no_record() {
        for (others, votes, is_remembered) in
            [(100, false, true), (3, true, true), (4, true, false)]
        {
            let member = crate::identity("b");
            let mut witness = Witness::default();
            witness.hear(member, confirmation("7 1 2 300 3 900"), true);
            for life in 8..8 + others {
                witness.hear(member, confirmation(&format!("{life} 2 0 0 1 0")), votes);
            }

            let copy = confirmation("7 3 2 300 3 300");
            assert_eq!(witness.contradicts(&copy), is_remembered, "{others}");
            assert_eq!(witness.hear(member, copy, true) == Outdated, is_remembered, "{others}");
        }
    }
}
