//! Leaves an algorithm that stalls, halts or panics: connects the [forced seal](crate::ordering::ending) to the
//! disk, the heartbeats and the replica. For example, after a panic:
//!
//! ```text
//!   the run is dropped ─► complaint ─► freeze ─► apply what its journal commits ─► report ─► seal
//!          └─► while a member is missing, the run restarts from its journal, as after a crash
//! ```

use super::{Protocol, Server};
use crate::batch::Batch;
use crate::cluster::formats::ENDING_PROTOCOL;
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::events::Event;
use crate::machine::StateMachine;
use crate::ordering::ending::{Ability, End, Ending, Report, Situation, StoredVote, Vote};
use crate::ordering::segment::{Cause, Segment};
use crate::ordering::stall_clock::{Conditions, StallClock};
use heardof_node::lineage::is_majority;

/// How often a member looks at the reports, without and with an attempt; in nanoseconds.
const IDLE_PERIOD: u64 = 100_000_000;
const ATTEMPT_PERIOD: u64 = 10_000_000;
/// A first attempt takes so many time-outs of the slowest member, but at least so many nanoseconds.
const ATTEMPT_TIMEOUTS: u64 = 20;
const MIN_ATTEMPT: u64 = 1_000_000_000;
/// The pause before a failed run restarts, in nanoseconds. It doubles so often.
const RESTART_PAUSE: u64 = 1_000_000_000;
const MAX_DOUBLINGS: u32 = 4;

#[derive(Default)]
pub(super) struct Fallback {
    /// `None` until this member can take part in a segment.
    participant: Option<Participant>,
    failure: Option<Failure>,
    /// The first slot of the last segment whose run has started.
    started: u64,
    /// The first slot of the segment whose run has stopped, and the slot from which on it has
    /// committed nothing.
    stopped: Option<(u64, u64)>,
    /// The stored rounds were executed again since then.
    has_replayed: bool,
    stall: StallClock,
    due_at: u64,
}

struct Participant {
    ending: Ending,
    /// What was last stored, and how many slots were applied then.
    stored: (StoredVote, u64),
    /// The journal has not confirmed that.
    is_writing: bool,
}

/// The last failure of a run.
struct Failure {
    segment: Segment,
    cause: Cause,
    why: String,
    count: u32,
    restart_at: u64,
}

fn stored_vote(disk: Option<&Disk>, first: u64) -> Option<StoredVote> {
    disk?.rounds().vote().filter(|stored| stored.vote.segment == first)
}

impl Fallback {
    /// When it needs a turn. Without an attempt, the turns of the server suffice.
    #[inline]
    pub(super) fn wakes_at(&self) -> u64 {
        let is_open = self.participant.as_ref().is_some_and(|known| known.ending.is_open());
        if is_open { self.due_at } else { u64::MAX }
    }

    /// From this time on, a turn calls [`step`](Fallback::step).
    #[inline]
    pub(super) fn due_at(&self) -> u64 {
        self.due_at
    }

    /// Why a run has last failed.
    #[cfg_attr(not(any(test, feature = "testing")), expect(dead_code, reason = "for tests"))]
    pub(super) fn failure(&self) -> Option<&str> {
        self.failure.as_ref().map(|failure| failure.why.as_str())
    }

    /// Whether the algorithm of the segment with this first slot must not take a step.
    pub(super) fn is_frozen(&self, first: u64, disk: Option<&Disk>) -> bool {
        let current = self.participant.as_ref().map(|participant| participant.ending.vote());
        let current = current.filter(|vote| vote.segment == first);
        let vote = current.or_else(|| Some(stored_vote(disk, first)?.vote));
        vote.is_some_and(|vote| vote.is_frozen)
    }

    /// Whether that algorithm is frozen, or has failed and must not restart yet.
    pub(super) fn is_suspended(&self, first: u64, disk: Option<&Disk>, now: u64) -> bool {
        let has_failed = |failure: &Failure| {
            // Without a journal it would restart from `init`.
            failure.segment.first == first && (now < failure.restart_at || disk.is_none())
        };
        self.is_frozen(first, disk) || self.failure.as_ref().is_some_and(has_failed)
    }

    /// A complaint outlasts ordinary seals, but not a switch to another ordering.
    pub(super) fn note_segment(&mut self, segment: &Segment) {
        self.failure.take_if(|failure| failure.segment.ordering != segment.ordering);
        self.participant.take_if(|known| known.ending.vote().segment != segment.first);
    }

    /// A run begins to take steps, so it may commit more.
    pub(super) fn note_start(&mut self, first: u64) {
        self.started = first;
        self.stopped = None;
        self.has_replayed = false;
    }

    /// A run takes no more steps, and has committed nothing from the slot `end` on.
    pub(super) fn note_stop(&mut self, first: u64, end: Option<u64>) {
        self.stopped = end.map(|end| (first, end));
    }

    /// The run of this segment has failed. Returns the warning for the operator.
    pub(super) fn note_failure(
        &mut self,
        segment: Segment,
        cause: Cause,
        why: String,
        now: u64,
    ) -> Event {
        let event = Event::warn("ordering_failed").with("ordering", &segment.ordering);
        let event = event.with("why", &why).with(
            "next",
            "the log leaves the algorithm when all members are up and the formats are final; if \
             a member is gone and the others commit nothing, recover",
        );

        let earlier = self.failure.take().filter(|failure| failure.segment == segment);
        let count = earlier.map_or(0, |failure| failure.count + 1);
        let restart_at = now + (RESTART_PAUSE << count.min(MAX_DOUBLINGS));
        self.failure = Some(Failure { segment, cause, why, count, restart_at });
        self.due_at = now;
        event
    }

    /// Takes one step of the forced seal. If that freezes this member, the caller stops the run.
    /// Then it calls [`store`](Fallback::store).
    pub(super) fn step<S: StateMachine, F: Protocol>(
        &mut self,
        server: &mut Server<S, F>,
        now: u64,
    ) {
        self.due_at = now + IDLE_PERIOD;
        let segment = server.replica.segment().clone();
        self.note_segment(&segment);
        server.is_suspended = self.is_suspended(segment.first, server.disk.as_ref(), now);
        if !self.enter(server, now) {
            return;
        }

        let Some(own) = self.own_report(server) else {
            self.due_at = now + ATTEMPT_PERIOD;
            return;
        };
        server.ending = Some(own);
        let mut reports: Vec<_> = server.table.endings(own.vote.segment, now).collect();
        reports[server.me.index()] = Some(own);
        let reports = &reports[..server.replica.place().1];
        let request = server.replica.request().next().map(Batch::number);
        let misses_frames = |who| {
            server.timing.misses_frames_of(who, now)
                || !server.timing.peers.unheard_by(who).is_empty()
        };
        let conditions = if server.peers.others().any(misses_frames) {
            Conditions::Degraded
        } else {
            conditions(reports)
        };
        self.stall.advance(now, request, conditions, server.timing.timeout_for_all());

        let Some(Participant { ending, .. }) = &mut self.participant else { return };
        let timeouts = ATTEMPT_TIMEOUTS * server.timing.timeout_for_all();
        let end = ending.step(&Situation {
            reports,
            may_begin: server.health.protocol >= ENDING_PROTOCOL,
            now,
            timeout: timeouts.max(MIN_ATTEMPT) + server.timing.answer_delay(),
        });

        let applied = server.replica.applied();
        let is_ahead = |report: &Option<Report>| report.and_then(|of| of.end) > Some(applied);
        if let Some(source) = reports.iter().position(is_ahead) {
            server.catch_up.ask_soon(source, server.time());
        }
        if ending.is_open() && is_majority(reports.iter().flatten().count(), reports.len()) {
            self.due_at = now + ATTEMPT_PERIOD;
            server.heartbeats.hurry();
        }
        if let Some(end) = end {
            seal(server, ending.vote(), end);
        }
    }

    /// Returns whether this member takes part in the forced seal of its segment.
    fn enter<S: StateMachine, F: Protocol>(&mut self, server: &Server<S, F>, now: u64) -> bool {
        let Server { replica, disk, .. } = server;
        let first = replica.segment().first;
        if !replica.has_algorithm() || !replica.remembers_segment() {
            self.stall = StallClock::default();
            return false;
        }
        if self.participant.is_some() {
            return true;
        }

        // The journal has one vote. So a restart must not return to an earlier segment.
        let is_stored =
            |disk: &Disk| disk.has_slots_before(first) && disk.rounds().first() <= first;
        if !disk.as_ref().is_none_or(is_stored) {
            return false;
        }
        let unvoted = StoredVote { vote: Vote::first(first), committed: None };
        let stored = stored_vote(disk.as_ref(), first).unwrap_or(unvoted);
        self.participant = Some(Participant {
            ending: Ending::new(server.me, stored.vote, now),
            // The journal may lack slots that were applied since the start.
            stored: (stored, first),
            is_writing: false,
        });
        true
    }

    /// The slot from which on a stopped run has committed nothing, if that is known.
    fn committed(&self, first: u64, disk: Option<&Disk>) -> Option<u64> {
        let stopped = self.stopped.filter(|(segment, _)| *segment == first);
        let has_no_rounds = disk.map_or(self.started < first, |disk| disk.rounds().first() < first);
        stopped
            .map(|(_, end)| end)
            .or_else(|| stored_vote(disk, first)?.committed)
            .or(has_no_rounds.then_some(first))
    }

    /// `None` while the vote is not durable.
    fn own_report<S: StateMachine, F: Protocol>(
        &mut self,
        server: &mut Server<S, F>,
    ) -> Option<Report> {
        let participant = self.participant.as_mut()?;
        participant.is_writing &= !server.disk.as_ref().is_none_or(Disk::has_written_rounds);
        if participant.is_writing {
            return None;
        }

        let vote = participant.ending.vote();
        let ability = participant.ending.ability();
        if vote.is_frozen {
            self.apply_committed(server, vote.segment);
        }

        let Server { replica, disk, timing, .. } = &*server;
        let applied = replica.applied();
        let has_all = self.committed(vote.segment, disk.as_ref()).is_some_and(|end| end <= applied);
        let is_stored = disk.as_ref().is_none_or(|disk| disk.has_slots_before(applied));
        let is_able = (has_all || replica.supports_segment())
            && server.has_durable_state()
            && !server.catch_up.is_fetching()
            && server.peers.others().all(|who| server.table.is_answering(who, server.now));

        let is_busy =
            timing.reading().queued_bytes > 0 || server.table.furthest(server.now) > Some(applied);
        let failure = self.failure.as_ref().map(|failure| failure.cause);

        let report = Report {
            vote,
            ability: if is_able { ability } else { Ability::Unable },
            is_busy,
            end: (vote.is_frozen && has_all && is_stored).then_some(applied),
            complaint: failure.or(self.stall.has_stalled().then_some(Cause::Stall)),
        };
        // The committed entries may include a seal of the algorithm.
        (replica.segment().first == vote.segment && !replica.has_failed()).then_some(report)
    }

    /// Applies what a restart would find committed in the rounds, all of which are durable. Another
    /// member may have answered these entries because of a receipt from here.
    fn apply_committed<S: StateMachine, F: Protocol>(
        &mut self,
        server: &mut Server<S, F>,
        first: u64,
    ) {
        let committed = self.committed(first, server.disk.as_ref());
        let Some(disk) = &server.disk else { return };
        if committed.is_some_and(|end| end <= server.replica.applied())
            || !server.replica.supports_segment()
            || std::mem::replace(&mut self.has_replayed, true)
        {
            return;
        }

        let mut batches = vec![];
        match disk.rounds().resume_offline(&server.orderings) {
            Ok(node) => {
                let node = node.expect("a member without rounds has committed nothing");
                node.visit_committed(0, &mut |request| batches.extend_from_slice(&request.0));
            }
            Err(error) => return server.replica.fail(error),
        }

        let seal = batches.iter().position(Batch::ends_segment);
        batches.truncate(seal.map_or(usize::MAX, |seal| seal + 1));
        self.stopped = Some((first, first + batches.len() as u64));
        if let Err(slot) = server.replica.commit_all(first, batches) {
            server.stop_for_conflict(slot);
        }
    }

    /// Adds the vote to the next write if it has changed. A frozen member also stores its new slots.
    pub(super) fn store<S: StateMachine, F: Protocol>(&mut self, server: &mut Server<S, F>) {
        let first = server.replica.segment().first;
        let committed = self.committed(first, server.disk.as_ref());
        let (Some(participant), Some(disk)) = (&mut self.participant, &mut server.disk) else {
            return;
        };

        let vote = participant.ending.vote();
        let current = (StoredVote { vote, committed }, server.replica.applied());
        let is_due = if vote.is_frozen {
            current != participant.stored
        } else {
            vote != participant.stored.0.vote
        };
        if is_due && vote.segment == first {
            disk.store_vote(current.0);
            participant.stored = current;
            participant.is_writing = true;
        }
    }

    /// The replica is about to exit, and its run has stopped. Stores how much that has committed,
    /// because the next program may lack the algorithm.
    pub(super) fn note_close<S: StateMachine, F: Protocol>(&mut self, server: &mut Server<S, F>) {
        let first = server.replica.segment().first;
        let has_rounds = |disk: &Disk| disk.rounds().first() == first;
        if server.health.protocol < ENDING_PROTOCOL
            || !server.replica.has_algorithm()
            || server.replica.has_failed()
            || !server.disk.as_ref().is_some_and(has_rounds)
        {
            return;
        }
        if server.disk.as_ref().is_some_and(Disk::has_written_rounds) {
            self.apply_committed(server, first);
        }

        let committed = self.committed(first, server.disk.as_ref());
        let vote =
            stored_vote(server.disk.as_ref(), first).map_or(Vote::first(first), |of| of.vote);
        server.disk.iter_mut().for_each(|disk| disk.store_vote(StoredVote { vote, committed }));
    }
}

fn conditions(reports: &[Option<Report>]) -> Conditions {
    if reports.iter().any(|report| report.is_none_or(|of| of.ability == Ability::Unable)) {
        Conditions::Degraded
    } else if reports.iter().flatten().any(|report| report.is_busy) {
        Conditions::Transferring
    } else {
        Conditions::Healthy
    }
}

/// Applies the seal that the members have chosen.
fn seal<S: StateMachine, F: Protocol>(server: &mut Server<S, F>, vote: Vote, end: End) {
    let End { slot, cause } = end;
    let replica = &mut server.replica;
    // Every member has reported that it is frozen with these slots, and has stayed so.
    if !vote.is_frozen || replica.applied() < slot {
        let segment = replica.segment().clone();
        let why =
            "this member has forgotten its report for the seal; is its directory an old copy?";
        return replica.fail(ReplicaError::Ordering { segment, why: why.into() });
    }

    let batches = replica.forced_seal(slot, cause);
    if let Err(slot) = replica.commit_all(slot, batches) {
        server.stop_for_conflict(slot);
    }
}
