//! Limits on time, memory and the size of enumerations.
//!
//! The checker reads no clock and does not measure memory. Its caller does, and raises an
//! [`Interrupt`]. Every loop whose length depends on the algorithm polls it. A list is counted
//! before it is built.
//!
//! Example: with `Input = Set<Pid>`, five processes have 32^5 input vectors. The count exceeds
//! [`MAX_CONFIGURATIONS`], so n = 5 is refused before the first vector exists.

use crate::error::CheckError;
use crate::work::{FRAGMENT, Meter, POLL, with_excess};
use heardof_core::datum::{Bounds, EnumerationError};
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Sort};
use std::fmt;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// The most requests that a process may choose from: with none, and two coins, they fit into a set
/// of 64.
pub(crate) const MOST_REQUESTS: usize = 31;

/// The most processes: see [`MAX_N`](crate::options::MAX_N).
pub(crate) const MAX_PROCESSES: usize = 12;

/// The most values of one sort that are enumerated: inputs, parameters or local states.
pub const MAX_VALUES: usize = 1 << 18;

/// The most initial configurations for one number of processes and one value of the parameters.
pub const MAX_CONFIGURATIONS: usize = 1 << 20;

/// The most phases that can be requested.
pub const MAX_PHASES: usize = 10_000;

/// The most successors of one state, and the most mailboxes that forged messages can make of one
/// heard-of set.
pub const MAX_SUCCESSORS: usize = 1 << 24;

/// A resource that has run out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Limit {
    /// Wall-clock time.
    Time,
    /// Memory of the process.
    Memory,
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Limit::Time => "time limit",
            Limit::Memory => "memory limit",
        })
    }
}

/// Stops a running check from another thread. The check returns the results that are complete.
#[derive(Debug, Default)]
pub struct Interrupt {
    limit: OnceLock<Limit>,
    #[cfg(target_family = "wasm")]
    watchdog: Option<fn() -> Option<Limit>>,
}

impl Interrupt {
    /// An interrupt that has not been raised.
    pub const fn new() -> Interrupt {
        Interrupt {
            limit: OnceLock::new(),
            #[cfg(target_family = "wasm")]
            watchdog: None,
        }
    }
    /// An interrupt for a target without threads: every poll calls `watchdog`, which may raise it.
    #[cfg(target_family = "wasm")]
    pub const fn polling(watchdog: fn() -> Option<Limit>) -> Interrupt {
        Interrupt { limit: OnceLock::new(), watchdog: Some(watchdog) }
    }
    /// Stops the check. The first limit that is raised is the one reported.
    pub fn raise(&self, limit: Limit) {
        self.limit.get_or_init(|| limit);
    }
    /// The limit that was reached, if any.
    pub fn raised(&self) -> Option<Limit> {
        #[cfg(target_family = "wasm")]
        if let Some(limit) = self.watchdog.and_then(|watchdog| watchdog()) {
            self.raise(limit);
        }
        self.limit.get().copied()
    }
}

/// The signals that stop one computation. Once one is set it stays set, and the computation may
/// return anything: its caller polls again and discards the result.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Signals<'a> {
    pub(crate) interrupt: Option<&'a Interrupt>,
    /// Set when a search needs the result no more.
    pub(crate) late: Option<&'a AtomicBool>,
    /// The work that a search allows. Every poll counts as work, so a loop must poll about once per
    /// step of constant cost.
    pub(crate) meter: Option<&'a Meter>,
}

impl Signals<'_> {
    #[inline]
    pub(crate) fn limit(self) -> Option<Limit> {
        let late = self.late.is_some_and(|late| late.load(Ordering::Relaxed))
            || self.meter.is_some_and(|meter| meter.spend(POLL));
        self.interrupt.and_then(Interrupt::raised).or(late.then_some(Limit::Time))
    }
    #[inline]
    pub(crate) fn stopped(self) -> bool {
        self.limit().is_some()
    }
    /// Counts work towards the budget of a search, if there is one.
    #[inline]
    pub(crate) fn spend(self, work: u64) {
        if let Some(meter) = self.meter {
            meter.spend(work);
        }
    }
    /// Evaluates a part of a formula, and counts that as work.
    pub(crate) fn fragment<T>(self, evaluate: impl FnOnce() -> T) -> T {
        let (result, excess) = with_excess(evaluate);
        self.spend(FRAGMENT + excess);
        result
    }
    /// Unwinds a step that is being computed.
    pub(crate) fn poll(self) -> Result<(), Stuck> {
        self.limit().map_or(Ok(()), |limit| Err(Stuck::Panic(format!("the {limit} was reached"))))
    }
}

/// Why a check ended before it had covered the requested sizes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Cause {
    /// An [`Interrupt`] was raised.
    Limit(Limit),
    /// The size needs more successors than [`Options::limit_asked`](crate::Options::limit_asked),
    /// or more than the budget of a search.
    Budget,
    /// An enumeration is too large: a [`CheckError::TooLarge`].
    TooLarge(CheckError),
}

/// The first requested size that a check did not finish.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Incomplete {
    /// The number of processes.
    pub n: usize,
    /// Why it was not finished.
    pub cause: Cause,
}

impl fmt::Display for Incomplete {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.cause {
            Cause::Limit(limit) => write!(f, "the {limit} was reached at n = {}", self.n),
            Cause::Budget => write!(f, "the budget was spent at n = {}", self.n),
            Cause::TooLarge(error) => error.fmt(f),
        }
    }
}

/// Every value of `sort`, which has this role in the algorithm, such as "inputs".
pub(crate) fn values(
    role: &str,
    sort: &Sort,
    bounds: &Bounds,
    limit: usize,
) -> Result<Vec<Datum>, CheckError> {
    sort.try_enumerate(bounds, limit).map_err(|error| match error {
        EnumerationError::TooMany { count } => CheckError::TooLarge {
            what: format!("{role} with n = {}", bounds.n),
            size: excess(count, &format!("values of {sort}"), limit),
            advice: fewer_values(sort, bounds, limit),
        },
        other => CheckError::Unsupported { what: format!("{role} of sort {sort}: {other}") },
    })
}

/// How to get at most `limit` values of `sort`. It names only flags that lower their number.
fn fewer_values(sort: &Sort, bounds: &Bounds, limit: usize) -> String {
    let least = Bounds { n: 1, values: 1, phases: 1, nat: 1 };
    let lowered = [
        ("-n", Bounds { n: 1, nat: 1, ..bounds.clone() }),
        ("--values", Bounds { values: 1, ..bounds.clone() }),
        ("--phases", Bounds { phases: 1, ..bounds.clone() }),
    ];
    // A count saturates, so a flag is also tried against the least bounds.
    let raised = [
        Bounds { n: bounds.n, nat: bounds.nat, ..least.clone() },
        Bounds { values: bounds.values, ..least.clone() },
        Bounds { phases: bounds.phases, ..least.clone() },
    ];
    let helps = |((_, lowered), raised): &((&str, Bounds), Bounds)| {
        sort.count(lowered) < sort.count(bounds) || sort.count(&least) < sort.count(raised)
    };
    let flags: Vec<&str> =
        lowered.into_iter().zip(raised).filter(helps).map(|((flag, _), _)| flag).collect();

    match flags.split_last().filter(|_| sort.count(&least) <= limit as u128) {
        None => "use a smaller type".into(),
        Some((only, [])) => format!("lower {only}"),
        Some((last, others)) => format!("lower {} or {last}", others.join(", ")),
    }
}

/// The error for a list of `count` items that exceeds `limit`.
pub(crate) fn too_many(what: String, count: u128, items: &str, limit: usize) -> CheckError {
    let advice = "lower -n, --values or --phases".into();
    CheckError::TooLarge { what, size: excess(count, items, limit), advice }
}

/// A count of `u128::MAX` has saturated.
fn excess(count: u128, items: &str, limit: usize) -> String {
    let count = if count == u128::MAX { "more than 2^127".into() } else { count.to_string() };
    format!("{count} {items}, and at most {limit} are enumerated")
}

/// The number of multisets of `size` elements from `kinds` kinds. It saturates at `u128::MAX`.
pub(crate) fn multisets(kinds: usize, size: usize) -> u128 {
    let step = |count: u128, k: u128| Some(count.checked_mul(kinds as u128 + k)? / (k + 1));
    (0..size as u128).try_fold(1, step).unwrap_or(u128::MAX)
}
