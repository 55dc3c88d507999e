//! What a node has measured of its own turns and of its links, whatever its algorithm. For example,
//! the replicated log reads its time-outs from a [`Meter`], and passes the [`Measurements`] of one
//! segment to the next. **No stable API.**

pub use crate::flow::{ASSUMED_RATE, BULK};

use crate::flow::{Capacity, Flow, Times};
use crate::links::RoundTrips;
use crate::shared::Shared;
use crate::stalls::Stalls;
use heardof_core::Pid;

/// A round waits for so many stalls: each side may be in the middle of a turn when a message
/// arrives, and then takes a turn of its own.
const STALLS_PER_ROUND: u64 = 4;

/// The present state of a node. Times are nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Reading {
    /// How long a turn may take; 0 if turns are quick.
    pub stall: u64,
    /// How many turns were not.
    pub slow_turns: u64,
    /// The time-out of a round, and how much longer rounds wait because of transfers.
    pub timeout: u64,
    /// See `timeout`.
    pub allowance: u64,
    /// The bytes of long frames that wait for a link or are in flight.
    pub queued_bytes: u64,
}

/// What a node has learned, for another one with the same members and the same clock.
#[derive(Clone, Debug, Default)]
pub struct Measurements {
    stalls: Option<(Stalls, u64)>,
    capacities: Vec<Capacity>,
    round_trips: Vec<RoundTrips>,
}

/// Access to the measurements of a [`Node`](crate::Node).
#[derive(Debug)]
pub struct Meter<'a>(pub(crate) &'a mut Shared);

impl Meter<'_> {
    /// The process has woken at `began`, and has been busy until `ended`.
    #[inline]
    pub fn note_turn(&mut self, began: u64, ended: u64) {
        let Shared { resources: Some(resources), counters, pacing, .. } = self.0 else { return };
        resources.note_turn(began, ended, counters.rounds);

        if let Some(pacing) = pacing {
            pacing.links.set_stall(resources.stalls.estimate(ended));
        }
    }

    /// The state at this time.
    pub fn reading(&self, now: u64) -> Reading {
        let timeout = self.0.timeout();
        let Some(resources) = &self.0.resources else {
            return Reading { timeout, ..Reading::default() };
        };

        Reading {
            stall: resources.stalls.estimate(now),
            slow_turns: resources.slow_turns,
            timeout,
            allowance: self.0.transfer_allowance(now),
            queued_bytes: resources.flow.queued_bytes(),
        }
    }

    /// The driver has lost its connection to this peer.
    pub fn note_disconnect(&mut self, peer: Pid) {
        self.0.resources.iter_mut().for_each(|resources| resources.flow.handle_disconnect(peer));
    }

    /// What the node has learned so far.
    pub fn measurements(&self) -> Measurements {
        let resources = self.0.resources.as_ref();
        Measurements {
            stalls: resources.map(|resources| (resources.stalls.clone(), resources.slow_turns)),
            capacities: resources.map_or(vec![], |resources| resources.flow.capacities()),
            round_trips: self.0.pacing.as_ref().map_or(vec![], |pacing| pacing.links.round_trips()),
        }
    }

    /// Continues from the measurements of another node.
    pub fn resume(&mut self, now: u64, measurements: Measurements) {
        let Measurements { stalls, capacities, round_trips } = measurements;
        let Some(resources) = &mut self.0.resources else { return };
        resources.flow.set_capacities(&capacities);
        if let Some((stalls, slow_turns)) = stalls {
            resources.stalls = stalls;
            resources.slow_turns = slow_turns;
        }

        if let Some(pacing) = &mut self.0.pacing {
            pacing.links.resume(&round_trips, resources.stalls.estimate(now));
        }
    }
}

impl Shared {
    /// The time-out that suits the measured round trips, or else the configured one.
    #[inline]
    pub(crate) fn timeout(&self) -> u64 {
        self.pacing
            .as_ref()
            .map_or(self.config.timing.round_timeout, |pacing| pacing.links.timeout())
    }

    /// `None` unless the node adapts to its resources.
    pub(crate) fn flow(&mut self, now: u64) -> Option<(&mut Flow, Times)> {
        let times = self.times(now);
        Some((&mut self.resources.as_mut()?.flow, times))
    }

    #[inline]
    pub(crate) fn times(&self, now: u64) -> Times {
        let stall = self.resources.as_ref().map_or(0, |resources| resources.stalls.estimate(now));
        Times { now, timeout: self.timeout(), stall }
    }

    /// How much longer transfers take than the time-out expects.
    pub(crate) fn transfer_allowance(&self, now: u64) -> u64 {
        self.resources.as_ref().map_or(0, |resources| resources.flow.allowance(self.times(now)))
    }

    /// The time by which a transfer must have [stalled](crate::limits::TRANSFER_STALL) to count as
    /// lost now. That limit is meant for fast disks and links.
    pub(crate) fn transfer_time(&self, now: u64) -> u64 {
        if self.resources.is_none() {
            return now;
        }
        let slowness = self.timeout().saturating_sub(self.config.timing.round_timeout);
        now.saturating_sub(slowness).saturating_sub(self.transfer_allowance(now))
    }

    /// How long a round that has begun with this time-out waits beyond its deadline. Disks and
    /// links may have turned out slower since then.
    #[inline(never)]
    pub(crate) fn allowance(&self, now: u64, timeout: u64) -> u64 {
        let Some(resources) = &self.resources else { return 0 };
        let began_with =
            self.pacing.as_ref().map_or(timeout, |pacing| pacing.links.round_began_with);
        let needed = self.timeout().max(STALLS_PER_ROUND * resources.stalls.estimate(now));
        needed.saturating_sub(began_with).saturating_add(self.transfer_allowance(now))
    }
}
