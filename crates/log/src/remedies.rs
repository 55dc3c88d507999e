//! What an operator can allow in an emergency, through the [`Builder`](crate::Builder) or without a
//! compiler:
//!
//! ```text
//!   HEARDOF_ASSUME_UNANSWERED=49154,53250                the indices of commands
//!   HEARDOF_ACCEPT_CHANGED_RESULTS=00c0ffee00c0ffee      the id of a program
//! ```
//!
//! Each value names what the error has named. So a variable that is forgotten does not apply to a later
//! command or program.

use crate::events::{Event, EventSink};
use crate::program_id::ProgramId;
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

pub(crate) const ASSUME_UNANSWERED: &str = "HEARDOF_ASSUME_UNANSWERED";
pub(crate) const ACCEPT_CHANGED_RESULTS: &str = "HEARDOF_ACCEPT_CHANGED_RESULTS";

#[derive(Clone, Default)]
pub(crate) struct Remedies {
    /// The indices of commands that may be left out although a run may have answered them.
    pub(crate) unanswered: BTreeSet<u64>,
    /// This program may replay commands of another one, if no member has that one's state.
    pub(crate) accepts_changed_results: bool,
}

/// The commands that follow the last state of the reference program that a replica has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Gap {
    /// It was the reference for the first of them.
    pub(crate) program: ProgramId,
    pub(crate) own: ProgramId,
    pub(crate) commands: u64,
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Gap { program, own, commands } = self;
        write!(
            f,
            "the program {program} may have answered {commands} commands after the last state \
             that this replica has of it, and no member that answers has a later one. Start a \
             member with that program once more; it stores its state when it is idle or closed. \
             Or start all members with {ACCEPT_CHANGED_RESULTS}={own}: this program then \
             executes those commands, and their results may change"
        )
    }
}

impl Remedies {
    /// Adds those of the environment, for a replica with this program.
    pub(crate) fn with_environment(mut self, program: ProgramId, events: &EventSink) -> Remedies {
        self.unanswered.extend(read::<u64>(ASSUME_UNANSWERED, "indices", events));
        let accepted = read::<ProgramId>(ACCEPT_CHANGED_RESULTS, "ids of programs", events);
        self.accepts_changed_results |= accepted.contains(&program);
        self
    }
}

fn read<T: FromStr>(name: &str, expected: &str, events: &EventSink) -> Vec<T> {
    let value = std::env::var_os(name).unwrap_or_default();
    let value = value.to_string_lossy();

    parse(&value).unwrap_or_else(|| {
        let why = format!("expected {expected} with commas between them, found {value:?}");
        events.emit(&Event::warn("remedy_ignored").with("variable", name).with("why", why));
        vec![]
    })
}

fn parse<T: FromStr>(list: &str) -> Option<Vec<T>> {
    let words = list.split(',').map(str::trim).filter(|word| !word.is_empty());
    words.map(|word| word.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_taken_whole_or_not_at_all() {
        assert_eq!(parse::<u64>(""), Some(vec![]));
        assert_eq!(parse::<u64>("7, 9\r"), Some(vec![7, 9]));
        assert_eq!(parse::<u64>("7 9"), None);
        assert_eq!(parse::<ProgramId>("00ff"), Some(vec![ProgramId(255)]));
        assert_eq!(parse::<ProgramId>("true"), None);
    }
}
