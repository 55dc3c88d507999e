//! The episodes with one odd member or link in a healthy cluster. For example, a link of the leader
//! breaks, every member still has to answer, and the leader may change twice.

use super::{ADAPTATION_TIME, MEASURED_WRITES, Script};
use crate::platform::availability::episode::Span;
use crate::platform::availability::links::Shape;
use crate::platform::availability::present::step;
use crate::platform::resources::{MEDIAN_STEPS, SECOND};

/// How often the leader may change when links break or a member moves away, and at each death.
const LEADER_CHANGES_PER_FAULT: u64 = 2;
/// How often the links of a member come and go, and how often a disk has a slow sync.
const REPETITIONS: u64 = 5;

impl Script<'_> {
    pub(super) fn break_links(&mut self, shape: Shape, centre: usize) {
        let changes_before = self.judge.leader_changes;
        let ways = shape.ways(centre, self.judge.cluster.size(), &mut self.random);
        self.set_broken_links(ways);

        self.wait(ADAPTATION_TIME);
        self.await_service();
        self.judge_served_members();
        self.judge_changes(changes_before, LEADER_CHANGES_PER_FAULT);
        self.set_broken_links(vec![]);
    }

    pub(super) fn flap_links(&mut self, member: usize, period: Span) {
        let changes_before = self.judge.leader_changes;
        let allowed = u64::from(member == self.judge.leader) * LEADER_CHANGES_PER_FAULT;
        let ways = Shape::Isolated.ways(member, self.judge.cluster.size(), &mut self.random);

        // Without the others, a majority needs that member.
        let is_spare = self.judge.present.alive().len() == self.judge.cluster.size();
        for _ in 0..REPETITIONS {
            self.set_broken_links(ways.clone());
            self.wait(period.0);
            self.set_broken_links(vec![]);
            self.wait(period.0);
        }

        if is_spare && self.killed.is_none() {
            self.judge_changes(changes_before, allowed);
        }
    }

    pub(super) fn move_away(&mut self, member: usize, round_trip: Span) {
        let changes_before = self.judge.leader_changes;
        self.set_round_trip(member, round_trip.0);

        self.wait(ADAPTATION_TIME + 2 * MEDIAN_STEPS * round_trip.0);
        self.judge_served_members();
        self.await_service();
        self.judge_changes(changes_before, LEADER_CHANGES_PER_FAULT);

        // The failover has to be as quick as without that member.
        if self.killed.is_none() && self.planned.is_none() {
            let leader = self.judge.leader;
            let death = self.random.pick(&[super::Death::Killed, super::Death::Silent]);
            self.kill(leader, death);
            self.await_service();
            self.judge_served_members();
        }
        self.set_round_trip(member, 0);
    }

    /// The first slow sync may cost the lead, because nobody has seen one yet.
    pub(super) fn slow_down_rarely(&mut self, sync: Span) {
        let changes_before = self.judge.leader_changes;
        for _ in 0..REPETITIONS {
            self.stall(&[self.judge.leader], sync);
            self.wait(sync.0 + SECOND);
        }

        if self.killed.is_none() {
            self.judge_changes(changes_before, 1);
        }
    }

    /// Judges the median write at the near members that a near majority serves.
    fn judge_served_members(&mut self) {
        let changed_at = self.judge.present.changed_at;
        let present = &self.judge.present;
        let served: Vec<usize> = present
            .alive()
            .into_iter()
            .filter(|member| present.is_served_nearby(*member))
            .collect();
        if served.is_empty() {
            return;
        }

        let mut latencies = vec![];
        for _ in 0..MEASURED_WRITES {
            let member = self.random.pick(&served);
            let called_at = self.judge.waits_since(member).unwrap_or(self.now());
            self.probe(&[member]);
            latencies.push(self.now() - called_at);
            self.wait(self.judge.cluster.timeout());
        }

        if self.judge.present.changed_at == changed_at {
            self.judge.cluster.count("judged medians beside an odd member");
            latencies.sort_unstable();
            let median = Span(latencies[MEASURED_WRITES / 2]);
            assert!(median.0 <= MEDIAN_STEPS * step(0), "slow median: a write takes {median:?}");
        }
    }

    fn judge_changes(&mut self, before: u64, allowed: u64) {
        // A death and the restart after it change the conditions again.
        let for_death = if self.killed.is_some() { 2 * LEADER_CHANGES_PER_FAULT } else { 0 };
        let changes = self.judge.leader_changes - before;
        assert!(changes <= allowed + for_death, "flapping: the leader has changed {changes} times");
    }

    fn set_broken_links(&mut self, ways: Vec<(usize, usize)>) {
        self.note_change(format_args!("nothing passes on {ways:?}"));
        self.judge.cluster.network().borrow_mut().break_links(&ways);
        self.judge.present.broken = ways;
    }

    fn set_round_trip(&mut self, member: usize, round_trip: u64) {
        self.note_change(format_args!("the round trip of p{member} is {:?}", Span(round_trip)));
        self.judge.cluster.network().borrow_mut().limits[member].round_trip = round_trip;

        // Its bytes are still under way, and its time-outs still long.
        let present = &mut self.judge.present;
        let conditions = &mut present.members[member];
        let earlier = std::mem::replace(&mut conditions.round_trip, round_trip);
        conditions.excused_until = present.now + MEDIAN_STEPS * earlier;
    }
}
