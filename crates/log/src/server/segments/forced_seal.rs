//! Gathers the facts for the [fallback](crate::ordering::fallback), and carries out its decisions.
//! For example, when the own vote freezes, the run stops and the vote goes into the next write.

use super::Segmented;
use crate::batch::Batch;
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::ordering::ending::{End, StoredVote, Vote};
use crate::ordering::fallback::{Decision, Facts};
use crate::ordering::segment::Cause;
use crate::server::{Protocol, Server};

impl<S: InnerMachine, F: Protocol> Segmented<'_, S, F> {
    pub(crate) fn is_frozen(&self) -> bool {
        self.server.fallback.is_frozen(self.first(), self.stored())
    }

    /// The algorithm has failed here, and has committed nothing from the slot `end` on.
    #[cold]
    pub(super) fn complain(&mut self, cause: Cause, why: String, end: Option<u64>) {
        let Server { replica, fallback, events, now, .. } = &mut *self.server;
        self.life.fail(end, *now);
        let segment = replica.segment();
        if self.life.first() != segment.first {
            return;
        }

        fallback.note_failure(segment.ordering.clone(), cause, *now);
        let event = Event::warn("ordering_failed").with("ordering", &segment.ordering);
        events.emit(&event.with("why", &why).with(
            "next",
            "the log leaves the algorithm when all members are up; if a member is gone and the \
             others commit nothing, recover",
        ));
        self.failure = Some(why);
    }

    /// Takes a step of the forced seal, and stops or resumes the run accordingly.
    #[cold]
    pub(super) fn supervise(&mut self, now: u64) {
        self.server.is_suspended = self.is_frozen() || self.life.is_down(self.first(), now);
        if let Some(decision) = self.vote(now) {
            self.carry_out(decision);
        }

        if self.is_frozen() {
            self.end_stale_run();
            self.drive(|run, server| run.store(server.disk.as_mut()));
            let end = self.prepare_stop();
            self.life.freeze(end);
        } else {
            self.life.thaw(self.first());
        }

        let first = self.first();
        let committed = self.life.committed(first, self.stored());
        if let Server { replica, fallback, disk: Some(disk), .. } = &mut *self.server
            && let Some(vote) = fallback.vote_to_store(first, committed, replica.applied())
        {
            disk.store_vote(vote);
        }
    }

    /// Ends the rounds before the last sync. Stores how much they have committed, because the next
    /// program may lack the algorithm.
    #[cold]
    pub(super) fn close(&mut self) {
        let end = self.prepare_stop();
        self.life.close(end);

        let first = self.first();
        let Server { replica, .. } = &*self.server;
        let Some(stored) = self.stored().filter(|stored| stored.rounds_of == first) else { return };
        if !self.server.may_write() || !replica.has_algorithm() || replica.has_failed() {
            return;
        }
        if stored.is_synced {
            self.replay();
        }

        let committed = self.life.committed(first, Some(stored));
        let vote = stored.vote.map_or(Vote::first(first), |stored| stored.vote);
        self.server
            .disk
            .iter_mut()
            .for_each(|disk| disk.store_vote(StoredVote { vote, committed }));
    }

    /// `None` while this member has nothing to report.
    fn vote(&mut self, now: u64) -> Option<Decision> {
        let stored = self.stored();
        let Server { replica, fallback, .. } = &mut *self.server;
        let vote = fallback.prepare(replica.segment(), replica.remembers_segment(), stored, now)?;
        if vote.is_frozen {
            self.replay();
        }
        // The committed entries may include a seal of the algorithm.
        if self.first() != vote.segment || self.server.replica.has_failed() {
            return None;
        }

        let facts = self.fallback_facts(now);
        let Server { replica, table, fallback, .. } = &mut *self.server;
        let mut reports: Vec<_> = table.endings(vote.segment, now).collect();
        Some(fallback.step(&facts, &mut reports[..replica.place().1]))
    }

    fn fallback_facts(&self, now: u64) -> Facts {
        let server @ Server { replica, disk, peers, table, timing, .. } = &*self.server;
        let applied = replica.applied();
        let misses_frames =
            |who| timing.misses_frames_of(who, now) || !timing.peers.unheard_by(who).is_empty();

        Facts {
            now,
            applied,
            has_stored_slots: disk.as_ref().is_none_or(|disk| disk.has_slots_before(applied)),
            committed: self.life.committed(self.first(), self.stored()),
            can_replay: replica.supports_segment(),
            has_state: server.has_durable_state() && !server.catch_up.is_fetching(),
            hears_all: peers.others().all(|who| table.is_answering(who, server.now)),
            misses_frames: peers.others().any(misses_frames),
            is_busy: timing.reading().queued_bytes > 0
                || table.furthest(server.now) > Some(applied),
            request: replica.request().next().map(Batch::number),
            timeout: timing.timeout_for_all(),
            answer_delay: timing.answer_delay(),
        }
    }

    fn carry_out(&mut self, Decision { fetch_from, is_urgent, seal }: Decision) {
        if let Some(source) = fetch_from {
            self.server.catch_up.ask_soon(source, self.server.time());
        }
        if is_urgent {
            self.server.heartbeats.hurry();
        }

        match seal {
            Some(Ok(End { slot, cause })) => {
                self.commit(slot, self.server.replica.forced_seal(slot, cause))
            }
            Some(Err(forgotten)) => self.stop_replica(forgotten.to_string()),
            None => {}
        }
    }

    /// Applies what a restart would find committed in the rounds, all of which are durable.
    fn replay(&mut self) {
        let first = self.first();
        let Server { replica, disk: Some(disk), orderings, .. } = &mut *self.server else { return };
        if !self.life.needs_replay(first, disk.stored(first), replica.applied())
            || !replica.supports_segment()
        {
            return;
        }

        let node = match disk.rounds().resume_offline(orderings) {
            Ok(node) => node.expect("a member without rounds has committed nothing"),
            Err(error) => return replica.fail(error),
        };
        let mut batches = vec![];
        node.visit_committed(0, &mut |request| batches.extend_from_slice(&request.0));

        let seal = batches.iter().position(Batch::ends_segment);
        batches.truncate(seal.map_or(usize::MAX, |seal| seal + 1));
        self.life.note_replay(first, first + batches.len() as u64);
        self.commit(first, batches);
    }

    fn commit(&mut self, first: u64, batches: Vec<Batch>) {
        for (slot, batch) in (first..).zip(batches) {
            if !self.server.replica.commit(slot, batch) {
                return self.server.stop_for_conflict(slot + 1);
            }
        }
    }
}
