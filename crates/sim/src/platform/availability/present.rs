//! The present conditions of a cluster, and the deadlines that follow from them. For example, two
//! healthy members of three have 2.8 s for a write, whatever the third does or has done.
//!
//! All values are imposed by the simulation. None is measured by the service.

use super::cluster::{Cluster, Routing};
use crate::platform::resources::{LONGEST_STEPS, SECOND};
use crate::platform::{Conditions, Delays, Limits};
use std::sync::Arc;

/// A write may take so many configured time-outs, besides [`LONGEST_STEPS`] steps.
const ANSWER_TIMEOUTS: u64 = 40;
/// A member needs so many of its steps to notice a change.
pub(super) const NOTICE_STEPS: u64 = 4;
/// A new process may wait so long for silent peers.
pub(super) const RESTART_TIME: u64 = 2 * SECOND;

pub(super) struct Member {
    pub(super) delays: Arc<Delays>,
    /// How long each sync takes.
    pub(super) sync: u64,
    pub(super) round_trip: u64,
    pub(super) is_alive: bool,
    pub(super) is_port_blocked: bool,
    /// It has clients, or has to catch up. That lasts until it answers with a quick disk.
    pub(super) needs_lead: bool,
    /// The end of its start, and of the syncs that it may have begun under earlier conditions.
    pub(super) excused_until: u64,
}

pub(super) struct Present {
    pub(super) members: Vec<Member>,
    /// The senders and receivers between which nothing passes.
    pub(super) broken: Vec<(usize, usize)>,
    pub(super) now: u64,
    /// When the schedule has last changed a condition.
    pub(super) changed_at: u64,
    /// Until then any member may wait for a slow command, or for a member that has set the pace.
    pub(super) excused_until: u64,
    timeout: u64,
    routing: Routing,
}

/// The [step](Conditions::step) of members whose syncs take at most so long.
pub(super) fn step(sync: u64) -> u64 {
    Conditions { limits: vec![Limits { sync, ..Limits::default() }], command_bytes: 0 }.step()
}

impl Member {
    fn delay_ends(&self) -> [u64; 3] {
        [self.delays.stalled_until(), self.delays.paused_until(), self.delays.applies_until()]
    }

    /// From this time on, only its present limits hold it up.
    pub(super) fn free_at(&self) -> u64 {
        self.delay_ends().into_iter().fold(self.excused_until, u64::max)
    }

    fn is_connected(&self) -> bool {
        self.is_alive && !self.is_port_blocked
    }
}

impl Present {
    pub(super) fn new(cluster: &dyn Cluster) -> Present {
        let now = cluster.network().borrow().now;
        let healthy = |member| Member {
            delays: cluster.delays(member),
            sync: 0,
            round_trip: 0,
            is_alive: true,
            is_port_blocked: false,
            needs_lead: false,
            excused_until: now,
        };

        Present {
            members: (0..cluster.size()).map(healthy).collect(),
            broken: vec![],
            now,
            changed_at: now,
            excused_until: now,
            timeout: cluster.timeout(),
            routing: cluster.routing(),
        }
    }

    pub(super) fn majority(&self) -> usize {
        self.members.len() / 2 + 1
    }

    pub(super) fn alive(&self) -> Vec<usize> {
        (0..self.members.len()).filter(|member| self.members[*member].is_alive).collect()
    }

    fn are_linked(&self, a: usize, b: usize) -> bool {
        !self.broken.contains(&(a, b)) && !self.broken.contains(&(b, a))
    }

    /// The smallest groups that can serve this member: itself, and a majority around a member to
    /// which it is linked. All of them are connected.
    fn groups_for(&self, member: usize) -> impl Iterator<Item = impl Iterator<Item = &Member>> {
        let n = self.members.len();
        let listed = move |set: u32| (0..n).filter(move |k| set >> k & 1 == 1);
        let has_hub = move |set: &u32| {
            let is_hub = |hub| listed(set | 1 << member).all(|k| self.are_linked(hub, k));
            listed(*set).any(is_hub)
        };

        (0..1_u32 << n)
            .filter(|set| set.count_ones() as usize == self.majority())
            .filter(has_hub)
            .map(move |set| listed(set | 1 << member).map(|k| &self.members[k]))
            .filter(|group| group.clone().all(Member::is_connected))
    }

    /// Whether the frames of the member reach a majority. A stalled disk does not prevent that.
    pub(super) fn reaches_majority(&self, member: usize) -> bool {
        let is_awake = |member: &Member| member.delays.paused_until() <= self.now;
        self.groups_for(member).any(|mut group| group.all(is_awake))
    }

    /// Whether the member is served without a distant one.
    pub(super) fn is_served_nearby(&self, member: usize) -> bool {
        self.groups_for(member).any(|mut group| group.all(|member| member.round_trip == 0))
    }

    /// Whether this member is slow, and even a quick majority may wait for it.
    pub(super) fn sets_pace(&self, member: &Member) -> bool {
        self.routing == Routing::Local && member.is_alive && member.sync > 0 && member.needs_lead
    }

    /// The end of a delay is a change too.
    pub(super) fn last_change(&self) -> u64 {
        let ends = self.members.iter().flat_map(Member::delay_ends);
        ends.filter(|end| *end <= self.now).fold(self.changed_at, u64::max)
    }

    /// When the fastest connected majority with this member has to have answered a write. `None`:
    /// there is no such majority.
    pub(super) fn deadline(&self, member: usize, called_at: u64) -> Option<u64> {
        let earliest = called_at.max(self.last_change()).max(self.excused_until);
        let pacers = self.members.iter().filter(|member| self.sets_pace(member));
        let pace = pacers.map(|member| member.sync).max().unwrap_or(0);

        let deadlines = self.groups_for(member).map(|group| {
            let mut begins = earliest;
            let mut sync = pace;
            let mut round_trip = 0;
            for member in group {
                begins = begins.max(member.free_at());
                sync = sync.max(member.sync);
                round_trip = round_trip.max(member.round_trip);
            }
            begins + ANSWER_TIMEOUTS * self.timeout + LONGEST_STEPS * (step(sync) + round_trip)
        });
        deadlines.min()
    }
}
