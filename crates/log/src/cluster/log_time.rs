//! The times from which the clock of the log is made, and what members tell each other of it. For
//! example, `clock 700 1767225600000` says that this time shortens no lease of the slots before 700.

use std::fmt;

const NANOS_PER_MILLI: u64 = 1_000_000;

/// A reading of the [steady clock](crate::platform::environment::System::steady_time) of this
/// machine, in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Steady(pub(crate) u64);

/// A time of the log, in nanoseconds since 1970. Batches and messages have whole milliseconds,
/// rounded down, so that no exchange of readings gains time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct LogTime(u64);

/// What the clock of a replica has shown. From then on it is a safe time for every lease that the
/// slots before `slot` have granted, however late it arrives.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reading {
    pub(crate) slot: u64,
    pub(crate) time: LogTime,
    /// That replica still waits for better readings itself.
    pub(crate) is_starting: bool,
}

/// What a data directory says about the time since its last slot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Downtime {
    /// Nothing, so that time does not count.
    Unknown,
    /// An earlier run has had this reading at that moment, or before it.
    Since { incarnation: u64, reading: Reading, at: Steady },
    /// It is from a release whose deadlines go by the wall clocks.
    ByWallClocks,
}

impl Steady {
    #[inline]
    pub(crate) fn nanos_since(self, earlier: Steady) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    pub(crate) fn millis_since(self, earlier: Steady) -> u64 {
        self.nanos_since(earlier) / NANOS_PER_MILLI
    }

    pub(crate) fn millis(self) -> u64 {
        self.0 / NANOS_PER_MILLI
    }
}

impl LogTime {
    #[inline]
    pub(crate) fn from_millis(millis: u64) -> LogTime {
        LogTime(millis.saturating_mul(NANOS_PER_MILLI))
    }

    #[inline]
    pub(crate) fn millis(self) -> u64 {
        self.0 / NANOS_PER_MILLI
    }

    #[inline]
    pub(crate) fn plus_nanos(self, nanos: u64) -> LogTime {
        LogTime(self.0.saturating_add(nanos))
    }
}

impl Reading {
    /// Reads the words of its text. A later version may add some.
    pub(crate) fn parse(words: &[&str]) -> Option<Reading> {
        let [slot, time, rest @ ..] = words else { return None };
        Some(Reading {
            slot: slot.parse().ok()?,
            time: LogTime::from_millis(time.parse().ok()?),
            is_starting: rest.first() == Some(&"starting"),
        })
    }
}

impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let starting = if self.is_starting { " starting" } else { "" };
        write!(f, "{} {}{starting}", self.slot, self.time.millis())
    }
}
