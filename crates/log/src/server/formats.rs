//! Spreads holds and finalisations of the [formats](crate::cluster::formats) through the heartbeats.
//!
//! For example, one member is started with a hold. The others store it with its first heartbeat,
//! which is also the first that reports its new protocol. So none of them can finalise in between.

use super::{Protocol, Server};
use crate::cluster::formats::{FormatReport, FormatState, Formats, Release};
use crate::cluster::{Credentials, PROTOCOL};
use crate::error::ReplicaError;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::operation::{Answer, OperationError, Outcome};
use crate::progress::{Heartbeat, Role};

/// How long a finalisation waits for a member that does not answer, in nanoseconds.
const SILENCE_TIMEOUT: u64 = 2_000_000_000;

pub(super) struct Negotiation {
    /// What each member has last answered, if its release reports that.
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
            state: self.replica.membership.formats(),
            learners: self.table.learner_protocol(),
        }
    }

    /// Takes the credentials from a member that cannot read the final formats, so that it is
    /// refused. A learner has no vote, and stops by itself at the first entry that it cannot read.
    pub(super) fn screen_release(&self, mut beat: Heartbeat) -> Heartbeat {
        let is_member = beat.sender().is_some_and(|(_, sender)| sender.role != Role::Learner);
        if is_member
            && self.replica.membership.formats().excludes(beat.protocol())
            && self.replica.credentials().admit(&beat.credentials).is_ok()
        {
            beat.credentials = Credentials::EarlierRelease;
        }
        beat
    }

    /// Adopts what an admitted replica knows. `answerer` is the member that this one has called.
    pub(super) fn hear_formats(&mut self, beat: &Heartbeat, answerer: Option<usize>) {
        if let Some(who) = answerer {
            self.formats.reports[who] = beat.formats;
            self.formats.is_informed = true;
        }
        let Some(FormatReport { state: theirs, .. }) = beat.formats else { return };

        let mut own = self.replica.membership.formats();
        if let Some(hold) = theirs.hold().filter(|_| !injected(Bug::HoldNotShared)) {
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
        if let Some(limit) = own.next_automatic() {
            own.finalize(limit.min(self.weakest().protocol));
            self.change_formats(own);
        }
        self.formats.announce(own, |event| self.events.emit(&event))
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
        if protocol < PROTOCOL {
            let is_certain = protocol > 0 || self.now > started_at + SILENCE_TIMEOUT;
            let name = member.map_or("a learner".into(), |who| self.name(who));
            return is_certain.then_some(Err(OperationError::NotUpgraded(name)));
        }

        // The answer follows in a later turn, whose sync has stored this.
        own.finalize(PROTOCOL);
        self.change_formats(own);
        None
    }
}
