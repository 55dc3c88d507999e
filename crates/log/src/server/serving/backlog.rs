//! Keeps the log for replicas that take the state of this one, until they have caught up.
//!
//! ```text
//!   slots  ··· │ in the spool │ in memory │
//!         frozen state                 applied
//! ```
//!
//! The [spool](super::spool) is bounded, and a receiver may be slower than the writers. In both
//! cases the backlog asks for a *pace*, which each replica enforces with its [brake](super::brake).

use super::spool::Spool;
use crate::machine::InnerMachine;
use crate::platform::environment::Environment;
use crate::replica::{Block, Replica, WINDOW};
use crate::server::transfer::STALL_TIMEOUT;
use heardof_net::ClientId;
use std::collections::BTreeMap;
use std::io;
use std::num::NonZeroU64;
use std::sync::Arc;

const SECOND: u64 = 1_000_000_000;
/// How long a receiver may take to connect again, in nanoseconds.
pub(super) const RECONNECT_TIMEOUT: u64 = 10 * SECOND;
/// No writer waits for a receiver that has been silent for longer, in nanoseconds.
const PACED_SILENCE: u64 = 10 * SECOND;
/// A receiver is silent while it installs the state. It gets a second more for so many bytes.
const INSTALLED_PER_SECOND: u64 = 4 << 20;
/// A spool on disk may have so many bytes, and this multiple of the state that was sent.
const DISK_BYTES: u64 = 2 << 30;
const DISK_BYTES_PER_STATE_BYTE: u64 = 2;
/// A spool in memory may have so many bytes, and those of the state that was sent.
const MEMORY_BYTES: u64 = 128 << 20;
/// A spool that is half full asks for the pace at which its rest would last so many seconds.
const RESERVE_SECONDS: u64 = 30;
/// The speed of a receiver is compared with that of the writers over so many nanoseconds.
const COMPARISON_TIME: u64 = 20 * SECOND;
/// No pace is lower, in bytes per second.
const MIN_PACE: u64 = 64 << 10;

#[derive(Default)]
pub(crate) struct Backlog {
    receivers: BTreeMap<ClientId, Receiver>,
    spool: Spool,
    /// The most bytes of the state that a receiver has got.
    state_bytes: u64,
    /// The memory alone has not sufficed for these receivers.
    has_spilled: bool,
    /// How often the disk had been full when the spool was last empty.
    full_disks: u64,
    /// How long the spool may be without taking the space of the journals, if that is known.
    disk_limit: Option<u64>,
    /// When the present comparison of speeds began, and the bytes of the log then.
    comparison: Option<(u64, u64)>,
}

struct Receiver {
    /// The first slot that it needs.
    slot: u64,
    expires_at: u64,
    kind: Kind,
    /// Only while it catches up with the log.
    speed: Option<Speed>,
    /// The bytes of the state and of the log that it was sent in the present comparison.
    delivered: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Member,
    /// It may fall behind again while it stores the state, so it counts until it is added.
    Joiner,
    /// It will not vote, or is gone. No writer waits for it.
    Bystander,
}

/// How fast a receiver takes the log.
struct Speed {
    since: u64,
    bytes: u64,
    /// In bytes per second, before `since`.
    measured: Option<u64>,
}

/// Why the receivers have to begin again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Loss {
    #[error("the writes during the transfer exceed {0} bytes, the limit or the spare disk space")]
    Overflow(u64),
    #[error("the writes during the transfer cannot be stored: {0}")]
    Disk(#[from] io::Error),
}

impl Backlog {
    pub(crate) fn new(spool: Spool) -> Backlog {
        Backlog { spool, ..Backlog::default() }
    }

    #[inline]
    pub(crate) fn is_needed(&self) -> bool {
        !self.receivers.is_empty()
    }

    /// A receiver has been sent so many bytes of the state before `slot`.
    pub(crate) fn note_transfer(&mut self, to: ClientId, slot: u64, sent: u64, now: u64) {
        self.state_bytes = self.state_bytes.max(sent);
        let new = Receiver { slot, expires_at: 0, kind: Kind::Member, speed: None, delivered: 0 };
        let receiver = self.receivers.entry(to).or_insert(new);
        receiver.slot = slot;
        receiver.speed = None;
        self.note_request(to, now);
    }

    /// A receiver is still taking the state.
    pub(crate) fn note_request(&mut self, to: ClientId, now: u64) {
        let installation = (self.state_bytes / INSTALLED_PER_SECOND).saturating_mul(SECOND);
        let expires_at = (now + STALL_TIMEOUT).saturating_add(installation);
        self.receivers.entry(to).and_modify(|receiver| receiver.expires_at = expires_at);
    }

    pub(crate) fn note_delivery(&mut self, to: ClientId, bytes: usize) {
        self.receivers.entry(to).and_modify(|receiver| receiver.delivered += bytes as u64);
    }

    /// So many more bytes fit on the disk, besides what the journals and snapshots may need.
    pub(crate) fn set_spare_bytes(&mut self, spare: Option<i64>) {
        self.disk_limit = spare.map(|spare| self.spool.bytes().saturating_add_signed(spare));
    }

    /// At the end of a comparison: the bytes per second of the slowest receiver that has advanced
    /// and still lags, and those of the log.
    pub(crate) fn take_speeds(&mut self, log_bytes: u64, now: u64) -> Option<(u64, u64)> {
        let (since, earlier) = *self.comparison.get_or_insert((now, log_bytes));
        if now - since < COMPARISON_TIME {
            return None;
        }

        self.comparison = Some((now, log_bytes));
        let delivered = self.receivers.values_mut().map(|it| std::mem::take(&mut it.delivered));
        let slowest = delivered.filter(|bytes| *bytes > 0).min()?;
        let per_second = |bytes: u64| bytes / ((now - since) / SECOND);
        Some((per_second(slowest), per_second(log_bytes.saturating_sub(earlier))))
    }

    /// A replica has been sent so many bytes of the log from `slot` on.
    pub(crate) fn note_served(&mut self, to: ClientId, slot: u64, bytes: usize, now: u64) {
        // A receiver may have a new connection.
        let is_continued = self.receivers.values().any(|receiver| receiver.slot == slot);
        if !self.receivers.contains_key(&to) && !self.contains(slot) && !is_continued {
            return;
        }

        let new = Receiver { slot, expires_at: 0, kind: Kind::Member, speed: None, delivered: 0 };
        let receiver = self.receivers.entry(to).or_insert(new);
        receiver.slot = slot;
        receiver.delivered += bytes as u64;
        receiver.expires_at = now + STALL_TIMEOUT;

        let speed = receiver.speed.get_or_insert(Speed { since: now, bytes: 0, measured: None });
        if now >= speed.since + SECOND {
            let measured = Some(speed.bytes.saturating_mul(SECOND) / (now - speed.since));
            *speed = Speed { since: now, bytes: 0, measured };
        }
        speed.bytes += bytes as u64;
    }

    pub(crate) fn note_kind(&mut self, client: ClientId, kind: Kind) {
        self.receivers.entry(client).and_modify(|receiver| receiver.kind = kind);
    }

    pub(crate) fn is_gone(&mut self, client: ClientId, now: u64) {
        self.receivers.entry(client).and_modify(|receiver| {
            receiver.expires_at = now + RECONNECT_TIMEOUT;
            receiver.kind = Kind::Bystander;
        });
    }

    pub(crate) fn contains(&self, slot: u64) -> bool {
        self.spool.slots().is_some_and(|slots| slots.contains(&slot))
    }

    /// The block with this slot, and the position in it.
    pub(crate) fn read(&mut self, env: &Environment, slot: u64) -> Option<(Arc<Block>, usize)> {
        let found = self.spool.read(slot);
        if found.is_none() && self.contains(slot) {
            self.spool.drop_before(env, u64::MAX);
        }
        found
    }

    /// As [`Replica::history_before`], so that a receiver compares its log before it takes slots.
    pub(crate) fn history_before(&self, slot: u64) -> Option<NonZeroU64> {
        let (block, position) = self.spool.peek(slot)?;
        block.history_before(position)
    }

    /// Takes the blocks that the replica no longer retains, and frees what no receiver needs.
    /// `full_disks`: how often the journal has lacked space.
    #[cold]
    pub(crate) fn turn<S: InnerMachine>(
        &mut self,
        env: &Environment,
        replica: &mut Replica<S>,
        full_disks: u64,
        now: u64,
    ) -> Result<(), Loss> {
        // The replica may have taken a state itself.
        if self.spool.slots().is_none_or(|slots| slots.end != replica.first_retained()) {
            self.spool.drop_before(env, u64::MAX);
            self.full_disks = full_disks;
        }

        let first = self.spool.slots().map_or(replica.first_retained(), |slots| slots.start);
        let near = replica.applied().saturating_sub(WINDOW).max(replica.first_retained());
        self.receivers.retain(|_, receiver| {
            // From here on its speed would be that of the writers.
            let has_caught_up = receiver.slot >= near && receiver.speed.take().is_some();
            if has_caught_up {
                receiver.delivered = 0;
            }
            let is_done = has_caught_up && receiver.kind != Kind::Joiner;
            receiver.slot >= first && now < receiver.expires_at && !is_done
        });

        let result = self.spill(env, replica, full_disks);
        if result.is_err() || !self.is_needed() {
            self.spool.drop_before(env, u64::MAX);
            *self = Backlog::new(std::mem::take(&mut self.spool));
        }
        replica.keep_surplus(self.is_needed());
        result
    }

    fn spill<S: InnerMachine>(
        &mut self,
        env: &Environment,
        replica: &mut Replica<S>,
        full_disks: u64,
    ) -> Result<(), Loss> {
        let Some(needed) = self.receivers.values().map(|it| it.slot).min() else { return Ok(()) };
        self.spool.drop_before(env, needed);
        if full_disks > self.full_disks {
            return Err(Loss::Disk(io::ErrorKind::StorageFull.into()));
        }

        while let Some((first, block)) = replica.take_surplus() {
            if first + block.len() as u64 > needed {
                self.spool.push(env, first, block)?;
                self.has_spilled = true;
            }
        }

        let limit = self.limit(env);
        if self.spool.bytes() > limit { Err(Loss::Overflow(limit)) } else { Ok(()) }
    }

    fn limit(&self, env: &Environment) -> u64 {
        if self.spool.is_on_disk() {
            let limit = env.scaled(DISK_BYTES) + DISK_BYTES_PER_STATE_BYTE * self.state_bytes;
            limit.min(self.disk_limit.unwrap_or(limit))
        } else {
            env.scaled(MEMORY_BYTES) + self.state_bytes
        }
    }

    /// The bytes per second by which the log may grow; `None`: any.
    pub(crate) fn pace(&self, env: &Environment, now: u64) -> Option<u64> {
        let room = self.limit(env).saturating_sub(self.spool.bytes());
        let for_room = (room < self.spool.bytes()).then_some(room / RESERVE_SECONDS);

        let is_awaited = |it: &&Receiver| {
            it.kind != Kind::Bystander && now + STALL_TIMEOUT < it.expires_at + PACED_SILENCE
        };
        let paces = self.receivers.values().filter(is_awaited).filter_map(|receiver| {
            // A receiver that has stopped taking the log gains nothing from slower writers.
            let speed = receiver.speed.as_ref().filter(|speed| now < speed.since + 3 * SECOND);
            speed.and_then(|speed| speed.measured).map(|bytes| bytes / 2).or(for_room)
        });
        paces.min().filter(|_| self.has_spilled).map(|pace| pace.max(MIN_PACE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Batch, put_command};
    use crate::machine::Plain;
    use heardof_core::Pid;

    const RECEIVER: ClientId = 5;

    /// It retains 64 slots of about 1 KB, and has begun a transfer.
    struct Source {
        env: Environment,
        replica: Replica<Plain>,
        backlog: Backlog,
        directory: tempfile::TempDir,
        full_disks: u64,
    }

    fn batch(slot: u64) -> Batch {
        let mut records = vec![];
        put_command(&mut records, 0, 1 + slot as u32, &[slot as u8; 960]);
        Batch::new(7, slot, None, 1000, &records)
    }

    impl Source {
        fn new(has_disk: bool) -> Source {
            let env = Environment { size_divisor: 1 << 10, ..Environment::os() };
            let directory = tempfile::tempdir().unwrap();
            let mut backlog = Backlog::new(Spool::new(&env, has_disk.then(|| directory.path())));
            backlog.note_transfer(RECEIVER, 0, 0, 0);

            let mut replica = Replica::new(Pid::new(0), 3, 1, Plain::default());
            replica.retain_for(64 << 10, 0, false);
            Source { env, replica, backlog, directory, full_disks: 0 }
        }

        fn write(&mut self, slots: u64, now: u64) -> Result<(), Loss> {
            (0..slots).try_for_each(|_| {
                self.replica.learn(self.replica.applied(), batch(self.replica.applied()));
                self.backlog.turn(&self.env, &mut self.replica, self.full_disks, now)
            })
        }
    }

    #[test]
    fn slots_are_kept_and_writers_are_slowed_up_to_the_limit() {
        for (has_disk, limit) in [(true, 2048), (false, 128)] {
            let mut source = Source::new(has_disk);
            source.write(64 + limit / 4, 0).unwrap();
            assert_eq!(source.backlog.pace(&source.env, 0), None);
            source.write(limit / 2, 0).unwrap();
            assert_eq!(source.backlog.pace(&source.env, 0), Some(MIN_PACE));
            assert_eq!(source.backlog.pace(&source.env, PACED_SILENCE), None);

            assert!(source.replica.first_retained() > limit / 2);
            for slot in 0..source.replica.first_retained() {
                let (block, position) = source.backlog.read(&source.env, slot).unwrap();
                assert_eq!(block.slot(position), batch(slot).bytes());
            }

            assert!(matches!(source.write(limit / 2, 0), Err(Loss::Overflow(_))));
            assert!(!source.backlog.is_needed() && !source.backlog.contains(0));
        }
    }

    #[test]
    fn writers_get_half_the_speed_of_a_future_voter() {
        let mut source = Source::new(true);
        source.write(200, 0).unwrap();
        source.backlog.note_served(RECEIVER, 0, 8 << 20, 0);
        source.backlog.note_served(RECEIVER, 10, 0, SECOND);
        assert_eq!(source.backlog.pace(&source.env, SECOND), Some(4 << 20));
        assert_eq!(source.backlog.pace(&source.env, 5 * SECOND), None);

        source.backlog.note_kind(RECEIVER, Kind::Bystander);
        assert_eq!(source.backlog.pace(&source.env, SECOND), None);
    }

    #[test]
    fn a_backlog_takes_only_the_spare_space_of_the_disk() {
        let mut source = Source::new(true);
        source.write(200, 0).unwrap();
        source.backlog.set_spare_bytes(Some(100 << 10));
        source.write(50, 0).unwrap();
        assert!(matches!(source.write(100, 0), Err(Loss::Overflow(_))));
    }

    #[test]
    fn speeds_are_compared_only_for_a_receiver_that_advances() {
        let mut backlog = Source::new(true).backlog;
        assert_eq!(backlog.take_speeds(1000, 0), None);
        backlog.note_delivery(RECEIVER, 200);
        assert_eq!(backlog.take_speeds(5000, COMPARISON_TIME - 1), None);
        assert_eq!(backlog.take_speeds(5000, COMPARISON_TIME), Some((10, 200)));
        assert_eq!(backlog.take_speeds(9000, 2 * COMPARISON_TIME), None);
    }

    #[test]
    fn a_backlog_ends_with_its_receiver_or_its_disk() {
        type End = fn(&mut Source);
        let damage: End = |source| {
            let path = source.directory.path().join("backlog.0");
            let mut content = std::fs::read(&path).unwrap();
            content[500] ^= 1;
            std::fs::write(path, content).unwrap();
            assert!(source.backlog.read(&source.env, 0).is_none());
        };
        let ends: [(End, u64); 5] = [
            (|_| (), STALL_TIMEOUT),
            (|source| source.backlog.is_gone(RECEIVER, 0), RECONNECT_TIMEOUT),
            (|source| source.backlog.note_served(RECEIVER, 199, 0, 0), 0),
            (|source| source.full_disks += 1, 0),
            (damage, 0),
        ];

        for (end, now) in ends {
            let mut source = Source::new(true);
            source.write(200, 0).unwrap();
            assert!(source.backlog.contains(0));

            end(&mut source);
            assert_eq!(source.write(1, now).is_err(), source.full_disks > 0);
            assert!(!source.backlog.is_needed());
            heardof_test_support::wait_until("its files are gone", || {
                source.directory.path().read_dir().unwrap().next().is_none()
            });
        }
    }
}
