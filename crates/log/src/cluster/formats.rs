//! Which formats a cluster writes after an upgrade.
//!
//! ```text
//!                ┌── all members run this release ──────────────┐
//!   Pending ─────┤                                              ├──► Final
//!                └── a replica holds ──► Held ── an operator ───┘
//! ```
//!
//! A format that the previous release cannot read belongs to a new
//! [protocol](crate::cluster::PROTOCOL), and is written only while
//! [`Health::protocol`](crate::Health::protocol) is at least that one. Nothing else has to know of
//! a hold.

use super::PROTOCOL;
use std::fmt;
use std::str::FromStr;

/// The last protocol that needs no finalisation: its formats are written whenever all replicas
/// report it.
const LAST_UNRECORDED: u32 = 4;
/// The first protocol whose release reads what a forced seal stores.
pub(crate) const ENDING_PROTOCOL: u32 = 5;

/// An earlier release whose formats a cluster can [hold](crate::Builder::hold_formats). It is shown
/// and parsed as its version, such as `0.1.3`.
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
}

/// Each release with its version and its protocol, the oldest first.
const RELEASES: [(Release, &str, u32); 4] = [
    (Release::V0_1_3, "0.1.3", 4),
    (Release::V0_1_4, "0.1.4", 5),
    (Release::V0_1_5, "0.1.5", 6),
    (Release::V0_1_6, "0.1.6", 7),
];

const _: () = assert!(
    RELEASES[RELEASES.len() - 1].2 + 1 >= PROTOCOL,
    "a release with a new protocol can hold the formats of the one before"
);

/// Whether the replicas of a cluster can return to an earlier release.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Formats {
    /// This replica knows of no hold, or has not heard from the others yet. Without a hold the
    /// formats become final as soon as all members and learners run this release.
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
#[error("expected a release whose formats this one can hold: {}", Release::versions())]
#[non_exhaustive]
pub struct UnknownRelease;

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
    /// Greater than [`LAST_UNRECORDED`].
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
        if protocol > LAST_UNRECORDED {
            self.finalized = self.finalized.max(Some(protocol));
            self.hold.take_if(|hold| *hold < protocol);
        }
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

    /// The latest protocol that becomes final without an operator, unless it is final already.
    pub(crate) fn next_automatic(self) -> Option<u32> {
        let limit = self.hold.map_or(PROTOCOL, |hold| hold.min(PROTOCOL));
        (limit > self.finalized.unwrap_or(LAST_UNRECORDED)).then_some(limit)
    }

    /// The protocol whose formats may be written, if `reported` is the least one of all replicas.
    pub(crate) fn writable(self, reported: u32) -> u32 {
        self.finalized.unwrap_or(reported.min(LAST_UNRECORDED))
    }

    pub(crate) fn formats(self) -> Formats {
        let held = RELEASES.into_iter().find(|(.., protocol)| Some(*protocol) == self.hold);
        match held {
            _ if self.finalized >= Some(PROTOCOL) => Formats::Final,
            Some((release, ..)) if release.needs_hold() => Formats::Held(release),
            _ => Formats::Pending,
        }
    }
}

/// The line `formats FINALIZED HOLD LEARNERS` of a heartbeat; `-` stands for none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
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
        let held = Formats::Held(Release::V0_1_3);
        for (steps, formats, writable, next) in [
            (&[][..], Formats::Pending, 4, Some(8)),
            (&["final 4"], Formats::Pending, 4, Some(8)),
            (&["hold 4"], held, 4, None),
            (&["hold 4", "hold 5"], held, 4, None),
            (&["hold 4", "final 8"], Formats::Final, 8, None),
            (&["final 8", "hold 4"], Formats::Final, 8, None),
            (&["final 5", "hold 4"], Formats::Pending, 5, Some(8)),
            (&["hold 5"], Formats::Held(Release::V0_1_4), 4, Some(5)),
            (&["hold 5", "final 5"], Formats::Held(Release::V0_1_4), 5, None),
            (&["final 6", "hold 5"], Formats::Pending, 6, Some(8)),
            (&["final 5", "hold 6"], Formats::Held(Release::V0_1_5), 5, Some(6)),
            (&["final 6", "hold 6"], Formats::Held(Release::V0_1_5), 6, None),
            (&["final 7", "hold 7"], Formats::Held(Release::V0_1_6), 7, None),
            // A member of the next release holds the formats of this one.
            (&["hold 8"], Formats::Pending, 4, Some(8)),
            (&["hold 8", "final 8"], Formats::Final, 8, None),
        ] {
            let state = state(steps);
            let found = (state.formats(), state.writable(PROTOCOL), state.next_automatic());
            assert_eq!(found, (formats, writable, next), "{steps:?}");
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

        let unknown = "0.1.2".parse::<Release>().unwrap_err();
        assert!(unknown.to_string().ends_with(": 0.1.3, 0.1.4, 0.1.5, 0.1.6"));
    }
}
