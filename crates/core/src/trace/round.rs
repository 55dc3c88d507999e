//! What the recordings say of one round: who executed it, and with which heard-of set, coin and
//! request.

use super::admission::value;
use super::report::ReplayError;
use super::{Forgeries, Trace};
use crate::datum::{Datum, Sort};
use crate::{Pid, Set};
use std::collections::BTreeMap;

/// The choices of the adversary and of the applications in a round, by process.
pub(super) struct Recorded<'a> {
    /// The processes that recorded the round.
    pub(super) acting: Set<Pid>,
    pub(super) heard: Vec<Set<Pid>>,
    pub(super) coins: Vec<bool>,
    /// As text and as a value.
    pub(super) requests: Vec<Option<(&'a str, Datum)>>,
    /// The forged and altered messages, by sender and receiver.
    pub(super) forged: BTreeMap<(Pid, Pid), Datum>,
}

impl<'a> Recorded<'a> {
    pub(super) fn new(n: usize) -> Self {
        Recorded {
            acting: Set::new(),
            heard: vec![Set::new(); n],
            coins: vec![false; n],
            requests: vec![None; n],
            forged: BTreeMap::new(),
        }
    }

    /// Reads the forged messages of the round that was read last. They have the sort `message`.
    pub(super) fn read_forged(
        &mut self,
        traces: &[Option<&Trace>],
        round: usize,
        forgeries: &Forgeries,
        message: &Sort,
    ) -> Result<(), ReplayError> {
        self.forged.clear();
        for trace in traces.iter().flatten() {
            let p = trace.header.id;
            for (q, text) in self.heard[p.index()]
                .iter()
                .filter_map(|q| Some((*q, forgeries.get(round, p, *q)?)))
            {
                self.forged.insert((q, p), value(&trace.source, "message", text, message)?);
            }
        }
        Ok(())
    }

    /// Moves on to `round`. A request that stays the same over several rounds is parsed once.
    pub(super) fn read(
        &mut self,
        traces: &[Option<&'a Trace>],
        round: usize,
        request: &Sort,
    ) -> Result<(), ReplayError> {
        self.acting.refill(
            traces
                .iter()
                .flatten()
                .filter(|trace| round < trace.rounds.len())
                .map(|trace| trace.header.id),
        );
        for trace in traces.iter().flatten() {
            let (p, record) = (trace.header.id.index(), trace.rounds.get(round));
            self.heard[p]
                .refill(record.into_iter().flat_map(|record| record.heard.iter().map(|(q, _)| *q)));
            let (coin, text) = match (record, &trace.sending) {
                (Some(record), _) => (record.coin, record.request.as_deref()),
                // The round it did not finish: what it sent there may have been heard.
                (None, Some(sending)) if sending.round == round => {
                    (sending.coin, sending.request.as_deref())
                }
                (None, _) => (None, None),
            };
            self.coins[p] = coin.unwrap_or(false);
            if text != self.requests[p].as_ref().map(|(text, _)| *text) {
                self.requests[p] = text
                    .map(|text| Ok((text, value(&trace.source, "request", text, request)?)))
                    .transpose()?;
            }
        }
        Ok(())
    }
}
