//! Derives the [`Health`] of a replica from its parts, after each heartbeat. For example, it is not
//! ready while it fetches a state.

use super::catch_up::SETTLED;
use super::identity::Verdict;
use super::readiness::{Reach, Stage};
use super::{Protocol, Server, warm_up};
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::obstacle::Obstacle;
use crate::ordering::choice::{self, Decision};
use crate::progress::{Health, Load, Progress, Role, VersionReport, VersionSurvey};
use crate::replica::{Access, Replica};
use heardof_core::Pid;
use heardof_node::lineage::is_majority;

/// How many slots the state has. A replica has caught up only when its state has.
fn executed<S: InnerMachine>(replica: &Replica<S>) -> u64 {
    replica.machine().deferred_from().unwrap_or(replica.applied())
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// The members in their order, and then the learners.
    pub(super) fn progress(&self) -> Vec<Progress> {
        let lags = self.table.lags(self.role(), self.replica.applied(), self.now);
        let own = self.replica.machine().program().map(|own| own.status);
        let members = self.members.list.iter().zip(lags).enumerate();
        let members = members.map(|(who, (member, (role, behind)))| {
            let program = if who == self.me.index() { own } else { self.programs.status_of(who) };
            let location = self.peers.directory.locate(member);
            Progress { identity: member.peer, location, role, behind, program }
        });
        members.chain(self.table.learners()).collect()
    }

    pub(super) fn update_health(&mut self) {
        self.table.update(self.now, |who| self.timing.silence_of(who, self.now));
        let all = 0..self.members.list.len();
        self.timing.note_heartbeats(all.filter(|who| self.table.is_answering(*who, self.now)));

        let formats = self.negotiate_formats();
        self.review_acceptance();
        self.review_probation();
        self.store_clock(false);
        self.clocks.take_events().for_each(|event| self.events.emit(&event));

        let replicas = self.progress();
        let place @ (_, n) = self.replica.place();
        let reach = Reach::new(&replicas[..n], |who| {
            self.timing.is_blocked(who, place, self.now)
                || self.table.doubt_of(who, self.now).is_some()
        });
        let voters = Pid::all(n).filter(|q| replicas[q.index()].votes());
        self.replica.set_voters(if reach.has_majority() { voters.collect() } else { vec![] });
        let is_isolated = !reach.has_majority() && self.now > SETTLED;
        let is_switching = self.choose_ordering() == Decision::Switch;

        let has_stalled = self.replica.has_stalled();
        if has_stalled {
            self.events.report_stall(self.replica.applied(), self.replica.segment());
        }
        self.events.report_abandoned(self.replica.chain.abandoned(), self.replica.choice.support());
        let obstacle = self.obstacle(&reach, has_stalled);
        let is_serving = obstacle.is_none();
        self.review_programs(is_serving);
        let obstacle = self.review_warm_up(obstacle.or_else(|| self.programs.obstacle()));
        let is_full = self.disk.as_ref().is_some_and(Disk::is_full);
        let obstacle = obstacle.map(|obstacle| match obstacle {
            Obstacle::State | Obstacle::Commit if is_full => Obstacle::Space,
            other => other,
        });
        let obstacle = self.renewal.has_expired().then_some(Obstacle::Certificate).or(obstacle);
        let dispute = self.replica.dispute();
        let obstacle = dispute.map(|slot| Obstacle::Dispute { slot }).or(obstacle);
        let obstacle = self.lost_directory().or(obstacle);
        self.events.report_wait(self.now, obstacle.as_ref());
        // The watchdog has logged this one.
        let obstacle = obstacle.or(self.replica.activity().is_overdue().then_some(Obstacle::Turn));
        let is_ready = obstacle.is_none();
        if is_ready {
            self.acceptance.note_ready();
            if self.peers.directory.resume_storing() {
                self.store_directory();
            }
        }

        let (verified, differing) = (self.comparison.verified, self.comparison.differing());
        let cluster = self.replica.charter().map(|charter| charter.id);
        self.review_claims();
        let is_caught_up =
            is_serving && self.table.furthest(self.now) <= Some(executed(&self.replica));
        if is_caught_up {
            self.catch_up.note_caught_up();
        }
        self.health = Health {
            is_ready,
            is_serving,
            is_isolated,
            replicas: replicas.into(),
            verified,
            differing,
            dispute,
            cluster,
            formats,
            versions: self.survey_versions(),
            may_have_earlier_release: self.command_versions.may_have_earlier_release(self.now),
            is_caught_up,
            stateless: self.table.count_stateless(self.now),
            segment: self.replica.segment().clone(),
            is_unproved: self.orderings.has_unproved(&self.replica.segment().ordering),
            is_switching,
            abandoned: self.replica.choice.abandonment(&self.replica.chain),
            load: self.load(has_stalled),
            hang: None,
            obstacle,
        };
    }

    pub(super) fn version_report(&self) -> Option<VersionReport> {
        let machine = self.replica.machine();
        self.command_versions.report(machine.program_version(), machine.used_version(), self.now)
    }

    pub(super) fn survey_versions(&self) -> VersionSurvey {
        let survey = |own| self.command_versions.survey(own, self.now);
        self.version_report().map(survey).unwrap_or_default()
    }

    /// Takes what keeps this replica from serving, and returns what keeps it from being ready.
    fn review_warm_up(&mut self, obstacle: Option<Obstacle>) -> Option<Obstacle> {
        let applied = self.replica.applied();
        let durable = self.disk.as_mut().map_or(Some(applied), |disk| {
            disk.confirm(&self.replica);
            disk.durable_slots(&self.replica)
        });
        let furthest = self.table.furthest(self.now).unwrap_or(0);
        let age = self.now.saturating_sub(self.timing.answer_delay());
        let report_wait = self.table.awaits_first_report().then_some(age);
        let durable = durable.filter(|_| !self.replica.lacks_founding());
        let standstill = self.replica.machine().standstill();
        let facts = warm_up::Facts {
            applied: executed(&self.replica),
            furthest,
            report_wait,
            durable,
            standstill,
        };

        if obstacle.is_some() {
            self.warm_up.interrupt();
        }
        let obstacle = obstacle.or_else(|| self.warm_up.review(facts));

        // In an idle cluster no frame shows the lag.
        let has_no_vote = self.is_voteless() || self.disk.as_ref().is_some_and(Disk::is_lost);
        if (obstacle == Some(Obstacle::Lag) || self.replica.lacks_founding() || has_no_vote)
            && let Some(source) = self.table.ahead_of(applied, self.now)
        {
            self.catch_up.ask_soon(source, self.time());
        }
        obstacle
    }

    fn choose_ordering(&mut self) -> Decision {
        let Server { replica, table, fallback, now, .. } = self;
        let facts = choice::Facts {
            chain: &replica.chain,
            others: &table.orderings(*now),
            is_whole: replica.membership.voters().len() == replica.place().1
                && replica.charter().is_some(),
            is_current: !replica.is_learner()
                && replica.membership.knows_epoch()
                && *now > SETTLED
                && table.furthest(*now) <= Some(replica.applied()),
            failure: fallback.failure_of(&replica.segment().ordering),
        };

        let decision = replica.choice.review(&facts);
        if decision == Decision::Stranded {
            replica.fail(ReplicaError::UnknownOrdering(replica.segment().ordering.clone()));
        }
        decision
    }

    /// Looks whether the data directory is still there, and warns at once if it is not.
    pub(super) fn review_directory(&mut self) {
        if self.disk.as_mut().is_some_and(Disk::notice_loss)
            && let Some(obstacle) = self.lost_directory()
            && self.events.report_lost_directory(&obstacle)
        {
            self.push_heartbeat();
        }
    }

    pub(super) fn lost_directory(&self) -> Option<Obstacle> {
        let disk = self.disk.as_ref().filter(|disk| disk.is_lost())?;
        Some(Obstacle::LostDirectory(disk.directory().into()))
    }

    fn role(&self) -> Role {
        match self.replica.is_member() {
            true if self.disk.as_ref().is_some_and(Disk::is_lost) => Role::Starting,
            true if self.handover.is_closing() => Role::Closing,
            true if self.replica.leader() == self.me => Role::Leader,
            true => Role::Follower,
            false if self.replica.is_learner() => Role::Learner,
            false => Role::Starting,
        }
    }

    fn obstacle(&self, reach: &Reach<'_>, has_stalled: bool) -> Option<Obstacle> {
        let Server { replica, disk, catch_up, .. } = self;
        let needs_state = replica.has_algorithm() || !replica.is_member();
        // A replica that renews its cache goes on voting, and passes its commands on.
        let is_fetching = catch_up.is_fetching() && !self.programs.wants_copy();
        let stage = if is_fetching || needs_state && !self.has_durable_state() {
            Stage::Fetching
        } else if replica.is_learner() && disk.is_some() {
            // It is about to be added, or was removed.
            Stage::Joining
        } else if replica.knows_log() && matches!(replica.access(), Access::Spoke(_)) {
            Stage::Relayed
        } else if replica.knows_log() {
            Stage::Serving
        } else if replica.knows_place() || replica.is_learner() {
            Stage::Joining
        } else {
            Stage::Starting
        };

        let is_suspended = self.is_suspended && replica.has_algorithm();
        let is_stuck = replica.open() > 0 && self.timing.is_stuck();
        let is_pending = self.acceptance.verdict() == Verdict::Pending;
        let obstacle = reach
            .obstacle(stage)
            .map(|obstacle| self.reported_cause().unwrap_or(obstacle))
            .or((is_pending || !self.may_write()).then_some(Obstacle::Admission))
            .or((has_stalled || is_suspended).then_some(Obstacle::Ordering))
            .or(is_stuck.then_some(Obstacle::Commit))?;
        Some(if self.env.system.lacks_descriptors() { Obstacle::Descriptors } else { obstacle })
    }

    /// Why commands reach no majority, if the answers of the members say so.
    fn reported_cause(&self) -> Option<Obstacle> {
        if self.acceptance.verdict() == Verdict::Duplicate {
            return Some(self.duplicate_name());
        }
        if self.table.doubts(self.now).next().is_some() {
            return Some(Obstacle::Admission);
        }
        if let Some(name) = self.identity.remnant(self.now) {
            return Some(Obstacle::Remnant(name.into()));
        }
        if let Some(obstacle) = self.consent_obstacle().or_else(|| self.probation_obstacle()) {
            return Some(obstacle);
        }

        let n = self.replica.place().1;
        let is_voteless = |who: &usize| {
            self.table.is_voteless(*who, self.now) || *who == self.me.index() && self.is_voteless()
        };
        let voteless: Vec<String> = (0..n).filter(is_voteless).map(|who| self.name(who)).collect();
        let is_hopeless = self.replica.charter().is_some() && !is_majority(n - voteless.len(), n);
        is_hopeless.then(|| Obstacle::Directories(voteless.into()))
    }

    fn load(&self, has_stalled: bool) -> Load {
        let reading = self.timing.reading();
        Load {
            sync: if self.disk.is_some() { self.timing.sync() } else { 0 },
            timeout: self.timing.timeout(),
            slow_turns: reading.slow_turns,
            queued_bytes: reading.queued_bytes,
            seals: self.replica.chain.seals(),
            stalls: self.events.stalls(),
            has_stalled,
            certificate_expiry: self.renewal.expires_at(),
            clocks: self.clocks.errors(),
            lost_members: self
                .timing
                .topology
                .outlook(self.replica.applied())
                .map_or(0, |own| own.lost.len() as u64),
        }
    }
}
