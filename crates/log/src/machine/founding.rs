//! How replicas compare the states with which they would begin the log. For example, the heartbeat
//! line `founding confirmed 0:7` says that the cluster has begun with a state of that digest.

use crate::events::Event;
use std::fmt;

/// The digest of an initial state. Only those with the same [layout](crate::DiskState::layout) are
/// comparable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct InitialDigest {
    layout: u64,
    value: u64,
}

/// The initial state of a replica. Its digest is `None` if it cannot be compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FoundingReport {
    digest: Option<InitialDigest>,
    confirmation: Confirmation,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Confirmation {
    /// It is only what the program passes.
    Proposed,
    /// The cluster has begun with it.
    Confirmed,
}

impl InitialDigest {
    pub(crate) fn new(layout: u64, value: u64) -> InitialDigest {
        InitialDigest { layout, value }
    }
}

impl FoundingReport {
    pub(crate) fn proposed(digest: Option<InitialDigest>) -> FoundingReport {
        FoundingReport { digest, confirmation: Confirmation::Proposed }
    }

    pub(crate) fn confirmed(self) -> FoundingReport {
        FoundingReport { confirmation: Confirmation::Confirmed, ..self }
    }

    pub(crate) fn is_confirmed(self) -> bool {
        self.confirmation == Confirmation::Confirmed
    }

    /// Whether the two states are certainly the same.
    pub(crate) fn matches(self, other: FoundingReport) -> bool {
        self.digest.is_some() && self.digest == other.digest
    }

    /// Whether they certainly differ.
    pub(crate) fn contradicts(self, other: FoundingReport) -> bool {
        let both = self.digest.zip(other.digest);
        both.is_some_and(|(one, other)| one.layout == other.layout && one.value != other.value)
    }

    /// Takes the words after `founding`.
    pub(crate) fn parse(confirmation: &str, digest: &str) -> Option<FoundingReport> {
        let digest = match digest.split_once(':') {
            Some((layout, value)) => {
                Some(InitialDigest::new(layout.parse().ok()?, value.parse().ok()?))
            }
            None => None,
        };
        let report = FoundingReport::proposed(digest);
        Some(if confirmation == "confirmed" { report.confirmed() } else { report })
    }
}

impl fmt::Display for FoundingReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let confirmation = if self.is_confirmed() { "confirmed" } else { "proposed" };
        match self.digest {
            Some(InitialDigest { layout, value }) => {
                write!(f, "founding {confirmation} {layout}:{value}")
            }
            None => write!(f, "founding {confirmation} -"),
        }
    }
}

pub(crate) fn ignored_initial_state() -> Event {
    let why = "the cluster has begun with another initial state or `SCHEMA`, and keeps that; \
               change its state with a command";
    Event::warn("initial_state_ignored").with("why", why)
}
