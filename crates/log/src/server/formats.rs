//! Spreads holds and finalisations of the [formats](crate::cluster::formats) through the heartbeats.
//!
//! For example, two of three members start with directories of 0.1.5. Each hears the other one, and
//! finalises. The third does so with their first heartbeat.

use super::catch_up::SETTLED;
use super::{Protocol, Server};
use crate::cluster::formats::{FormatReport, FormatState, Formats, Outdated, Release};
use crate::cluster::{MIN_PROTOCOL, PROTOCOL};
use crate::error::ReplicaError;
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::operation::{Answer, OperationError, Outcome};
use crate::progress::Heartbeat;
use heardof_node::lineage::is_majority;

/// How long a finalisation waits for a member that does not answer, in nanoseconds.
const SILENCE_TIMEOUT: u64 = 2_000_000_000;

pub(super) struct Negotiation {
    /// What each member has last answered.
    reports: Vec<Option<FormatReport>>,
    /// Another replica has confirmed that no finalisation has made a hold void.
    is_informed: bool,
    /// The hold in the settings, until it is reported as void.
    requested: Option<Release>,
    /// What the last event has said.
    announced: Formats,
}

impl Negotiation {
    pub(super) fn new(n: usize, own: FormatState, requested: Option<Release>) -> Negotiation {
        let announced =
            if own.formats() == Formats::Final { Formats::Final } else { Formats::Pending };
        Negotiation { reports: vec![None; n], is_informed: n == 1, requested, announced }
    }

    /// Emits what has changed, and returns what the health shows.
    fn announce(&mut self, own: FormatState, mut emit: impl FnMut(Event)) -> Formats {
        if let Some(release) = self.requested.take_if(|release| own.excludes(release.protocol())) {
            let why = "the formats are final, so no replica can return to that release; remove \
                       the hold from the settings";
            emit(Event::warn("hold_ignored").with("release", release).with("why", why));
        }

        let formats = match own.formats() {
            Formats::Held(_) if !self.is_informed => Formats::Pending,
            formats => formats,
        };
        match formats {
            _ if formats == self.announced => {}
            Formats::Pending => {}
            Formats::Held(release) => emit(Event::info("formats_held").with("release", release)),
            Formats::Final => emit(Event::info("formats_final")),
        }
        self.announced = formats;
        formats
    }
}

/// The replica with the earliest protocol.
struct Weakest {
    /// 0 if it is unknown.
    protocol: u32,
    /// `None` for a learner.
    member: Option<usize>,
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn format_report(&self) -> FormatReport {
        FormatReport {
            state: self.replica.membership.formats().shared(),
            learners: self.table.learner_protocol(),
        }
    }

    /// Whether this replica may add anything to the log.
    #[inline]
    pub(super) fn may_write(&self) -> bool {
        self.replica.membership.formats().allows_writes()
    }

    /// Whether a replica with this protocol cannot read what this one may write.
    pub(super) fn excludes(&self, protocol: u32) -> bool {
        protocol < MIN_PROTOCOL || self.replica.membership.formats().excludes(protocol)
    }

    /// A member has answered with a protocol that is [excluded](Server::excludes). It counts as
    /// silent. A replica whose own formats are not final is the one that has come too early.
    #[cold]
    pub(super) fn refuse_release_of(&mut self, who: usize) {
        self.table.note_disconnect(who, self.now);
        self.peers.list[who].redial.hurry();
        self.peers.list[who].is_outdated = true;

        if self.may_write() {
            self.report_outdated(self.members.list[who].peer, &self.name(who));
        } else {
            self.replica.fail(ReplicaError::Outdated(self.name(who), Outdated::Release));
        }
    }

    /// Adopts what an admitted replica knows. `answerer` is the member that this one has called.
    pub(super) fn hear_formats(&mut self, beat: &Heartbeat, answerer: Option<usize>) {
        if let Some(who) = answerer {
            self.formats.reports[who] = Some(beat.formats);
            self.formats.is_informed = true;
        }

        let theirs = beat.formats.state;
        let mut own = self.replica.membership.formats();
        if let Some(hold) = theirs.shared().hold() {
            own.hold_at(hold);
        }
        // An admitted replica without the identity may still belong to another cluster.
        let is_vouched = self.replica.charter().is_some() && beat.credentials.charter().is_some();
        match theirs.finalized().filter(|_| is_vouched) {
            Some(later) if later > PROTOCOL => self.replica.fail(ReplicaError::LaterFormats),
            Some(protocol) => own.finalize(protocol),
            None => {}
        }
        self.change_formats(own);

        // A member without a vote has the hold from its settings, which its cluster may have ended.
        if let Some((who, why)) = answerer.zip(beat.outdated())
            && !self.may_write()
            && !beat.is_voteless
        {
            self.replica.fail(ReplicaError::Outdated(self.name(who), why));
        }
    }

    fn change_formats(&mut self, formats: FormatState) {
        if formats != self.replica.membership.formats() {
            self.replica.membership.set_formats(formats);
            self.heartbeats.hurry();
        }
    }

    /// Finalises what no hold keeps back. Returns the formats for the health.
    pub(super) fn negotiate_formats(&mut self) -> Formats {
        let mut own = self.replica.membership.formats();
        if !own.allows_writes() {
            if self.has_upgraded_majority() {
                own.finalize(MIN_PROTOCOL);
            }
        } else if let Some(limit) = own.next_automatic() {
            own.finalize(limit.min(self.weakest().protocol));
        }

        self.change_formats(own);
        self.formats.announce(own, |event| self.events.emit(&event))
    }

    /// Whether a majority answers without an outdated hold. Members of an earlier release are then
    /// too few to go on without it, so a finalisation ends no cluster that works.
    fn has_upgraded_majority(&self) -> bool {
        // An answer that is on its way may come from an outdated member.
        let is_awaiting = self.table.awaits_first_report() && self.now < SETTLED;
        if is_awaiting || self.is_unaffiliated() || self.replica.has_failed() {
            return false;
        }

        let is_upgraded = |who: &usize| {
            let report =
                self.formats.reports[*who].filter(|_| self.table.is_answering(*who, self.now));
            *who == self.me.index() || report.is_some_and(|it| !it.state.has_outdated_hold())
        };
        let n = self.replica.place().1;
        is_majority((0..n).filter(is_upgraded).count(), n)
    }

    /// A member counts only while it answers: a silent one may be returning to an earlier release.
    fn weakest(&self) -> Weakest {
        let Server { replica, table, formats, .. } = self;
        // In another epoch, the cluster may have members that this replica does not know.
        if replica.charter().is_none() || !replica.membership.knows_epoch() {
            return Weakest { protocol: 0, member: Some(self.me.index()) };
        }

        let members = self.peers.others().map(|who| {
            let is_current = self.table.is_answering(who, self.now)
                && table.epoch_of(who) == Some(self.members.epoch);
            let protocol = if is_current { table.protocol_of(who) } else { 0 };
            Weakest { protocol, member: Some(who) }
        });
        let reports = formats.reports.iter().flatten();
        let learners =
            reports.map(|report| report.learners).fold(table.learner_protocol(), u32::min);
        let all = members.chain([Weakest { protocol: learners, member: None }]);
        all.min_by_key(|replica| replica.protocol).expect("the learners are listed")
    }

    /// One step of an operator's finalisation, which has begun at this time. `None`: it goes on.
    pub(super) fn step_finalization(&mut self, started_at: u64) -> Option<Answer> {
        let mut own = self.replica.membership.formats();
        if own.formats() == Formats::Final {
            let has_heard = |who: usize| {
                let report = self.formats.reports[who];
                report.is_some_and(|report| report.state.formats() == Formats::Final)
            };
            let is_known = self
                .peers
                .others()
                .filter(|who| self.table.is_answering(*who, self.now))
                .all(has_heard);
            return (is_known && self.has_durable_state()).then_some(Ok(Outcome::Done));
        }

        let Weakest { protocol, member } = self.weakest();
        if protocol < PROTOCOL || !own.allows_writes() {
            let is_certain =
                (1..PROTOCOL).contains(&protocol) || self.now > started_at + SILENCE_TIMEOUT;
            let name = member.map_or("a learner".into(), |who| self.name(who));
            return is_certain.then_some(Err(OperationError::NotUpgraded(name)));
        }

        // The answer follows in a later turn, whose sync has stored this.
        own.finalize(PROTOCOL);
        self.change_formats(own);
        None
    }
}
