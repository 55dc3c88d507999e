//! Graceful shutdown: the replica answers its clients' open requests, and hands over if it leads.
//! Under an algorithm every member [hands over](crate::ordering::handover).

use super::{Protocol, Server};
use crate::config::settings::StopCondition;
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::ordering::handover::{self, Step};
use heardof_core::Pid;

/// How many time-outs a replica that is to end has for what its clients wait for.
const LAST: u32 = 10;

/// Whether the replica is to end.
pub(super) struct Shutdown {
    is_requested: StopCondition,
    stage: Stage,
}

enum Stage {
    Running,
    /// No command is taken any more; those that were taken are answered.
    Draining(Draining),
}

#[derive(Clone, Copy)]
struct Draining {
    began: u64,
    /// When another replica was last asked to lead.
    asked_at: u64,
    /// How many have been asked.
    asked: usize,
}

impl Shutdown {
    pub(super) fn new(is_requested: StopCondition) -> Shutdown {
        Shutdown { is_requested, stage: Stage::Running }
    }

    #[inline]
    pub(super) fn is_draining(&self) -> bool {
        matches!(self.stage, Stage::Draining(_))
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Whether the replica was asked to end, and may: no client waits for an answer, and another
    /// replica leads.
    pub(super) fn has_ended(&mut self) -> bool {
        if !(self.shutdown.is_requested)()
            && !self.protocol.embedded().is_some_and(|program| program.ends())
        {
            return false;
        }
        let timeout = self.timing.timeout();
        let mut draining = match self.shutdown.stage {
            Stage::Running => Draining { began: self.now, asked_at: self.now, asked: 0 },
            Stage::Draining(draining) => draining,
        };
        let leads = self.peers.has_others()
            && self.replica.is_member()
            && self.replica.leader() == self.me
            && !self.replica.has_algorithm();
        if leads && (draining.asked == 0 || self.now - draining.asked_at >= timeout) {
            // If it still leads after a time-out, something else was decided.
            let successor = self.timing.peers.timely().cycle().nth(draining.asked);
            let next = Pid::new((self.me.index() + 1) % self.members.list.len());
            self.replica.hand_over(successor.unwrap_or(next));
            draining.asked += 1;
            draining.asked_at = self.now;
        }
        self.shutdown.stage = Stage::Draining(draining);
        let open = self.replica.open();
        // A slow replica that misses the last slots of this one would wait a long time-out for them.
        let is_needed = draining.asked > 0
            && self.timing.timeout_for_all() > self.timing.configured()
            && !self.table.have_all_applied(self.replica.term_start(), self.now);
        let hands_over = self.hand_over_segment();
        let deadline = draining.began + u64::from(LAST) * self.timing.timeout_for_all();
        // A verdict may need the word of this run.
        let is_idle = open == 0
            && self.replica.machine().standstill().is_none()
            && !self.replica.deployment().is_some_and(|it| it.has_waiting_callers());
        let has_ended = !leads && !hands_over && !is_needed && is_idle || self.now >= deadline;
        if has_ended {
            let clients = self.connections.count_clients();
            self.events.emit(
                &Event::info("ends")
                    .with("slot", self.replica.applied())
                    .with("clients", clients)
                    .with("open", open),
            );
        }
        has_ended
    }

    /// Takes the next step of the hand-over. Returns whether this member has to stay for more.
    #[cold]
    fn hand_over_segment(&mut self) -> bool {
        let Server { replica, table, health, me, .. } = &*self;
        let others = replica.membership.voters().iter().filter(|voter| *voter != me);
        let others: Vec<_> = others.map(|voter| table.voter(voter.index())).collect();
        let facts = handover::Facts {
            segment: (replica.has_algorithm() && replica.is_member())
                .then_some(replica.segment().first),
            is_idle: health.is_serving && replica.open() == 0,
            members: replica.place().1,
            others: &others,
        };

        match self.handover.step(&facts) {
            Step::Leave => return false,
            Step::AwaitSeal => return true,
            Step::Announce => self.push_heartbeat(),
            Step::DemandSeal => self.replica.demand_seal(),
            Step::Ask => {}
        }
        self.heartbeats.hurry();
        true
    }
}
