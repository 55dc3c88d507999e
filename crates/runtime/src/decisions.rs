//! The results of finished instances: on the disk, at the peers, and in certificates. For example,
//! a decision is stored, attested to the peers, and then removed from the node and its log.
//!
//! | a result comes from | it is durable | and is reported |
//! |---|---|---|
//! | the rounds of this process | in the log of the node | at once |
//! | f + 1 equal claims, or a certificate | with the next commit of the store | after that commit |
//!
//! An instance leaves the log only after the store has committed it, so one of the two always keeps
//! it from starting again.
//!
//! | module | has |
//! |---|---|
//! | [`record`], [`message`] | what is stored, and what is sent |
//! | [`members`], [`signer`], [`claims`] | whom a process believes |
//! | [`handover`], [`schedule`] | when an instance leaves the node, and when the store commits |
//! | [`catch_up`], [`sweep`] | how a process finds and fetches what it has missed |
//! | [`supplier`], [`budget`] | how it answers its peers |

mod budget;
mod catch_up;
mod claims;
mod handover;
mod members;
mod message;
mod record;
mod schedule;
mod signer;
mod supplier;
mod sweep;
#[cfg(test)]
mod tests;

pub(crate) use members::Members;

use crate::certificate::{DecisionCertificate, Scope};
use crate::event::Event;
use crate::projection::Projection;
use catch_up::CatchUp;
use claims::Claims;
use handover::{Handover, INQUIRY_INTERVAL, Open};
use heardof_core::process::Rounds;
use heardof_core::value::{decode_all, encoded};
use heardof_core::{Pid, Process};
use heardof_log::Error;
use heardof_node::disk::decisions::{Decisions, Found, Origin};
use heardof_node::disk::{Directory, DiskError};
use heardof_node::keeper::{Keeper, state_in_decision};
use heardof_node::wire::{Section, SectionKind};
use heardof_node::{Health, InstanceId, Keys, NoApp, Node, Notice, Status};
use message::{MAX_INSTANCES, Message, Outbox};
use record::{Attestation, Record};
use schedule::Schedule;
use signer::Signer;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use supplier::{Reply, Supplier};

/// How long a decided instance may go on with its phase although no peer needs that, in
/// nanoseconds.
const LAST_PHASE_TIME: u64 = 1_000_000_000;
/// A process that has fetched nothing for so long cannot get what its peers have released.
const STALL_TIME: u64 = 3_000_000_000;
/// The interval at which it reports that.
const STALL_REPORTS: u64 = 60_000_000_000;

/// What a process can answer for an instance.
pub(crate) enum Outcome<T> {
    /// It has not finished here.
    Unfinished,
    /// It has finished, and will be among the [changed](Results::take_changed) ones.
    Pending,
    Ready(Result<T, Error>),
}

pub(crate) struct Results<P> {
    members: Members,
    /// `None` without storage.
    pub(crate) directory: Option<Directory>,
    store: Decisions,
    schedule: Schedule,
    projection: Projection<P>,
    signer: Signer,
    claims: Claims,
    handover: Handover,
    catch_up: CatchUp,
    supplier: Supplier,
    outbox: Outbox,
    /// The instances whose outcome may have changed, and those that the next commit changes.
    changed: Vec<InstanceId>,
    uncommitted: Vec<InstanceId>,
    /// The instances whose records have to be fetched again.
    damaged: BTreeSet<InstanceId>,
    /// What the recovered log says that the store has.
    moved: Vec<InstanceId>,
    events: VecDeque<Event>,
    /// The first error of the store. The process ends with it.
    failure: Option<DiskError>,
    /// When it next asks for attestations, and when it may report a stall again.
    inquires_at: u64,
    reports_at: u64,
}

impl<P: Process> Results<P> {
    pub(crate) fn new(
        members: Members,
        cluster: &str,
        keys: Result<Arc<dyn Keys>, String>,
        directory: Option<Directory>,
    ) -> Results<P> {
        let scope = Scope::of::<P>(cluster);
        Results {
            members,
            directory,
            store: Decisions::in_memory(),
            schedule: Schedule::default(),
            projection: Projection::new(),
            signer: Signer { me: members.me, needed: members.liars + 1, scope, keys },
            claims: Claims::new(members.n),
            handover: Handover::new(members),
            catch_up: CatchUp::new(members),
            supplier: Supplier::new(members.n),
            outbox: vec![],
            changed: vec![],
            uncommitted: vec![],
            damaged: BTreeSet::new(),
            moved: vec![],
            events: VecDeque::new(),
            failure: None,
            inquires_at: 0,
            reports_at: 0,
        }
    }

    /// Opens the store, after the node has recovered its log.
    pub(crate) fn open(&mut self, node: &Node<P>) -> Result<(), Error> {
        if let Some(directory) = &self.directory {
            self.store = Decisions::open(directory, &node.owner()).map_err(failed)?;
        }
        let has_entries = node.unconfirmed_peers().is_empty();
        self.store.check_log(has_entries, &std::mem::take(&mut self.moved)).map_err(failed)
    }

    /// Takes over the instances that the node has recovered.
    pub(crate) fn take_over(&mut self, node: &mut Node<P>) {
        node.hand_over_finished();
        for instance in node.known_instances() {
            // The node would report its own decision only when it has found a peer.
            let state = node.state(instance).filter(|state| state.settled() || state.halted());
            if state.is_some() || self.contains(instance) {
                let round = node.round(instance).unwrap_or(0);
                self.finish(0, instance, round, state, None);
            }
        }
        self.schedule.hurry();
    }

    /// Keeps the first error, which ends the process before it answers again.
    fn check<T>(&mut self, result: Result<T, DiskError>) -> Option<T> {
        result.map_err(|error| _ = self.failure.get_or_insert(error)).ok()
    }

    /// Whether an instance has finished or is released, and so must never start.
    pub(crate) fn contains(&mut self, instance: InstanceId) -> bool {
        let contains = self.store.contains(instance);
        self.failure.is_some() || self.check(contains).unwrap_or(true)
    }

    /// Stores the result of an instance of the node. `state` is `None` if the node has forgotten
    /// it.
    pub(crate) fn finish(
        &mut self,
        now: u64,
        instance: InstanceId,
        round: u64,
        state: Option<&P>,
        told_by: Option<Pid>,
    ) {
        let mut record = Record {
            is_decided: state.is_some_and(P::settled),
            round,
            attestation: Attestation::unsigned([0; _]),
            state: vec![],
        };
        if let Some(state) = state {
            let (digest, outputs) = self.projection.apply(state);
            record.attestation.digest = digest;
            record.state = encoded(if record.is_decided { &outputs } else { state });
        }

        if !self.contains(instance) {
            let origin = if told_by.is_some() { Origin::Adopted } else { Origin::Decided };
            let origin = if record.is_decided { origin } else { Origin::Halted };
            return self.insert(now, instance, record, origin, true);
        }
        if self.handover.get(instance).is_none() {
            let own = self.read(instance).ok().unwrap_or(record).attestation;
            self.handover.open(now, instance, own).is_logged = true;
        }
    }

    /// Adds a record. `is_logged`: the node has its instance.
    fn insert(
        &mut self,
        now: u64,
        instance: InstanceId,
        mut record: Record,
        origin: Origin,
        is_logged: bool,
    ) {
        if record.is_decided {
            self.signer.sign_for_peers(instance, &mut record.attestation);
        }
        let claims = self.claims.take(instance);
        if is_logged {
            self.handover.open(now, instance, record.attestation.clone()).is_logged = true;
            for (q, theirs) in &claims {
                self.handover.note(*q, instance, theirs, &self.signer);
            }
            self.handover
                .get(instance)
                .inspect(|open| record.attestation = open.attestation.clone());
        }

        self.put(instance, origin, &record);
        if self.store.is_durable(instance) {
            self.publish(instance);
        } else {
            self.uncommitted.push(instance);
            self.schedule.hurry();
        }
    }

    fn put(&mut self, instance: InstanceId, origin: Origin, record: &Record) {
        let put = self.store.put(instance, origin, record.to_bytes());
        self.check(put);
    }

    /// Lets the application and the peers know of a durable record.
    fn publish(&mut self, instance: InstanceId) {
        self.changed.push(instance);
        let is_awaited = self.members.holders_needed() > 1;
        if let Some(open) = self.handover.get(instance).filter(|_| is_awaited) {
            let attest = |q| (q, Message::Attest(instance, open.attestation.clone()));
            self.outbox.extend(self.members.others().map(attest));
        }
    }

    /// The record of an instance, or the outcome without it.
    fn read(&mut self, instance: InstanceId) -> Result<Record, Option<Error>> {
        let found = self.store.get(instance);
        let refused =
            |why: &str| Err(Some(Error::Refused(format!("instance {instance} {why}").into())));
        match self.check(found) {
            Some(Found::Record(bytes)) => {
                Record::from_bytes(&bytes).ok_or_else(|| Some(lost(instance)))
            }
            Some(Found::Released) => refused("is released"),
            Some(Found::Forgotten) => Err(Some(lost(instance))),
            Some(Found::Damaged(DiskError::Refused { path: file, .. })) => {
                if self.damaged.insert(instance) {
                    self.events.push_back(Event::DamagedDecision { instance, file });
                }
                if self.members.passes_on { Err(None) } else { refused("has a damaged result") }
            }
            Some(Found::Nothing | Found::Damaged(_)) | None => Err(None),
        }
    }

    fn outcome<T>(
        &mut self,
        instance: InstanceId,
        of_record: impl FnOnce(&mut Self, Record) -> Outcome<T>,
    ) -> Outcome<T> {
        if !self.contains(instance) {
            return Outcome::Unfinished;
        }
        match self.read(instance) {
            Ok(record) if self.store.is_durable(instance) => of_record(self, record),
            Err(Some(error)) => Outcome::Ready(Err(error)),
            Ok(_) | Err(None) => Outcome::Pending,
        }
    }

    /// A state with the result of an instance.
    pub(crate) fn result(&mut self, instance: InstanceId) -> Outcome<P> {
        self.outcome(instance, |_, record| {
            Outcome::Ready(decode_all(&record.state).map_err(|_| lost(instance)))
        })
    }

    pub(crate) fn certificate(
        &mut self,
        now: u64,
        instance: InstanceId,
    ) -> Outcome<DecisionCertificate> {
        let refused = |why: String| Outcome::Ready(Err(Error::Refused(why.into())));
        if let Err(why) = &self.signer.keys {
            return refused(format!("no certificate can be made: {why}"));
        }

        self.outcome(instance, |results, mut record| {
            if !record.is_decided {
                return refused(format!("instance {instance} has halted without a decision"));
            }
            results.signer.sign(instance, &mut record.attestation);
            if !results.signer.is_complete(&record.attestation) {
                results.handover.open(now, instance, record.attestation);
                return Outcome::Pending;
            }
            if results.members.liars > 0 && !results.store.is_committed(instance) {
                results.uncommitted.push(instance);
                results.schedule.hurry();
                return Outcome::Pending;
            }

            let Record { attestation: Attestation { signatures, .. }, state, .. } = record;
            Outcome::Ready(Ok(DecisionCertificate { instance, signatures, state }))
        })
    }

    /// Releases the instances below this one.
    pub(crate) fn release(&mut self, below: InstanceId) {
        let released = self.store.release(below);
        self.check(released);
        self.catch_up.release(below);
        self.damaged.retain(|instance| *instance >= below);
        self.schedule.hurry();
    }

    /// The instances below this one are released durably.
    pub(crate) fn released(&self) -> InstanceId {
        self.store.committed_floor()
    }

    pub(crate) fn take_changed(&mut self) -> Vec<InstanceId> {
        std::mem::take(&mut self.changed)
    }

    pub(crate) fn poll_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Commits at the end of this turn.
    pub(crate) fn hurry(&mut self) {
        if self.store.backlog().0 > 0 {
            self.schedule.hurry();
        }
    }

    pub(crate) fn amend_health(&self, health: &mut Health) {
        self.catch_up.amend_health(health);
        health.is_disk_full |= self.schedule.is_disk_full();
        health.is_ready &= !health.is_disk_full;
    }

    /// Whether the process knows what its peers have released.
    pub(crate) fn knows_floors(&self) -> bool {
        self.catch_up.knows_floors()
    }

    /// Whether a correct peer has released an instance.
    pub(crate) fn is_released_elsewhere(&self, instance: InstanceId) -> bool {
        self.catch_up.released_by(instance).is_some()
    }

    /// Why an unfinished instance that has been awaited `since` that time will have no result.
    pub(crate) fn unobtainable(
        &mut self,
        now: u64,
        instance: InstanceId,
        since: u64,
    ) -> Option<Event> {
        let is_stalled = now >= since.max(self.catch_up.progress_at) + STALL_TIME;
        let released_by = is_stalled.then(|| self.catch_up.released_by(instance))??;
        let event = Event::Unobtainable { instance, released_by };
        if now >= self.reports_at {
            self.reports_at = now + STALL_REPORTS;
            self.events.push_back(event.clone());
        }
        Some(event)
    }

    /// Does what is due, and passes the messages to the node. `is_urgent`: the application waits
    /// for a result. Returns whether the node has got anything to send or to write.
    pub(crate) fn advance(
        &mut self,
        node: &mut Node<P>,
        now: u64,
        is_urgent: bool,
    ) -> Result<bool, Error> {
        self.catch_up.observe(now, &node.health().unwrap_or_default());
        let served = self.supplier.serve_fetches(now, (&mut self.store, &self.signer));
        self.check(served);

        // Any message would tell the peers that this node has begun its rounds.
        let has_begun = !node.is_gathering();
        if has_begun && self.members.passes_on && !self.schedule.is_disk_full() {
            let swept = self.catch_up.advance(now, is_urgent, &mut self.store, &mut self.outbox);
            self.check(swept);
        }

        let mut has_work = false;
        if now >= self.inquires_at {
            self.inquires_at = now + INQUIRY_INTERVAL;
            has_work = self.remove_finished(node, now);
            self.inquire(now);
        }
        if let Some(error) = &self.failure {
            return Err(failed(error));
        }
        if !has_begun {
            self.outbox.clear();
            self.supplier.replies.clear();
        }
        Ok(self.send(node) || has_work)
    }

    fn inquire(&mut self, now: u64) {
        self.handover.inquire(now, &self.catch_up.floors, &mut self.outbox);
        if !self.damaged.is_empty() && self.members.passes_on {
            let damaged: Vec<_> = self.damaged.iter().copied().take(MAX_INSTANCES).collect();
            self.outbox.extend(self.members.others().map(|q| (q, Message::Fetch(damaged.clone()))));
        }
        if let Some((instance, since)) = self.catch_up.lacked_release(now) {
            self.unobtainable(now, instance, since);
        }
    }

    fn send(&mut self, node: &mut Node<P>) -> bool {
        let has_any = !self.outbox.is_empty() || !self.supplier.replies.is_empty();
        self.outbox.drain(..).for_each(|(q, message)| node.send_to_keeper(q, &message.to_bytes()));
        for (q, reply) in self.supplier.replies.drain(..) {
            match reply {
                Reply::Message(message) => node.send_to_keeper(q, &message.to_bytes()),
                Reply::Result(instance, Record { round, state, .. }) => {
                    decode_all(&state)
                        .iter()
                        .for_each(|p| node.send_decision(q, instance, round, p));
                }
            }
        }
        has_any
    }

    /// Commits the store if that is due. Returns whether it was.
    pub(crate) fn commit(&mut self, node: &mut Node<P>, now: u64) -> bool {
        if self.failure.is_some() || !self.schedule.is_due(now, &self.store) {
            return false;
        }
        let committed = self.store.commit();
        let Some(has_room) = self.check(committed) else { return true };

        let is_reported = node.health().is_some_and(|health| health.is_disk_full);
        if has_room == self.schedule.is_disk_full() && !is_reported {
            let notice = if has_room { Notice::DiskHasRoom } else { Notice::DiskFull };
            self.events.push_back(Event::Notice(notice));
        }
        self.schedule.note_commit(now, !has_room);

        if has_room {
            std::mem::take(&mut self.uncommitted).into_iter().for_each(|each| self.publish(each));
        }
        self.remove_finished(node, now);
        true
    }

    /// Removes from the node what is released, or committed and no longer needed there.
    fn remove_finished(&mut self, node: &mut Node<P>, now: u64) -> bool {
        let Results { store, signer, .. } = self;
        let may_close = |instance, open: &Open| {
            let is_in_phase = node.status(instance) == Some(Status::Running);
            // Only a request for the certificate opens an instance that is not in the log.
            let is_settled = open.is_logged || signer.is_complete(&open.attestation);
            store.is_committed(instance)
                && (is_settled && !is_in_phase || now >= open.since + LAST_PHASE_TIME)
        };

        let released = store.committed_floor();
        let mut instances = self.handover.close(released, &self.catch_up.floors, may_close);
        if released > 0 {
            instances.extend(node.known_instances().into_iter().filter(|each| *each < released));
            instances.sort_unstable();
            instances.dedup();
        }
        if !instances.is_empty() {
            node.remove_instances(now, &instances, &mut NoApp);
        }
        !instances.is_empty()
    }

    fn handle_attest(&mut self, from: Pid, instance: InstanceId, theirs: Attestation) {
        if theirs.signatures.0.len() > self.signer.needed {
            return;
        }
        if self.damaged.contains(&instance) || !self.contains(instance) {
            return self.claims.insert(from, instance, theirs);
        }

        if self.handover.note(from, instance, &theirs, &self.signer)
            && let Ok(mut record) = self.read(instance)
            && let Some(open) = self.handover.get(instance).filter(|_| record.is_decided)
        {
            record.attestation = open.attestation.clone();
            self.put(instance, Origin::Decided, &record);
            self.changed.push(instance);
        }
    }

    /// Adopts a decision that has a certificate, or that enough peers have attested.
    fn adopt(&mut self, now: u64, instance: InstanceId, payload: &[u8], is_logged: bool) -> bool {
        let state = state_in_decision(payload).and_then(|bytes| decode_all::<P>(bytes).ok());
        let Some(state) = state.filter(P::settled) else { return false };
        let (digest, outputs) = self.projection.apply(&state);

        let mut attestation = Attestation::unsigned(digest);
        let mut witnesses = 0;
        for theirs in self.claims.of(instance).filter(|theirs| theirs.digest == digest) {
            self.signer.absorb(instance, &mut attestation, &theirs.signatures);
            witnesses += 1;
        }
        if witnesses <= self.members.false_claims && !self.signer.is_complete(&attestation) {
            return false;
        }

        self.damaged.remove(&instance);
        let record = Record { is_decided: true, round: 0, attestation, state: encoded(&outputs) };
        self.insert(now, instance, record, Origin::Adopted, is_logged);
        true
    }

    /// The rounds whose messages are merely late for an instance that has finished in `round`:
    /// those of its last phase. An instance that helps also enters the next one.
    fn last_rounds(members: Members, round: u64) -> std::ops::Range<u64> {
        let length = P::Rounds::len() as u64;
        let helps = members.false_claims > 0 || !members.passes_on;
        match round.checked_sub(1) {
            Some(last) => last / length * length..(last / length + 1) * length + u64::from(helps),
            None => 0..0,
        }
    }
}

impl<P: Process> Keeper for Results<P> {
    fn recover_moved(&mut self, instance: InstanceId) {
        self.moved.push(instance);
    }

    fn intercept(&mut self, now: u64, from: Pid, section: &Section<'_>, is_known: bool) -> bool {
        let instance = section.instance;
        if section.kind == SectionKind::Decision {
            let is_finished = self.contains(instance);
            let is_attested = self.members.passes_on && self.claims.has(from, instance);
            let is_adopted = is_attested
                && (!is_finished || self.damaged.contains(&instance))
                && self.adopt(now, instance, section.payload, is_known);
            self.catch_up.handle_decision(now, from, instance, is_adopted);
            return !is_known && (is_finished || is_attested);
        }
        if is_known || !self.contains(instance) {
            return false;
        }

        let members = self.members;
        let message = (section.kind == SectionKind::Message).then_some(section.round);
        let answered = self.supplier.answer_straggler(
            now,
            from,
            (instance, message),
            |round| Self::last_rounds(members, round),
            (&mut self.store, &self.signer),
        );
        self.check(answered);
        true
    }

    fn handle_message(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        let Some(message) = Message::from_bytes(bytes) else { return };
        let Results { store, signer, supplier, catch_up, .. } = self;
        let mut handled = Ok(());
        match message {
            Message::Attest(instance, theirs) => self.handle_attest(from, instance, theirs),
            Message::Inquire(instances) => {
                let inquire = |each| supplier.inquire(now, from, each, (store, signer));
                handled = instances.into_iter().try_for_each(inquire);
            }
            Message::Survey(start, theirs) => {
                handled = supplier.survey(now, from, (start, theirs), store);
            }
            Message::Holdings(theirs) => {
                handled = catch_up.handle_holdings(now, from, &theirs, store)
            }
            Message::Fetch(instances) => supplier.queue_fetch(from, instances),
            Message::Serving(length, sent) => catch_up.handle_serving(now, from, length, &sent),
            Message::Released(below) => catch_up.floors[from.index()] = below,
        }
        self.check(handled);
    }
}

fn failed(why: impl std::fmt::Display) -> Error {
    Error::Failed(why.to_string())
}

fn lost(instance: InstanceId) -> Error {
    Error::Refused(
        format!("instance {instance} has ended, and this process no longer has its result").into(),
    )
}
