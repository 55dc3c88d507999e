//! What an instance reports about its rounds, for replay and for display.

use super::Instance;
use super::calls::{digest_in, outputs};
use crate::limits::{ALWAYS_DIGESTED, DIGESTED_PER_ROUND};
use crate::output::Output;
use crate::shared::Shared;
use heardof_core::process::Process;
use heardof_core::trace::{NO_DIGEST, Record, RoundRecord, Sending};
use heardof_core::value::Value;

impl<P: Process> Instance<P> {
    /// Emits the trace record of the round that is ending.
    #[cold]
    #[inline(never)]
    pub(super) fn record(&mut self, shared: &mut Shared) {
        let heard = std::mem::take(&mut shared.ending.heard);
        let (coin, request, state) = (self.drawn(), self.asked(shared), self.digest(shared));
        let record = RoundRecord { round: self.round as usize, state, coin, heard, request };
        shared.emit(self.id, Output::Record(Record::Round(record)));
    }

    /// The digest of the state. A long-lived instance digests a large state seldom, so that the
    /// cost per round stays bounded.
    fn digest(&mut self, shared: &mut Shared) -> u64 {
        if shared.pacing.is_none() {
            return digest_in(&mut shared.scratch, &self.state);
        }
        let digest_at = &mut self.extra.get_or_insert_default().digest_at;
        // A replay finds the results of `choose_from` by the digest.
        if self.round < *digest_at && !self.ctx.has_chosen() {
            return NO_DIGEST;
        }
        let mut bytes = vec![];
        let digest = digest_in(&mut bytes, &self.state);
        *digest_at = if bytes.len() > ALWAYS_DIGESTED {
            self.round + (bytes.len() / DIGESTED_PER_ROUND) as u64
        } else {
            0
        };
        digest
    }

    /// Reports the outputs that changed in the round that is ending.
    #[cold]
    #[inline(never)]
    pub(super) fn changes(&mut self, shared: &mut Shared) {
        let before = std::mem::take(&mut shared.ending.before);
        for ((field, old), (_, value)) in before.into_iter().zip(outputs(&self.state)) {
            if old != value {
                let changed = Output::Changed { round: self.round, field, value };
                if shared.config.park {
                    self.extra.get_or_insert_default().changed.push(changed);
                } else {
                    shared.emit(self.id, changed);
                }
            }
        }
    }

    /// Records the coin and the request on entering a round: the messages may depend on them, and
    /// the round may never end.
    #[cold]
    #[inline(never)]
    pub(super) fn record_entry(&mut self, shared: &mut Shared) {
        let coin = self.drawn();
        if shared.pacing.is_some() {
            // Both lines of a round have the same request.
            self.requests().is_recorded = coin.is_some();
        }
        let request = self.asked(shared);
        if coin.is_some() || request.is_some() {
            shared.emit(
                self.id,
                Output::Record(Record::Sending(Sending {
                    round: self.round as usize,
                    coin,
                    request,
                })),
            );
        }
    }

    fn drawn(&self) -> Option<bool> {
        self.ctx.drew_coin().then(|| self.ctx.coin())
    }

    /// The request as text. A long-lived instance offers one in many rounds, and leaves it out
    /// where it was not read.
    fn asked(&mut self, shared: &Shared) -> Option<String> {
        let is_needed = shared.pacing.is_none() || self.requests().is_recorded;
        let request = if is_needed { self.ctx.peek_request() } else { self.ctx.consumed_request() };
        request.map(|request| request.to_datum().to_string())
    }
}
