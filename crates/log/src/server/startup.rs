//! How a replica without stored votes starts: may an earlier incarnation of it have voted?
//!
//! It polls all others until it knows. A new log begins if no replica knows of an earlier
//! incarnation; later, half of the members of its epoch must remember their position. The others
//! may start at the same time and stop at any time: the test below covers all interleavings for
//! three replicas. In an existing log it then [claims](crate::cluster::holders) its vote.

use super::{Protocol, Server};
use crate::cluster::holders::Claim;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::{InnerMachine, Milestone};
use crate::message::{Message, PeerState};
use crate::obstacle::Obstacle;
use crate::platform::network::Network;
use crate::replica::{ForwardReason, Incarnations};
use heardof_net::ClientId;
use std::collections::BTreeMap;

/// How often a replica that has started asks the others how far they are, in nanoseconds.
pub(super) const ASK_PEERS_AGAIN: u64 = 100_000_000;
/// The same after one of them has asked: all that have just started begin together.
const ASK_BACK: u64 = 2_000_000;
/// How long a replica with a disk waits before it begins a new log. The cluster may have grown
/// beyond the configured replicas, and these may have lost their data. Its other members then call
/// within three heartbeats.
pub(super) const FOUNDING_DELAY: u64 = 600_000_000;

/// What follows from the answers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Start {
    /// The log begins in this incarnation, and in these of the others.
    First(Incarnations),
    /// There may have been an earlier incarnation, and the furthest replica that remembers its
    /// votes has applied so many slots.
    Again(u64),
}

/// The answers so far.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Startup {
    me: u16,
    incarnation: u64,
    n: usize,
    heard: BTreeMap<u16, PeerState>,
    /// How many slots the log had when this replica learned that it needs a claim.
    claim_after: Option<u64>,
}

impl Startup {
    pub(crate) fn new(me: u16, incarnation: u64, n: usize) -> Startup {
        Startup { me, incarnation, n, heard: BTreeMap::new(), claim_after: None }
    }

    /// Whether another replica has begun the log.
    pub(crate) fn has_begun(&self) -> bool {
        self.heard.values().any(|state| state.applied.is_some())
    }

    /// Process `who` has answered.
    pub(crate) fn heard(&mut self, who: u16, state: PeerState) -> Option<Start> {
        self.heard.insert(who, state);
        let remember =
            || self.heard.values().filter_map(|state| Some((state.applied?, &state.first)));
        let is_first =
            remember().all(|(_, first)| first.0.get(&self.me) == Some(&self.incarnation));
        if is_first && self.heard.len() == self.n - 1 {
            // A replica that began earlier knows better with which others: one of them may have
            // voted since, and forgotten it.
            let theirs = remember().next().map(|(_, first)| first.clone());
            let answered = self.heard.iter().map(|(who, state)| (*who, state.incarnation));
            return Some(Start::First(theirs.unwrap_or_else(|| {
                Incarnations(answered.chain([(self.me, self.incarnation)]).collect())
            })));
        }
        // Half of all meet every majority of which an earlier incarnation may have been. In a new
        // log it takes more: if the other half abstained, no majority would decide the slots that
        // it waits for.
        let enough = if is_first { self.n / 2 + 1 } else { self.n.div_ceil(2) };
        (remember().count() >= enough)
            .then(|| Start::Again(remember().map(|(applied, _)| applied).max().unwrap_or(0)))
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Asks the other replicas how far they are, and then for the slots to pass that keep this
    /// replica from taking part.
    pub(super) fn ask_peers(&mut self, clients: &mut impl Network) {
        let incarnation = self.replica.incarnation();
        let demand = Message::Forward { reason: ForwardReason::Propose, incarnation, records: &[] };

        if self.is_unaffiliated() {
            self.consent.look_for_file();
        }

        if !self.replica.knows_place() && !self.peers.has_others() {
            if self.may_found() {
                self.begin_log(Incarnations([(0, self.replica.life())].into()));
            }
        } else if !self.replica.knows_place() {
            self.ask(self.peers.others(), clients, &Message::AskPosition { incarnation });
            if self.own_claim().is_some() {
                self.push_heartbeat();
            }
        } else if !self.replica.is_member()
            && !self.replica.has_algorithm()
            && self.replica.probation().is_none()
        {
            // Not the leader alone: it may be gone, or be this replica.
            self.ask(self.peers.others(), clients, &demand);
        }
    }

    /// Answers how far this replica is, if it remembers all its votes, or that it has just started,
    /// too.
    pub(super) fn answer_position(&mut self, to: ClientId) {
        let remembers = self.replica.is_member();
        if !self.replica.knows_place() && self.may_found() {
            self.peers.ask_at = self.peers.ask_at.min(self.now + ASK_BACK);
        }
        if remembers || !self.replica.knows_place() {
            let state = PeerState {
                incarnation: self.replica.life(),
                applied: remembers.then_some(self.replica.has_applied()),
                first: self.replica.incarnations().clone(),
            };
            let process = self.me.index() as u16;
            self.connections.send(to, &Message::Position { process, state });
        }
    }

    /// Another replica has answered how far it is.
    pub(super) fn heard_position(&mut self, callee: Option<usize>, who: u16, state: PeerState) {
        // Only a majority of this epoch bounds the slots of this epoch. A replica that is behind
        // first catches up.
        let is_of_other_epoch = callee
            .and_then(|at| self.table.epoch_of(at))
            .is_some_and(|epoch| epoch != self.members.epoch);
        if self.replica.knows_place() || is_of_other_epoch {
            return;
        }
        match self.startup.heard(who, state) {
            Some(Start::First(incarnations)) if self.startup.has_begun() || self.may_found() => {
                self.begin_log(incarnations)
            }
            Some(Start::Again(applied)) if injected(Bug::HolderUnrecorded) => {
                self.replica.vote_unclaimed(applied)
            }
            Some(Start::Again(applied)) => _ = self.startup.claim_after.get_or_insert(applied),
            Some(Start::First(_)) | None => {}
        }
    }

    /// Whether this is a member that needs a majority of the others to get its vote.
    pub(super) fn is_voteless(&self) -> bool {
        !self.replica.knows_place() && !self.replica.is_learner()
    }

    /// A directory supersedes the last one only when it has the state on disk itself, and no member
    /// reaches another process under its name.
    pub(super) fn own_claim(&self) -> Option<Claim> {
        let Server { replica, members, me, .. } = self;
        // After a crash of all others, the log may be shorter for a while.
        let needed = self.startup.claim_after?.min(self.table.furthest(self.now)?);
        let holders = replica.membership.current_holders()?;

        let is_due = !replica.knows_place()
            && !replica.has_failed()
            && self.table.doubts(self.now).next().is_none()
            && replica.applied() >= needed
            && !self.catch_up.is_fetching()
            && self.has_durable_state();
        is_due.then(|| holders.claim(members, me.index(), replica.life()))
    }

    /// Proposes the claim of a member that answers here or elsewhere.
    pub(super) fn review_claims(&mut self) {
        let Server { replica, table, now, .. } = self;
        // A directory of release 0.1.1 has no number, nor has a member without a disk.
        if replica.membership.formats().allows_writes()
            && replica.membership.standing().life.is_none()
        {
            replica.begin_life();
        }

        replica.membership.propose_claim(table.claims(*now));
        // The leader may be gone, or be the claimant.
        if replica.membership.claim().is_some() && !replica.has_algorithm() {
            replica.demand_progress();
        }
    }

    /// Whether this replica may be the first to begin a log: nothing shows that there is one, and
    /// the operator consents.
    fn may_found(&self) -> bool {
        let has_waited =
            self.disk.is_none() || self.now >= FOUNDING_DELAY || injected(Bug::FoundsAtOnce);
        let is_blank = self.members.epoch == 0
            && self.replica.applied() == 0
            && self.replica.charter().is_none();
        let has_consent = self.consent.is_given(self.table.has_any_directory());
        has_waited && is_blank && has_consent && self.changes.redirect.is_none()
    }

    /// The lack of consent, if this replica knows of no log to take part in.
    pub(super) fn consent_obstacle(&self) -> Option<Obstacle> {
        let silent = self.peers.others().filter(|who| !self.table.is_answering(*who, self.now));
        let is_needed = self.is_unaffiliated() && !self.startup.has_begun();
        is_needed.then(|| self.consent.obstacle(silent.map(|who| self.name(who)).collect()))?
    }

    fn begin_log(&mut self, incarnations: Incarnations) {
        let own = self.replica.machine().founding().filter(|_| self.replica.lacks_founding());
        match own.map(|own| self.founders.other_than(own)) {
            None => {}
            Some(None) => self.replica.note_milestone(Milestone::Founded),
            // It takes the state of those that have begun.
            Some(Some(_)) if self.startup.has_begun() => {}
            Some(Some(who)) => {
                return self.replica.fail(ReplicaError::OtherFounder(self.name(who)));
            }
        }

        self.replica.begin_log(incarnations);
        self.propose_charter();
        // The journal gets the place and the final formats in one write.
        self.negotiate_formats();
    }
}

#[cfg(test)]
mod tests {
    use super::{Incarnations, PeerState, Start, Startup};
    use std::collections::BTreeSet;

    const N: usize = 3;

    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
    struct Replica {
        startup: Startup,
        /// Whether it takes part, and what it knows of the beginning.
        place: Option<Incarnations>,
        /// This incarnation, or an earlier one, may have been one of a majority that decided
        /// something.
        voted: bool,
    }

    type World = [Replica; N];

    fn begun(who: usize, incarnation: u64, voted: bool) -> Replica {
        Replica { startup: Startup::new(who as u16, incarnation, N), place: None, voted }
    }

    /// One asks another one.
    fn ask(world: &mut World, who: usize, whom: usize) {
        let Replica { startup, place, .. } = &world[whom];
        let incarnation = startup.incarnation;
        let state = PeerState {
            incarnation,
            applied: place.as_ref().map(|_| 7),
            first: place.clone().unwrap_or_default(),
        };
        world[who].place = match world[who].startup.heard(whom as u16, state) {
            Some(Start::First(incarnations)) => {
                assert!(!world[who].voted, "it votes again where it has voted: {world:?}");
                Some(incarnations)
            }
            Some(Start::Again(_)) => Some(Incarnations::default()),
            None => None,
        };
        if 2 * world.iter().filter(|replica| replica.place.is_some()).count() > N {
            world.iter_mut().for_each(|replica| replica.voted |= replica.place.is_some());
        }
    }

    /// All that can happen next. One by one they may start again: the next one when the last one
    /// takes part.
    fn next(world: &World) -> Vec<World> {
        let mut worlds = vec![];
        for who in 0..N {
            let Replica { startup, place, voted } = &world[who];
            for whom in (0..N).filter(|whom| *whom != who && place.is_none()) {
                let mut world = world.clone();
                ask(&mut world, who, whom);
                worlds.push(world);
            }
            if startup.incarnation < 2
                && (0..N).all(|other| {
                    other == who
                        || world[other].place.is_some()
                        || world[other].startup.incarnation == 0
                })
            {
                let mut world = world.clone();
                world[who] = begun(who, startup.incarnation + 1, *voted);
                worlds.push(world.clone());
                // Or it has a disk.
                if place.is_some() {
                    world[who].place.clone_from(place);
                    worlds.push(world);
                }
            }
        }
        worlds
    }

    #[test]
    fn a_new_log_has_a_majority_that_votes_however_many_begin_first() {
        for (n, begun) in (2..=8).flat_map(|n| (0..n).map(move |begun| (n, begun))) {
            let first = Incarnations((0..n).map(|who| (who, 0)).collect());
            let state = |who| {
                if who < begun {
                    PeerState { incarnation: 0, applied: Some(0), first: first.clone() }
                } else {
                    PeerState::default()
                }
            };
            let mut startup = Startup::new(n - 1, 0, n.into());
            let start = (0..n - 1)
                .find_map(|who| startup.heard(who, state(who)))
                .expect("all have answered");
            assert!(
                start == Start::First(first) || 2 * begun > n,
                "{begun} of {n} have begun: {start:?}"
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn nobody_votes_twice_and_all_take_part_in_the_end() {
        let start: World = std::array::from_fn(|who| begun(who, 0, false));
        let (mut seen, mut open) = (BTreeSet::from([start.clone()]), vec![start]);
        while let Some(world) = open.pop() {
            let mut calm = world.clone();
            for (who, whom) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)].repeat(N) {
                if calm[who].place.is_none() {
                    ask(&mut calm, who, whom);
                }
            }
            assert!(
                calm.iter().all(|replica| replica.place.is_some()),
                "{world:?} ends in {calm:?}"
            );
            open.extend(next(&world).into_iter().filter(|next| seen.insert(next.clone())));
        }
        assert!(seen.len() > 1000, "{} states", seen.len());
    }
}
