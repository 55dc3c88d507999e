//! How this replica catches up when it is behind: it asks another one for the log, and takes the
//! state if the log does not go back so far.
//!
//! The other side is in [`super::serving`].

use super::clients::connections::Connections;
use super::messages::{FOLLOW, frame, kind};
use super::transfer::{Received, SILENT, StateReceiver};
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use crate::platform::network::Network;
use crate::snapshot::{Incoming, SnapshotId};
use heardof_net::ClientId;

/// How long a replica that is behind waits for an answer before it asks the next one, in
/// nanoseconds.
const ASK_AGAIN: u64 = 100_000_000;
/// How often a replica that waits for a snapshot asks whether it is written, in nanoseconds.
const WRITTEN: u64 = 10_000_000;
/// So long after its start a replica does without an answer to the question whether it is behind.
const CAUGHT_UP: u64 = 300_000_000;
/// So long after the start of a replica it does not write its state on its disk: it may be about to
/// take that of another one.
pub(super) const SETTLED: u64 = 2_000_000_000;

/// How long the offers of other replicas are declined while the [`Donor`] does not answer, in
/// nanoseconds.
const DONOR_TIMEOUT: u64 = 5 * SILENT;

/// The pause after a failed transfer doubles so often, from [`ASK_AGAIN`] to 12.8 seconds.
const MAX_DOUBLINGS: u32 = 7;

/// What this replica asks for to catch up.
pub(super) struct CatchUp {
    /// Which replica is asked for the log next.
    source: usize,
    /// When it may be asked again.
    ask_at: u64,
    /// It is to be asked in this turn.
    is_due: bool,
    /// The logs are to be compared first: the request does not continue the last answer.
    needs_comparison: bool,
    /// A replica has sent some slots, and there may be more.
    learns: bool,
    /// The state that this replica takes.
    fetch: Option<Fetch>,
    /// How many transfers have failed while so many slots were applied.
    failures: u32,
    failed_at: u64,
    /// What has come of a snapshot from a replica of the version before.
    old: OldParts,
    /// The latest segment for whose seal this replica has asked at once.
    sought_segment: u64,
    donor: Option<Donor>,
}

/// The replica whose state this one has last taken. No other one has the
/// [backlog](super::serving::backlog), so each of them would begin a new transfer.
struct Donor {
    source: usize,
    /// When the first offer since its last answer was declined.
    awaited_since: Option<u64>,
}

impl Donor {
    fn is_worth_waiting_for(&mut self, now: u64, delay: u64) -> bool {
        now < *self.awaited_since.get_or_insert(now) + DONOR_TIMEOUT + delay
    }
}

/// The state of another replica on its way.
struct Fetch {
    /// Which replica has it.
    source: usize,
    coming: Coming,
    /// When the source is asked again what it has; none while parts come.
    ask_at: Option<u64>,
    /// When the source counts as silent.
    silent_at: u64,
    /// How often it did.
    silences: usize,
}

/// How far a [`Fetch`] has come.
enum Coming {
    /// The state is being written.
    Nothing,
    /// A transfer has failed, and the next source is asked at this time.
    Paused(u64),
    /// Some parts of a snapshot.
    Parts(Incoming),
    /// Some parts of a stream, which are read already.
    Stream(StateReceiver),
}

/// Parts of a snapshot that came in a row, over one connection.
#[derive(Default)]
struct OldParts {
    from: ClientId,
    bytes: Vec<u8>,
}

impl Coming {
    /// Which slot is next after it, if that is known.
    fn slot(&self) -> Option<u64> {
        match self {
            Coming::Nothing | Coming::Paused(_) => None,
            Coming::Parts(incoming) => Some(incoming.id().slot),
            Coming::Stream(receiver) => Some(receiver.slot),
        }
    }
}

impl CatchUp {
    /// `source` is asked first, at once if there are other replicas: there may be a log already.
    pub(super) fn new(source: usize, has_others: bool) -> CatchUp {
        CatchUp {
            source,
            ask_at: 0,
            is_due: has_others,
            needs_comparison: false,
            learns: false,
            fetch: None,
            failures: 0,
            failed_at: 0,
            old: OldParts::default(),
            sought_segment: 0,
            donor: None,
        }
    }

    pub(super) fn has_donor(&self) -> bool {
        self.donor.is_some()
    }

    /// This replica is as far as the others have reported.
    pub(super) fn note_caught_up(&mut self) {
        self.donor = None;
    }

    pub(super) fn is_fetching(&self) -> bool {
        self.fetch.is_some()
    }

    /// A long message of this replica is half here. It is not asked for again before its rest has
    /// been missing for a while, counted from `time`.
    pub(super) fn note_arriving(&mut self, from: usize, time: u64) {
        match &mut self.fetch {
            Some(fetch) if fetch.source == from => fetch.silent_at = time + SILENT,
            Some(_) => {}
            None => self.ask_at = time + SILENT,
        }
    }

    /// The replicas have become quicker: a question that left now would be answered by this time.
    pub(super) fn shorten_deadlines(&mut self, time: u64) {
        self.ask_at = self.ask_at.min(time + ASK_AGAIN);
        if let Some(fetch) =
            self.fetch.as_mut().filter(|of| !matches!(of.coming, Coming::Paused(_)))
        {
            fetch.ask_at = fetch.ask_at.map(|at| at.min(time + ASK_AGAIN));
            fetch.silent_at = fetch.silent_at.min(time + SILENT);
        }
    }

    /// Whether the source of the state is about to have something to send.
    pub(super) fn waits(&self) -> bool {
        self.fetch
            .as_ref()
            .is_some_and(|fetch| !matches!(fetch.coming, Coming::Parts(_) | Coming::Paused(_)))
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Asks another replica for the log if this one is behind. Own commands are held back until
    /// that is clear.
    pub(super) fn look_whether_behind(&mut self) {
        if self.now >= self.catch_up.ask_at
            && self.catch_up.fetch.is_none()
            && (self.replica.is_behind() || self.replica.is_learner())
            && self.peers.has_others()
        {
            // The replica that was asked before may have stopped.
            self.ask_for_log(self.peers.after(self.catch_up.source));
        }
        if self.now > CAUGHT_UP && self.catch_up.fetch.is_none() {
            self.replica.hold(false);
        }
    }

    /// A member is in the segment with this first slot, in which this replica does not vote yet. The
    /// member that commits a seal leaves the rounds, so the others often learn it in this way.
    pub(super) fn note_segment_of(&mut self, source: usize, first: u64) {
        let known = self.catch_up.sought_segment.max(self.replica.segment().first);
        if first > known && self.catch_up.fetch.is_none() {
            self.catch_up.sought_segment = first;
            self.ask_for_log(source);
        } else {
            self.replica.note_behind();
        }
    }

    /// This replica has more slots. It is asked unless an earlier request is open.
    pub(super) fn ask_soon(&mut self, source: usize) {
        if self.now >= self.catch_up.ask_at && self.catch_up.fetch.is_none() {
            self.ask_for_log(source);
        }
    }

    /// This replica is to be asked for the log in this turn.
    fn ask_for_log(&mut self, source: usize) {
        (self.catch_up.source, self.catch_up.ask_at, self.catch_up.is_due) =
            (source, self.now + ASK_AGAIN + self.timing.answer_delay(), true);
        self.catch_up.needs_comparison = true;
    }

    /// Sends the question for the log, if it is due.
    pub(super) fn send_question(&mut self, clients: &mut impl Network) {
        if std::mem::take(&mut self.catch_up.is_due)
            && let Some(link) = self.lively_link(self.catch_up.source, clients)
        {
            if std::mem::take(&mut self.catch_up.needs_comparison) {
                self.ask_for_history(self.catch_up.source, clients);
            }
            let how = if self.replica.is_learner() { FOLLOW } else { 1 };
            clients.write(link, |out| {
                frame(out, kind::ASK, &[&self.replica.applied().to_le_bytes(), &[how]])
            });
        }
    }

    /// A replica has sent what a slot has decided.
    pub(super) fn learn(&mut self, slot: u64, batch: Batch) {
        // Since the comparison, other replicas may have filled the first slots of this answer.
        if self.replica.contradicts(slot, &batch)
            && self.checks_histories()
            && !injected(Bug::ConflictIgnored)
        {
            return self.stop_for_conflict(slot + 1);
        }
        self.replica.learn(slot, batch);
        (self.catch_up.learns, self.catch_up.ask_at) =
            (true, self.now + ASK_AGAIN + self.timing.answer_delay());
    }

    /// A replica has sent all that it had to send. If that was something, there may be more. Before
    /// all of it is here, the same would come again.
    pub(super) fn log_ended(&mut self, from: ClientId) {
        let Server { catch_up, peers, replica, .. } = self;
        let is_source = |fetch: &mut Fetch| {
            matches!(fetch.coming, Coming::Nothing) && peers.list[fetch.source].link == Some(from)
        };
        // If it was to have a snapshot, none is needed after all.
        catch_up.fetch.take_if(is_source);
        if let Some(donor) = &mut catch_up.donor
            && peers.list[donor.source].link == Some(from)
        {
            donor.awaited_since = None;
        }
        if !catch_up.learns && catch_up.fetch.is_none() {
            replica.hold(false);
        }
        if std::mem::take(&mut catch_up.learns) {
            (catch_up.source, catch_up.is_due) = (peers.at(from).unwrap_or(catch_up.source), true);
        }
    }

    /// Whether a snapshot for the disk should wait: something else as large as the state is in
    /// memory, or may be soon. During a rolling upgrade it waits, too, so that it is written in the
    /// new format.
    pub(super) fn postpones_snapshot(&self) -> bool {
        let is_upgrading = self.identity.is_upgrading();
        self.outgoing.is_there()
            || self.catch_up.fetch.is_some()
            || self.peers.has_others() && self.now < SETTLED
            || is_upgrading
    }

    /// Another replica, which was asked for the log, has a snapshot as of this slot.
    pub(super) fn offered(&mut self, from: ClientId, slot: u64, id: &[u8]) -> Option<()> {
        let (events, now) = (self.events.sink.clone(), self.now);
        let Some((fetch, source)) = self.fetch_from(from, slot) else { return Some(()) };
        if id.is_empty() {
            fetch.ask_at = Some(now + WRITTEN);
            return Some(());
        }
        let id = SnapshotId::from_bytes(slot, id)?;
        match &mut fetch.coming {
            Coming::Parts(incoming) if incoming.id() == id => incoming.ask_again(),
            other => {
                *other = Coming::Parts(Incoming::new(id));
                events.emit(
                    &Event::info("takes_snapshot")
                        .with("slot", slot)
                        .with("bytes", id.length)
                        .with("from", source),
                );
            }
        }
        Some(())
    }

    /// The same for a state that can be had while it is written: `id 8 │ length 8`.
    pub(super) fn offered_stream(&mut self, from: ClientId, slot: u64, body: &[u8]) -> Option<()> {
        let (id, head) = body.split_first_chunk()?;
        let (id, head) = (u64::from_le_bytes(*id), u64::from_le_bytes(head.try_into().ok()?));
        let Some((fetch, source)) = self.fetch_from(from, slot) else { return Some(()) };
        if let Coming::Stream(receiver) = &mut fetch.coming
            && (receiver.id, receiver.slot) == (id, slot)
        {
            receiver.ask_again();
            return Some(());
        }

        let reader = self.replica.machine().snapshot_reader();
        let receiver = StateReceiver::new(&self.env, slot, id, head, reader);
        self.catch_up.fetch.as_mut()?.coming = Coming::Stream(receiver);
        self.events.emit(&Event::info("takes_snapshot").with("slot", slot).with("from", source));
        Some(())
    }

    /// A replica that was asked for the log or the state cannot copy its state.
    pub(super) fn source_has_failed(&mut self, from: ClientId, why: &str) {
        if self.fetch_from(from, u64::MAX).is_some()
            && let Some(fetch) = self.catch_up.fetch.take()
        {
            self.retry_later(fetch, &format!("the source cannot copy its state: {why}"));
        }
    }

    /// Gives up a transfer. The own state is unchanged, so the replica goes on with it.
    fn retry_later(&mut self, mut fetch: Fetch, why: &str) {
        let event = Event::warn("waits_for_state").with("from", self.name(fetch.source));
        self.events.emit(&event.with("why", why));

        let CatchUp { failures, failed_at, .. } = &mut self.catch_up;
        if *failed_at != self.replica.applied() {
            *failed_at = self.replica.applied();
            *failures = 0;
        }
        let pause = ASK_AGAIN << MAX_DOUBLINGS.min(*failures);
        *failures += 1;

        let failed = std::mem::replace(&mut fetch.coming, Coming::Paused(self.now + pause));
        self.env.free(Some(failed));
        fetch.source = self.peers.after(fetch.source);
        self.catch_up.fetch = Some(fetch);
    }

    /// Takes the state as of this slot from the replica that offers it, if it is needed and comes
    /// from no other one. Returns the name of that replica, too.
    fn fetch_from(&mut self, from: ClientId, slot: u64) -> Option<(&mut Fetch, String)> {
        let source = self.peers.at(from)?;
        let is_other = self.catch_up.fetch.as_ref().is_some_and(|fetch| {
            fetch.source != source || matches!(fetch.coming, Coming::Paused(_))
        });
        if is_other || slot <= self.replica.applied() {
            return None;
        }
        if let Some(donor) = self.catch_up.donor.as_mut().filter(|donor| donor.source != source)
            && donor.is_worth_waiting_for(self.now, self.timing.answer_delay())
        {
            let donor = donor.source;
            self.ask_for_log(donor);
            return None;
        }

        self.catch_up.donor = None;
        self.replica.hold(true);
        let new =
            Fetch { source, coming: Coming::Nothing, ask_at: None, silent_at: 0, silences: 0 };
        let fetch = self.catch_up.fetch.get_or_insert(new);
        (fetch.ask_at, fetch.silent_at) = (None, self.now + SILENT + self.timing.answer_delay());
        Some((fetch, self.peers.directory.name(&self.members.list[source])))
    }

    /// A part has come: `place 8 │ bytes`.
    pub(super) fn part_came(&mut self, digest: u64, body: &[u8]) -> Option<()> {
        let (place, part) = body.split_first_chunk()?;
        let Some(fetch) = &mut self.catch_up.fetch else { return Some(()) };
        let place = u64::from_le_bytes(*place);
        let is_next = match &mut fetch.coming {
            Coming::Nothing | Coming::Paused(_) => false,
            Coming::Parts(incoming) => incoming.put(digest, place, part),
            Coming::Stream(receiver) => receiver.put(digest, place, part),
        };
        if is_next {
            fetch.silent_at = self.now + SILENT + self.timing.answer_delay();
        }
        if matches!(&fetch.coming, Coming::Parts(incoming) if incoming.is_complete())
            && let Some(Fetch { coming: Coming::Parts(incoming), source, .. }) =
                self.catch_up.fetch.take()
        {
            match incoming.into_whole() {
                Some(snapshot) => self.take_snapshot(&snapshot),
                None => self.events.emit(
                    &Event::warn("snapshot").with("why", "its digest differs from the offered one"),
                ),
            }
            // What was decided since then.
            self.ask_for_log(source);
        }
        Some(())
    }

    /// All parts of a stream have come: `length 8 │ digest 8`.
    pub(super) fn stream_ends(&mut self, id: u64, body: &[u8]) -> Option<()> {
        let (length, digest) = body.split_first_chunk()?;
        if let Some(Fetch { coming: Coming::Stream(receiver), .. }) = &mut self.catch_up.fetch {
            receiver.ends(
                id,
                u64::from_le_bytes(*length),
                u64::from_le_bytes(digest.try_into().ok()?),
            );
        }
        Some(())
    }

    fn take_snapshot(&mut self, snapshot: &[u8]) {
        self.events.emit(&Event::info("restores").with("bytes", snapshot.len()));
        let unanswered = self.replica.restore(snapshot);
        self.has_state(unanswered);
    }

    /// This replica has the state of another one. The clients of these sessions have commands in it
    /// whose answers are lost.
    fn has_state(&mut self, unanswered: Option<Vec<u32>>) {
        // Otherwise the replica has failed.
        let Some(unanswered) = unanswered else { return };
        let Server { connections: Connections { by_session, hang_up, .. }, embedded, .. } = self;
        let clients = unanswered.into_iter().map(|session| by_session.get(session));
        hang_up.extend(
            clients.filter(|client| {
                !embedded.as_mut().is_some_and(|sessions| sessions.forget(*client))
            }),
        );
        self.events.emit(&Event::info("has_snapshot").with("slot", self.replica.applied()));
        // Its log can be compared with those of the others again.
        self.heartbeats.hurry();
    }

    /// Asks for more of the state that this replica needs, or for one from another replica.
    pub(super) fn fetch_more(&mut self, clients: &mut impl Network) {
        let applied = self.replica.applied();
        let Some(fetch) = self
            .catch_up
            .fetch
            .take_if(|fetch| fetch.coming.slot().is_none_or(|slot| slot > applied))
        else {
            // The log has brought more.
            return self.env.free(self.catch_up.fetch.take());
        };
        let Some(mut fetch) = self.end_stream(fetch, clients) else { return };
        if let Coming::Paused(until) = fetch.coming {
            if self.now < until {
                self.catch_up.fetch = Some(fetch);
                return;
            }
            fetch.coming = Coming::Nothing;
            fetch.ask_at = Some(self.now);
            fetch.silent_at = self.now + SILENT + self.timing.answer_delay();
        }
        if self.now >= fetch.silent_at {
            fetch.silences += 1;
            if let Some(link) = self.peers.list[fetch.source].link.take() {
                clients.cut(link);
            }
            if fetch.silences.is_multiple_of(2) {
                fetch.source = self.peers.after(fetch.source);
            }
            (fetch.ask_at, fetch.silent_at) =
                (Some(self.now), self.now + SILENT + self.timing.answer_delay());
        }
        let mut out = vec![];
        if fetch.ask_at.is_some_and(|at| self.now >= at) {
            fetch.ask_at = Some(self.now + ASK_AGAIN + self.timing.answer_delay());
            self.ask_for_history(fetch.source, clients);
            let resumed = match &fetch.coming {
                Coming::Stream(receiver) => &receiver.id.to_le_bytes()[..],
                _ => &[],
            };
            frame(&mut out, kind::ASK, &[&applied.to_le_bytes(), &[1], resumed]);
        } else {
            let mut next = || match &mut fetch.coming {
                Coming::Nothing | Coming::Paused(_) => None,
                Coming::Parts(incoming) => Some((incoming.id().digest, incoming.wants()?)),
                Coming::Stream(receiver) => Some((receiver.id, receiver.wants()?)),
            };
            while let Some((id, range)) = next() {
                frame(
                    &mut out,
                    kind::PARTS,
                    &[&id.to_le_bytes(), &range.start.to_le_bytes(), &range.end.to_le_bytes()],
                );
            }
        }
        if !out.is_empty()
            && let Some(link) = self.link(fetch.source, clients)
        {
            clients.send(link, &out);
        }
        self.catch_up.fetch = Some(fetch);
    }

    /// Takes the state that has come as a stream, if it is read to its end. Otherwise the fetch
    /// goes on.
    fn end_stream(&mut self, mut fetch: Fetch, clients: &mut impl Network) -> Option<Fetch> {
        let Coming::Stream(receiver) = &fetch.coming else { return Some(fetch) };
        // In this order, no fault of a finished transfer is missed.
        let is_over = receiver.is_over();
        if let Some(fault) = receiver.fault.get() {
            let why = format!("this replica cannot store the state: {fault}");
            // The source frees its copy when the connection ends.
            if let Some(link) = self.peers.list[fetch.source].link.take() {
                clients.cut(link);
            }
            self.retry_later(fetch, &why);
            return None;
        }
        if !is_over {
            if !receiver.waits() {
                // The source has nothing to send: what has come is being read.
                fetch.silent_at = self.now + SILENT + self.timing.answer_delay();
            }
            return Some(fetch);
        }

        if let Coming::Stream(receiver) = fetch.coming {
            assert!(receiver.has_all(), "only a whole state is installed");
            assert!(receiver.slot > self.replica.applied(), "the state is ahead of the own one");
            match receiver.into_state() {
                Some(Received { head, reader, is_readable, .. }) => {
                    let unanswered = self.replica.adopt(&head, reader, is_readable);
                    self.has_state(unanswered);
                    self.catch_up.donor = Some(Donor { source: fetch.source, awaited_since: None });
                }
                None => self.events.emit(
                    &Event::warn("snapshot").with("why", "its digest differs from the offered one"),
                ),
            }
        }
        self.ask_for_log(fetch.source);
        None
    }

    /// A connection with a replica has ended: the parts that were asked for there do not come.
    pub(super) fn link_is_gone(&mut self, to: usize) {
        if let Some(fetch) = self.catch_up.fetch.as_mut().filter(|fetch| fetch.source == to) {
            fetch.silent_at = fetch.silent_at.min(self.now + ASK_AGAIN);
        }
    }

    /// A part of a snapshot from a replica of the version before, which sends all of them at once:
    /// `place 8 │ bytes`. Those of one connection belong together.
    pub(super) fn old_part(&mut self, from: ClientId, length: u64, body: &[u8]) -> Option<()> {
        let (place, bytes) = body.split_first_chunk()?;
        let place = u64::from_le_bytes(*place);
        let old = &mut self.catch_up.old;
        if place == 0 && (old.from == from || !self.connections.all.contains_key(&old.from)) {
            *old = OldParts { from, bytes: vec![] };
        }
        if (old.from, old.bytes.len() as u64) == (from, place) {
            old.bytes.extend_from_slice(bytes);
            // The rest is on its way.
            self.catch_up.ask_at = self.now + SILENT;
            if old.bytes.len() as u64 == length {
                let snapshot = std::mem::take(old).bytes;
                self.take_snapshot(&snapshot);
            }
        }
        Some(())
    }
}
