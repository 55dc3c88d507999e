//! The rules under which a command is executed, which its proposer has stamped on it.
//!
//! ```text
//! stamp 1:  rules 8 bits │ build of SQLite 24 bits │ limit in thousands of steps 32 bits
//! ```
//!
//! Builds of SQLite need different numbers of steps for one statement, and a replica cannot ask the
//! others while it executes. So the count of the proposer's build decides. A replica with another
//! build knows the outcome only if its own count is [far](MARGIN) from the limit:
//!
//! | steps | the proposer's build | another build |
//! |---|---|---|
//! | up to limit / 8 | executes | executes |
//! | up to the limit | executes | stops |
//! | up to limit × 8 | rejects | stops |
//! | more | rejects | rejects |

use super::error::{ERROR, INTERRUPT, SqlError};

/// Work is counted in ticks. One is so many steps of SQLite's virtual machine, or the start of a
/// statement.
pub const STEPS_PER_TICK: u16 = 100;

const STEPS_PER_UNIT: u64 = 1000;
/// A lower limit would be in the range of what a cached statement saves.
const MIN_STEPS: u64 = 100_000;
const BUILD_MASK: u64 = (1 << 24) - 1;
/// The counts of two builds are assumed to differ by less than this factor.
const MARGIN: u64 = 8;
/// A count on a used connection is approximate, so it is trusted only up to this part of the limit.
const APPROXIMATE_PART: u64 = 4 * MARGIN;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Rules {
    /// Release 0.1.3 may have executed the command. It has no limit, and refuses the later pragmas.
    #[default]
    Unstamped,
    Stamped {
        max_steps: u64,
        is_own_build: bool,
        edition: Edition,
    },
}

/// The number of the rules in a stamp. A stored command keeps its outcome, so none of them changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Edition {
    /// Release 0.1.4.
    Unaudited = 1,
    /// Release 0.1.5 adds the [audit](super::audit) and the check of [defaults](super::defaults).
    Replayed = 2,
    /// The audit [observes](super::drops) the command itself, and rejects what it cannot recognise.
    Observed = 3,
    /// Release 0.1.6: `'now'` and random numbers come from the [log](super::inputs).
    Seeded = 4,
    /// A [stored date](super::stored_dates) counts only for the rows that its guards let through.
    Guarded = 5,
}

impl Edition {
    const ALL: [Edition; 5] = [
        Edition::Unaudited,
        Edition::Replayed,
        Edition::Observed,
        Edition::Seeded,
        Edition::Guarded,
    ];

    /// The same stamp with these rules.
    fn put_into(self, stamp: u64) -> u64 {
        (self as u64) << 56 | stamp & (u64::MAX >> 8)
    }
}

/// How the connection is prepared for a command. A command begins with the first setting, and is
/// executed anew when it turns out to need a later one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) enum Setting {
    /// With the statements that earlier commands have cached.
    #[default]
    Usual,
    /// As on a new connection, where all replicas count the same steps, and no virtual table has
    /// joined the transaction.
    Fresh,
    /// Also fresh, for a command that changes the schema.
    Migration,
    /// A migration without the enforcement of foreign keys.
    Rebuild,
}

/// `build` is a digest of SQLite's release and options.
pub(super) fn stamp(build: u64, max_steps: u64) -> u64 {
    let units = max_steps.max(MIN_STEPS).div_ceil(STEPS_PER_UNIT).min(u32::MAX.into());
    Edition::Guarded.put_into((build & BUILD_MASK) << 32 | units)
}

impl Rules {
    /// `own` is the stamp of this replica.
    pub(super) fn of(stamp: Option<u64>, own: u64) -> Result<Rules, SqlError> {
        let Some(stamp) = stamp else { return Ok(Rules::Unstamped) };
        let Some(edition) = Edition::ALL.into_iter().find(|it| *it as u64 == stamp >> 56) else {
            return Err(SqlError::new(ERROR, "the command needs a later release of heardof-log"));
        };

        let max_steps = (stamp & u64::from(u32::MAX)) * STEPS_PER_UNIT;
        let is_own_build = (stamp ^ own) >> 32 & BUILD_MASK == 0;
        Ok(Rules::Stamped { max_steps, is_own_build, edition })
    }

    pub(super) fn is_audited(self) -> bool {
        self.includes(Edition::Replayed)
    }

    pub(super) fn is_observed(self) -> bool {
        self.includes(Edition::Observed)
    }

    pub(super) fn is_seeded(self) -> bool {
        self.includes(Edition::Seeded)
    }

    pub(super) fn respects_guards(self) -> bool {
        self.includes(Edition::Guarded)
    }

    fn includes(self, first: Edition) -> bool {
        matches!(self, Rules::Stamped { edition, .. } if edition >= first)
    }

    pub(super) fn is_stamped(self) -> bool {
        self != Rules::Unstamped
    }

    /// After more ticks than these, an execution is interrupted.
    pub(super) fn max_ticks(self, setting: Setting) -> u64 {
        let Rules::Stamped { max_steps, is_own_build, .. } = self else { return u64::MAX };
        let limit = max_steps / u64::from(STEPS_PER_TICK);
        match setting {
            Setting::Usual => limit / APPROXIMATE_PART,
            _ if is_own_build => limit,
            _ => limit * MARGIN,
        }
    }

    /// The rejection of a command that has passed [`max_ticks`](Rules::max_ticks).
    pub(super) fn excess(self) -> SqlError {
        let Rules::Stamped { max_steps, .. } = self else { unreachable!("there is no limit") };
        let message = format!("the command needs more than {max_steps} steps (Tables::MAX_STEPS)");
        SqlError::new(INTERRUPT, message)
    }

    /// Fails if the proposer's build may have interrupted a command that has ended here.
    pub(super) fn check_agreement(self, ticks: u64) -> Result<(), SqlError> {
        let steps = ticks.saturating_mul(STEPS_PER_TICK.into());
        match self {
            Rules::Stamped { max_steps, is_own_build: false, .. } if steps > max_steps / MARGIN => {
                let message = format!(
                    "a command takes {steps} steps, near its limit of {max_steps}, and another \
                     build of SQLite has proposed it. Only that build knows its outcome: start \
                     this replica with the proposer's program, or replace it"
                );
                Err(SqlError::new(INTERRUPT, message))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a command of so many ticks is executed; `None` if the replica stops.
    fn outcome(build: u64, ticks: u64) -> Option<bool> {
        let rules = Rules::of(Some(stamp(1, 1_000_000)), stamp(build, 5_000_000)).unwrap();
        if ticks > rules.max_ticks(Setting::Fresh) {
            return Some(false);
        }
        rules.check_agreement(ticks).ok().map(|()| true)
    }

    #[test]
    fn builds_within_the_margin_never_reach_different_outcomes() {
        for ticks in 0..700_000_u64 {
            let expected = outcome(1, ticks);
            assert_eq!(expected, Some(ticks <= 10_000));
            for other in [ticks.div_ceil(MARGIN), ticks, ticks * MARGIN] {
                assert!([None, expected].contains(&outcome(2, other)), "{ticks}, {other}");
            }
        }
        assert_eq!([1250, 80_001].map(|ticks| outcome(2, ticks)), [Some(true), Some(false)]);
    }

    #[test]
    fn a_limit_is_kept_in_its_range_and_later_rules_are_refused() {
        for (limit, max_steps) in [(0, MIN_STEPS), (u64::MAX, 4_294_967_295_000)] {
            let own = stamp(u64::MAX, limit);
            for edition in Edition::ALL {
                let expected = Rules::Stamped { max_steps, is_own_build: true, edition };
                assert_eq!(Rules::of(Some(edition.put_into(own)), own), Ok(expected));
            }
        }
        Rules::of(Some(6 << 56), 0).unwrap_err();
    }
}
