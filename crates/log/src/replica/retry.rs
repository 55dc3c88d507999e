//! Commands that were lost on their way: to a leader that has stopped, or that this replica does
//! not reach, or in a proposal that lost its slot.
//!
//! The log may go on without such a command, and its client may send nothing more that would show
//! the gap. So a replica looks now and then at its oldest command. If that has not moved for long,
//! all commands are sent again, through another replica: the leader may be out of reach. That ends
//! when the server [abandons](Replica::abandon) the commands of a client that has given up.

use super::{Advice, Replica};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_core::Pid;
use heardof_node::meter::BULK;

/// The oldest command counts as lost after so many time-outs: at least, and at most. The time
/// doubles with each loss, and halves with each false alarm.
const LOST: (u64, u64) = (4, 64);
/// After so many time-outs commands go straight to the leader again.
const DIRECT: u64 = 256;

/// How own commands reach the leader.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Route {
    #[default]
    Direct,
    /// Another replica passes them on, since this time.
    Through { relay: Pid, since: u64 },
}

/// Watches the oldest own command.
#[derive(Default)]
pub(super) struct Retry {
    oldest: Option<CommandId>,
    /// When it was first seen as the oldest.
    since: u64,
    /// After how many time-outs it counts as lost.
    timeouts: u64,
    /// Long commands take no other route before this time.
    next_copy_at: u64,
    /// How many time-outs the last such pause had, and how many commands were applied before it.
    copy_pause: (u64, u64),
    pub(super) route: Route,
    /// A quicker member, while this one is too slow to be heard in the rounds.
    pub(super) delegate: Option<Pid>,
}

impl Retry {
    /// Long commands are sent again. The pause before the next copy doubles until one is applied.
    fn note_copy(&mut self, now: u64, patience: u64, applied: u64) {
        let (pause, earlier) = self.copy_pause;
        let pause = if applied == earlier { (2 * pause).clamp(1, LOST.1) } else { 1 };
        self.copy_pause = (pause, applied);
        self.next_copy_at = now + pause * patience;
    }
}

impl<S: InnerMachine> Replica<S> {
    /// The connection that carries own commands has ended, perhaps with some of them.
    pub(crate) fn note_lost_route(&mut self) {
        self.commands.are_misrouted |= self.commands.open > 0;
    }

    pub(crate) fn delegate(&self) -> Option<Pid> {
        self.commands.retry.delegate
    }

    /// A slow or distant member has a `delegate`, and does not ask to lead. Under an algorithm, the
    /// delegate offers its commands, as does the relay of a spoke.
    pub(crate) fn follow_advice(&mut self, advice: &Advice, delegate: Option<Pid>) {
        let delegate = advice.access.relay().filter(|_| self.has_algorithm()).or(delegate);
        let earlier = self.forwards_to();
        if self.relay() != advice.access.relay() {
            self.commands.retry.route = Route::Direct;
        }

        self.advice.get_or_insert_default().clone_from(advice);
        self.leadership.deposed = advice.deposed;
        self.nominate(advice.favourite.unwrap_or(self.me));
        self.commands.retry.delegate = delegate;
        if earlier != self.forwards_to() {
            // Later commands must not overtake those on the earlier route.
            self.note_lost_route();
        }

        // No round waits for it, so it may have missed the one with its command.
        self.catch_up.is_behind |= delegate.is_some() && self.has_algorithm() && self.open() > 0;
    }

    /// The next replica after the present route that is not avoided, if there is one.
    fn next_relay(&self) -> Pid {
        let first = self.forwards_to().index() + 1;
        let mut others = (first..first + self.membership.n()).map(|from| self.next_other(from));
        let avoided = self.advice.as_ref().map_or(&[][..], |advice| &advice.avoided);
        others.find(|other| !avoided.contains(other)).unwrap_or_else(|| self.next_other(first))
    }

    /// Sends all own commands again, through another replica, if the oldest has not been applied
    /// for long. `now` is how long this replica has been awake.
    pub(super) fn retry_lost(&mut self, now: u64, patience: u64) {
        // On narrow links the route may change often, and each copy would delay the next heartbeats.
        let is_bulk = self.commands.open_bytes >= BULK;
        let may_copy = !is_bulk || now >= self.commands.retry.next_copy_at;
        if self.commands.are_misrouted && self.is_member() && may_copy {
            if is_bulk {
                self.commands.retry.note_copy(now, patience, self.commands.applied);
            } else {
                self.commands.retry.next_copy_at = 0;
            }

            // If this replica leads, nothing else would show that they are lost.
            self.commands.are_misrouted = false;
            self.send_again();

            // Own batches stay open while commands take another route.
            if self.forwards_to() == self.me && !injected(Bug::OfferRepeated) {
                self.commands.skip_offered(self.offers.batches(), self.incarnation);
            }
        }

        // An algorithm that passes a request over is helped by the relay. One that is only slow
        // would get a copy of it.
        let is_offered = self.has_algorithm() && self.is_member() && self.forwards_to() == self.me;
        let retry = &mut self.commands.retry;
        let timeouts = if is_offered { LOST.1 } else { retry.timeouts.clamp(LOST.0, LOST.1) };
        if let Route::Through { since, .. } = retry.route
            && now.saturating_sub(since) > DIRECT * patience
        {
            retry.route = Route::Direct;
        }
        if self.commands.open == 0 {
            (retry.oldest, retry.since, retry.timeouts) = (None, now, 0);
        } else if now.saturating_sub(retry.since) > timeouts * patience {
            self.remove_applied();
            let oldest = self.commands.oldest();
            // An algorithm may read the requests of only some processes.
            let needs_peer = self.has_algorithm() || self.leader() != self.me;
            let is_lost = oldest == self.commands.retry.oldest && needs_peer;
            if is_lost {
                let relay = self.next_relay();
                self.commands.retry.route = Route::Through { relay, since: now };
                self.send_again();
            }
            let retry = &mut self.commands.retry;
            // If everything is slow, sending commands twice makes it slower.
            (retry.oldest, retry.since, retry.timeouts) =
                (oldest, now, if is_lost { 2 * timeouts } else { timeouts / 2 });
        }
    }
}

/// Which command of an own client.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct CommandId {
    pub(super) session: u32,
    /// Its number there.
    pub(super) number: u32,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;

    const CHANGES: u64 = 2 * LOST.1;

    /// How often a follower sends a command of this length, if its route changes in each time-out.
    fn copies(length: usize) -> u64 {
        let mut follower = Replica::new(Pid::new(1), 3, 7, Plain::default());
        follower.submit_as(0, &vec![0; length], false);

        let is_sent = |now: &u64| {
            follower.note_lost_route();
            follower.retry_lost(*now, 1);
            follower.forward().is_some()
        };
        (0..CHANGES).filter(is_sent).count() as u64
    }

    #[test]
    fn a_route_that_keeps_changing_gets_few_copies_of_a_long_command() {
        assert_eq!(copies(10), CHANGES);

        // The pauses double, both after a change of the route and after a loss.
        let doublings = u64::from(CHANGES.ilog2());
        let long = copies(BULK);
        assert!((doublings..=2 * doublings).contains(&long), "{long} copies");
    }
}
