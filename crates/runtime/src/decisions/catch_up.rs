//! Decides when a process [sweeps](super::sweep) the decisions of each peer, when it fetches the
//! missing ones, and whether it is behind. For example, a process that returns finds that two peers
//! have 10 000 more decisions, and is behind until a sweep finds none.
//!
//! ```text
//!   Resting ──► Surveying ──► Waiting ◄──► Fetching
//!      ▲            │            │
//!      └────────────┴────────────┘  nothing is missing, or the peer does not deliver it
//! ```
//!
//! A process is behind only if more than f peers are ahead. A faulty peer can thus cause nothing
//! but the paced steps of its own sweep. All times are nanoseconds.

use super::members::Members;
use super::message::{Holdings, MAX_INSTANCES, Message, Outbox};
use super::sweep;
use heardof_core::Pid;
use heardof_node::disk::DiskError;
use heardof_node::disk::decisions::Decisions;
use heardof_node::{Health, InstanceId};

const MS: u64 = 1_000_000;
/// The pause between two sweeps of a peer, and between two fruitless fetches from it.
const SWEEP_INTERVAL: u64 = 1000 * MS;
const SURVEY_TIMEOUT: u64 = 250 * MS;
/// After this many surveys of a sweep, each further one waits, unless it helps to catch up.
const UNPACED_SURVEYS: u32 = 16;
const SURVEY_PAUSE: u64 = 20 * MS;
/// How long a missing decision may be one that is under way.
const GRACE: u64 = 500 * MS;
/// The time for a fetch, besides a second for each megabyte, and at most.
const FETCH_TIMEOUT: u64 = 2000 * MS;
const MAX_FETCH_TIMEOUT: u64 = 60_000 * MS;
/// After this many fruitless fetches, the sweep skips the instances.
const FETCH_ATTEMPTS: u32 = 3;
/// For this long, a fetch keeps those from other peers from starting.
const EXCLUSIVE_FETCH: u64 = 250 * MS;
/// The pause after the first fetch while the application waits for no result. Each fetch shortens
/// it by an eighth. An application that has just started can thus release what it does not need.
const FIRST_FETCH_PAUSE: u64 = 1000 * MS;
/// A process that has had no turn for so long may have missed anything.
const ABSENCE: u64 = 2000 * MS;
/// How long a process that has found a majority waits for the first answers before it is ready.
/// A faulty peer may never answer.
const COMPARISON_TIME: u64 = 1000 * MS;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
enum Step {
    #[default]
    Resting,
    Surveying,
    Waiting,
    /// With the decisions that have yet to arrive.
    Fetching(Vec<InstanceId>),
}

#[derive(Clone, Default)]
struct Peer {
    step: Step,
    /// When the step ends or times out.
    until: u64,
    /// Where the sweep continues; `None` once it has reached the end.
    cursor: Option<InstanceId>,
    surveys: u32,
    missing: Vec<InstanceId>,
    attempts: u32,
    /// This sweep has skipped decisions that are still missing.
    has_skipped: bool,
    /// It has decisions that this process lacks.
    is_ahead: bool,
    /// An instance that it has decided and released, and that this process lacks.
    released: Option<InstanceId>,
    /// A sweep has had a result since this process was last cut off.
    is_compared: bool,
    is_responsive: bool,
}

impl Peer {
    fn enter(&mut self, step: Step, until: u64) {
        self.step = step;
        self.until = until;
    }

    /// Continues the sweep without its missing instances, or ends it.
    fn continue_sweep(&mut self, now: u64) {
        self.missing.clear();
        self.attempts = 0;
        if self.cursor.is_none() {
            self.is_ahead = std::mem::take(&mut self.has_skipped);
            self.is_compared = true;
        }
        self.enter(Step::Resting, now + if self.cursor.is_none() { SWEEP_INTERVAL } else { 0 });
    }

    /// Drops the missing instances that have arrived. Returns whether there were any.
    fn drop_arrived(&mut self, store: &mut Decisions) -> Result<bool, DiskError> {
        let before = std::mem::take(&mut self.missing);
        for instance in &before {
            self.missing.extend((!store.contains(*instance)?).then_some(*instance));
        }
        Ok(self.missing.len() < before.len())
    }

    fn is_lacked(&self) -> bool {
        self.is_responsive && (self.is_ahead || self.released.is_some())
    }
}

pub(super) struct CatchUp {
    members: Members,
    /// By process. The entry of this one is unused.
    peers: Vec<Peer>,
    /// By process: it claims to have released the instances below this one.
    pub(super) floors: Vec<InstanceId>,
    /// The peer whose fetch comes first.
    first: usize,
    exclusive_until: u64,
    paused_until: u64,
    pause: u64,
    /// When a fetch last brought a decision.
    pub(super) progress_at: u64,
    /// Some of the missing instances may have arrived.
    has_news: bool,
    lacks_since: Option<u64>,
    /// When the process last lacked a majority, and the time of its last turn.
    cut_off_at: u64,
    now: u64,
}

impl CatchUp {
    pub(super) fn new(members: Members) -> CatchUp {
        CatchUp {
            members,
            peers: vec![Peer::default(); members.n],
            floors: vec![0; members.n],
            first: 0,
            exclusive_until: 0,
            paused_until: 0,
            pause: FIRST_FETCH_PAUSE,
            progress_at: 0,
            has_news: false,
            lacks_since: None,
            cut_off_at: 0,
            now: 0,
        }
    }

    fn count(&self, test: impl Fn(&Peer) -> bool) -> usize {
        self.members.others().filter(|q| test(&self.peers[q.index()])).count()
    }

    /// Follows what the guard of the node knows of the peers.
    pub(super) fn observe(&mut self, now: u64, health: &Health) {
        let was_absent = now > std::mem::replace(&mut self.now, now) + ABSENCE;
        for (q, peer) in Pid::all(self.members.n).zip(&mut self.peers) {
            let was_responsive = peer.is_responsive;
            peer.is_responsive = !health.unresponsive.contains(&q);
            if was_absent || was_responsive && !peer.is_responsive {
                *peer = Peer { is_responsive: peer.is_responsive, ..Peer::default() };
            }
        }

        // The peers that have just been lost have to be compared again, and their answers awaited.
        if was_absent || !health.has_majority {
            self.cut_off_at = now;
        }
    }

    fn was_cut_off(&self) -> bool {
        self.now < self.cut_off_at + COMPARISON_TIME
    }

    /// Whether so many peers have answered that the floor of a correct one is known.
    pub(super) fn knows_floors(&self) -> bool {
        let needed = (self.members.liars + 1).min(self.members.n - 1);
        !self.members.passes_on || self.count(|peer| peer.is_compared) >= needed
    }

    pub(super) fn amend_health(&self, health: &mut Health) {
        let is_unknown = |peer: &Peer| {
            self.members.passes_on && self.was_cut_off() && !peer.is_compared && peer.is_responsive
        };
        health.is_behind |= self.is_behind();
        health.is_ready &=
            self.count(|peer| peer.is_lacked() || is_unknown(peer)) <= self.members.liars;
    }

    fn is_behind(&self) -> bool {
        self.count(Peer::is_lacked) > self.members.liars
    }

    /// The peers that have released an instance, if one of them must be correct.
    pub(super) fn released_by(&self, instance: InstanceId) -> Option<Vec<Pid>> {
        let peers = self.members.others().filter(|q| self.floors[q.index()] > instance);
        Some(peers.collect::<Vec<_>>()).filter(|peers| peers.len() > self.members.liars)
    }

    /// An instance that this process lacks, and that a correct peer has decided and released. With
    /// it, since when there has been such an instance.
    pub(super) fn lacked_release(&mut self, now: u64) -> Option<(InstanceId, u64)> {
        let mut lacked: Vec<_> = self.peers.iter().filter_map(|peer| peer.released).collect();
        lacked.sort_unstable();
        // All of the f + 1 peers with the highest instances have released the lowest of these.
        let instance = lacked.into_iter().nth_back(self.members.liars);

        self.lacks_since = self.lacks_since.or(Some(now)).filter(|_| instance.is_some());
        instance.zip(self.lacks_since)
    }

    /// This process has released the instances below this one.
    pub(super) fn release(&mut self, below: InstanceId) {
        self.has_news = true;
        self.peers.iter_mut().for_each(|peer| _ = peer.released.take_if(|lacked| *lacked < below));
    }

    /// Takes the steps that are due. `is_urgent`: the application waits for a result.
    pub(super) fn advance(
        &mut self,
        now: u64,
        is_urgent: bool,
        store: &mut Decisions,
        out: &mut Outbox,
    ) -> Result<(), DiskError> {
        let has_news = std::mem::take(&mut self.has_news);
        if !self.is_behind() {
            self.pause = FIRST_FETCH_PAUSE;
        }

        let Members { me, n, .. } = self.members;
        for q in (self.first..self.first + n).map(|k| Pid::new(k % n)).filter(|q| *q != me) {
            let peer = &mut self.peers[q.index()];
            if matches!(peer.step, Step::Fetching(_)) && now >= peer.until {
                self.end_fetch(now, q, store)?;
            }

            let may_fetch = now >= self.exclusive_until && (is_urgent || now >= self.paused_until);
            let peer = &mut self.peers[q.index()];
            let is_due = now >= peer.until;
            if peer.step == Step::Waiting && (has_news || is_due && may_fetch) {
                peer.drop_arrived(store)?;
                if peer.missing.is_empty() {
                    peer.continue_sweep(now);
                }
            }

            match peer.step {
                _ if now < peer.until => {}
                Step::Resting | Step::Surveying => self.survey(now, q, store, out)?,
                Step::Waiting if may_fetch => self.fetch(now, q, out),
                Step::Waiting | Step::Fetching(_) => {}
            }
        }
        Ok(())
    }

    fn survey(
        &mut self,
        now: u64,
        q: Pid,
        store: &mut Decisions,
        out: &mut Outbox,
    ) -> Result<(), DiskError> {
        let peer = &mut self.peers[q.index()];
        if peer.cursor.is_none() {
            peer.surveys = 0;
        }

        let from = peer.cursor.unwrap_or(self.floors[q.index()]).max(store.floor().below);
        peer.cursor = Some(from);
        peer.enter(Step::Surveying, now + SURVEY_TIMEOUT);
        out.push((q, Message::Survey(from, store.summary(from..=InstanceId::MAX)?)));
        Ok(())
    }

    pub(super) fn handle_holdings(
        &mut self,
        now: u64,
        q: Pid,
        holdings: &Holdings,
        store: &mut Decisions,
    ) -> Result<(), DiskError> {
        let is_behind = self.is_behind();
        let was_cut_off = self.was_cut_off();
        let peer = &mut self.peers[q.index()];
        if peer.step != Step::Surveying || peer.cursor != Some(holdings.from) {
            return Ok(());
        }

        self.floors[q.index()] = holdings.floor.below;
        let released = holdings.floor.last_range.map(|range| sweep::first_missing(store, range));
        let released = released.transpose()?.flatten();
        // The peer names only its last range, so an earlier finding holds until it is settled.
        peer.released = match peer.released {
            Some(lacked) if !store.contains(lacked)? => Some(lacked),
            _ => released,
        };

        let known = peer.missing.len();
        peer.cursor = sweep::compare(store, holdings, &mut peer.missing)?;
        peer.surveys = peer.surveys.saturating_add(1);
        if !peer.missing.is_empty() && !peer.is_compared {
            peer.is_ahead |= was_cut_off;
            peer.is_compared = true;
        }

        if peer.cursor.is_some() && peer.missing.len() < MAX_INSTANCES {
            let is_useful = is_behind && peer.missing.len() > known;
            let is_paced = peer.surveys > UNPACED_SURVEYS && !is_useful;
            peer.enter(Step::Resting, now + if is_paced { SURVEY_PAUSE } else { 0 });
        } else if peer.missing.is_empty() {
            peer.continue_sweep(now);
        } else {
            peer.enter(Step::Waiting, now + if peer.is_ahead { 0 } else { GRACE });
        }
        Ok(())
    }

    fn fetch(&mut self, now: u64, q: Pid, out: &mut Outbox) {
        let peer = &mut self.peers[q.index()];
        peer.is_ahead = true;
        peer.enter(Step::Fetching(peer.missing.clone()), now + FETCH_TIMEOUT);
        out.push((q, Message::Fetch(peer.missing.clone())));

        self.exclusive_until = now + EXCLUSIVE_FETCH;
        self.first = (q.index() + 1) % self.members.n;
    }

    /// A peer announces the decisions that it sends. Its fetch waits only for these.
    pub(super) fn handle_serving(&mut self, now: u64, q: Pid, bytes: u64, sent: &[InstanceId]) {
        let peer = &mut self.peers[q.index()];
        let Step::Fetching(awaited) = &mut peer.step else { return };

        awaited.retain(|instance| sent.contains(instance));
        let allowed = FETCH_TIMEOUT.saturating_add(bytes.saturating_mul(1000));
        peer.until = now + if awaited.is_empty() { 0 } else { allowed.min(MAX_FETCH_TIMEOUT) };
    }

    /// A peer has sent a decision. `is_adopted`: it was new, and is believed.
    pub(super) fn handle_decision(
        &mut self,
        now: u64,
        q: Pid,
        instance: InstanceId,
        is_adopted: bool,
    ) {
        let peer = &mut self.peers[q.index()];
        let Step::Fetching(awaited) = &mut peer.step else { return };
        let Some(k) = awaited.iter().position(|each| *each == instance) else { return };

        awaited.remove(k);
        if awaited.is_empty() {
            peer.until = now;
        }
        if is_adopted {
            self.progress_at = now;
        }
    }

    fn end_fetch(&mut self, now: u64, q: Pid, store: &mut Decisions) -> Result<(), DiskError> {
        let peer = &mut self.peers[q.index()];
        self.exclusive_until = now;
        if peer.drop_arrived(store)? {
            self.has_news = true;
            self.paused_until = now + self.pause;
            self.pause -= self.pause / 8;
            peer.attempts = 0;
        } else {
            // Without a certificate, the decisions count when more peers have sent them.
            peer.attempts += 1;
        }

        peer.has_skipped |= peer.attempts >= FETCH_ATTEMPTS;
        if peer.missing.is_empty() || peer.attempts >= FETCH_ATTEMPTS {
            peer.continue_sweep(now);
        } else {
            peer.enter(Step::Waiting, now + if peer.attempts > 0 { SWEEP_INTERVAL } else { 0 });
        }
        Ok(())
    }
}
