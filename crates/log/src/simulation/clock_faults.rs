//! Faults that could shorten a lease, each of them for seconds. For example, the leader pauses while
//! the disk of a follower stalls, and that follower then leads. [`true_time`](super::true_time) finds
//! a clock that gains, and this module one that loses more than the fault explains.

use super::absence::HOUR;
use super::true_time::{Lease, TIMED};
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::replica::SLACK;

const SECOND: u64 = 1000 * MS;
/// By so many hundredths a time service speeds a clock up to correct it.
const SLEW: u64 = 8;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ClockFault {
    /// The leader pauses, and disks of followers stall a little longer.
    Stall,
    /// The leader pauses after it has woken, and before it reads its input.
    PauseInTurn,
    /// A wall clock is corrected gradually, which speeds the monotonic clock up, too.
    Slew,
    Step,
    /// The leader of an idle log is killed.
    Election,
    /// All processes are down, and their machines run on.
    Restart,
    /// Machines boot with other wall clocks. A member may be paused instead.
    Boot,
}

impl ClockFault {
    pub(super) const ALL: [ClockFault; 7] = {
        use ClockFault::*;
        [Stall, PauseInTurn, Slew, Step, Election, Restart, Boot]
    };
}

impl World {
    /// Checks the time of a replica that has just worked.
    pub(super) fn judge_time(&self, host: usize) {
        let executed = TIMED.take();
        if self.guest.is_some() {
            // The time goes to the user's state, and not always to the ledger.
            return;
        }

        let (now, machine) = (self.now(), &self.hosts[host].machine);
        let (view, mut oracle) = (machine.view.borrow(), self.oracle.borrow_mut());
        let has_bound = self.orderings.is_empty() || oracle.leases.are_links_quick;
        let is_judged = has_bound && !machine.is_foreign.get() && oracle.fork.is_none();
        let Some(cluster) = view.cluster.filter(|_| is_judged) else { return };

        let slack = if self.orderings.is_empty() { 0 } else { SLACK };
        oracle.leases.judge(host, cluster, view.applied_clock.0, now, slack);
        if oracle.is_suspended {
            // The commands may be those of another history.
            return;
        }
        for (id, time) in executed {
            if let Some(sent_at) = oracle.sent_at(id) {
                oracle.leases.grant(cluster, Lease { id, sent_at, time }, now);
            }
        }
    }

    /// For a new cluster of three with a typed state.
    pub(super) fn strain_clock(&mut self) {
        let fault = self.random.pick(&ClockFault::ALL);
        self.strain_clock_by(fault);
    }

    pub(super) fn strain_clock_by(&mut self, fault: ClockFault) {
        self.count("faults of clocks");
        self.oracle.borrow_mut().leases.are_links_quick = true;
        self.hosts.iter_mut().for_each(|host| host.skew = HOUR / MS);
        if fault == ClockFault::Slew {
            self.hosts[2].machine.drift.set(SLEW);
        }
        self.await_handles();

        for _ in 0..3 {
            let leader = self.random.below(3) as usize;
            let (began_at, before) = self.write_under(leader);

            let duration = SECOND + self.random.below(4 * SECOND);
            self.trace(format_args!("{fault:?} for {} ms under host {leader}", duration / MS));
            let may_be_lost = self.strike_clock(fault, leader, duration);
            (self.load, self.lone_host) = (None, None);
            self.supervise();
            self.await_handles();

            self.write_under((leader + 1) % 3);
            let (now, after) = self.write_under((leader + 2) % 3);
            let lost = (now - began_at).saturating_sub((after - before) * MS);
            assert!(lost <= may_be_lost + SECOND / 2, "{fault:?}: the log loses {} ms", lost / MS);
        }
        self.check();
    }

    /// Makes a member the leader, and writes there. Returns the true time and that of the log.
    fn write_under(&mut self, leader: usize) -> (u64, u64) {
        self.hand_over_to(leader);
        let order = self.order(0, 1);
        self.execute(leader, &order);
        (self.now(), self.hosts[leader].view().applied_clock.0)
    }

    /// Returns by how much leases may last longer.
    fn strike_clock(&mut self, fault: ClockFault, leader: usize, duration: u64) -> u64 {
        let (next, last) = ((leader + 1) % 3, (leader + 2) % 3);
        match fault {
            ClockFault::Stall => {
                self.hosts[leader].machine.blocked_until.set(self.now() + duration);
                (self.load, self.lone_host) = (Some(5 * MS), Some(last));
                let delay = self.random.below(6 * TIMEOUT);
                self.run_for(delay);

                for host in [last, next].into_iter().take(1 + self.random.below(2) as usize) {
                    let limits = &self.hosts[host].machine.limits;
                    let mut stalled = limits.get();
                    stalled.sync = duration + SECOND / 2;
                    limits.set(stalled);
                }
                self.run_for(duration - delay);
                self.hosts.iter().for_each(|host| _ = host.machine.limits.take());
                self.run_for(SECOND);
                return 2 * duration;
            }
            ClockFault::PauseInTurn => {
                let pause = self.random.pick(&[TIMEOUT, duration]);
                self.hosts[leader].machine.pause_in_turn.set(pause);
                self.wake(leader);
                self.run_for(pause - MS);
                let order = self.order(0, 1);
                self.execute(leader, &order);
            }
            ClockFault::Slew => {
                for _ in 0..duration / (100 * MS) {
                    self.hosts[2].skew += SLEW;
                    self.run_for(100 * MS);
                }
            }
            ClockFault::Step => {
                self.load = self.random.pick(&[None, Some(200 * MS)]);
                self.set_wall_clocks();
                self.run_for(duration);
            }
            ClockFault::Election => {
                self.run_for(duration);
                let crash = self.random.pick(&[Crash::Process, Crash::Power]);
                self.crash(leader, crash);
                if self.random.one_in(2) {
                    let order = self.order(0, 1);
                    self.execute(next, &order);
                }
            }
            ClockFault::Restart => {
                self.run_for(2 * SECOND);
                (0..3).for_each(|host| self.crash(host, Crash::Process));
                self.set_wall_clocks();
                self.run_for(duration);
            }
            ClockFault::Boot => {
                let began_at = self.now();
                let paused = self.random.pick(&[None, Some(leader), Some(last)]);
                paused.inspect(|host| self.hosts[*host].machine.blocked_until.set(u64::MAX));
                let booted = Vec::from_iter((0..3).filter(|host| Some(*host) != paused));
                booted.iter().for_each(|host| self.crash(*host, Crash::Power));
                self.set_wall_clocks();
                self.run_for(duration);

                self.supervise();
                self.recover("no majority opens", |world| world.handle(next).is_some());
                let order = self.order(0, 1);
                self.execute(next, &order);
                self.calm();
                return self.now() - began_at;
            }
        }
        0
    }

    /// Sets one wall clock or all, by up to an hour in either direction.
    fn set_wall_clocks(&mut self) {
        let (skew, count) = (self.random.below(2 * HOUR / MS), self.random.pick(&[1, 3, 3]));
        self.hosts.iter_mut().take(count).for_each(|host| host.skew = skew);
    }
}
