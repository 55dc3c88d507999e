//! A run under lasting limits: slow disks, narrow or distant links, a slow `apply`, long commands.
//!
//! The cluster has to stay within what the [`Conditions`] allow, also when its leader crashes. When
//! the limits end, it has to replace a leader as quickly as if there had been none.

use super::application::poll;
use super::ledger::{Answer, Command};
use super::oracle::Coverage;
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::ordering::Orderings;
use crate::{MAX_PROPOSAL, Ordering, Pending};
use heardof_sim::platform::{Conditions, Limits, Random, Usage};
use std::cell::RefCell;
use std::task::Poll;

/// The rest of a command takes less than this.
const COMMAND_OVERHEAD: u64 = 100;
/// The cluster may need so many writes at each member to notice that its limits have ended.
const RECOVERY_WRITES: usize = 10;
/// How long a failover takes at most without limits.
const FAILOVER: u64 = 16 * TIMEOUT;

/// A client that has one command open at a time.
struct Writer {
    host: usize,
    /// The lengths of its remaining commands.
    lengths: Vec<u64>,
    open: Option<Open>,
}

pub(super) struct Open {
    operation: usize,
    called_at: u64,
    answer: RefCell<Pending<Answer>>,
    outcome: RefCell<Option<Answer>>,
}

impl Open {
    pub(super) fn is_answered(&self) -> bool {
        if self.outcome.borrow().is_none()
            && let Poll::Ready(outcome) = poll(&mut *self.answer.borrow_mut())
        {
            self.outcome.replace(Some(outcome.expect("a command is answered")));
        }
        self.outcome.borrow().is_some()
    }
}

impl World {
    pub(super) fn impose(&mut self, limits: &[Limits]) {
        self.trace(format_args!("{limits:?}"));
        self.network.borrow_mut().limits = limits.to_vec();
        for (host, limits) in self.hosts.iter().zip(limits) {
            host.machine.limits.set(*limits);
        }
    }

    fn written_bytes(&self) -> u64 {
        self.hosts.iter().map(|host| host.written_bytes).sum()
    }

    fn turns(&self) -> u64 {
        self.hosts.iter().map(|host| host.machine.turns.get()).sum()
    }

    pub(super) fn propose_padded(&mut self, host: usize, length: u64) -> Open {
        let called_at = self.now();
        let (operation, command) = self.oracle.borrow_mut().call(called_at, 0, 1, false);
        let handle = self.handle(host).expect("the replica is open");
        let answer = handle.propose(Command { padding: length as u32, ..command });

        self.trace(format_args!("host {host} gets a command of {length} bytes"));
        self.wake(host);
        Open { operation, called_at, answer: answer.into(), outcome: None.into() }
    }

    /// Runs until all commands are answered. None may take longer than `patience`.
    fn measure_writes(&mut self, mut writers: Vec<Writer>, patience: u64) -> Usage {
        let began = self.now();
        let sent = self.network.borrow().sent_bytes;
        let written = self.written_bytes();
        let turns = self.turns();
        let lengths = writers.iter().map(|writer| &writer.lengths);
        let mut usage = Usage {
            command_bytes: lengths.clone().flatten().sum(),
            open_bytes: lengths.filter_map(|lengths| lengths.iter().max()).sum(),
            ..Usage::default()
        };

        loop {
            for writer in &mut writers {
                if let Some(open) = writer.open.take_if(|open| open.is_answered()) {
                    let answer = open.outcome.into_inner().expect("it is answered");
                    let latency = self.now() - open.called_at;
                    self.trace(format_args!("host {} answers after {latency} ns", writer.host));
                    self.oracle.borrow_mut().answer(self.now(), open.operation, false, answer);
                    usage.latencies.push(latency);
                }
                if writer.open.is_none() {
                    let length = writer.lengths.pop();
                    writer.open = length.map(|length| self.propose_padded(writer.host, length));
                }
            }

            let open = || writers.iter().filter_map(|writer| writer.open.as_ref());
            let Some(oldest) = open().map(|open| open.called_at).min() else { break };
            let remaining = (oldest + patience).saturating_sub(self.now());
            assert!(
                self.run_until(remaining, |_| open().any(Open::is_answered)),
                "no answer in {} ms under {:?}:\n{}",
                patience / MS,
                self.network.borrow().limits,
                self.describe()
            );
        }

        usage.duration = self.now() - began;
        usage.sent_bytes = self.network.borrow().sent_bytes - sent;
        usage.written_bytes = self.written_bytes() - written;

        // A replica that waits for a link or a disk sleeps.
        let members = self.hosts.len() as u64;
        let enough = members * (usage.duration / MS + 1000) + usage.sent_bytes / 100;
        assert!(self.turns() - turns <= enough, "{} turns for {usage:?}", self.turns() - turns);
        usage
    }

    /// Some of these hosts write a dozen commands together, or fewer if they are very long.
    fn draw_writers(&mut self, mut hosts: Vec<usize>, longest: u64) -> Vec<Writer> {
        let is_huge = longest > 2_000_000;
        hosts.sort_by_cached_key(|_| self.random.number());
        hosts.truncate(if is_huge { 1 } else { self.random.pick(&[1, 2, hosts.len()]) });

        let count = if is_huge { 2 } else { 12 / hosts.len() };
        let mut writer = |host| {
            let mut length = |k| match self.random.below(3) {
                _ if k == 0 => longest,
                0 if !is_huge => self.random.below(longest),
                _ => self.random.below(longest.min(2000)),
            };
            let mut lengths: Vec<u64> = (0..count).map(&mut length).collect();
            lengths.sort_by_cached_key(|_| self.random.number());
            Writer { host, lengths, open: None }
        };
        hosts.into_iter().map(&mut writer).collect()
    }

    /// Kills a member, mostly the leader of the slots, and lets another one write.
    fn fail_over(&mut self, patience: u64) {
        let members = self.members();
        let leader = self.hosts[0].view().leader;
        let other = self.random.pick(&members);
        let victim = self.random.pick(&[leader, other]);
        self.crash(victim, Crash::Power);

        let host =
            (victim + 1 + self.random.below(members.len() as u64 - 1) as usize) % members.len();
        self.measure_writes(vec![Writer { host, lengths: vec![10], open: None }], patience);
        self.start(victim);
    }

    fn await_ordered_handles(&mut self) {
        self.await_preferred_ordering();
        self.await_handles();
    }

    fn write_at_all(&mut self, count: usize) {
        let writer = |host| Writer { host, lengths: vec![10; count], open: None };
        self.measure_writes(self.members().into_iter().map(writer).collect(), 30_000 * MS);
    }

    fn endure(&mut self, conditions: &Conditions) {
        self.impose(&vec![Limits::default(); self.hosts.len()]);
        self.await_ordered_handles();
        self.write_at_all(1);
        let pause = self.random.pick(&[0, TIMEOUT, 1500 * MS]);
        self.run_for(pause);

        self.impose(&conditions.limits);
        let writers = self.draw_writers(self.members(), conditions.command_bytes);
        let open_bytes = conditions.command_bytes * writers.len() as u64;
        let patience = conditions.longest_latency(open_bytes);
        let mut usage = self.measure_writes(writers, patience);
        if self.hosts[0].view().segment.ordering.name() == "raft" {
            // After a failed term, it appends a request again, and sends all open entries. That
            // counts as bytes sent. A journal stores them, and first fills its file if it must grow.
            usage.written_bytes = usage.written_bytes.saturating_sub(2 * usage.sent_bytes);
        }
        if self.shape.size_divisor > 1 {
            // The first journal is scaled down, and slots are not. So it has to grow for long
            // commands, and is filled before it takes them.
            let filled = self.hosts.len() as u64 * usage.command_bytes;
            usage.written_bytes = usage.written_bytes.saturating_sub(filled);
        }
        conditions.judge(&usage);
        self.count("runs with limited resources");

        if self.random.one_in(3) {
            self.count("failovers with limited resources");
            self.fail_over(patience);
        }

        // Bytes that a narrow link has taken still arrive at its pace.
        self.calm();
        self.await_ordered_handles();
        let backlog_time = self.network.borrow().backlog_time();
        self.run_for(conditions.aftermath().max(backlog_time));
        for _ in 0..RECOVERY_WRITES {
            self.write_at_all(1);
            self.run_for(2 * TIMEOUT);
        }

        self.fail_over(FAILOVER);
        self.check();
    }
}

/// The run of this seed, with one of these orderings if there are any.
pub(super) fn run_limited(seed: u64, orderings: Vec<Ordering>, is_traced: bool) -> Coverage {
    let mut random = Random::new(seed);
    let replicas = random.pick(&[3, 3, 3, 5]);
    let conditions =
        Conditions::draw(&mut random, replicas, MAX_PROPOSAL as u64 - COMMAND_OVERHEAD);
    run_under(&conditions, random, orderings, is_traced)
}

pub(super) fn run_under(
    conditions: &Conditions,
    mut random: Random,
    orderings: Vec<Ordering>,
    is_traced: bool,
) -> Coverage {
    let replicas = conditions.limits.len();
    // Journals, segments and the retained log keep their proportions, and hold all commands.
    let size_divisor = (MAX_PROPOSAL as u64 / 32 / conditions.command_bytes).clamp(1, 64);
    let shape = Shape { replicas, has_disks: true, is_typed: true, has_store: false, size_divisor };
    let mut world = World::new(random.number(), shape);
    world.is_traced = is_traced;
    world.trace(format_args!("{shape:?}, {conditions:?}"));

    world.use_orderings(orderings);
    let segment_bytes = random.pick(&[20_000, Orderings::default().segment_bytes / size_divisor]);
    for host in &world.hosts {
        host.machine.orderings.borrow_mut().segment_bytes = segment_bytes;
    }

    world.endure(conditions);
    world.oracle.borrow().coverage.clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three replicas that have adapted to these limits, and their leader.
    fn adapted(seed: u64, limits: impl Fn(usize) -> [Limits; 3]) -> (World, usize) {
        let shape = Shape {
            replicas: 3,
            has_disks: true,
            is_typed: true,
            has_store: false,
            size_divisor: 1,
        };
        let mut world = World::new(seed, shape);
        world.use_orderings(vec![]);
        world.await_ordered_handles();
        world.write_at_all(1);

        world.impose(&limits(world.hosts[0].view().leader));
        world.run_for(2000 * MS);
        world.write_at_all(4);
        let leader = world.hosts[0].view().leader;
        (world, leader)
    }

    #[test]
    fn a_command_that_is_lost_with_its_connection_needs_no_election() {
        let distant = Limits { round_trip: 200 * MS, ..Limits::default() };
        let (mut world, leader) = adapted(0, |_| [distant; 3]);
        let host = (leader + 1) % 3;

        let open = Some(world.propose_padded(host, 10));
        world.run_for(20 * MS);
        world.network.borrow_mut().reset_connections(host, leader);
        world.measure_writes(vec![Writer { host, lengths: vec![], open }], 800 * MS);

        world.run_for(2000 * MS);
        assert_eq!(world.hosts[host].view().leader, leader);
    }

    /// The length of a link between regions, and a host with this distance from the leader.
    fn regions(distance: usize) -> (World, usize, u64) {
        let distant = Limits { round_trip: 100 * MS, ..Limits::default() };
        let (world, leader) = adapted(0, |_| [distant; 3]);
        (world, (leader + distance) % 3, distant.round_trip)
    }

    #[test]
    #[ignore = "slow"]
    fn a_long_link_carries_several_megabytes_in_a_round_trip() {
        for distance in [0, 1] {
            let (mut world, host, round_trip) = regions(distance);
            let all = Vec::from_iter((0..600).map(|_| world.propose_padded(host, 50_000)));

            // These are 30 MB.
            let last = all.last().expect("there are commands");
            assert!(world.run_until(20 * round_trip, |_| last.is_answered()), "{distance}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_steady_load_waits_for_no_free_slot() {
        let (mut world, leader, round_trip) = regions(0);
        let mut open = std::collections::VecDeque::new();

        for _ in 0..4 * round_trip / (MS / 2) {
            open.push_back(world.propose_padded(leader, 10));
            world.run_for(MS / 2);
            open.retain(|open| !open.is_answered());
            assert!(world.now() - open[0].called_at < round_trip + round_trip / 8);
        }
    }

    #[test]
    fn a_failover_does_not_outrun_a_follower_whose_disk_has_just_become_slow() {
        let (mut world, leader) = adapted(0, |_| [Limits::default(); 3]);
        let mut limits = [Limits::default(); 3];
        limits[(leader + 1) % 3].sync = 2000 * MS;
        world.impose(&limits);

        let write = || vec![Writer { host: (leader + 2) % 3, lengths: vec![10; 4], open: None }];
        world.measure_writes(write(), 100 * MS);
        world.crash(leader, Crash::Power);
        world.measure_writes(write(), 100_000 * MS);
    }

    #[test]
    #[ignore = "slow"]
    fn a_leader_that_closes_waits_for_a_slow_follower() {
        let slow = Limits { sync: 500 * MS, ..Limits::default() };
        for (seed, distance) in (0..6).flat_map(|seed| [(seed, 1), (seed, 2)]) {
            let limits = |leader: usize| {
                let mut limits = [Limits::default(); 3];
                limits[(leader + distance) % 3] = slow;
                limits
            };
            let (mut world, leader) = adapted(seed, limits);

            let closing = RefCell::new(world.handle(leader).expect("the replica is open").close());
            world.wake(leader);
            let is_closed = std::cell::Cell::new(false);
            let has_closed = world.run_until(10_000 * MS, |_| {
                is_closed.set(is_closed.get() || poll(&mut *closing.borrow_mut()).is_ready());
                is_closed.get()
            });
            assert!(has_closed, "{}", world.describe());

            // The lead may have moved since the limits were imposed.
            let is_quick = |host: &usize| world.network.borrow().limits[*host].sync == 0;
            let host = (0..3).filter(|host| *host != leader).find(is_quick).expect("one is slow");
            world.measure_writes(vec![Writer { host, lengths: vec![10], open: None }], 2000 * MS);
        }
    }
}
