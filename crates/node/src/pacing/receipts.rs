//! Receipts, with which a follower tells its leader how much of its stream is durable. For example,
//! p1 has applied and synced entry 7, so p0 answers the client of that entry without a further sync.
//!
//! `docs/reasons/node.md` shows why no crash can revoke such an entry.

use super::Pacing;
use super::opener::{Audience, Opener};
use crate::injected_bug::{Bug, injected};
use crate::long_lived::Shortcuts;
use heardof_core::Pid;
use heardof_core::process::State;

impl Pacing {
    /// Shortcuts imply that no process lies, and that the algorithm assumes nothing of the network.
    fn uses_receipts(&self) -> bool {
        self.settings.is_replicated_log && self.settings.shortcuts == Shortcuts::Rounds
    }

    /// The receiver and the length of the receipt for the round that was just entered.
    pub(crate) fn receipt<P: State>(&self, state: &P) -> Option<(Pid, u64)> {
        let Opener::Peer(leader) = self.course.opener else { return None };
        let stream = self.stream.as_ref().filter(|_| self.uses_receipts())?;

        // Only a round that sends a message holds back its frames until `state` is durable.
        (self.course.audience != Audience::None).then(|| (leader, stream.length(state) as u64))
    }

    pub(crate) fn handle_receipt(&mut self, length: u64) {
        if let Some(stream) = &mut self.stream {
            stream.durable_at_peer = stream.durable_at_peer.max(length);
        }
    }

    /// Whether a receipt covers the whole stream of `state`.
    pub(crate) fn has_receipt_for<P: State>(&self, state: &P) -> bool {
        self.stream.as_ref().filter(|_| self.uses_receipts()).is_some_and(|stream| {
            stream.length(state) as u64 <= stream.durable_at_peer || injected(Bug::ReceiptAssumed)
        })
    }
}
