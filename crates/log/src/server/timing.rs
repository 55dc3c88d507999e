//! The time-outs of a server, which follow the round trips, the turns of the replicas and their
//! transfers; and its wall clock. For example, syncs of 300 ms give a time-out of 2.4 s.

mod upload;

use super::{Protocol, Server};
use crate::batch::Batch;
use crate::machine::StateMachine;
use heardof_algorithms::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;
use heardof_node::meter::{Meter, Reading};
use heardof_node::turn::TurnTimes;
use std::time::Duration;
use upload::Upload;

/// The time-out has this many round trips. A command at a follower takes two, and the leader is
/// suspected after half a time-out.
const ROUND_TRIPS_PER_TIMEOUT: u64 = 6;
/// And this many stalls. That command may meet one at each of its four hops.
const STALLS_PER_TIMEOUT: u64 = 8;
/// Longer round trips are taken for pauses of the other replica, in nanoseconds. No longer stall
/// that it reports is believed.
const MAX_ROUND_TRIP: u64 = 1_000_000_000;
const MAX_STALL: u64 = 10_000_000_000;
/// A read waits for a poll so much longer than a majority would need, in nanoseconds, unless the
/// configured time-out is shorter.
const MAX_POLL_DELAY: u64 = 50_000_000;
/// The wall clock has milliseconds, so reading it more often is of no use.
const UPDATE_PERIOD: u64 = 1_000_000;

/// All times are in nanoseconds.
pub(super) struct Timing {
    configured: u64,
    /// The round trip to the farthest replica that answers.
    round_trip: u64,
    /// The same within the nearest majority.
    majority_round_trip: u64,
    /// The longest stall of the replicas that a command needs.
    stall: u64,
    /// The longest stall of all other replicas that answer.
    longest_stall: u64,
    timeout: u64,
    /// How long a majority has left heartbeats unanswered.
    overdue: u64,
    /// The time-out that the node of the slots has.
    round_timeout: u64,
    /// Of the node that orders; `is_of_segment`: that is not the node of the slots.
    own: Reading,
    is_of_segment: bool,
    /// The last sync that was timed.
    sync: u64,
    upload: Upload,
    /// The replicas whose connections have ended in this turn.
    disconnected: Vec<Pid>,
    update_at: u64,
}

/// How long one replica takes.
#[derive(Clone, Default)]
pub(super) struct Latency {
    /// The last two.
    round_trips: [u64; 2],
    stall: u64,
}

impl Latency {
    /// Returns whether another round trip should show at once if the time-out is too short.
    pub(super) fn add(&mut self, round_trip: u64, timing: &Timing) -> bool {
        let is_long = |round_trip: u64| round_trip > timing.timeout / 4;
        self.round_trips = [round_trip.min(MAX_ROUND_TRIP), self.round_trips[0]];
        is_long(self.round_trips[0]) && !is_long(self.round_trips[1])
    }

    pub(super) fn set_stall(&mut self, reported: u64) {
        self.stall = reported.min(MAX_STALL);
    }

    pub(super) fn is_slow(&self) -> bool {
        self.stall > 0
    }

    /// A single long one may be a pause of the replica.
    fn round_trip(&self) -> u64 {
        self.round_trips[0].min(self.round_trips[1])
    }
}

impl Timing {
    pub(super) fn new(timeout: Duration) -> Timing {
        let configured = timeout.as_nanos().try_into().unwrap_or(u64::MAX);
        Timing {
            configured,
            round_trip: 0,
            majority_round_trip: 0,
            stall: 0,
            longest_stall: 0,
            timeout: configured,
            overdue: 0,
            round_timeout: configured,
            own: Reading::default(),
            is_of_segment: false,
            sync: 0,
            upload: Upload::default(),
            disconnected: vec![],
            update_at: 0,
        }
    }

    pub(super) fn configured(&self) -> u64 {
        self.configured
    }

    /// How long a round may take, without transfers.
    pub(super) fn timeout(&self) -> u64 {
        // The node of an algorithm may notice slower links first.
        self.timeout.max(self.own.timeout)
    }

    /// The time-out that would apply if every replica that answers were needed.
    pub(super) fn timeout_for_all(&self) -> u64 {
        self.timeout().max(STALLS_PER_TIMEOUT * self.longest_stall)
    }

    /// How much longer transfers may delay a decision.
    pub(super) fn allowance(&self) -> u64 {
        self.own.allowance.max(self.upload.patience().saturating_sub(self.timeout))
    }

    /// How long a leader may be silent before it is suspected. Its phase then takes one more
    /// time-out.
    #[inline]
    pub(super) fn election_timeout(&self) -> u64 {
        self.timeout / 2
    }

    /// How long a read waits for the reports of all members. A marker needs only a majority, so a
    /// slow or distant member does not lengthen this.
    #[inline]
    pub(super) fn poll_timeout(&self) -> u64 {
        let of_majority = self.majority_round_trip + self.stall.max(self.own.stall);
        self.configured.min(MAX_POLL_DELAY) + 2 * of_majority
    }

    /// How much later than on an idle local network the first bytes of an answer may come.
    pub(super) fn answer_delay(&self) -> u64 {
        self.round_trip + self.stalls_with(self.stall)
    }

    /// How much longer than usual this replica may be silent at present. Its heartbeats may wait
    /// behind other bytes.
    pub(super) fn silence_of(&self, latency: &Latency) -> u64 {
        self.stalls_with(latency.stall).saturating_add(self.allowance())
    }

    fn stalls_with(&self, stall: u64) -> u64 {
        STALLS_PER_TIMEOUT / 2 * stall.max(self.own.stall)
    }

    pub(super) fn reading(&self) -> Reading {
        self.own
    }

    pub(super) fn sync(&self) -> u64 {
        self.sync
    }

    /// Takes the latencies of the other replicas that answer, of a cluster of `n`. A slow replica
    /// does not delay a failover, unless it leads or a majority needs it.
    pub(super) fn set_latencies(
        &mut self,
        n: usize,
        others: &[&Latency],
        leader: Option<&Latency>,
    ) {
        let mut round_trips: Vec<u64> = others.iter().map(|latency| latency.round_trip()).collect();
        round_trips.sort_unstable();
        self.round_trip = round_trips.last().copied().unwrap_or(0);
        round_trips.truncate(n / 2);
        self.majority_round_trip = round_trips.last().copied().unwrap_or(0);

        let mut stalls: Vec<u64> = others.iter().map(|latency| latency.stall).collect();
        stalls.sort_unstable();
        self.longest_stall = stalls.last().copied().unwrap_or(0);
        stalls.truncate(n / 2);
        self.stall = stalls.into_iter().fold(leader.map_or(0, |leader| leader.stall), u64::max);
    }

    /// Takes the age of the unanswered heartbeat, or 0, for each connection to another replica.
    pub(super) fn set_unanswered(&mut self, n: usize, mut ages: Vec<u64>) {
        ages.sort_unstable();
        let of_majority = (n / 2).checked_sub(1).and_then(|last| ages.get(last));
        self.overdue = of_majority.map_or(0, |age| MAX_ROUND_TRIP.min(*age));
    }

    /// The connection to a replica has ended, so nothing is on its way there. `has_commands`: it
    /// gets the commands of this one.
    pub(super) fn note_disconnect(&mut self, peer: Pid, has_commands: bool) {
        self.disconnected.push(peer);
        if has_commands {
            self.upload.lose();
        }
    }

    /// Tells the node that orders about this turn.
    #[inline]
    pub(super) fn end_turn(&mut self, mut meter: Meter<'_>, times: TurnTimes) {
        meter.note_turn(times.began, times.ended);
        self.sync = times.sync.unwrap_or(self.sync);
        while let Some(peer) = self.disconnected.pop() {
            meter.note_disconnect(peer);
        }
    }

    #[inline]
    pub(super) fn is_due(&self, now: u64) -> bool {
        now >= self.update_at
    }

    /// The next update takes this reading, and not that of the slots' node.
    pub(super) fn read_segment(&mut self, reading: Reading) {
        self.own = reading;
        self.is_of_segment = true;
    }

    fn update(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        self.update_at = now + UPDATE_PERIOD;
        if !std::mem::take(&mut self.is_of_segment) {
            self.own = node.meter().reading(now);
            self.own.timeout = self.timeout;
        }

        let stalls = STALLS_PER_TIMEOUT * self.stall.max(self.own.stall);
        let wanted = self.configured.max(ROUND_TRIPS_PER_TIMEOUT * self.round_trip + stalls);
        // A change makes the node forget what its rounds have learned, so jitter causes none.
        let is_relieved = wanted == self.configured && wanted < self.timeout;
        if is_relieved || wanted.abs_diff(self.timeout) > self.timeout / 8 {
            self.timeout = wanted;
        }

        // A replica in its first slow sync has not reported it yet. It would need another sync for
        // each phase that this one runs ahead meanwhile.
        let round_timeout = self.timeout.max(self.overdue);
        if std::mem::replace(&mut self.round_timeout, round_timeout) != round_timeout {
            node.set_round_timeout(round_timeout);
        }
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn update_timing(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        if self.timing.is_due(now) {
            self.replica.set_clock(self.env.system.unix_time());
            self.timing.update(node, now);
            self.timing.upload.update(
                now,
                self.replica.forwarded_bytes(),
                self.replica.own_applied(),
            );
            self.replica.set_allowance(self.timing.allowance());
        }
    }
}
