//! What an instance reports about its rounds, for replay and for display.

use super::Instance;
use super::calls::{digest_in, outputs};
use crate::output::Output;
use crate::shared::Shared;
use heardof_core::process::Process;
use heardof_core::trace::{Record, RoundRecord, Sending};
use heardof_core::value::Value;

impl<P: Process> Instance<P> {
    /// Emits the trace record of the round that is ending.
    #[cold]
    #[inline(never)]
    pub(super) fn record(&mut self, shared: &mut Shared) {
        let heard = std::mem::take(&mut shared.heard);
        let (coin, request) = (self.drawn(), self.asked());
        let state = digest_in(&mut shared.scratch, &self.state);
        let record = RoundRecord { round: self.round as usize, state, coin, heard, request };
        shared.emit(self.id, Output::Record(Record::Round(record)));
    }

    /// Reports the outputs that changed in the round that is ending.
    #[cold]
    #[inline(never)]
    pub(super) fn changes(&mut self, shared: &mut Shared) {
        let before = std::mem::take(&mut shared.before);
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

    /// Records the coin and the request on entering a round: the messages may depend on them, and the round may never end.
    #[cold]
    #[inline(never)]
    pub(super) fn record_entry(&mut self, shared: &mut Shared) {
        let (coin, request) = (self.drawn(), self.asked());
        if coin.is_some() || request.is_some() {
            shared.emit(self.id, Output::Record(Record::Sending(Sending { round: self.round as usize, coin, request })));
        }
    }

    fn drawn(&self) -> Option<bool> {
        self.ctx.drew_coin().then(|| self.ctx.coin())
    }

    fn asked(&self) -> Option<String> {
        self.ctx.peek_request().map(|request| request.to_datum().to_string())
    }
}
