//! Notices an older copy of a data directory. For example, p1 confirms 900 durable slots in a
//! heartbeat, and after its next start reports that it has found 300.
//!
//! Nothing in a copy shows its age. So each member remembers what the others have confirmed, and
//! repeats that in its own heartbeats.

use heardof_lean::SortedMap;
use std::fmt;
use std::net::SocketAddr;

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

/// The last confirmation of each other member, as lines of `witness IDENTITY CONFIRMATION`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Witness(SortedMap<SocketAddr, Confirmation>);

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
    pub(crate) fn hear(&mut self, member: SocketAddr, new: Confirmation) -> Finding {
        let known = self.0.entry(member).or_insert(new);
        let finding = match known {
            _ if known.life != new.life => Finding::OtherDirectory,
            _ if known.run != new.run && !new.found.covers(known.stored) => {
                return Finding::Outdated;
            }
            // Calls and answers may overtake each other.
            _ if !new.stored.covers(known.stored) => return Finding::Continued,
            _ => Finding::Continued,
        };
        *known = new;
        finding
    }

    /// Whether it has heard more of the directory than its running process has. That process is the
    /// last one, so the age of the message does not matter.
    pub(crate) fn contradicts(&self, own: &Confirmation) -> bool {
        self.0.values().filter(|heard| heard.life == own.life).any(|heard| {
            let extent = if heard.run == own.run { own.stored } else { own.found };
            !extent.covers(heard.stored)
        })
    }

    /// Whether it is worth a write of its own: a member has begun another journal.
    pub(crate) fn outdates(&self, stored: &Witness) -> bool {
        let journal = |heard: &Confirmation| (heard.life, heard.stored.journals);
        !self.0.values().map(journal).eq(stored.0.values().map(journal))
    }

    pub(crate) fn retain(&mut self, is_member: impl Fn(SocketAddr) -> bool) {
        self.0.retain(|member, _| is_member(*member));
    }

    /// Takes the words after `witness`.
    pub(crate) fn read(&mut self, words: &[&str]) -> Option<()> {
        let (member, confirmation) = words.split_first()?;
        self.0.insert(member.parse().ok()?, Confirmation::parse(confirmation)?);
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
            witness.hear(member, confirmation("7 1 2 300 3 900"));
            let before = witness.clone();

            assert_eq!(witness.contradicts(&confirmation(next)), is_contradicted, "{next}");
            assert_eq!(witness.hear(member, confirmation(next)), finding, "{next}");
            assert_eq!(witness == before, is_contradicted, "{next}");
            assert_eq!(witness.outdates(&before), is_worth_storing, "{next}");
        }
    }
}
