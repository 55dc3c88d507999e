//! The settings of a node that may change while it runs.

use super::Node;
use crate::clock::Pace;
use crate::evidence::Keys;
use crate::wire::Opening;
use heardof_core::Pid;
use heardof_core::ir::typed::{Effects, Typed};
use heardof_core::process::Process;
use heardof_core::trace::Received;
use heardof_core::value::digest_bytes;
use std::sync::Arc;

impl<P: Process> Node<P> {
    /// Sets the keys for an algorithm with signatures. Call it before the first instance starts or
    /// is recovered: without keys, an instance that admits faulty processes stops with an alarm.
    pub fn set_keys(&mut self, keys: Arc<dyn Keys>) {
        if let Some(signing) = &mut self.shared.signing {
            signing.keys = keys;
        }
    }

    /// Sends frames under this [cluster name](crate::Config::cluster) from now on, and accepts
    /// those with it or with `alias`. To rename a running cluster, first give every node the new
    /// name as its alias.
    pub fn set_cluster(&mut self, name: &str, alias: Option<&str>) {
        self.header.cluster = digest_bytes(name.as_bytes());
        self.alias = alias.map(|alias| digest_bytes(alias.as_bytes()));
        self.opening = Opening::new(self.header);
        self.shared.send_queues.set_header(self.header);
    }

    /// The messages of others in the rounds that were [recorded](crate::Config::record) since the
    /// last call. The node keeps them only from the first call on. A recording needs them if
    /// processes may lie.
    pub fn take_received(&mut self) -> Vec<Received> {
        std::mem::take(self.shared.received.get_or_insert_default())
    }

    /// Tells a long-lived node that a peer is probably down. Until it is heard, rounds do not wait
    /// for it, where the algorithm allows that.
    pub fn suspect(&mut self, peer: Pid) {
        self.shared.pacing.iter_mut().for_each(|pacing| pacing.suspect(peer));
    }

    /// Tells a long-lived node whether its application needs idle phases, each of which costs a
    /// sync. If it may sleep, it begins two of them after a request, and then only pings its peers
    /// until a request or a peer wakes it.
    #[inline]
    pub fn allow_sleep(&mut self, may_sleep: bool) {
        self.shared.pacing.iter_mut().for_each(|pacing| pacing.settings.may_sleep = may_sleep);
    }

    /// Whether the source of `P` lets an instance begin in any phase.
    pub fn allows_rotation(typed: &Typed) -> bool {
        crate::instance::allows_rotation(typed)
    }

    /// Lets instance k begin in phase k mod n, so that the processes take turns as the first
    /// coordinator. The algorithm must [allow](Node::allows_rotation) that. Peers and earlier
    /// incarnations need not have the same setting.
    pub fn rotate_first_coordinator(&mut self, rotates: bool) {
        self.shared.coordinators.rotates = rotates;
    }

    /// Shortens the phases of coordinators that the [guard](Node::guard) finds unresponsive, so that
    /// each takes less than a time-out. Among liars, also lengthens a few phases of late
    /// coordinators. Has no effect if the rounds of the algorithm do not read the coordinator, or if
    /// synchrony is assumed.
    pub fn adapt_to_coordinators(&mut self, typed: &Typed) {
        self.shared.coordinators.adapts =
            typed.visibly_has(typed.round_functions(), Effects::COORDINATOR);
    }

    /// Changes the [round time-out](crate::Timing::round_timeout) for rounds that begin from now
    /// on, and the grace period in proportion. Unless it is higher than the last one, it also
    /// shortens the current rounds.
    ///
    /// # Panics
    /// If it is 0.
    pub fn set_round_timeout(&mut self, nanoseconds: u64) {
        assert!(nanoseconds > 0, "the round time-out is positive");
        let timing = &mut self.shared.config.timing;
        let grace =
            u128::from(timing.grace) * u128::from(nanoseconds) / u128::from(timing.round_timeout);
        let shortens = nanoseconds <= timing.round_timeout;
        (timing.round_timeout, timing.grace) = (nanoseconds, grace.try_into().unwrap_or(u64::MAX));
        self.shared.pace = Pace::new(timing);

        // An instance that kept its time-out would pass it on to later ones when it finishes.
        for (place, instance) in self.instances.places().filter(|_| shortens) {
            if instance.is_live() {
                instance.shorten_round(self.now, nanoseconds);
                super::set_timer(instance, self.now, place, &mut self.wheel);
            }
        }
    }
}
