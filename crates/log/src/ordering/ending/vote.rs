//! What a member stores and reports in a [forced seal](super). This is `ending 1`:
//!
//! ```text
//!   a vote           SEGMENT PROMISED ACCEPTED frozen|free
//!   in the journal   ending 1 VOTE COMMITTED
//!   in a heartbeat   ending VOTE able|paused|unable busy|idle END COMPLAINT
//! ```
//!
//! A ballot is `NUMBER.PROCESS`, and an accepted outcome `BALLOT:cancel` or `BALLOT:CAUSE:SLOT`. A
//! missing value is `-`.

use crate::ordering::segment::Cause;
use heardof_core::Pid;
use std::fmt;

/// The default precedes all ballots, and has no coordinator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Ballot {
    number: u64,
    coordinator: usize,
}

/// The segment has the slots before this one, and the seal follows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct End {
    pub(crate) slot: u64,
    pub(crate) cause: Cause,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Outcome {
    End(End),
    Cancel,
}

/// The durable state of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Vote {
    /// The first slot of the segment.
    pub(crate) segment: u64,
    pub(crate) promised: Ballot,
    pub(crate) accepted: Option<(Ballot, Outcome)>,
    pub(crate) is_frozen: bool,
}

/// A vote in the journal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct StoredVote {
    pub(crate) vote: Vote,
    /// The rounds before this entry commit nothing from this slot on. With that, a program that
    /// lacks the algorithm can report, too.
    pub(crate) committed: Option<u64>,
}

/// Whether a member would freeze and report.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ability {
    /// It hears all members, its disk works, and it can find out what it has committed.
    Able,
    /// The same, but it gives the algorithm time after a cancellation. The others wait for it:
    /// otherwise members with different pauses could take turns in cancelling.
    Paused,
    Unable,
}

/// What a member that remembers its votes in the segment tells the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Report {
    pub(crate) vote: Vote,
    pub(crate) ability: Ability,
    /// It has long messages on their way, or lacks slots. That may delay the algorithm.
    pub(crate) is_busy: bool,
    /// It is frozen, has stored the slots before this one, and has committed no others.
    pub(crate) end: Option<u64>,
    pub(crate) complaint: Option<Cause>,
}

/// `None` if the word is malformed, and `Some(None)` if the value is missing.
fn parse_optional<T>(word: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<Option<T>> {
    if word == "-" { Some(None) } else { parse(word).map(Some) }
}

fn optional(value: Option<impl ToString>) -> String {
    value.map_or("-".into(), |value| value.to_string())
}

impl Ballot {
    /// A later ballot, which this process coordinates.
    pub(super) fn next(self, coordinator: Pid) -> Ballot {
        Ballot { number: self.number + 1, coordinator: coordinator.index() }
    }

    pub(super) fn is_of(self, process: Pid) -> bool {
        self.number > 0 && self.coordinator == process.index()
    }

    fn parse(word: &str) -> Option<Ballot> {
        let (number, coordinator) = word.split_once('.')?;
        Some(Ballot { number: number.parse().ok()?, coordinator: coordinator.parse().ok()? })
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.number, self.coordinator)
    }
}

impl Vote {
    /// The vote before any attempt.
    pub(crate) fn first(segment: u64) -> Vote {
        Vote { segment, promised: Ballot::default(), accepted: None, is_frozen: false }
    }

    fn parse([segment, promised, accepted, state]: [&str; 4]) -> Option<Vote> {
        let accepted = parse_optional(accepted, |word| {
            let (ballot, outcome) = word.split_once(':')?;
            let outcome = match outcome.split_once(':') {
                Some((cause, slot)) => {
                    Outcome::End(End { slot: slot.parse().ok()?, cause: Cause::parse(cause)? })
                }
                None => (outcome == "cancel").then_some(Outcome::Cancel)?,
            };
            Some((Ballot::parse(ballot)?, outcome))
        })?;

        let is_frozen = match state {
            "frozen" => true,
            "free" => false,
            _ => return None,
        };
        let promised = Ballot::parse(promised)?;
        Some(Vote { segment: segment.parse().ok()?, promised, accepted, is_frozen })
    }
}

impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let accepted = self.accepted.map(|(ballot, outcome)| match outcome {
            Outcome::End(End { slot, cause }) => format!("{ballot}:{cause}:{slot}"),
            Outcome::Cancel => format!("{ballot}:cancel"),
        });
        let state = if self.is_frozen { "frozen" } else { "free" };
        write!(f, "{} {} {} {state}", self.segment, self.promised, optional(accepted))
    }
}

impl StoredVote {
    pub(crate) fn parse(text: &str) -> Option<StoredVote> {
        let words: Vec<&str> = text.strip_prefix("ending 1 ")?.split(' ').collect();
        let (vote, [committed]) = words.split_first_chunk()? else { return None };
        let committed = parse_optional(committed, |word| word.parse().ok())?;
        Some(StoredVote { vote: Vote::parse(*vote)?, committed })
    }
}

impl fmt::Display for StoredVote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ending 1 {} {}", self.vote, optional(self.committed))
    }
}

impl Report {
    /// Takes the words after `ending`.
    pub(crate) fn parse(words: &[&str]) -> Option<Report> {
        let (vote, [ability, load, end, complaint, ..]) = words.split_first_chunk()? else {
            return None;
        };
        Some(Report {
            vote: Vote::parse(*vote)?,
            ability: match *ability {
                "able" => Ability::Able,
                "paused" => Ability::Paused,
                _ => Ability::Unable,
            },
            is_busy: *load == "busy",
            end: parse_optional(end, |word| word.parse().ok())?,
            complaint: parse_optional(complaint, Cause::parse)?,
        })
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ability = match self.ability {
            Ability::Able => "able",
            Ability::Paused => "paused",
            Ability::Unable => "unable",
        };
        let load = if self.is_busy { "busy" } else { "idle" };
        let end = optional(self.end);
        write!(f, "ending {} {ability} {load} {end} {}", self.vote, optional(self.complaint))
    }
}
