//! What the recordings say of one round: who executed it, and with which heard-of set, coin and
//! request.

use super::{Recording, Setup};
use crate::datum::Datum;
use crate::machine::{Moment, Stuck};
use crate::trace::admission::value;
use crate::trace::{ReplayError, RoundRecord};
use crate::{Phase, Pid};
use std::collections::BTreeMap;

/// The choices of the adversary and of the applications in a round.
#[derive(Default)]
pub(super) struct Recorded<'a> {
    /// By process; `None` if it has not completed the round.
    records: Vec<Option<&'a RoundRecord>>,
    pub(super) coins: Vec<bool>,
    /// As text and as a value.
    requests: Vec<Option<(&'a str, Datum)>>,
    /// The forged and altered messages, by sender and receiver.
    pub(super) forged: BTreeMap<(Pid, Pid), Datum>,
}

impl<'a> Recording<'a> {
    /// The coin and the request of a round. One that was not completed may have them too, because
    /// its messages may have been heard.
    pub(super) fn draw(self, round: usize) -> (Option<bool>, Option<&'a str>) {
        match (self.rounds.get(round), self.sending) {
            (Some(record), _) => (record.coin, record.request.as_deref()),
            (None, Some(sending)) if sending.round == round => {
                (sending.coin, sending.request.as_deref())
            }
            (None, _) => (None, None),
        }
    }
}

impl<'a> Recorded<'a> {
    pub(super) fn new(n: usize) -> Self {
        Recorded {
            records: vec![None; n],
            coins: vec![false; n],
            requests: vec![None; n],
            forged: BTreeMap::new(),
        }
    }

    /// Moves on to `round`. A request that stays the same over several rounds is parsed once.
    pub(super) fn read(&mut self, setup: &Setup<'a>, round: usize) -> Result<(), ReplayError> {
        self.forged.clear();
        for (p, recording) in Pid::all(self.records.len()).zip(&setup.recordings) {
            let Some(recording) = recording else { continue };
            let record = recording.rounds.get(round);
            self.records[p.index()] = record;

            let (coin, text) = recording.draw(round);
            self.coins[p.index()] = coin.unwrap_or(false);

            let request = &mut self.requests[p.index()];
            if text != request.as_ref().map(|(text, _)| *text) {
                let sort = &setup.machine.algorithm().request;
                let parsed = |text| Ok((text, value(recording.source, "request", text, sort)?));
                *request = text.map(parsed).transpose()?;
            }

            let (Some(forged), Some(record)) = (setup.forged, record) else { continue };
            for (q, _) in &record.heard {
                self.forged.extend(forged(round, p, *q)?.map(|message| ((*q, p), message)));
            }
        }
        Ok(())
    }

    /// The processes that have completed the round, with their records.
    pub(super) fn records(&self) -> impl Iterator<Item = (Pid, &'a RoundRecord)> + Clone {
        let all = self.records.iter().enumerate();
        all.filter_map(|(p, record)| Some((Pid::new(p), (*record)?)))
    }

    pub(super) fn has_completed(&self, p: Pid) -> bool {
        self.records[p.index()].is_some()
    }

    pub(super) fn is_forged(&self, from: Pid, to: Pid) -> bool {
        self.forged.contains_key(&(from, to))
    }

    pub(super) fn request(&self, p: Pid) -> Option<&Datum> {
        self.requests[p.index()].as_ref().map(|(_, request)| request)
    }

    /// The contexts of all processes.
    pub(super) fn moments(
        &self,
        setup: &Setup<'a>,
        round: usize,
    ) -> Result<Vec<Moment<'_>>, Stuck> {
        let Setup { machine, parameters, .. } = *setup;
        let n = self.records.len();
        let phase = Phase::new(round / machine.algorithm().rounds.len());
        let coordinator = machine.coordinator(phase, n, parameters)?;

        let moment = |id: Pid| Moment {
            id,
            n,
            round,
            phase,
            coordinator,
            parameters,
            coin: self.coins[id.index()],
            request: self.request(id),
            drew: false.into(),
        };
        Ok(Pid::all(n).map(moment).collect())
    }
}
