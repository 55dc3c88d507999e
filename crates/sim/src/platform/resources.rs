//! Lasting limits of disks, links and processors, and what a service may need under them.
//!
//! For example, if all links carry 1 MB/s, a command of 900 KB may take some seconds, and may cross
//! each link a few times. The allowances follow from the conditions alone, not from a time-out of
//! the service.

use super::{MS, Random};

pub(super) const SECOND: u64 = 1000 * MS;

/// A typical command takes at most this many [steps](Conditions::step),
pub(super) const MEDIAN_STEPS: u64 = 10;
/// and one that meets an election or a change of the conditions at most this many.
pub(super) const LONGEST_STEPS: u64 = 40;
/// How often the bytes of a command may be transferred one after the other.
const TRANSFERS: u64 = 10;
/// A service may have only a megabyte in flight, and take five steps to commit it.
const BYTES_PER_STEP: u64 = 200_000;
/// How often each member may receive, and may write, the bytes of a command.
pub(super) const COPIES: u64 = 6;
/// What each pair of members may send, and each member may write, besides the commands.
pub(super) const BYTES_PER_COMMAND: u64 = 16_000;
pub(super) const BYTES_PER_SECOND: u64 = 16_000;
/// A member may be expected to be busy with a long command for so many nanoseconds a byte.
const BUSY_TIME_PER_BYTE: u64 = 200;
/// Timers make a step take this long even on a fast machine.
const SHORTEST_STEP: u64 = 20 * MS;

/// The resources of one member. Times are nanoseconds. The default limits nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Limits {
    /// How long each sync takes.
    pub sync: u64,
    /// How long the application needs for a command.
    pub apply: u64,
    /// The round trip of its links.
    pub round_trip: u64,
    /// How long one byte occupies each of its links.
    pub byte_time: u64,
}

impl Limits {
    /// The stricter of each limit, as on the link between two members.
    pub fn combined(self, other: Limits) -> Limits {
        Limits {
            sync: self.sync.max(other.sync),
            apply: self.apply.max(other.apply),
            round_trip: self.round_trip.max(other.round_trip),
            byte_time: self.byte_time.max(other.byte_time),
        }
    }
}

/// The conditions of one run.
#[derive(Clone, Debug)]
pub struct Conditions {
    /// By member.
    pub limits: Vec<Limits>,
    /// The length of the longest command.
    pub command_bytes: u64,
}

/// What a service has needed for some commands.
#[derive(Clone, Debug, Default)]
pub struct Usage {
    /// For each command, the time until its answer.
    pub latencies: Vec<u64>,
    /// The length of all commands together.
    pub command_bytes: u64,
    /// The length of those that were open at once.
    pub open_bytes: u64,
    /// The time for all of them.
    pub duration: u64,
    /// The bytes that all members have sent.
    pub sent_bytes: u64,
    /// The bytes that all members have written to their disks.
    pub written_bytes: u64,
}

/// A number between two bounds. Each order of magnitude is as likely as any other, and the upper
/// bound itself comes often.
pub(super) fn magnitude(random: &mut Random, least: u64, most: u64) -> u64 {
    let doublings = u64::from((most / least).ilog2()) + 2;
    let lower = least << random.below(doublings);
    (lower + random.below(lower)).min(most)
}

impl Conditions {
    /// Draws the conditions of `n` members, whose commands may have up to `max_command` bytes.
    pub fn draw(random: &mut Random, n: usize, max_command: u64) -> Conditions {
        let mut limits = vec![Limits::default(); n];
        while limits.iter().all(|limits| *limits == Limits::default()) {
            let kinds = [
                Limits { sync: magnitude(random, 10 * MS, 2 * SECOND), ..Limits::default() },
                Limits { apply: magnitude(random, MS, 500 * MS), ..Limits::default() },
                Limits { round_trip: magnitude(random, 10 * MS, 400 * MS), ..Limits::default() },
                Limits { byte_time: magnitude(random, 100, 10_000), ..Limits::default() },
            ];
            for kind in kinds {
                let one = random.below(n as u64) as usize;
                let limited = match random.below(6) {
                    0 | 1 => 0..n,
                    2 => one..one + 1,
                    _ => 0..0,
                };
                limits[limited].iter_mut().for_each(|limits| *limits = limits.combined(kind));
            }
        }

        // The work of a run grows with the bytes, so the longest commands are rare.
        let longest = if random.one_in(40) { max_command } else { max_command.min(1_000_000) };
        Conditions { limits, command_bytes: magnitude(random, 1000, longest) }
    }

    fn strictest(&self) -> Limits {
        self.limits.iter().copied().fold(Limits::default(), Limits::combined)
    }

    /// The time in which a member gets an answer from another that has to sync first. Each member
    /// may have a command to apply meanwhile.
    pub fn step(&self) -> u64 {
        let Limits { sync, apply, round_trip, .. } = self.strictest();
        SHORTEST_STEP + round_trip + 2 * sync + self.limits.len() as u64 * apply
    }

    /// How long a service may still expect these conditions after they have ended.
    pub fn aftermath(&self) -> u64 {
        2 * self.step()
            + self.transfer_time(self.command_bytes).min(6 * SECOND)
            + self.command_bytes * BUSY_TIME_PER_BYTE
    }

    /// How long any command may take while so many bytes of commands are open.
    pub fn longest_latency(&self, open_bytes: u64) -> u64 {
        LONGEST_STEPS * self.step() + self.transfer_time(open_bytes)
    }

    fn transfer_time(&self, bytes: u64) -> u64 {
        TRANSFERS * (bytes + BYTES_PER_COMMAND) * self.strictest().byte_time
            + bytes / BYTES_PER_STEP * self.step()
    }

    /// Compares a usage with what these conditions allow.
    ///
    /// # Panics
    /// If the service has needed more.
    pub fn judge(&self, usage: &Usage) {
        let mut latencies = usage.latencies.clone();
        latencies.sort_unstable();
        let longest = *latencies.last().expect("a run has commands");
        let median = latencies[(latencies.len() - 1) / 2];
        let typical = MEDIAN_STEPS * self.step() + self.transfer_time(usage.open_bytes);

        let n = self.limits.len() as u64;
        let copies = COPIES * usage.command_bytes;
        let overhead = BYTES_PER_COMMAND * latencies.len() as u64
            + BYTES_PER_SECOND * usage.duration.div_ceil(SECOND);

        for (what, used, allowed) in [
            ("bytes sent", usage.sent_bytes, n * copies + n * n * overhead),
            ("bytes written", usage.written_bytes, n * (copies + overhead)),
            ("ms for a typical command", median / MS, typical / MS),
            ("ms for a command", longest / MS, self.longest_latency(usage.open_bytes) / MS),
        ] {
            assert!(used <= allowed, "{used} {what}, but {allowed} are enough under {self:?}");
        }
    }
}
