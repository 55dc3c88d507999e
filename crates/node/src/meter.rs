//! What a node has measured of its own turns and of its links, whatever its algorithm. For example,
//! the replicated log reads its time-outs from a [`Meter`], and passes the [`Measurements`] of one
//! segment to the next.

pub use crate::flow::{ASSUMED_RATE, BULK};
pub use crate::links::NeededTurn;

use crate::detector::{TURNS_PER_ROUND, Verdict};
use crate::flow::{Capacity, Flow, Times};
use crate::links::Delays;
use crate::shared::Shared;
use crate::stalls::{Stalls, TurnTimes};
use heardof_core::Pid;

/// The present state of a node. Times are nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Reading {
    /// How long a turn may take; 0 if turns are quick.
    pub stall: u64,
    /// The same for its syncs alone.
    pub sync_stall: u64,
    /// How many turns were slow.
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
    delays: Vec<Delays>,
}

/// Access to the measurements of a [`Node`](crate::Node).
#[derive(Debug)]
pub struct Meter<'a>(pub(crate) &'a mut Shared);

impl Meter<'_> {
    /// Returns whether the node needs a [probe](crate::turn::Platform::start_probe) after this turn.
    #[inline]
    pub fn note_turn(&mut self, times: TurnTimes) -> bool {
        let Shared { resources: Some(resources), counters, pacing, .. } = self.0 else {
            return false;
        };
        let is_confirmed = resources.note_turn(times, counters.rounds);

        if let Some(pacing) = pacing {
            pacing.links.set_stall(resources.stalls.estimate(times.ended), is_confirmed);
            pacing.links.share_verdicts(&mut resources.flow);
        }
        resources.stalls.needs_probe(times.ended)
    }

    /// Some member waits, so a node whose syncs were slow probes its disk.
    pub fn note_wait(&mut self) {
        self.0.note_wait();
    }

    /// Without this call, a long-lived node needs [any](NeededTurn::Any) turn.
    #[inline]
    pub fn set_needed_turn(&mut self, needed: NeededTurn) {
        self.0.links().into_iter().for_each(|links| links.set_needed_turn(needed));
    }

    /// For a long-lived node whose driver finds this peer far beside the nearest majority. Its rounds
    /// then treat the peer as a slow one.
    #[inline]
    pub fn set_distant(&mut self, peer: Pid, is_distant: bool) {
        self.0.links().into_iter().for_each(|links| links.set_remote(peer, is_distant));
    }

    /// The state at this time.
    pub fn reading(&self, now: u64) -> Reading {
        let timeout = self.0.timeout();
        let Some(resources) = &self.0.resources else {
            return Reading { timeout, ..Reading::default() };
        };

        Reading {
            stall: resources.stalls.estimate(now),
            sync_stall: resources.stalls.sync(),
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

    /// For a node that is not long-lived, whose driver has the [detector](crate::detector).
    pub fn set_verdict(&mut self, peer: Pid, verdict: Verdict) {
        if let Some(resources) = &mut self.0.resources {
            resources.flow.set_ignored(peer, verdict != Verdict::Timely);
        }
    }

    /// What the node has learned so far.
    pub fn measurements(&self) -> Measurements {
        let resources = self.0.resources.as_ref();
        Measurements {
            stalls: resources.map(|resources| (resources.stalls.clone(), resources.slow_turns)),
            capacities: resources.map_or(vec![], |resources| resources.flow.capacities()),
            delays: self.0.pacing.as_ref().map_or(vec![], |pacing| pacing.links.delays()),
        }
    }

    /// Continues from the measurements of another node.
    pub fn resume(&mut self, now: u64, measurements: Measurements) {
        let Measurements { stalls, capacities, delays } = measurements;
        let Some(resources) = &mut self.0.resources else { return };
        resources.flow.set_capacities(&capacities);
        if let Some((stalls, slow_turns)) = stalls {
            resources.stalls = stalls;
            resources.slow_turns = slow_turns;
        }

        if let Some(pacing) = &mut self.0.pacing {
            pacing.links.resume(&delays, resources.stalls.estimate(now));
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

    pub(crate) fn note_wait(&mut self) {
        self.resources.iter_mut().for_each(|resources| resources.stalls.doubt());
    }

    /// How long a round waits beyond its deadline for the present round trips and turns. Its clock
    /// has this time-out.
    #[inline(never)]
    pub(crate) fn extension(&self, now: u64, timeout: u64) -> u64 {
        match (&self.pacing, &self.resources) {
            (Some(pacing), _) => pacing.extension(timeout),
            (None, Some(resources)) => {
                let turns = TURNS_PER_ROUND * resources.stalls.estimate(now);
                self.timeout().max(turns).saturating_sub(timeout)
            }
            (None, None) => 0,
        }
    }

    /// The same with the present transfers.
    #[inline(never)]
    pub(crate) fn allowance(&self, now: u64, timeout: u64) -> u64 {
        self.extension(now, timeout).saturating_add(self.transfer_allowance(now))
    }
}
