//! Lets a busy leader send at once only to the followers that a majority needs. The others get the
//! same frames a little later, several together, and so wake up and sync less often.
//!
//! The needed followers are those whose acknowledgements have decided the last slot, or those for
//! which the rounds of a segment wait. If one of them stalls, the held frames leave, and another
//! follower takes its place. To the algorithm this is a delay of the network, so safety does not
//! depend on it.

use crate::replica::WINDOW;
use heardof_core::Pid;
use heardof_net::SHORTEST_SLEEP;
use heardof_node::wire::{self, Section, SectionKind};
use std::collections::VecDeque;

/// A follower that is not needed gets frames at most this often, in nanoseconds.
const INTERVAL: u64 = 4_000_000;
/// It has to sync its votes before its window moves, so it gets only a part of a window at once.
const MAX_FRAMES: usize = WINDOW as usize / 4;
const MAX_BYTES: usize = 192 << 10;
/// Without any event, held frames leave after this time.
pub(super) const MAX_WAIT: u64 = SHORTEST_SLEEP.as_nanos() as u64;
/// How long nothing is held after a [suspension](Thrift::suspend).
const SUSPENSION: u64 = 10 * MAX_WAIT;
/// The round of a slot in which followers acknowledge the proposal of its leader.
const ACKNOWLEDGE: u64 = 2;

/// The frames of a replica's nodes, on their way to the network.
pub(super) struct Thrift {
    /// By process.
    followers: Vec<Follower>,
    /// Memory of frames that have left.
    unused: Vec<Vec<u8>>,
    suspended_until: u64,
    now: u64,
}

#[derive(Clone, Default)]
struct Follower {
    /// The last slot that it has acknowledged.
    acknowledged: Option<u64>,
    /// The next decision will probably not need it.
    is_surplus: bool,
    held: VecDeque<Vec<u8>>,
    held_bytes: usize,
    held_since: u64,
    due_at: u64,
}

impl Thrift {
    pub(super) fn new(n: usize) -> Thrift {
        let followers = vec![Follower::default(); n];
        Thrift { followers, unused: vec![], suspended_until: 0, now: 0 }
    }

    /// Begins a turn. `is_awaited`: clients wait for a decision.
    #[inline]
    pub(super) fn turn(&mut self, now: u64, is_awaited: bool) {
        self.now = now;

        // Followers that stall in turns must not cost this wait again and again.
        let has_waited = |to: &Follower| !to.held.is_empty() && now >= to.held_since + MAX_WAIT;
        if is_awaited && self.followers.iter().any(has_waited) {
            self.suspend();
        }
    }

    /// Releases all frames, and holds none for a while.
    #[inline]
    pub(super) fn suspend(&mut self) {
        self.suspended_until = self.now + SUSPENSION;
    }

    #[inline]
    pub(super) fn is_active(&self) -> bool {
        self.now >= self.suspended_until
    }

    /// Looks for acknowledgements in a frame that is not validated yet.
    #[inline]
    pub(super) fn note_frame(&mut self, from: Pid, frame: &[u8]) {
        let Some(follower) = self.followers.get_mut(from.index()) else { return };
        for section in wire::sections(frame).filter(|section| section.kind != SectionKind::Here) {
            if (section.kind, section.round) != (SectionKind::Message, ACKNOWLEDGE) {
                return self.suspend();
            }
            let further = section.count.saturating_sub(1);
            follower.acknowledged = section.instance.checked_add(further.into());
        }
    }

    /// The same for a frame of a segment. A follower asks if it has begun a phase for a request of
    /// its own, or misses a message.
    #[inline]
    pub(super) fn note_segment_frame(&mut self, from: Pid, frame: &[u8]) {
        let asks =
            |section: Section<'_>| matches!(section.kind, SectionKind::Ask | SectionKind::Pull);
        let is_surplus = self.followers.get(from.index()).is_some_and(|from| from.is_surplus);
        if is_surplus && wire::sections(frame).any(asks) {
            self.suspend();
        }
    }

    /// In the segment of an algorithm, its node knows which followers it needs.
    #[inline]
    pub(super) fn set_surplus(&mut self, is_surplus: impl Fn(Pid) -> bool) {
        for (index, follower) in self.followers.iter_mut().enumerate() {
            follower.is_surplus = is_surplus(Pid::new(index));
        }
    }

    #[inline]
    pub(super) fn note_decision(&mut self, slot: u64) {
        let has_voted = |follower: &Follower| follower.acknowledged >= Some(slot);
        let voters = self.followers.iter().filter(|follower| has_voted(follower)).count();
        let is_majority = voters >= self.followers.len() / 2;

        for follower in &mut self.followers {
            follower.is_surplus = is_majority && !has_voted(follower);
        }
    }

    #[inline]
    pub(super) fn holds_frames(&self) -> bool {
        self.followers.iter().any(|follower| !follower.held.is_empty())
    }

    /// The next frame to send, of those that `source` yields now or has yielded before. Each
    /// follower gets its frames in order.
    #[inline]
    pub(super) fn next_frame(
        &mut self,
        frame: &mut Vec<u8>,
        mut source: impl FnMut(&mut Vec<u8>) -> Option<Pid>,
    ) -> Option<Pid> {
        let is_active = self.is_active();
        while let Some(to) = source(frame) {
            let follower = &mut self.followers[to.index()];
            if follower.held.is_empty() {
                if !(is_active && follower.is_surplus) {
                    return Some(to);
                }
                follower.held_since = self.now;
            }

            follower.held_bytes += frame.len();
            follower
                .held
                .push_back(std::mem::replace(frame, self.unused.pop().unwrap_or_default()));
            if follower.held.len() >= MAX_FRAMES || follower.held_bytes >= MAX_BYTES {
                follower.due_at = 0;
            }
        }

        let may_wait = |to: &Follower| is_active && to.is_surplus && self.now < to.due_at;
        let to = self.followers.iter().position(|to| !to.held.is_empty() && !may_wait(to))?;
        let follower = &mut self.followers[to];
        self.unused.push(std::mem::replace(frame, follower.held.pop_front()?));
        if follower.held.is_empty() {
            follower.held_bytes = 0;
            follower.due_at = self.now + INTERVAL;
        }
        Some(Pid::new(to))
    }
}
