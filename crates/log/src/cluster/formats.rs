//! Which formats a cluster writes after an upgrade.
//!
//! ```text
//!             ┌── a majority runs 0.1.7 or later, without a hold ──┐
//!   Pending ──┤                                                    ├──► Final
//!             └── a replica of the cluster is final ───────────────┘
//! ```
//!
//! This release writes only the formats of [`MIN_PROTOCOL`] and later. So a replica with an older or
//! an empty directory adds nothing to the log until those are final. If it meets an [`Outdated`]
//! member before that, it exits, and the cluster of that member goes on as it was.
//!
//! A format that the previous release cannot read belongs to a new [`PROTOCOL`], and is written only
//! when that one is [finalised](FormatState::finalized). That needs all members and learners, and
//! an operator if one of them holds the previous protocol.

use super::{MIN_PROTOCOL, PROTOCOL};
use std::fmt;
use std::str::FromStr;

/// An earlier release, as the argument of [`hold_formats`](crate::Builder::hold_formats). It is
/// shown and parsed as its version, such as `0.1.7`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Release {
    /// Release 0.1.3.
    V0_1_3,
    /// Release 0.1.4.
    V0_1_4,
    /// Release 0.1.5.
    V0_1_5,
    /// Release 0.1.6.
    V0_1_6,
    /// Release 0.1.7.
    V0_1_7,
    /// Release 0.2.0.
    V0_2_0,
}

/// Each release with its version and its protocol, the oldest first.
const RELEASES: [(Release, &str, u32); 6] = [
    (Release::V0_1_3, "0.1.3", 4),
    (Release::V0_1_4, "0.1.4", 5),
    (Release::V0_1_5, "0.1.5", 6),
    (Release::V0_1_6, "0.1.6", 7),
    (Release::V0_1_7, "0.1.7", 8),
    (Release::V0_2_0, "0.2.0", 8),
];

const _: () = assert!(
    RELEASES[RELEASES.len() - 1].2 + 1 >= PROTOCOL,
    "a release with a new protocol can hold the formats of the one before"
);

/// Whether the replicas of a cluster can return to an earlier release.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Formats {
    /// This replica has not heard from enough of the others yet. Without a hold the formats then
    /// become final.
    #[default]
    Pending,
    /// The cluster writes only what this release can read, until an operator
    /// [finalises](crate::Log::finalize_formats) the formats.
    Held(Release),
    /// The cluster writes the formats of this release. No replica can return to a release with
    /// earlier formats.
    Final,
}

/// A text that names no [`Release`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("expected a release: {}", Release::versions())]
#[non_exhaustive]
pub struct UnknownRelease;

/// Why this release cannot work with another replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Outdated {
    #[error(
        "runs a release before 0.1.7; upgrade the cluster to 0.1.7 and finalise its formats first, \
         or stop all members and then start them with this release"
    )]
    Release,
    #[error(
        "holds the formats of a release before 0.1.7; finalise them first (`--finalize-formats`), \
         or stop all members and then start them with this release"
    )]
    Hold,
}

impl Release {
    fn row(self) -> (Release, &'static str, u32) {
        RELEASES.into_iter().find(|(release, ..)| *release == self).expect("each has a row")
    }

    pub(crate) fn protocol(self) -> u32 {
        self.row().2
    }

    /// Whether this release writes something that `self` cannot read.
    pub(crate) fn needs_hold(self) -> bool {
        self.protocol() < PROTOCOL
    }

    /// Whether this release can write formats that `self` reads.
    pub(crate) fn can_be_held(self) -> bool {
        self.protocol() >= MIN_PROTOCOL
    }

    fn versions() -> String {
        RELEASES.map(|(_, version, _)| version).join(", ")
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.row().1)
    }
}

impl FromStr for Release {
    type Err = UnknownRelease;
    fn from_str(text: &str) -> Result<Release, UnknownRelease> {
        let row = RELEASES.into_iter().find(|(_, version, _)| *version == text);
        row.map(|(release, ..)| release).ok_or(UnknownRelease)
    }
}

/// What a replica knows of the formats of its cluster, as protocols. Replicas store it and tell it
/// to each other. A finalisation is never undone, and only a finalisation ends a hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct FormatState {
    finalized: Option<u32>,
    /// At least `finalized`.
    hold: Option<u32>,
}

impl FormatState {
    pub(crate) fn finalized(self) -> Option<u32> {
        self.finalized
    }

    pub(crate) fn hold(self) -> Option<u32> {
        self.hold
    }

    /// No release with an earlier protocol can take part any more.
    pub(crate) fn finalize(&mut self, protocol: u32) {
        self.finalized = self.finalized.max(Some(protocol));
        self.hold.take_if(|hold| *hold < protocol);
    }

    /// Has no effect if a later protocol is final.
    pub(crate) fn hold_at(&mut self, protocol: u32) {
        if !self.excludes(protocol) {
            self.hold = Some(self.hold.map_or(protocol, |hold| hold.min(protocol)));
        }
    }

    /// Whether a release with this protocol cannot read what the cluster may have written.
    pub(crate) fn excludes(self, protocol: u32) -> bool {
        self.finalized > Some(protocol)
    }

    /// Whether the oldest formats that this release can write are final.
    #[inline]
    pub(crate) fn allows_writes(self) -> bool {
        self.finalized >= Some(MIN_PROTOCOL)
    }

    /// Whether it holds formats that this release cannot write.
    pub(crate) fn has_outdated_hold(self) -> bool {
        self.hold.is_some_and(|hold| hold < MIN_PROTOCOL)
    }

    /// The state as other replicas learn of it. A directory keeps an outdated hold for the release
    /// that has stored it, but this release does not ask for that hold.
    pub(crate) fn shared(self) -> FormatState {
        FormatState { hold: self.hold.filter(|_| !self.has_outdated_hold()), ..self }
    }

    /// The latest protocol that becomes final without an operator, unless it is final already.
    pub(crate) fn next_automatic(self) -> Option<u32> {
        let limit = self.shared().hold.map_or(PROTOCOL, |hold| hold.min(PROTOCOL));
        (Some(limit) > self.finalized).then_some(limit)
    }

    pub(crate) fn formats(self) -> Formats {
        let held =
            RELEASES.into_iter().find(|(.., protocol)| Some(*protocol) == self.shared().hold);
        match held {
            _ if self.finalized >= Some(PROTOCOL) => Formats::Final,
            Some((release, ..)) if release.needs_hold() => Formats::Held(release),
            _ => Formats::Pending,
        }
    }
}

/// The line `formats FINALIZED HOLD LEARNERS` of a heartbeat; `-` stands for none.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct FormatReport {
    pub(crate) state: FormatState,
    /// The least protocol of the sender and of the learners that call it.
    pub(crate) learners: u32,
}

impl FormatReport {
    pub(crate) fn parse(finalized: &str, hold: &str, learners: &str) -> Option<FormatReport> {
        let mut state = FormatState::default();
        if finalized != "-" {
            state.finalize(finalized.parse().ok()?);
        }
        if hold != "-" {
            state.hold_at(hold.parse().ok()?);
        }
        Some(FormatReport { state, learners: learners.parse().ok()? })
    }
}

impl fmt::Display for FormatReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("formats")?;
        for protocol in [self.state.finalized, self.state.hold] {
            match protocol {
                Some(protocol) => write!(f, " {protocol}")?,
                None => f.write_str(" -")?,
            }
        }
        write!(f, " {}", self.learners)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies steps such as `hold 4, final 5`.
    fn state(steps: &[&str]) -> FormatState {
        let mut state = FormatState::default();
        for step in steps {
            match step.split_once(' ').map(|(verb, number)| (verb, number.parse().unwrap())) {
                Some(("hold", protocol)) => state.hold_at(protocol),
                Some(("final", protocol)) => state.finalize(protocol),
                _ => panic!("{step} is no step"),
            }
        }
        state
    }

    #[test]
    fn only_a_finalisation_allows_new_formats() {
        use Formats::{Final, Pending};

        // The formats, whether the hold is outdated, and the shared hold.
        for (steps, formats, is_outdated, shared) in [
            (&[][..], Pending, false, None),
            (&["final 7"], Pending, false, None),
            (&["hold 4", "hold 5"], Pending, true, None),
            (&["final 7", "hold 7"], Pending, true, None),
            (&["final 6", "hold 5"], Pending, false, None),
            (&["hold 4", "final 8"], Final, false, None),
            (&["final 8", "hold 4"], Final, false, None),
            // A member of the next release holds the formats of this one.
            (&["hold 8"], Pending, false, Some(8)),
            (&["hold 8", "final 8"], Final, false, Some(8)),
        ] {
            let state = state(steps);
            let found = (state.formats(), state.has_outdated_hold(), state.shared().hold());
            assert_eq!(found, (formats, is_outdated, shared), "{steps:?}");

            assert_eq!(state.allows_writes(), formats == Final, "{steps:?}");
            assert_eq!(state.next_automatic(), (formats != Final).then_some(8), "{steps:?}");
        }
    }

    #[test]
    fn the_order_in_which_a_replica_hears_the_others_does_not_matter() {
        let steps = ["hold 4", "hold 5", "hold 6", "final 5", "final 6", "final 8"];
        for one in steps {
            for other in steps {
                assert_eq!(state(&[one, other]), state(&[other, one]), "{one}, {other}");
            }
        }
    }

    #[test]
    fn a_release_is_its_version() {
        assert_eq!("0.1.3".parse(), Ok(Release::V0_1_3));
        assert_eq!(Release::V0_1_3.to_string(), "0.1.3");
        assert_eq!("0.1.4".parse(), Ok(Release::V0_1_4));
        assert_eq!("0.1.5".parse(), Ok(Release::V0_1_5));
        assert_eq!("0.1.6".parse(), Ok(Release::V0_1_6));
        assert_eq!("0.1.7".parse(), Ok(Release::V0_1_7));
        assert_eq!("0.2.0".parse(), Ok(Release::V0_2_0));

        let unknown = "0.1.2".parse::<Release>().unwrap_err();
        assert!(unknown.to_string().ends_with(": 0.1.3, 0.1.4, 0.1.5, 0.1.6, 0.1.7, 0.2.0"));
    }
}
