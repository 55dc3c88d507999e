//! The [version](crate::State::VERSION) as which this program proposes its commands. For example, a
//! program of version 2 proposes as 1 until all replicas report that they understand 2.
//!
//! A version that the log already has is always safe: no replica gets past it with an earlier program.

use super::error::Error;
use crate::injected_bug::{Bug, injected};
use crate::progress::VersionSurvey;

/// The default of `VERSION`.
const FIRST: u16 = 1;

pub(crate) struct ProposedVersion {
    /// That of the program.
    newest: u16,
    choice: Choice,
    /// What all replicas understood when they last all answered.
    last_agreed: u16,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Choice {
    /// No survey can change it.
    Fixed(u16),
    /// The replica may not know the log yet, so commands wait.
    Unknown,
    /// A silent member may allow a later one.
    Cautious(u16),
    Agreed(u16),
}

impl ProposedVersion {
    pub(crate) fn new(newest: u16, propose_as: Option<u16>) -> ProposedVersion {
        let choice = match propose_as {
            Some(version) => Choice::Fixed(version.min(newest)),
            None if newest <= FIRST || injected(Bug::NewestVersionProposed) => {
                Choice::Fixed(newest)
            }
            None => Choice::Unknown,
        };
        ProposedVersion { newest, choice, last_agreed: FIRST }
    }

    /// A replica that `is_ready` has heard a majority, and always has a version.
    #[inline]
    pub(crate) fn follow(&mut self, survey: VersionSurvey, is_ready: bool) {
        let VersionSurvey { used, understood, is_complete } = survey;
        self.choice = match self.choice {
            Choice::Fixed(_) => return,
            _ if used >= self.newest => Choice::Fixed(self.newest),
            _ if is_complete => {
                self.last_agreed = understood;
                Choice::Agreed(used.max(understood))
            }
            _ if !is_ready => Choice::Unknown,
            _ if understood <= used => Choice::Agreed(used),
            // The log has no command that shows with which version the cluster has begun.
            _ if used == 0 => Choice::Cautious(self.last_agreed.min(understood)),
            _ => Choice::Cautious(used),
        };
    }

    #[inline]
    pub(crate) fn current(&self) -> Option<u16> {
        match self.choice {
            Choice::Fixed(it) | Choice::Cautious(it) | Choice::Agreed(it) => Some(it),
            Choice::Unknown => None,
        }
    }

    /// Whether no survey can change it any more.
    #[inline]
    pub(crate) fn is_fixed(&self) -> bool {
        matches!(self.choice, Choice::Fixed(_))
    }

    /// Whether waiting for silent members would change nothing.
    #[inline]
    pub(crate) fn is_settled(&self) -> bool {
        matches!(self.choice, Choice::Fixed(_) | Choice::Agreed(_))
    }

    /// For a command that requires a later version than the current one.
    #[cold]
    pub(crate) fn refusal(&self, required: u16) -> Error {
        let needs = format!("the command needs version {required}");
        let cause = match self.choice {
            _ if required > self.newest => {
                return Error::Refused(format!("{needs}, but `VERSION` is {}", self.newest).into());
            }
            Choice::Fixed(version) => format!("`Config::propose_as` is {version}"),
            Choice::Agreed(version) => format!("a replica understands only {version}"),
            Choice::Cautious(_) | Choice::Unknown => {
                "a member that does not answer may not understand it".into()
            }
        };
        Error::refused_for_now(format!("{needs}, but {cause}"))
    }
}

#[cfg(test)]
mod tests {
    use super::Choice::{Agreed, Cautious, Fixed, Unknown};
    use super::*;

    #[test]
    fn a_new_version_needs_all_members_and_a_used_one_stays() {
        // The life of a program of version 4: used, understood, all answer, ready; its choice.
        let mut version = ProposedVersion::new(4, None);
        let mut pinned = ProposedVersion::new(4, Some(2));
        for step @ (used, understood, is_complete, is_ready, expected) in [
            (0, 4, false, false, Unknown),
            (0, 4, false, true, Cautious(1)),
            (0, 2, true, false, Agreed(2)),
            (0, 4, false, true, Cautious(2)),
            (2, 2, false, true, Agreed(2)),
            (2, 4, true, true, Agreed(4)),
            (2, 4, false, true, Cautious(2)),
            (2, 4, false, false, Unknown),
            (3, 2, true, true, Agreed(3)),
            (5, 2, false, false, Fixed(4)),
            (0, 0, false, false, Fixed(4)),
        ] {
            let survey = VersionSurvey { used, understood, is_complete };
            version.follow(survey, is_ready);
            pinned.follow(survey, is_ready);
            assert_eq!((version.choice, pinned.choice), (expected, Fixed(2)), "{step:?}");
        }
        assert_eq!([4, 5].map(|required| pinned.refusal(required).is_transient()), [true, false]);
    }
}
