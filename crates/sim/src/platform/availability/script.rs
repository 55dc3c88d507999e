//! The steps of each episode. For example, a stall holds up some disks, begins a write that meets
//! them, and waits. After every episode, each member of a majority has to answer and to be ready.

mod odd;

use super::cluster::{Cluster, Death};
use super::episode::{Disks, Episode, Kill, Moment, Span, Target, Trouble};
use super::judge::{Command, Judge, READINESS_TIME, UNANSWERED_TIME};
use super::present::{Member, NOTICE_STEPS, RESTART_TIME, step};
use crate::platform::resources::{MEDIAN_STEPS, SECOND};
use crate::platform::{DeadPorts, Limits, MS, Random};
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

const MAX_EPISODES: u64 = 3;
/// The stall by which a pause meets a process in its sync.
const SHORT_STALL: u64 = 40 * MS;
/// The members may take so long to replace dead connections.
const REDIAL_TIME: u64 = 3 * SECOND;
/// A ramp doubles the time of a sync so often, and each level lasts so many syncs.
const RAMP_DOUBLINGS: u32 = 4;
const SYNCS_PER_LEVEL: u64 = 3;
/// A quick majority may follow a slow member for this time, and so many steps of that member.
const ADAPTATION_TIME: u64 = 4 * SECOND;
const ADAPTATION_STEPS: u64 = 10;
/// So many writes are measured afterwards. The leader may change so often meanwhile.
const MEASURED_WRITES: usize = 9;
const MAX_LEADER_CHANGES: u64 = 1;
/// After a fault, the leader may change in so many periods of as many writes.
const UNSETTLED_PERIODS: u64 = 4;

/// Runs a few random episodes, and leaves all members running and healthy.
///
/// # Panics
/// If the cluster fails its clients, or an oracle of its world panics. The message begins with the
/// kind of the last episode, and lists all episodes.
pub fn run(cluster: &mut dyn Cluster, mut random: Random) {
    let n = cluster.size();
    let count = 1 + random.below(MAX_EPISODES);
    let episodes: Vec<Episode> = (0..count).map(|_| Episode::draw(&mut random, n)).collect();
    play(cluster, random, episodes);
}

/// The same with broken links, a distant member or rare slow syncs. The members have to forward
/// commands, and the network needs limits for each of them.
pub fn run_beside_odd_member(cluster: &mut dyn Cluster, mut random: Random) {
    let n = cluster.size();
    let count = 1 + random.below(2);
    let episodes = (0..count).map(|_| Episode::draw_odd(&mut random, n)).collect();
    play(cluster, random, episodes);
}

fn play(cluster: &mut dyn Cluster, random: Random, episodes: Vec<Episode>) {
    let n = cluster.size();
    let judge = Judge::new(cluster);
    let mut script = Script { judge, random, begun: vec![], planned: None, killed: None };
    let Err(panic) = catch_unwind(AssertUnwindSafe(|| script.play_all(episodes))) else { return };

    let why = panic.downcast_ref::<String>().map(String::as_str);
    let why = why.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default();
    let kind = match script.begun.last() {
        Some((_, episode)) => episode.trouble.failure_kind(script.killed),
        None => "first-start".into(),
    };
    let lines: Vec<String> =
        script.begun.iter().map(|(at, episode)| format!("  at {at:?}: {episode:?}")).collect();
    panic!("{kind}: {why}\nthe episodes of {n} members:\n{}", lines.join("\n"));
}

/// What happens at its time, whatever the episode waits for.
#[derive(Clone, Copy)]
enum Action {
    Kill(Kill),
    Restart(usize),
}

struct Script<'a> {
    judge: Judge<'a>,
    random: Random,
    begun: Vec<(Span, Episode)>,
    planned: Option<(u64, Action)>,
    /// The moment of the kill of this episode, once it has happened.
    killed: Option<Moment>,
}

/// The episodes.
impl Script<'_> {
    fn play_all(&mut self, episodes: Vec<Episode>) {
        self.await_service();
        for episode in episodes {
            self.play(episode);
        }

        self.restart_all();
        self.await_service();
        if self.judge.cluster.leader().is_some() {
            self.judge_stability();
        }
    }

    /// A short pause of the leader may cause an election, but that must not cause further ones.
    fn judge_stability(&mut self) {
        let members = self.judge.present.alive();
        let lasts = Span(self.random.below(3 * self.judge.cluster.timeout()));
        members.iter().for_each(|member| self.judge.probe(*member));
        self.pause(&[self.judge.leader], lasts);

        // A leader that has just restarted can lose a slot that it had reserved, and so the lead.
        for period in 0..=UNSETTLED_PERIODS {
            let changes_before = self.judge.leader_changes;
            for _ in 0..MEASURED_WRITES {
                self.probe(&members);
                self.wait(self.judge.cluster.timeout());
            }

            if period > 0 && self.judge.leader_changes == changes_before {
                return;
            }
        }
        panic!("flapping: the leader keeps changing without a fault");
    }

    fn play(&mut self, episode: Episode) {
        self.judge.cluster.trace(format_args!("schedule: {episode:?}"));
        self.judge.cluster.count(episode.trouble.event());
        self.begun.push((Span(self.now()), episode.clone()));
        self.killed = None;

        self.judge.load = episode.load;
        let lead_time = self.random.below(300 * MS);
        self.wait(lead_time);

        if let Some(kill @ Kill { moment: Moment::During(delay), .. }) = episode.kill {
            self.planned = Some((self.now() + delay.0, Action::Kill(kill)));
        }
        self.impose(episode.trouble);
        if let Some(kill @ Kill { moment: Moment::After(delay), .. }) = episode.kill {
            self.planned = Some((self.now() + delay.0, Action::Kill(kill)));
        }
        while matches!(self.planned, Some((_, Action::Kill(_)))) {
            self.tick(u64::MAX);
        }

        self.await_service();
        while self.planned.is_some() {
            self.tick(u64::MAX);
        }

        // The next episode may meet a member that is dead, or that still catches up.
        let has_majority = self.judge.present.alive().len() >= self.judge.present.majority();
        if !has_majority || !self.random.one_in(4) {
            self.restart_all();
        }
        if self.killed.is_some() && !self.random.one_in(4) {
            self.await_service();
        }
    }

    fn impose(&mut self, trouble: Trouble) {
        match trouble {
            Trouble::Idle { lasts } => self.wait(lasts.0),
            Trouble::Stall { members, lasts, times } => {
                for repetition in 0..times {
                    let gap = if repetition == 0 { 0 } else { self.random.below(SECOND) };
                    self.wait(gap);
                    self.stall(&members, lasts);
                    self.wait(lasts.0);
                }
            }
            Trouble::Pause { members, lasts } => self.pause(&members, lasts),
            Trouble::PauseInSync { members, lasts } => {
                self.stall(&members, Span(SHORT_STALL));
                self.wait(SHORT_STALL / 2);
                self.pause(&members, lasts);
            }
            Trouble::SlowCommands { at, cost, times } => {
                let member = self.resolve(at);
                for _ in 0..times {
                    self.judge.write(member, Command::Slow(cost));
                    self.wait(cost.0);
                    self.await_answers(&[member]);
                }
            }
            Trouble::Ramp { disks, peak, hang } => self.ramp(disks, peak, hang),
            Trouble::SlowMember { target, sync } => {
                let member = self.resolve(target);
                self.set_sync(member, sync.0);
                self.judge_pace(member, sync.0);
                self.set_sync(member, 0);
            }
            Trouble::BlockedPorts { members, lasts } => {
                self.set_blocked_ports(&members);
                self.wait_in_outage(lasts);
                self.set_blocked_ports(&[]);
            }
            Trouble::DeadConnections { members, ports } => self.kill_connections(&members, ports),
            Trouble::LostMajority { members, death, lasts } => {
                members.iter().for_each(|member| self.kill(*member, death));
                self.wait_in_outage(lasts);
                let first = self.random.pick(&members);
                self.restart(first);
            }
            Trouble::BrokenLinks { shape, centre } => self.break_links(shape, self.resolve(centre)),
            Trouble::FlappingLinks { target, period } => {
                self.flap_links(self.resolve(target), period)
            }
            Trouble::Distance { target, round_trip } => {
                self.move_away(self.resolve(target), round_trip)
            }
            Trouble::RareSlowSyncs { sync } => self.slow_down_rarely(sync),
        }
    }

    fn ramp(&mut self, disks: Disks, peak: Span, hang: Option<Span>) {
        let members = match disks {
            Disks::All => (0..self.judge.cluster.size()).collect(),
            Disks::Of(target) => vec![self.resolve(target)],
        };
        let writer = self.any_member();

        for sync in (0..=RAMP_DOUBLINGS).rev().map(|halvings| peak.0 >> halvings) {
            members.iter().for_each(|member| self.set_sync(*member, sync));
            self.judge.probe(writer);
            self.wait(SYNCS_PER_LEVEL * sync);
        }
        if self.random.one_in(3) {
            self.await_answers(&[writer]);
        }

        members.iter().for_each(|member| self.set_sync(*member, 0));
        if let Some(hang) = hang {
            self.stall(&members, hang);
            self.judge.probe(writer);
            self.wait(hang.0);
        }
    }

    /// Writes at the quick members, and judges their median once they have had time to adapt.
    fn judge_pace(&mut self, slow: usize, sync: u64) {
        let adaptation = ADAPTATION_TIME + ADAPTATION_STEPS * step(sync);
        let mut latencies = vec![];
        let mut changes_before = self.judge.leader_changes;

        while latencies.len() < MEASURED_WRITES {
            let present = &self.judge.present;
            let quick: Vec<usize> = present.alive().into_iter().filter(|k| *k != slow).collect();
            if quick.len() < present.majority() || present.sets_pace(&present.members[slow]) {
                // The slow member is needed, so only the deadlines apply.
                self.wait(NOTICE_STEPS * step(sync));
                self.probe(&quick);
                return;
            }

            let member = self.random.pick(&quick);
            let called_at = self.judge.waits_since(member).unwrap_or(self.now());
            self.probe(&[member]);
            latencies.push(self.now() - called_at);

            let present = &self.judge.present;
            let ends = present.members.iter().map(Member::free_at);
            if called_at < ends.fold(present.changed_at, u64::max) + adaptation {
                latencies.clear();
                changes_before = self.judge.leader_changes;
            }
            self.wait(sync);
        }

        self.judge.cluster.count("judged medians");
        latencies.sort_unstable();
        let median = Span(latencies[MEASURED_WRITES / 2]);
        assert!(
            median.0 <= MEDIAN_STEPS * step(0),
            "slow median: a write takes {median:?}, although only p{slow} is slow"
        );

        let changes = self.judge.leader_changes - changes_before;
        assert!(
            changes <= MAX_LEADER_CHANGES,
            "flapping: {changes} new leaders while p{slow} is slow"
        );
    }
}

/// The changes of the conditions.
impl Script<'_> {
    fn note_change(&mut self, change: fmt::Arguments<'_>) {
        self.judge.cluster.trace(format_args!("schedule: {change}"));
        self.judge.present.changed_at = self.now();
    }

    /// Stalls these disks, and begins a write that meets them.
    fn stall(&mut self, members: &[usize], lasts: Span) {
        self.note_change(format_args!("the disks of {members:?} stall for {lasts:?}"));
        let until = self.now() + lasts.0;
        members.iter().for_each(|member| self.leave_behind(*member).delays.stall(until));

        let writer = if self.random.one_in(3) { self.any_member() } else { self.judge.leader };
        self.judge.probe(writer);
    }

    fn pause(&mut self, members: &[usize], lasts: Span) {
        self.note_change(format_args!("{members:?} pause for {lasts:?}"));
        let until = self.now() + lasts.0;
        members.iter().for_each(|member| self.leave_behind(*member).delays.pause(until));

        self.wait_in_outage(lasts);
    }

    fn set_sync(&mut self, member: usize, sync: u64) {
        self.note_change(format_args!("a sync of p{member} takes {:?}", Span(sync)));
        self.excuse_pace(member);

        let Judge { cluster, present, .. } = &mut self.judge;
        let conditions = &mut present.members[member];
        let sync_ends_at = cluster.busy_until(member).max(present.now + conditions.sync);
        conditions.excused_until = conditions.excused_until.max(sync_ends_at);
        conditions.sync = sync;
        cluster.set_limits(member, Limits { sync, ..Limits::default() });
    }

    /// If this member sets the pace, the others may keep that pace for a few more steps.
    fn excuse_pace(&mut self, member: usize) {
        let present = &mut self.judge.present;
        if present.sets_pace(&present.members[member]) {
            let until = present.now + NOTICE_STEPS * step(present.members[member].sync);
            present.excused_until = present.excused_until.max(until);
        }
    }

    fn set_blocked_ports(&mut self, members: &[usize]) {
        self.note_change(format_args!("the blocked peer ports are {members:?}"));
        self.judge.cluster.network().borrow_mut().block_frames(members);

        self.judge.present.members.iter_mut().for_each(|member| member.is_port_blocked = false);
        members.iter().for_each(|member| self.leave_behind(*member).is_port_blocked = true);
    }

    /// Begins a write at each member, which meets the dead connections.
    fn kill_connections(&mut self, members: &[usize], ports: DeadPorts) {
        self.note_change(format_args!("the connections of {members:?} die: {ports:?}"));
        self.judge.cluster.network().borrow_mut().kill_connections(members, ports);

        let present = &mut self.judge.present;
        present.excused_until = present.excused_until.max(present.now + REDIAL_TIME);
        members.iter().for_each(|member| _ = self.leave_behind(*member));
        self.judge.present.alive().into_iter().for_each(|member| self.judge.probe(member));
        self.wait(REDIAL_TIME);
    }

    fn kill(&mut self, member: usize, death: Death) {
        if !self.judge.present.members[member].is_alive {
            return;
        }

        self.note_change(format_args!("p{member} dies: {death:?}"));
        self.excuse_pace(member);
        self.leave_behind(member).is_alive = false;
        self.judge.abandon_writes(member);

        let cluster = &mut self.judge.cluster;
        match death {
            Death::Killed => cluster.count("deaths with closed connections"),
            Death::Silent => {
                cluster.count("silent deaths");
                cluster.network().borrow_mut().power_off(member);
            }
        }
        cluster.kill(member, death);
    }

    fn restart(&mut self, member: usize) {
        if self.judge.present.members[member].is_alive {
            return;
        }

        self.note_change(format_args!("p{member} restarts"));
        let Judge { cluster, present, .. } = &mut self.judge;
        let conditions = &mut present.members[member];
        conditions.is_alive = true;
        conditions.delays.reset_process();
        conditions.excused_until =
            present.now.max(conditions.delays.stalled_until()) + RESTART_TIME;

        cluster.count("restarts");
        cluster.network().borrow_mut().power_on(member);
        cluster.restart(member);
    }

    fn restart_all(&mut self) {
        (0..self.judge.cluster.size()).for_each(|member| self.restart(member));
    }

    /// Notes that the member will have to catch up, and returns its conditions.
    fn leave_behind(&mut self, member: usize) -> &mut Member {
        let conditions = &mut self.judge.present.members[member];
        conditions.needs_lead = true;
        conditions
    }

    fn resolve(&self, target: Target) -> usize {
        match target {
            Target::Leader => self.judge.leader,
            Target::Member(member) => member,
        }
    }

    fn any_member(&mut self) -> usize {
        self.random.below(self.judge.cluster.size() as u64) as usize
    }
}

/// The passing of time.
impl Script<'_> {
    fn now(&self) -> u64 {
        self.judge.present.now
    }

    fn tick(&mut self, end: u64) {
        self.judge.tick(self.planned.map_or(end, |(at, _)| at.min(end)));

        let now = self.now();
        match self.planned.take_if(|(at, _)| *at <= now) {
            Some((_, Action::Kill(Kill { victim, death, moment, down_for }))) => {
                let member = self.resolve(victim);
                self.judge.cluster.count(match moment {
                    Moment::During(_) => "deaths during an episode",
                    Moment::After(_) => "deaths after an episode",
                });
                self.kill(member, death);
                self.killed = Some(moment);
                self.planned = down_for.map(|time| (now + time.0, Action::Restart(member)));
            }
            Some((_, Action::Restart(member))) => self.restart(member),
            None => {}
        }
    }

    fn wait(&mut self, duration: u64) {
        let end = self.now() + duration;
        while self.now() < end {
            self.tick(end);
        }
    }

    /// Waits while some members may lack a majority. A long write shows whether they store it again
    /// and again, and a write at each member whether it is rightly ready.
    fn wait_in_outage(&mut self, lasts: Span) {
        let end = self.now() + lasts.0;
        if self.random.one_in(3) {
            let member = self.any_member();
            self.judge.write(member, Command::Long);
        }

        if lasts.0 > READINESS_TIME {
            self.wait(READINESS_TIME - UNANSWERED_TIME);
            self.judge.present.alive().into_iter().for_each(|member| self.judge.probe(member));
        }
        self.wait(end - self.now());
    }

    /// Waits for the writes that are open at these members now, as far as they have a deadline.
    fn await_answers(&mut self, members: &[usize]) {
        let began_at = self.now();
        for &member in members {
            while self.judge.waits_since(member).is_some_and(|called_at| called_at <= began_at)
                && self.judge.present.deadline(member, began_at).is_some()
            {
                self.tick(u64::MAX);
            }
        }
    }

    fn probe(&mut self, members: &[usize]) {
        members.iter().for_each(|member| self.judge.probe(*member));
        self.await_answers(members);
    }

    /// Every member of a majority has to answer, and to become ready.
    fn await_service(&mut self) {
        // A lone client gets no help from the elections of other members.
        if self.random.one_in(2) {
            let member = self.any_member();
            self.probe(&[member]);
        }

        let members = self.judge.present.alive();
        self.probe(&members);

        let began_at = self.now();
        for member in members {
            while let Some(deadline) = self.judge.present.deadline(member, began_at)
                && !self.judge.cluster.is_ready(member)
            {
                let waited = Span(self.now() - began_at);
                assert!(
                    self.now() <= deadline.max(began_at + READINESS_TIME),
                    "not ready: p{member} has been in a healthy majority for {waited:?}"
                );
                self.tick(u64::MAX);
            }
        }
    }
}
