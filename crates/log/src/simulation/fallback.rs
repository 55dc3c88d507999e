//! Algorithms that stall, halt or panic during a storm. The members have to leave them without an
//! operator, unless one of them has lost its votes.

use super::failing_node::{Algorithms, Failure, Flaw};
use super::operator::RECOVERY_TIME;
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::OperationError;
use crate::operation::Action;
use crate::ordering::stall_clock::STALL_TIMEOUTS;

/// A stall has to be noticed first. That takes 160 s if a long message is open, which a node that
/// hears no peer never confirms.
const FALLBACK_TIME: u64 = 7 * RECOVERY_TIME;

impl World {
    fn has_fallen_back(&self) -> bool {
        self.members().into_iter().all(|host| {
            let view = self.hosts[host].view();
            view.votes && !view.segment.ordering.is_algorithm()
        })
    }

    fn is_any_frozen(&self) -> bool {
        self.hosts.iter().any(|host| host.machine.is_frozen.get())
    }

    /// Lets the algorithm fail at some hosts, and often returns in the middle of the forced seal.
    pub(super) fn break_algorithm(&mut self) {
        self.await_preferred_ordering();
        let members = self.members();
        let failures = [Failure::Panic, Failure::Panic, Failure::Halt, Failure::Stall];
        let failure = self.random.pick(&failures[..if members.len() > 1 { 4 } else { 3 }]);
        let victims = if failure != Failure::Stall && self.random.one_in(2) {
            vec![self.random.pick(&members)]
        } else {
            members.clone()
        };

        self.trace(format_args!("the algorithm of {victims:?} will fail: {failure:?}"));
        let most = self.random.pick(&[8, 60]);
        for host in victims {
            let events_left = 1 + self.random.below(most);
            self.hosts[host].machine.flaw.set(Some(Flaw { failure, events_left }));
        }
        self.oracle.borrow_mut().seals.allows_failures = true;
        self.algorithms = Algorithms::Failing(members.clone());

        if self.random.one_in(2) {
            self.change_weather();
        }
        self.load = self.load.or(Some(TIMEOUT));
        let patience = if failure == Failure::Stall { 2 * STALL_TIMEOUTS } else { 40 } * TIMEOUT;
        let has_begun = |world: &World| world.is_any_frozen() || world.has_fallen_back();
        if self.random.one_in(4) || !self.run_until(patience, has_begun) {
            return;
        }

        let delay = self.random.below(4 * TIMEOUT);
        self.run_for(delay);
        if self.is_any_frozen() {
            self.interrupt_forced_seal(&members);
        }
    }

    fn interrupt_forced_seal(&mut self, members: &[usize]) {
        self.count("faults during a forced seal");
        let host = self.random.pick(members);
        match self.random.below(4) {
            0 if self.shape.has_disks => {
                let crashed = if self.random.one_in(2) { members } else { &[host][..] };
                crashed.iter().for_each(|host| self.crash(*host, Crash::Power));
                crashed.iter().for_each(|host| self.start(*host));
            }
            1 if members.len() >= 3 => self.await_release_without(host),
            _ => {}
        }
    }

    /// A majority must not stay frozen while one member is away.
    fn await_release_without(&mut self, absent: usize) {
        self.count("forced seals that lose a member");
        self.calm();
        self.supervise();
        self.hosts[absent].machine.blocked_until.set(u64::MAX / 2);

        let is_released = |world: &World| {
            let others = world.members().into_iter().filter(|host| *host != absent);
            others.into_iter().all(|host| !world.hosts[host].machine.is_frozen.get())
        };
        let has_majority = self.algorithms == Algorithms::Failing(self.members());
        let is_released = self.run_until(RECOVERY_TIME, is_released);
        assert!(is_released || !has_majority, "a majority stays frozen:\n{}", self.describe());
        self.calm();
    }

    /// Ends all other faults, waits until the members have left a failing algorithm, and repairs it.
    pub(super) fn await_fallback(&mut self) {
        let Algorithms::Failing(members) = self.algorithms.clone() else { return };
        self.algorithms = Algorithms::Unreliable;

        // Only a recovery helps a member that has lost its votes. New members have no flaw.
        let is_excused = |world: &World| {
            let has_forgotten = |host: &usize| world.hosts[*host].view().has_forgotten;
            world.members() != members || members.iter().any(has_forgotten)
        };
        let load = self.load.replace(TIMEOUT);
        self.recover_within(FALLBACK_TIME, "the members keep a failing algorithm", |world| {
            world.has_fallen_back() || is_excused(world)
        });
        self.load = load;
        self.hosts.iter().for_each(|host| host.machine.flaw.set(None));
    }

    /// Asks for the preferred ordering, if the members have abandoned it.
    pub(super) fn retry_ordering(&mut self) {
        let members = self.members();
        if !members.iter().any(|host| self.hosts[*host].view().has_abandoned) {
            return;
        }

        self.oracle.borrow_mut().seals.abandoned.clear();
        let host = self.random.pick(&members);
        let call = self.call(host, Action::RetryOrdering);
        match self.finish(call, 3000 * MS).0 {
            Some(Ok(_)) => self.count("returns to an abandoned algorithm"),
            None | Some(Err(OperationError::NotUnanimous(_) | OperationError::Stopped)) => {}
            Some(Err(error)) => panic!("host {host} does not retry its ordering: {error}"),
        }
    }
}
