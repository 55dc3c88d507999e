//! The time-outs of a server, which grow with the round trip to the other replicas; and its wall
//! clock.

use super::{Protocol, Server};
use crate::batch::Batch;
use crate::machine::StateMachine;
use heardof_algorithms::SlotVoting;
use heardof_node::Node;
use std::time::Duration;

/// The time-out is at least this many round trips. A command at a follower takes two, and the
/// leader is suspected after half a time-out.
const ROUND_TRIPS_PER_TIMEOUT: u64 = 6;
/// Longer round trips are taken for pauses of the other replica, in nanoseconds.
const MAX_ROUND_TRIP: u64 = 1_000_000_000;
/// How many measurements of each replica are kept.
const SAMPLES: usize = 5;
/// The wall clock has milliseconds, so reading it more often is of no use.
const WALL_CLOCK_PERIOD: u64 = 1_000_000;

/// All times are in nanoseconds.
pub(super) struct Timing {
    pub(super) configured: u64,
    /// The round trip to the farthest replica that answers.
    pub(super) round_trip: u64,
    /// The time-out that the node has.
    timeout: u64,
    read_wall_clock_at: u64,
}

/// The last round trips to one replica.
#[derive(Clone, Default)]
pub(super) struct RoundTrips {
    samples: [Option<u64>; SAMPLES],
}

impl RoundTrips {
    pub(super) fn add(&mut self, round_trip: u64) {
        self.samples.rotate_right(1);
        self.samples[0] = Some(round_trip.min(MAX_ROUND_TRIP));
    }

    /// The shortest one: the others include waiting for a busy replica.
    pub(super) fn estimate(&self) -> u64 {
        self.samples.iter().flatten().copied().min().unwrap_or(0)
    }
}

impl Timing {
    pub(super) fn new(timeout: Duration) -> Timing {
        let configured = timeout.as_nanos().try_into().unwrap_or(u64::MAX);
        Timing { configured, round_trip: 0, timeout: configured, read_wall_clock_at: 0 }
    }

    pub(super) fn timeout(&self) -> u64 {
        self.timeout
    }

    /// How long a leader may be silent before it is suspected. Its phase then takes one more
    /// time-out.
    pub(super) fn election_timeout(&self) -> u64 {
        self.timeout / 2
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn update_timing(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let timing = &mut self.timing;
        if now < timing.read_wall_clock_at {
            return;
        }
        timing.read_wall_clock_at = now + WALL_CLOCK_PERIOD;
        self.replica.set_clock(self.env.system.unix_time());
        let wanted = timing.configured.max(ROUND_TRIPS_PER_TIMEOUT * timing.round_trip);
        // A change makes the node forget what its rounds have learned, so jitter causes none.
        if wanted.abs_diff(timing.timeout) > timing.timeout / 8 {
            timing.timeout = wanted;
            node.set_round_timeout(wanted);
        }
    }
}
