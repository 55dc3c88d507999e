//! Keeps the frames of processes with the wrong data away from the rounds, and watches the health
//! of the cluster. For example, p2 starts with the directory of an earlier cluster: p0 and p1 drop
//! its frames and go on, and p2 stops.
//!
//! | a [heartbeat] shows | then |
//! |---|---|
//! | another cluster in its [roster] | both refuse each other; a process that a majority refuses stops |
//! | that a process has had another life | that process stops |
//! | another [history] | as for another cluster; and a process is suspended until a majority confirms its history |
//!
//! The guard only drops frames, which the model allows. If synchrony is assumed, the node
//! [keeps](crate::premature) those of a peer that the guard has yet to accept.

mod heartbeat;
mod history;
mod peer;
mod report;
mod roster;
mod signers;
mod sponsors;

pub(crate) use heartbeat::is_heartbeat_or_stamp;
pub use history::{agreed_stream, claims_append_only};
pub use report::{Exclusion, Health, Notice};
pub use signers::{KeySupport, Provenance};

use crate::limits::{HEARTBEAT_INTERVAL, MISSED_HEARTBEATS};
use crate::lineage::is_majority;
use crate::quorums::Quorums;
use crate::wire::{self, Header, Sections};
use heardof_core::Pid;
use heardof_core::value::DecodeError;
use heartbeat::Heartbeat;
use history::History;
use peer::{Incarnation, Peer, Verdict};
use roster::{Life, Mismatch, Roster};
use signers::{Signers, Stance};
use sponsors::Sponsors;
use std::collections::{BTreeSet, VecDeque};

/// A peer that may lie is reported as refused at most once in so many heartbeat intervals.
const REFUSAL_INTERVALS: u32 = 240;

/// Whether the life of this process would survive a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Enrolment {
    /// The process has not begun its rounds, so no peer has recorded its life.
    Provisional,
    /// The first roster is on its way to the disk. No frame of the rounds may leave.
    Storing,
    Stored,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Standing {
    Active,
    Suspended,
    Excluded(Exclusion),
}

#[derive(Debug)]
pub(crate) struct Guard {
    me: Pid,
    /// How many peers may lie.
    pub(crate) faulty: usize,
    /// Whose majority the service needs.
    pub(crate) quorums: Quorums,
    incarnation: u64,
    roster: Roster,
    /// The roster has changed since it was last taken.
    is_changed: bool,
    pub(crate) enrolment: Enrolment,
    pub(crate) history: History,
    /// The output whose elements make the history, unless the driver reports the entries.
    pub(crate) stream: Option<&'static str>,
    /// By process. The entry of this one is unused.
    peers: Vec<Peer>,
    /// The peers to which a heartbeat is due.
    due: BTreeSet<Pid>,
    pub(crate) tick_at: u64,
    /// The heartbeat intervals since the process was admitted.
    ticks: u32,
    standing: Standing,
    is_disk_full: bool,
    is_reported_without_majority: bool,
    pub(crate) notices: VecDeque<Notice>,
    pub(crate) signers: Signers,
    pub(crate) sponsors: Sponsors,
}

impl Guard {
    /// `random` is the incarnation, and also the life unless a roster is recovered.
    pub(crate) fn new(me: Pid, n: usize, faulty: usize, random: u64) -> Guard {
        Guard {
            me,
            faulty,
            quorums: Quorums::of_all(n),
            incarnation: random,
            roster: Roster::new(me, n, random),
            is_changed: true,
            enrolment: Enrolment::Provisional,
            history: History::new(),
            stream: None,
            peers: Pid::all(n).map(|_| Peer::new()).collect(),
            due: BTreeSet::new(),
            tick_at: 0,
            ticks: 0,
            standing: Standing::Active,
            is_disk_full: false,
            is_reported_without_majority: false,
            notices: VecDeque::new(),
            signers: Signers::new(n),
            sponsors: Sponsors::new(n),
        }
    }

    fn others(&self) -> impl Iterator<Item = Pid> + use<> {
        let me = self.me;
        Pid::all(self.peers.len()).filter(move |q| *q != me)
    }

    fn those(&self, test: &dyn Fn(&Peer) -> bool) -> Vec<Pid> {
        self.others().filter(|q| test(&self.peers[q.index()])).collect()
    }

    fn notify(&mut self, notice: Notice) {
        self.notices.push_back(notice);
    }

    pub(crate) fn recover_roster(&mut self, record: &[u8]) -> Result<(), DecodeError> {
        let (roster, rest) = Roster::from_record(self.me, self.peers.len(), record)?;
        self.signers.recover(rest)?;
        self.roster = roster;
        self.is_changed = false;
        self.enrolment = Enrolment::Stored;
        Ok(())
    }

    /// Notes any other record. Without a roster it is from release 0.1.2 or before, which may
    /// have heard every peer.
    pub(crate) fn recover_other(&mut self) {
        self.signers.note_data();
        if self.enrolment == Enrolment::Provisional {
            self.others().for_each(|q| _ = self.roster.learn(q, Life::Unnumbered));
        }
    }

    /// The record of the roster, if it has to be stored.
    pub(crate) fn take_roster(&mut self) -> Option<Vec<u8>> {
        if self.enrolment == Enrolment::Provisional {
            // The peers count this process for their majority from now on.
            self.due.extend(self.others());
        }
        std::mem::take(&mut self.is_changed).then(|| {
            let mut record = self.roster.to_record();
            self.signers.append_to_record(&mut record);
            record
        })
    }

    /// Notes that an accepted frame of `q` takes part in a round.
    pub(crate) fn heard_in_round(&mut self, q: Pid) {
        self.is_changed |= self.roster.learn(q, self.peers[q.index()].incarnation.life);
    }

    /// Whether the frames of the rounds are kept from `q`, which could add them to another history.
    pub(crate) fn withholds_from(&self, q: Pid) -> bool {
        let peer = &self.peers[q.index()];
        peer.is_refused() || matches!(peer.verdict(), Verdict::Outdated(_))
    }

    /// Whether the frames of the current start of `q` pass.
    pub(crate) fn accepts(&self, q: Pid) -> bool {
        self.is_active() && self.peers[q.index()].verdict() == Verdict::Accepted
    }

    /// The number of the current start of `q`, if it has sent a heartbeat.
    pub(crate) fn incarnation_of(&self, q: Pid) -> Option<u64> {
        self.peers[q.index()].incarnation.number
    }

    /// Whether a correct peer has been admitted. Only such a peer reports that it can vote.
    pub(crate) fn have_peers_begun(&self) -> bool {
        self.those(&Peer::is_responsive).len() > self.faulty
    }

    pub(crate) fn may_have_heard(&self, q: Pid) -> bool {
        self.roster.life(q) != Life::Unheard
    }

    /// The sections of a frame that the node may handle, if any.
    pub(crate) fn screen<'a>(&mut self, from: Pid, sections: Sections<'a>) -> Option<Sections<'a>> {
        let peer = &mut self.peers[from.index()];
        let accepted = match sections.split_last() {
            None => {
                // A hello: the peer may have missed the earlier heartbeats.
                self.due.insert(from);
                (!peer.is_refused()).then_some(sections)
            }
            Some((_, last)) if !heartbeat::is_heartbeat_or_stamp(&last) => {
                self.admits_unguarded(from).then_some(sections)
            }
            Some((_, last)) if !last.payload.is_empty() => {
                let beat = Heartbeat::decode(from, self.peers.len(), last.payload)?;
                self.handle_heartbeat(from, last.round, &beat);
                None
            }
            Some((rest, stamp)) => {
                let is_known = peer.incarnation.number == Some(stamp.round);
                if !is_known || peer.awaits_comparison() {
                    peer.has_restarted |= !is_known;
                    self.due.insert(from);
                }
                (is_known && peer.verdict() == Verdict::Accepted).then_some(rest)
            }
        };
        accepted.filter(|_| self.is_active())
    }

    /// A frame without a stamp counts until all processes have taken part with a guard. The
    /// [faulty member](crate::faulty) of a test has none.
    fn admits_unguarded(&mut self, from: Pid) -> bool {
        let is_admitted = !self.roster.is_complete();
        let peer = &mut self.peers[from.index()];
        if peer.incarnation.number.is_some() {
            peer.incarnation = Incarnation::new(None, Life::Unnumbered);
        }
        peer.silent = 0;
        peer.unresponsive = 0;

        self.judge(from, if is_admitted { Verdict::Accepted } else { Verdict::EarlierRelease });
        if is_admitted {
            self.hear_stance(from, None);
        }
        is_admitted
    }

    fn hear_stance(&mut self, from: Pid, stance: Option<Stance>) {
        self.is_changed |= self.signers.hear(from, stance, self.faulty);
        if self.signers.take_lack(from) {
            self.notify(Notice::CannotVerify(from));
        }
    }

    fn handle_heartbeat(&mut self, from: Pid, incarnation: u64, beat: &Heartbeat) {
        let is_answer = beat.answers == Some(self.incarnation);
        let is_new = self.peers[from.index()].incarnation.number != Some(incarnation);
        if is_new {
            self.peers.iter_mut().for_each(|peer| peer.has_missed_restart = true);
        }

        let peer = &mut self.peers[from.index()];
        peer.has_missed_restart = false;
        if is_new {
            peer.incarnation = Incarnation::new(Some(incarnation), beat.roster.life(from));
        }
        if is_new || beat.asks {
            self.due.insert(from);
        }
        peer.silent = 0;

        // A refusal lasts until one of the two restarts.
        if !peer.is_refused() {
            let verdict = match self.roster.admit(&beat.roster, self.faulty) {
                Ok(()) if peer.verdict() == Verdict::Doubted => Verdict::Doubted,
                Ok(()) => peer.incarnation.compare(&self.history, beat, is_answer),
                Err(mismatch) if beat.sees_mismatch || mismatch == Mismatch::LostState(self.me) => {
                    Verdict::Mismatch(mismatch)
                }
                Err(_) => Verdict::Doubted,
            };
            if verdict == Verdict::Accepted {
                if beat.is_responsive {
                    peer.note_responsive();
                }
                self.adopt_lives(from, &beat.roster);
                self.hear_stance(from, beat.stance);
            }
            self.judge(from, verdict);
        }
        self.update_standing();
    }

    /// Followers may never hear each other in a round, so they learn their lives from the leader.
    /// The life of the sender itself may be provisional.
    fn adopt_lives(&mut self, from: Pid, theirs: &Roster) {
        if self.faulty == 0 && self.enrolment != Enrolment::Provisional {
            for q in self.others().filter(|q| *q != from && theirs.life(*q).number().is_some()) {
                self.is_changed |= self.roster.learn(q, theirs.life(q));
            }
        }
    }

    /// Sets the verdict on a peer. A new refusal is reported, to the peer too.
    fn judge(&mut self, q: Pid, verdict: Verdict) {
        if std::mem::replace(&mut self.peers[q.index()].incarnation.verdict, verdict) == verdict {
            return;
        }

        if verdict != Verdict::Accepted {
            self.due.insert(q);
        }
        let notice = match verdict {
            Verdict::Mismatch(Mismatch::LostState(who)) if who == q => Notice::LostState(q),
            Verdict::Mismatch(Mismatch::OtherCluster) => Notice::OtherCluster(q),
            Verdict::EarlierRelease => Notice::EarlierRelease(q),
            Verdict::Conflict(_) => Notice::Conflict(q),
            Verdict::Pending
            | Verdict::Accepted
            | Verdict::Outdated(_)
            | Verdict::Doubted
            | Verdict::Mismatch(_) => {
                return;
            }
        };

        // A liar could claim a restart in each heartbeat, and fill the operator's log.
        let reports_from = &mut self.peers[q.index()].reports_refusal_from;
        if self.faulty == 0 || self.ticks >= *reports_from {
            *reports_from = self.ticks.saturating_add(REFUSAL_INTERVALS);
            self.notify(notice);
        }
    }

    fn update_standing(&mut self) {
        let standing = match self.exclusion().cloned().or_else(|| self.find_exclusion()) {
            Some(exclusion) => Standing::Excluded(exclusion),
            None if self.is_history_disputed() => Standing::Suspended,
            None => Standing::Active,
        };
        match (&self.standing, &standing) {
            (Standing::Active, Standing::Suspended) => self.notify(Notice::Suspended),
            (Standing::Suspended, Standing::Active) => self.notify(Notice::Resumed),
            _ => {}
        }
        self.standing = standing;
    }

    fn find_exclusion(&self) -> Option<Exclusion> {
        let with = |mismatch| self.those(&|peer| peer.verdict() == Verdict::Mismatch(mismatch));
        let witnesses = with(Mismatch::LostState(self.me));
        let foreign = with(Mismatch::OtherCluster);
        let conflicting = self.those(&|peer| matches!(peer.verdict(), Verdict::Conflict(_)));

        if witnesses.len() > self.faulty {
            Some(Exclusion::LostState(witnesses[0]))
        } else if is_majority(foreign.len(), self.peers.len()) {
            Some(Exclusion::OtherCluster(foreign))
        } else if is_majority(conflicting.len(), self.peers.len()) {
            Some(Exclusion::Conflict(conflicting))
        } else {
            None
        }
    }

    /// Whether a running peer has another history, and no majority is known to have this one. Both
    /// sides could otherwise go on committing, with a process that is behind the fork.
    fn is_history_disputed(&self) -> bool {
        let is_confirmed = |length| {
            let supporters = self.those(&|peer| peer.incarnation.agreed >= length);
            is_majority(supporters.len() + 1, self.peers.len())
        };
        let disputes = |peer: &Peer| match peer.verdict() {
            Verdict::Conflict(length) => peer.is_heard() && !is_confirmed(length),
            _ => false,
        };
        self.those(&disputes).len() > self.faulty
    }

    pub(crate) fn is_active(&self) -> bool {
        self.standing == Standing::Active
    }

    pub(crate) fn exclusion(&self) -> Option<&Exclusion> {
        if let Standing::Excluded(exclusion) = &self.standing { Some(exclusion) } else { None }
    }

    /// Begins a heartbeat interval.
    pub(crate) fn tick(&mut self, now: u64, is_admitted: bool) {
        self.tick_at = now.saturating_add(HEARTBEAT_INTERVAL);
        self.ticks = self.ticks.saturating_add(is_admitted.into());
        for peer in &mut self.peers {
            peer.tick(self.ticks, &self.history);
        }
        if self.exclusion().is_none() {
            self.due.extend(self.others());
        }

        self.update_standing();
        if self.ticks > MISSED_HEARTBEATS {
            self.report_peers();
        }
    }

    fn report_peers(&mut self) {
        let Health { has_majority, unresponsive, .. } = self.health();
        for q in self.others() {
            let peer = &mut self.peers[q.index()];
            let is_down = !peer.is_responsive();
            if std::mem::replace(&mut peer.is_reported_unresponsive, is_down) != is_down {
                self.notify(if is_down { Notice::Unresponsive(q) } else { Notice::Responsive(q) });
            }
        }

        match (self.is_reported_without_majority, has_majority) {
            (false, false) => {
                let missing = self.quorums.members().filter(|q| unresponsive.contains(q));
                self.notify(Notice::NoMajority(missing.collect()));
            }
            (true, true) => self.notify(Notice::MajorityRestored),
            _ => {}
        }
        self.is_reported_without_majority = !has_majority;
    }

    /// Whether `q` was reported as unresponsive, and has not responded since.
    pub(crate) fn is_down(&self, q: Pid) -> bool {
        let peer = &self.peers[q.index()];
        peer.is_reported_unresponsive && !peer.is_responsive()
    }

    pub(crate) fn set_disk_full(&mut self, is_full: bool) {
        if std::mem::replace(&mut self.is_disk_full, is_full) != is_full {
            self.notify(if is_full { Notice::DiskFull } else { Notice::DiskHasRoom });
        }
    }

    fn can_vote(&self) -> bool {
        self.is_active() && self.enrolment != Enrolment::Provisional && !self.is_disk_full
    }

    fn is_behind(&self) -> bool {
        let own = self.history.length();
        // The text of a peer may claim prefix agreement while that of this process does not.
        let keeps_history = self.stream.is_some() || own > 0;
        let is_ahead =
            |peer: &Peer| peer.is_responsive() && peer.incarnation.earlier_lengths[0] > own;
        keeps_history && self.those(&is_ahead).len() > self.faulty
    }

    pub(crate) fn health(&self) -> Health {
        let unresponsive = self.those(&|peer| !peer.is_responsive());
        let has_majority = match self.faulty {
            0 => self.quorums.has_majority(|q| !unresponsive.contains(&q)),
            faulty => unresponsive.len() <= faulty,
        };
        let is_behind = self.is_behind();
        Health {
            is_ready: self.can_vote() && has_majority && !is_behind,
            is_behind,
            has_majority,
            is_disk_full: self.is_disk_full,
            unresponsive,
            cluster: self.roster.identity(),
            is_unproved: false,
        }
    }

    /// Overwrites `frame` with the next heartbeat that is due, and returns its destination.
    pub(crate) fn next_heartbeat(&mut self, header: &Header, frame: &mut Vec<u8>) -> Option<Pid> {
        let to = self.due.pop_first()?;
        let can_vote = self.can_vote();
        let peer = &mut self.peers[to.index()];
        let beat = Heartbeat {
            asks: std::mem::take(&mut peer.has_restarted)
                || peer.awaits_comparison()
                || peer.verdict() == Verdict::Doubted,
            is_responsive: peer.is_heard() && can_vote,
            sees_mismatch: matches!(peer.verdict(), Verdict::Doubted | Verdict::Mismatch(_)),
            answers: peer.incarnation.number,
            whole: self.history.prefix(u64::MAX),
            common: self.history.prefix(peer.incarnation.length),
            roster: self.roster.clone(),
            stance: self.signers.stance(),
        };

        frame.clear();
        frame.extend(wire::prefix(header));
        wire::put_section(frame, &heartbeat::section(self.incarnation, &beat.to_bytes()));
        wire::seal(frame);
        Some(to)
    }

    /// Appends the stamp to a frame, unless it is a hello.
    pub(crate) fn stamp(&self, frame: &mut Vec<u8>) {
        if wire::sections(frame).next().is_some() {
            wire::append_section(frame, &heartbeat::section(self.incarnation, &[]));
        }
    }
}
