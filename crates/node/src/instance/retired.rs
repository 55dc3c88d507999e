//! After the rounds: a retired instance answers stragglers, and says farewell if it is to.

use super::calls::outputs;
use super::{Instance, Stage, Turn};
use crate::InstanceId;
use crate::limits::MAX_BACK_OFF;
use crate::output::Output;
use crate::planted::{Bug, planted};
use crate::shared::{Doing, Shared};
use crate::wire::Kind;
use heardof_core::Pid;
use heardof_core::process::{Process, Rounds};
use heardof_core::trace::{End, Record};
use heardof_core::value::{Value, decode_all};

/// Tells a straggler the outputs of an instance that ended before `round`. `knows`: whether this process knows that `to` has finished.
pub(crate) fn tell_decision<P: Process>(shared: &mut Shared, id: InstanceId, round: u64, outputs: &P, knows: bool, to: Pid) {
    let mut payload = std::mem::take(&mut shared.scratch);
    payload.clear();
    payload.push(u8::from(knows));
    outputs.encode(&mut payload);
    shared.counters.decisions_out += 1;
    shared.send(to, Kind::Decision, id, round, &payload);
    shared.scratch = payload;
}

impl<P: Process> Instance<P> {
    /// The instance ends; stragglers are told what it was told, or its own state.
    pub(super) fn retire(&mut self, turn: &mut Turn<'_, P>, end: End) {
        if !planted(Bug::PlaceStays) {
            self.give_back(turn.pools);
        }
        self.retire_empty(turn, end);
    }

    /// The same where all mailboxes are empty: the next instance in this place must not find messages of this one.
    pub(super) fn retire_empty(&mut self, turn: &mut Turn<'_, P>, end: End) {
        self.stage = Stage::Retired;
        let told = self.extra.take().map(|extra| {
            extra.early.drop_all(&mut turn.shared.early);
            (extra.told, extra.finished)
        });
        if turn.shared.config.park {
            let outputs = told.as_ref().and_then(|(told, _)| told.as_ref()).unwrap_or(&self.state);
            let mut bytes = vec![];
            self.ctx.parameters().encode(&mut bytes);
            outputs.encode(&mut bytes);
            turn.shared.tell(self.id, Output::Over { bytes });
        }
        let config = &turn.shared.config;
        if config.farewell || told.as_ref().is_some_and(|(told, _)| told.is_some()) {
            let extra = self.extra.get_or_insert_default();
            (extra.told, extra.finished) = told.unwrap_or_default();
            if config.farewell {
                self.says_farewell(turn);
            }
        }
        if config.record {
            turn.shared.tell(self.id, Output::Record(Record::End(end)));
        }
        if turn.shared.config.tell {
            turn.shared.tell(self.id, Output::Retired { round: self.round });
        }
    }

    /// It has decided, which is of no use to others: it stays, and takes part in their rounds, but begins none.
    pub(super) fn rest(&mut self, turn: &mut Turn<'_, P>) {
        if !std::mem::replace(&mut self.rests, true) && turn.shared.config.farewell {
            self.says_farewell(turn);
        }
    }

    fn says_farewell(&mut self, turn: &Turn<'_, P>) {
        let extra = self.extra.get_or_insert_default();
        extra.remind_every = turn.shared.config.timing.round_timeout.saturating_mul(2);
        extra.remind_at = turn.now.saturating_add(extra.remind_every);
    }

    /// When it tells once more that it has finished.
    pub(super) fn reminds_at(&self) -> u64 {
        self.extra.as_ref().map_or(u64::MAX, |extra| extra.remind_at)
    }

    /// A process that still takes part in rounds speaks.
    pub(super) fn answer(&mut self, turn: &mut Turn<'_, P>, from: Pid, kind: Kind, round: u64) {
        if straggles::<P>(kind, round, self.round) {
            self.tell_decision(turn, from);
        } else {
            turn.shared.counters.messages_late += 1;
        }
    }

    pub(super) fn tell_decision(&mut self, turn: &mut Turn<'_, P>, to: Pid) {
        let told = self.extra.as_ref().and_then(|extra| extra.told.as_ref());
        // Without farewells nobody wants to know who else has finished.
        let knows = !turn.shared.config.farewell || self.has_finished(to);
        tell_decision(turn.shared, self.id, self.round, told.unwrap_or(&self.state), knows, to);
    }

    /// Whether it needs no more than its outputs from now on; they are what this returns.
    #[inline]
    pub(crate) fn leaves(&mut self, shared: &Shared) -> Option<(u64, &mut P)> {
        if self.stage != Stage::Retired || shared.config.farewell {
            return None;
        }
        let told = self.extra.as_mut().and_then(|extra| extra.told.as_mut());
        Some((self.round, told.unwrap_or(&mut self.state)))
    }

    fn has_finished(&self, q: Pid) -> bool {
        self.extra.as_ref().is_some_and(|extra| extra.finished.get(q.index()) == Some(&true))
    }

    /// Tells everybody who is not known to have finished, ever less often.
    pub(super) fn remind(&mut self, turn: &mut Turn<'_, P>) {
        if self.reminds_at() > turn.now {
            return;
        }
        let unfinished: Vec<Pid> = turn.shared.others().filter(|q| !self.has_finished(*q)).collect();
        for q in &unfinished {
            self.tell_decision(turn, *q);
        }
        let longest = turn.shared.config.timing.round_timeout.saturating_mul(MAX_BACK_OFF);
        if let Some(extra) = &mut self.extra {
            extra.remind_every = (extra.remind_every + extra.remind_every / 2).min(longest);
            extra.remind_at = if unfinished.is_empty() { u64::MAX } else { turn.now.saturating_add(extra.remind_every) };
        }
    }

    /// The other processes that are not known to have finished. Known is only what farewells said.
    pub(crate) fn unfinished(&self) -> impl Iterator<Item = Pid> {
        let me = self.ctx.id();
        Pid::all(self.ctx.n()).filter(move |q| *q != me && !self.has_finished(*q))
    }

    /// A process that has finished tells its decision. It is reported, never written into the state.
    pub(super) fn decision(&mut self, turn: &mut Turn<'_, P>, from: Pid, payload: &[u8]) {
        let Some((heard_ours, bytes)) = payload.split_first() else {
            turn.shared.counters.decisions_malformed += 1;
            return;
        };
        let Ok(theirs) = turn.shared.run(Doing::Decode, || decode_all::<P>(bytes)) else {
            turn.shared.counters.decisions_malformed += 1;
            return;
        };
        if turn.shared.config.farewell {
            let finished = &mut self.extra.get_or_insert_default().finished;
            finished.resize(turn.shared.config.n, false);
            finished[from.index()] = true;
        }
        // One that rests goes on doing so: others may need its messages, for two who have decided convince nobody where two may lie.
        if self.stage == Stage::Retired || self.rests() || !turn.shared.passes_on::<P>() || !theirs.settled() {
            turn.shared.counters.decisions_known += 1;
        } else if self.decided {
            // Only the rest of the phase was left to do, and whom it was for has finished or is told.
            self.retire(turn, End::Retired(self.round as usize));
        } else if self.vouched(from, &theirs) {
            self.adopt(turn, from, theirs);
        }
        if (self.stage == Stage::Retired || self.rests()) && *heard_ours == 0 {
            self.tell_decision(turn, from);
        }
    }

    /// Whether so many processes tell these outputs that one of them does not lie.
    fn vouched(&mut self, from: Pid, theirs: &P) -> bool {
        if self.faulty == 0 {
            return true;
        }
        let (told, theirs) = (&mut self.extra.get_or_insert_default().claims, outputs(theirs));
        told.retain(|(q, _)| *q != from);
        let others = told.iter().filter(|(_, claimed)| *claimed == theirs).count();
        told.push((from, theirs));
        others >= usize::from(self.faulty)
    }

    fn adopt(&mut self, turn: &mut Turn<'_, P>, from: Pid, theirs: P) {
        let round = self.round;
        let (records, tells) = (turn.shared.config.record, turn.shared.config.tell);
        if records || tells {
            let outputs = outputs(&theirs);
            for (field, value) in outputs.iter().filter(|_| records) {
                let (field, value) = (field.to_string(), value.to_string());
                turn.shared.tell(self.id, Output::Record(Record::Forwarded { round: round as usize, field, value }));
            }
            if tells {
                turn.shared.tell(self.id, Output::Forwarded { round, from, outputs });
            }
        }
        self.decided = true;
        turn.shared.counters.decided += 1;
        turn.app.decided(self.id, &theirs, Some(from));
        self.extra.get_or_insert_default().told = Some(theirs);
        self.retire(turn, End::Retired(round as usize));
    }
}

/// Whether a process that speaks of this round to one that had ended before `ended` has missed the decision. One that is merely slow with the
/// messages of the last phase needs nothing: the last acknowledgement of every phase is late. One that asks, that is in a later round, or still
/// in an earlier phase, is told.
pub(crate) fn straggles<P: Process>(kind: Kind, round: u64, ended: u64) -> bool {
    let phase = |round: u64| round / P::Rounds::len() as u64;
    let misses = kind != Kind::Message || round >= ended || phase(round) < phase(ended.saturating_sub(1));
    misses && !planted(Bug::SilentInTheEnd)
}
