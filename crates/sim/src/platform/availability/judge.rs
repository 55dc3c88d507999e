//! The clients of a cluster, and what must hold for them. For example, [`Judge::tick`] panics if a
//! write has missed its deadline, or if a member without a majority still reports ready.

use super::cluster::{Cluster, Outcome};
use super::episode::Span;
use super::present::{NOTICE_STEPS, Present, step};
use crate::platform::MS;
use crate::platform::resources::{BYTES_PER_COMMAND, BYTES_PER_SECOND, COPIES, SECOND};

/// Readiness follows the conditions within this time.
pub(super) const READINESS_TIME: u64 = 6 * SECOND;
/// A member answers no write if one has waited so long.
pub(super) const UNANSWERED_TIME: u64 = 2 * SECOND;
/// The bounds of the time between two looks at the cluster.
const SHORTEST_TICK: u64 = 4 * MS;
const LONGEST_TICK: u64 = 100 * MS;
/// The shortest pause of a client that keeps writing. It grows while nothing changes, which bounds
/// the work of a run.
const LOAD_PAUSE: u64 = 150 * MS;

#[derive(Clone, Copy, Debug)]
pub(super) enum Command {
    Short,
    Long,
    Slow(Span),
}

struct Write {
    member: usize,
    command: Command,
    called_at: u64,
    /// `None` until the member has taken it.
    id: Option<u64>,
}

/// What the clients of one member have seen.
#[derive(Clone, Default)]
struct Seen {
    answered_at: u64,
    /// When the member has last reached a majority.
    connected_at: u64,
}

/// A time without a majority in which no condition changes.
#[derive(Clone, Copy)]
struct Outage {
    began_at: u64,
    written_before: u64,
}

pub(super) struct Judge<'a> {
    pub(super) cluster: &'a mut dyn Cluster,
    pub(super) present: Present,
    /// The members whose clients keep writing.
    pub(super) load: Vec<usize>,
    /// The leader, or else the member that has answered last.
    pub(super) leader: usize,
    pub(super) leader_changes: u64,
    /// In the order of their calls.
    open: Vec<Write>,
    seen: Vec<Seen>,
    outage: Option<Outage>,
    /// The length of all commands so far.
    command_bytes: u64,
}

impl Command {
    fn bytes(self) -> u64 {
        match self {
            Command::Short | Command::Slow(_) => 10,
            Command::Long => 30_000,
        }
    }
}

impl<'a> Judge<'a> {
    pub(super) fn new(cluster: &'a mut dyn Cluster) -> Judge<'a> {
        Judge {
            present: Present::new(cluster),
            load: vec![],
            leader: 0,
            leader_changes: 0,
            open: vec![],
            seen: vec![Seen::default(); cluster.size()],
            outage: None,
            command_bytes: 0,
            cluster,
        }
    }

    /// Begins a write, unless the member is dead.
    pub(super) fn write(&mut self, member: usize, command: Command) {
        if self.present.members[member].is_alive {
            self.present.members[member].needs_lead = true;
            self.open.push(Write { member, command, called_at: self.present.now, id: None });
        }
    }

    /// Makes sure that a write is open. A second one could hide that the first is stuck.
    pub(super) fn probe(&mut self, member: usize) {
        if self.waits_since(member).is_none() {
            self.write(member, Command::Short);
        }
    }

    /// The call of the oldest open write.
    pub(super) fn waits_since(&self, member: usize) -> Option<u64> {
        self.open.iter().find(|write| write.member == member).map(|write| write.called_at)
    }

    pub(super) fn abandon_writes(&mut self, member: usize) {
        self.open.retain(|write| write.member != member);
    }

    /// Runs the cluster for a moment, at most until `end`, and judges it.
    pub(super) fn tick(&mut self, end: u64) {
        self.keep_writing();
        self.submit();

        let now = self.present.now;
        let tick = self.open.last().map_or(LONGEST_TICK, |write| (now - write.called_at) / 4);
        let duration = tick.clamp(SHORTEST_TICK, LONGEST_TICK).min(end - now);
        self.cluster.run_for(duration);
        self.present.now += duration;

        self.collect_answers();
        for member in 0..self.seen.len() {
            self.check_deadline(member);
            self.check_unready(member);
        }
        self.check_written_bytes();
    }

    fn keep_writing(&mut self) {
        let now = self.present.now;
        let pause = LOAD_PAUSE + (now - self.present.last_change()) / 3;
        for member in self.load.clone() {
            if now >= self.seen[member].answered_at + pause {
                self.probe(member);
            }
        }
    }

    fn submit(&mut self) {
        let Judge { cluster, present, open, command_bytes, .. } = self;
        for write in open.iter_mut().filter(|write| write.id.is_none()) {
            let Write { member, command, .. } = *write;
            let Some(id) = cluster.write(member, command.bytes()) else { continue };
            cluster.trace(format_args!("client: write {id} at p{member}: {command:?}"));
            write.id = Some(id);
            *command_bytes += command.bytes();

            if let Command::Slow(Span(cost)) = command {
                present.members.iter().for_each(|member| member.delays.set_cost(id, cost));
                present.excused_until = present.excused_until.max(present.now) + cost;
            }
        }
    }

    fn collect_answers(&mut self) {
        let now = self.present.now;
        let mut answerers = vec![];
        self.open.retain_mut(|write| {
            let Write { member, called_at, id: Some(id), .. } = *write else { return true };
            let Some(outcome) = self.cluster.take_outcome(id) else { return true };
            let waited = Span(now - called_at);
            self.cluster.trace(format_args!(
                "client: write {id} at p{member}: {outcome:?} after {waited:?}"
            ));

            match outcome {
                Outcome::Answered => answerers.push(member),
                Outcome::Failed => *write = Write { id: None, command: Command::Short, ..*write },
            }
            outcome == Outcome::Failed
        });

        for &member in &answerers {
            self.seen[member].answered_at = now;
            if self.present.members[member].sync == 0 && self.waits_since(member).is_none() {
                self.present.members[member].needs_lead = false;
            }
        }

        match self.cluster.leader() {
            Some(leader) if leader != self.leader => {
                self.cluster.trace(format_args!("client: p{leader} leads"));
                self.leader = leader;
                self.leader_changes += u64::from(!self.cluster.is_same_election());
            }
            Some(_) => {}
            None => self.leader = answerers.pop().unwrap_or(self.leader),
        }
    }

    fn check_deadline(&self, member: usize) {
        let now = self.present.now;
        let Some(called_at) = self.waits_since(member) else { return };

        assert!(
            self.present.deadline(member, called_at).is_none_or(|deadline| now <= deadline),
            "no answer: a write at p{member} has waited {:?}, and the last change was {:?} ago",
            Span(now - called_at),
            Span(now - self.present.last_change())
        );
    }

    fn check_unready(&mut self, member: usize) {
        let now = self.present.now;
        if self.present.reaches_majority(member) {
            self.seen[member].connected_at = now;
            return;
        }

        let Some(called_at) = self.waits_since(member) else { return };
        let Seen { answered_at, connected_at } = self.seen[member];
        let conditions = &self.present.members[member];
        let since = connected_at.max(answered_at).max(conditions.free_at());
        let noticed_at = since + READINESS_TIME + NOTICE_STEPS * step(conditions.sync);
        if now < noticed_at.max(called_at + UNANSWERED_TIME) {
            return;
        }

        self.cluster.count("samples of readiness without a majority");
        assert!(
            !self.cluster.is_ready(member),
            "ready without answers: p{member} has had no majority for {:?}, and a write has \
             waited {:?}",
            Span(now - connected_at),
            Span(now - called_at)
        );
    }

    fn check_written_bytes(&mut self) {
        if (0..self.seen.len()).any(|member| self.present.reaches_majority(member)) {
            self.outage = None;
            return;
        }

        let now = self.present.now;
        let total = self.cluster.written_bytes();
        self.outage.take_if(|outage| outage.began_at <= self.present.changed_at);
        let outage = *self.outage.get_or_insert(Outage { began_at: now, written_before: total });

        let duration = now - outage.began_at;
        let written = total - outage.written_before;
        let per_member = COPIES * self.command_bytes
            + BYTES_PER_COMMAND * self.open.len() as u64
            + BYTES_PER_SECOND * duration.div_ceil(SECOND);
        let allowed = self.seen.len() as u64 * per_member;
        assert!(
            written <= allowed,
            "disks fill: {written} bytes in {:?} without a majority, but {allowed} are enough",
            Span(duration)
        );
    }
}
