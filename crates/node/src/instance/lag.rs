//! Whether a long-lived instance has caught up with its peers. For example, p3 restarts in round 8
//! and is not ready, first because it knows no round of a peer, and then because two are in round
//! 70 000.

use super::Instance;
use crate::limits::FAR_BEHIND;
use crate::shared::Shared;
use crate::signal::Signal;
use heardof_core::Pid;
use heardof_core::process::Process;

impl<P: Process> Instance<P> {
    pub(crate) fn rounds_behind(&self) -> u64 {
        self.lead.saturating_sub(self.round)
    }

    /// Whether the peers are so far ahead that its messages are useless to them. If messages may be
    /// forged, that takes the word of f + 1.
    pub(crate) fn is_far_behind(&self) -> bool {
        self.rounds_behind() > FAR_BEHIND
    }

    /// The highest round that `q` has claimed since this process started.
    fn claim_of(&self, q: Pid) -> Option<u64> {
        self.extra.as_ref()?.reached.get(q.index())?.checked_sub(1)
    }

    /// Whether it could be far behind without knowing, because fewer than n − f processes have shown
    /// a round near its own. A single peer that is ahead may lie, but so may one that is not.
    pub(crate) fn may_be_far_behind(&self, shared: &Shared) -> bool {
        let is_near =
            |q: &Pid| self.claim_of(*q).is_some_and(|round| round <= self.round + FAR_BEHIND);
        let near = || 1 + shared.others().filter(is_near).count();
        self.has_liars() && near() + usize::from(self.faulty) < self.ctx.n()
    }

    /// Asks for the rounds that it needs to tell. Its own rounds may exchange no message with these
    /// peers.
    pub(crate) fn probe_unknown_rounds(&self, shared: &mut Shared) {
        if self.may_be_far_behind(shared) {
            for q in shared.others().filter(|q| self.claim_of(*q).is_none()) {
                shared.signal(q, self.id, self.round, Signal::Probe);
            }
        }
    }
}
