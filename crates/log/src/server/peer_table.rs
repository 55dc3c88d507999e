//! What each replica has last reported in a heartbeat, and whether that still counts. For example, a
//! member that has not answered for two seconds is silent, and its report for a forced seal is void.
//!
//! Of a member, only answers count, because this replica knows whom it has called. Learners are
//! known from their calls.

use crate::cluster::PROTOCOL;
use crate::cluster::holders::Claim;
use crate::cluster::occupant::{Caller, Doubt, Occupant};
use crate::ordering::choice;
use crate::ordering::ending::Report;
use crate::ordering::handover::Voter;
use crate::ordering::segment::OrderingReport;
use crate::progress::{Heartbeat, Progress, Role, Sender};
use heardof_core::Pid;
use heardof_net::ClientId;
use heardof_node::lineage::SILENT;
use std::collections::BTreeMap;

/// How many learners are listed.
const MAX_LEARNERS: usize = 64;

pub(super) struct PeerTable {
    me: usize,
    /// The [run](crate::cluster::occupant::Presence::run) of this replica.
    run: u64,
    /// By process id.
    contacts: Vec<Contact>,
    learners: BTreeMap<ClientId, Learner>,
}

/// A learner that has called.
struct Learner {
    progress: Progress,
    applied: u64,
    called_at: u64,
    protocol: u32,
}

/// What is known of another replica.
#[derive(Clone, Default)]
struct Contact {
    asked: Option<Question>,
    /// When it last answered on the connection that there is, and with which role.
    answered: Option<(u64, Role)>,
    occupant: Occupant,
    /// Why it does not take this replica for the member of its name.
    doubt: Option<Doubt>,
    is_voteless: bool,
    has_directory: bool,
    report: Option<Sender>,
    /// How many slots it was behind this replica then, and how many ahead.
    behind: u64,
    ahead: u64,
    /// The epoch that it has reported on the connection that there is.
    epoch: Option<u64>,
    /// How much longer than usual it may be silent, because disks or links are slow.
    delay: u64,
    /// The protocol that it has last reported, on any connection.
    protocol: u32,
    orderings: Option<OrderingReport>,
    ending: Option<Report>,
    /// Its last answer lists this replica as a voter.
    counts_own_vote: bool,
    /// What its backlog asks for.
    pace: Option<u64>,
    is_unready: bool,
    /// Its own, or one that it relays.
    claim: Option<Claim>,
}

/// A heartbeat that is not answered yet.
#[derive(Clone, Copy)]
struct Question {
    sent_at: u64,
    /// Later than that, if it has waited for the proof of the secret.
    left_at: u64,
    /// How many slots were applied here then.
    applied: u64,
}

impl Contact {
    fn role(&self, now: u64) -> Role {
        let is_recent = |(at, _): &(u64, Role)| now < (at + SILENT).saturating_add(self.delay);
        self.answered.filter(is_recent).map_or(Role::Silent, |(_, role)| role)
    }
}

/// What it is told.
impl PeerTable {
    pub(super) fn new(me: Pid, n: usize, run: u64) -> PeerTable {
        assert!(me.index() < n, "a replica is in its own table");
        PeerTable {
            me: me.index(),
            run,
            contacts: vec![Contact::default(); n],
            learners: BTreeMap::new(),
        }
    }

    /// A heartbeat leaves while so many slots are applied here.
    pub(super) fn note_question(&mut self, who: usize, applied: u64, now: u64) {
        self.contacts[who].asked = Some(Question { sent_at: now, left_at: now, applied });
    }

    /// The callee has proved the secret, so the heartbeat that has waited for that leaves.
    pub(super) fn note_proof(&mut self, who: usize, now: u64) {
        self.contacts[who].asked.iter_mut().for_each(|question| question.left_at = now);
    }

    /// Returns when the open question has left, if the heartbeat answers it.
    pub(super) fn note_answer(
        &mut self,
        who: usize,
        beat: &Heartbeat,
        applied: u64,
        now: u64,
    ) -> Option<u64> {
        let contact = &mut self.contacts[who];
        // A heartbeat that answers no question has no time.
        let question = contact.asked.take_if(|question| beat.time == Some(question.sent_at));

        let role = beat.sender().map_or(Role::Starting, |(_, progress)| progress.role);
        contact.answered = Some((now, role));
        contact.occupant.note_answer(beat.presence(), beat.time, now);
        contact.doubt = beat.rivals.iter().find(|(run, _)| *run == self.run).map(|(_, why)| *why);
        contact.is_voteless = beat.is_voteless;
        contact.has_directory = beat.directory.is_some();
        contact.report = beat.from;
        contact.epoch = Some(beat.epoch.number);
        contact.protocol = beat.epoch.protocol;
        contact.orderings = Some(beat.orderings.clone());
        contact.ending = beat.ending;
        contact.pace = beat.pace;
        contact.is_unready = beat.is_unready;
        contact.claim = beat.claim;
        contact.counts_own_vote = beat.replicas.get(self.me).is_some_and(Progress::votes);

        if let Some(sender) = beat.from {
            // Slots that were applied during the round trip are no lag of either side.
            let applied_before = question.map_or(applied, |question| question.applied);
            contact.behind = applied_before.saturating_sub(sender.applied);
            contact.ahead = sender.applied.saturating_sub(applied);
        }
        question.map(|question| question.left_at)
    }

    /// The replica is silent until it answers again.
    pub(super) fn note_disconnect(&mut self, who: usize, now: u64) {
        let contact = &mut self.contacts[who];
        contact.occupant.note_disconnect(now);
        contact.asked = None;
        contact.answered = None;
        contact.epoch = None;
    }

    pub(super) fn note_learner(
        &mut self,
        from: ClientId,
        progress: Progress,
        applied: u64,
        protocol: u32,
        now: u64,
    ) {
        assert_eq!(progress.role, Role::Learner, "only learners are known from their calls");
        self.learners.retain(|_, known| known.progress.identity != progress.identity);
        if self.learners.len() < MAX_LEARNERS {
            self.learners.insert(from, Learner { progress, applied, called_at: now, protocol });
        }
    }

    /// Forgets silent learners, and takes how much longer than usual each member may be silent.
    pub(super) fn update(&mut self, now: u64, delay_of: impl Fn(usize) -> u64) {
        self.learners.retain(|_, learner| now < learner.called_at + SILENT);
        for (who, contact) in self.contacts.iter_mut().enumerate() {
            contact.delay = delay_of(who);
        }
    }
}

/// What follows for one replica.
impl PeerTable {
    pub(super) fn is_answering(&self, who: usize, now: u64) -> bool {
        self.contacts[who].role(now) != Role::Silent
    }

    /// `None` if the caller is that member.
    pub(super) fn judge(&self, who: usize, caller: &Caller, now: u64) -> Option<Doubt> {
        self.contacts[who].occupant.judge(caller, self.is_answering(who, now), now)
    }

    /// Whether the link to a member has led to another run than this one.
    #[inline]
    pub(super) fn has_other_run(&self, who: usize, run: Option<u64>) -> bool {
        self.contacts.get(who).is_some_and(|contact| contact.occupant.is_other_than(run))
    }

    /// Why a member that answers does not accept this replica.
    pub(super) fn doubt_of(&self, who: usize, now: u64) -> Option<Doubt> {
        self.contacts[who].doubt.filter(|_| self.is_answering(who, now))
    }

    /// Whether a member answers from a directory without a vote.
    pub(super) fn is_voteless(&self, who: usize, now: u64) -> bool {
        self.contacts[who].is_voteless && self.is_answering(who, now)
    }

    /// Whether its last answer says that it is not ready.
    pub(super) fn is_unready(&self, who: usize) -> bool {
        self.contacts[who].is_unready
    }

    pub(super) fn owes_answer(&self, who: usize) -> bool {
        self.contacts[who].asked.is_some()
    }

    /// Its last report, on any connection.
    pub(super) fn report_of(&self, who: usize) -> Option<Sender> {
        self.contacts[who].report
    }

    /// Whether a replica has answered on the connection that there is.
    pub(super) fn has_answered(&self, who: usize) -> bool {
        self.contacts[who].answered.is_some()
    }

    /// The epoch of a replica that has answered. It does not change while a connection lasts.
    pub(super) fn epoch_of(&self, who: usize) -> Option<u64> {
        self.contacts[who].epoch
    }

    /// The protocol that a replica has last reported, on any connection; 0 if it has not.
    pub(super) fn protocol_of(&self, who: usize) -> u32 {
        self.contacts[who].protocol
    }

    /// What a hand-over has to know of it.
    pub(super) fn voter(&self, who: usize) -> Voter {
        let Contact { counts_own_vote, ref orderings, .. } = self.contacts[who];
        Voter { counts_own_vote, segment: orderings.as_ref().map_or(0, |report| report.segment) }
    }

    /// Whether a call shows it frozen in a later ballot than its last answer has.
    pub(super) fn is_newly_frozen(&self, who: usize, call: &Heartbeat) -> bool {
        let ballot = |report: Report| (report.vote.segment, report.vote.promised);
        let frozen = call.ending.filter(|theirs| theirs.vote.is_frozen);
        frozen.map(ballot) > self.contacts[who].ending.map(ballot)
    }
}

/// What follows for all.
impl PeerTable {
    pub(super) fn own_run(&self) -> u64 {
        self.run
    }

    /// Whether some member has last answered from a data directory.
    pub(super) fn has_any_directory(&self) -> bool {
        self.contacts.iter().any(|contact| contact.has_directory)
    }

    /// The members that do not accept this replica, each with its reason.
    pub(super) fn doubts(&self, now: u64) -> impl Iterator<Item = (usize, Doubt)> + Clone {
        (0..self.contacts.len()).filter_map(move |who| Some((who, self.doubt_of(who, now)?)))
    }

    /// By process id: the role, and how many slots the furthest replica is ahead. This replica has
    /// the role `own`, and has applied so many slots.
    pub(super) fn lags(
        &self,
        own: Role,
        applied: u64,
        now: u64,
    ) -> impl Iterator<Item = (Role, Option<u64>)> {
        let own_lag = self.answering(now).map(|contact| contact.ahead).max().unwrap_or(0);
        let furthest = applied.saturating_add(own_lag);

        self.contacts.iter().enumerate().map(move |(who, contact)| {
            let role = contact.role(now);
            let lag = |last: Sender| match role {
                Role::Silent => furthest.saturating_sub(last.applied),
                _ => (own_lag - contact.ahead).saturating_add(contact.behind),
            };
            if who == self.me { (own, Some(own_lag)) } else { (role, contact.report.map(lag)) }
        })
    }

    pub(super) fn learners(&self) -> impl Iterator<Item = Progress> {
        self.learners.values().map(|learner| learner.progress.clone())
    }

    /// How many of the members that answer, and of the learners, have applied no slot.
    pub(super) fn count_stateless(&self, now: u64) -> usize {
        let members = self.answering(now).filter_map(|contact| Some(contact.report?.applied));
        let learners = self.learners.values().map(|learner| learner.applied);
        members.chain(learners).filter(|applied| *applied == 0).count()
    }

    /// The least protocol of this replica and of the learners that call it.
    pub(super) fn learner_protocol(&self) -> u32 {
        self.learners.values().map(|learner| learner.protocol).fold(PROTOCOL, u32::min)
    }

    /// The most slots that a replica which answers has reported as applied.
    pub(super) fn furthest(&self, now: u64) -> Option<u64> {
        self.answering(now).map(|contact| contact.report.map_or(0, |report| report.applied)).max()
    }

    /// Whether a member that has never reported is being asked.
    pub(super) fn awaits_first_report(&self) -> bool {
        self.contacts.iter().any(|contact| contact.asked.is_some() && contact.report.is_none())
    }

    /// Whether every replica that answers has reported that it has applied so many slots.
    pub(super) fn have_all_applied(&self, slots: u64, now: u64) -> bool {
        self.answering(now)
            .filter_map(|contact| contact.report)
            .all(|report| report.applied >= slots)
    }

    /// A replica that answers, and has reported more than so many slots.
    pub(super) fn ahead_of(&self, slots: u64, now: u64) -> Option<usize> {
        let applied = |who: &usize| self.report_of(*who).map_or(0, |report| report.applied);
        let answering = (0..self.contacts.len()).filter(|who| self.is_answering(*who, now));
        answering.max_by_key(applied).filter(|who| applied(who) > slots)
    }

    /// The claims of replicas that answer. A second replica of a name only calls, so it cannot
    /// supersede the one that answers.
    pub(super) fn direct_claims(&self, now: u64) -> impl Iterator<Item = Claim> {
        let answering = (0..self.contacts.len()).filter(move |who| self.is_answering(*who, now));
        answering.filter_map(|who| self.contacts[who].claim.filter(|claim| claim.process() == who))
    }

    /// The same, and then the claims that they relay for replicas that are silent here.
    pub(super) fn claims(&self, now: u64) -> impl Iterator<Item = Claim> {
        let is_silent = move |who: usize| {
            who != self.me && who < self.contacts.len() && !self.is_answering(who, now)
        };
        let heard = self.answering(now).filter_map(|contact| contact.claim);
        self.direct_claims(now).chain(heard.filter(move |claim| is_silent(claim.process())))
    }

    /// What the backlogs of the replicas that answer ask for.
    pub(super) fn paces(&self, now: u64) -> impl Iterator<Item = u64> {
        self.answering(now).filter_map(|contact| contact.pace)
    }

    /// By process id: the reports for the forced seal of this segment, from those that answer.
    pub(super) fn endings(&self, segment: u64, now: u64) -> impl Iterator<Item = Option<Report>> {
        self.contacts.iter().map(move |contact| {
            let current = contact.ending.filter(|theirs| theirs.vote.segment == segment);
            current.filter(|_| contact.role(now) != Role::Silent)
        })
    }

    /// What the choice of an ordering has to know of the others.
    pub(super) fn orderings(&self, now: u64) -> Vec<choice::Peer<'_>> {
        let peer = |process: usize| choice::Peer {
            process,
            report: self.contacts[process].orderings.as_ref(),
            is_answering: self.is_answering(process, now),
        };
        (0..self.contacts.len()).filter(|who| *who != self.me).map(peer).collect()
    }

    fn answering(&self, now: u64) -> impl Iterator<Item = &Contact> {
        self.contacts.iter().filter(move |contact| contact.role(now) != Role::Silent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An answer in the segment 70.
    fn beat(role: &str, applied: u64, time: u64) -> Heartbeat {
        let text = format!(
            "heartbeat 1\nfrom 127.0.0.1:1 {applied} 0\nreplica 127.0.0.1:1 {role} 0\n\
             protocol 6 0 2\nending 70 0.0 - free able idle - -\ntime {time}\n"
        );
        Heartbeat::parse(&text).expect("a heartbeat")
    }

    #[test]
    fn a_report_counts_while_it_is_recent_and_its_link_lasts() {
        // Its age, the excused delay, whether the link has ended, and whether it counts.
        for case @ (age, delay, is_cut, counts) in [
            (SILENT - 1, 0, false, true),
            (SILENT, 0, false, false),
            (SILENT, 1, false, true),
            (0, 0, true, false),
        ] {
            let mut table = PeerTable::new(Pid::new(0), 2, 7);
            table.note_answer(1, &beat("leader", 80, 0), 80, 0);
            table.update(age, |_| delay);
            if is_cut {
                table.note_disconnect(1, age);
            }

            assert_eq!(table.is_answering(1, age), counts, "{case:?}");
            assert_eq!(table.furthest(age), counts.then_some(80), "{case:?}");
            assert_eq!(table.have_all_applied(81, age), !counts, "{case:?}");
            assert_eq!(table.endings(70, age).flatten().count(), usize::from(counts), "{case:?}");
            assert_eq!(table.endings(71, age).flatten().count(), 0, "{case:?}");
            assert_eq!(table.protocol_of(1), 6, "{case:?}");
        }
    }

    #[test]
    fn a_first_report_is_awaited_only_over_an_open_link() {
        let mut table = PeerTable::new(Pid::new(0), 3, 7);
        table.note_question(1, 0, 0);
        table.note_question(2, 0, 0);
        table.note_answer(1, &beat("follower", 55, 0), 0, 0);
        table.note_question(1, 0, 1);
        assert!(table.awaits_first_report());

        table.note_disconnect(2, 1);
        assert!(!table.awaits_first_report());
    }

    #[test]
    fn slots_of_the_round_trip_are_no_lag() {
        // The question leaves at time 5 with 80 slots, and a heartbeat comes at time 8 with 90.
        for case @ (theirs, time, left_at, lags) in [
            (85, 5, Some(5), [0, 0]),
            (78, 5, Some(5), [0, 2]),
            (94, 5, Some(5), [4, 0]),
            (85, 4, None, [0, 5]),
        ] {
            let mut table = PeerTable::new(Pid::new(0), 2, 7);
            table.note_question(1, 80, 5);
            assert_eq!(table.note_answer(1, &beat("leader", theirs, time), 90, 8), left_at);

            let found: Vec<_> =
                table.lags(Role::Follower, 90, 8).flat_map(|(_, lag)| lag).collect();
            assert_eq!(found, lags, "{case:?}");
            assert_eq!(table.owes_answer(1), left_at.is_none(), "{case:?}");
        }
    }

    #[test]
    fn a_learner_is_listed_once_while_it_calls() {
        // Of 100 connections: how many learners they have, their age, and how many are listed.
        for (count, age, listed) in [(2, 0, 2), (100, 0, MAX_LEARNERS), (2, SILENT, 0)] {
            let mut table = PeerTable::new(Pid::new(0), 1, 7);
            for from in 0..100 {
                let mut progress = beat("learner", 0, 0).replicas.remove(0);
                progress.identity.set_port(from % count);
                table.note_learner(from.into(), progress, 0, 3, 0);
            }
            table.update(age, |_| 0);
            assert_eq!(table.count_stateless(age), listed);

            assert_eq!(table.learners().count(), listed);
            assert_eq!(table.learner_protocol(), if listed > 0 { 3 } else { PROTOCOL });
        }
    }
}
