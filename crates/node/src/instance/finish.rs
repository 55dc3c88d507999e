//! How an instance finishes: it retires, stays to help, or adopts a decision. With
//! [`Config::farewell`](crate::Config::farewell) it then announces that to the others. Its answers
//! to stragglers are in [`crate::decision`].

use super::calls::outputs;
use super::life::Life;
use super::{Instance, Turn};
use crate::decision::{self, Decision, Peer};
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_BACK_OFF;
use crate::output::Output;
use crate::shared::Shared;
use crate::wire::Section;
use heardof_core::process::Process;
use heardof_core::trace::{End, Record};
use heardof_core::value::Value;
use heardof_core::{Datum, Pid};

impl<P: Process> Instance<P> {
    /// Retires the instance. It answers stragglers with the state that it adopted, or else with its
    /// own.
    pub(super) fn retire(&mut self, turn: &mut Turn<'_, P>, end: End) {
        if !injected(Bug::PlaceStays) {
            self.give_back(turn.pools);
        }
        self.retire_empty(turn, end);
    }

    /// Like `retire`, but all mailboxes must be empty already, or the next instance in this place
    /// would see their messages.
    pub(super) fn retire_empty(&mut self, turn: &mut Turn<'_, P>, end: End) {
        self.life = Life::Retired;
        let told = self.extra.take().map(|extra| {
            extra.early.drop_all(&mut turn.shared.early);
            (extra.told, extra.finished)
        });
        if turn.shared.config.park {
            self.persist_end(
                turn.shared,
                told.as_ref().and_then(|(told, _)| told.as_ref()).unwrap_or(&self.state),
            );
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
            turn.shared.emit(self.id, Output::Record(Record::End(end)));
        }
        if turn.shared.config.tell {
            turn.shared.emit(self.id, Output::Retired { round: self.round });
        }
    }

    /// Replaces the durable record, so that the instance is retired after a restart.
    #[inline(never)]
    pub(super) fn persist_end(&self, shared: &mut Shared, outputs: &P) {
        let mut bytes = vec![];
        self.ctx.parameters().encode(&mut bytes);
        outputs.encode(&mut bytes);
        shared.emit(self.id, Output::Over { bytes });
    }

    /// Changes from decided to helping: the decision does not suffice for others, so the instance
    /// takes part in the phases that they begin.
    pub(super) fn stay_to_help(&mut self, turn: &mut Turn<'_, P>) {
        if let Life::Decided(event) = self.life {
            self.life = Life::Helping(event);
            self.collect_all_signatures();
            self.shorten_statements(turn.shared);
            if turn.shared.config.farewell {
                self.says_farewell(turn);
            }
        }
    }

    fn says_farewell(&mut self, turn: &Turn<'_, P>) {
        let extra = self.extra.get_or_insert_default();
        extra.remind_every = turn.shared.config.timing.round_timeout.saturating_mul(2);
        extra.remind_at = turn.now.saturating_add(extra.remind_every);
    }

    /// When it next announces that it has finished.
    pub(super) fn reminds_at(&self) -> u64 {
        self.extra.as_ref().map_or(u64::MAX, |extra| extra.remind_at)
    }

    /// Passes a section to [`Decision::answer`].
    pub(super) fn answer(&mut self, shared: &mut Shared, from: Pid, section: &Section<'_>) {
        if self.decision_for(shared, from).answer(shared, from, section) == Peer::Finished {
            self.note_finished(shared, from);
        }
    }

    pub(super) fn decision_for(&self, shared: &Shared, to: Pid) -> Decision<'_, P> {
        let told = self.extra.as_ref().and_then(|extra| extra.told.as_ref());
        let wants_reply = shared.config.farewell && !self.has_finished(to);
        let helps = self.has_pacemaker() && self.life != Life::Retired;
        Decision {
            id: self.id,
            round: self.round,
            outputs: told.unwrap_or(&self.state),
            wants_reply,
            helps,
        }
    }

    fn note_finished(&mut self, shared: &Shared, q: Pid) {
        if shared.config.farewell {
            let finished = &mut self.extra.get_or_insert_default().finished;
            finished.resize(shared.config.n, false);
            finished[q.index()] = true;
        }
    }

    /// Its last round and its outputs, if it is retired and sends no farewells.
    #[inline]
    pub(crate) fn for_archive(&mut self, shared: &Shared) -> Option<(u64, &mut P)> {
        if self.life != Life::Retired || shared.config.farewell {
            return None;
        }
        let told = self.extra.as_mut().and_then(|extra| extra.told.as_mut());
        Some((self.round, told.unwrap_or(&mut self.state)))
    }

    pub(crate) fn has_finished(&self, q: Pid) -> bool {
        self.extra.as_ref().is_some_and(|extra| extra.finished.get(q.index()) == Some(&true))
    }

    /// Sends the decision to each process not known to have finished, at growing intervals.
    pub(super) fn remind(&mut self, turn: &mut Turn<'_, P>) {
        if self.reminds_at() > turn.now {
            return;
        }
        let unfinished: Vec<Pid> =
            turn.shared.others().filter(|q| !self.has_finished(*q)).collect();
        for q in &unfinished {
            self.decision_for(turn.shared, *q).send(turn.shared, *q);
        }
        let longest = turn.shared.config.timing.round_timeout.saturating_mul(MAX_BACK_OFF);
        if let Some(extra) = &mut self.extra {
            extra.remind_every = (extra.remind_every + extra.remind_every / 2).min(longest);
            extra.remind_at = if unfinished.is_empty() {
                u64::MAX
            } else {
                turn.now.saturating_add(extra.remind_every)
            };
        }
    }

    /// The other processes that are not known, from their farewells, to have finished.
    pub(crate) fn unfinished(&self) -> impl Iterator<Item = Pid> {
        let me = self.ctx.id();
        Pid::all(self.ctx.n()).filter(move |q| *q != me && !self.has_finished(*q))
    }

    /// A live instance receives the decision of a finished process. It reports the outputs, and
    /// never writes them into its state.
    pub(super) fn receive_decision(&mut self, turn: &mut Turn<'_, P>, from: Pid, payload: &[u8]) {
        let Some((theirs, wants_reply)) = decision::decode::<P>(turn.shared, payload) else {
            return;
        };
        self.note_finished(turn.shared, from);
        if !turn.shared.passes_on::<P>() || !theirs.settled() {
            turn.shared.counters.decisions_known += 1;
        } else if self.distrusts() && (self.is_undecided() || !injected(Bug::OneDecisionRetires)) {
            self.receive_claim(turn, from, &theirs);
        } else if let Life::Decided(_) = self.life {
            // It was completing the phase for the others, which can now get the decision instead.
            self.retire(turn, End::Retired(self.round as usize));
        } else {
            self.adopt(turn, from, theirs);
            self.retire(turn, End::Retired(self.round as usize));
        }
        if !self.is_live() && wants_reply {
            self.decision_for(turn.shared, from).send(turn.shared, from);
        }
    }

    /// Notes a decision that may be forged. The instance believes outputs that f + 1 processes
    /// claim. It then helps, because others may lack both f + 1 claims and a quorum for their
    /// rounds.
    #[inline(never)]
    fn receive_claim(&mut self, turn: &mut Turn<'_, P>, from: Pid, theirs: &P) {
        let (claims, claimed) = (&mut self.extra.get_or_insert_default().claims, outputs(theirs));
        claims.retain(|(q, _)| *q != from);
        if claims.iter().filter(|(_, other)| *other == claimed).count() < usize::from(self.faulty) {
            return claims.push((from, claimed));
        }
        *claims = vec![];
        if let Life::Running(event) = self.life {
            // Nobody vouches for the other fields of the sender's state.
            self.adopt(turn, from, self.with_outputs(claimed));
            self.life = Life::Decided(event);
        }
        self.stay_to_help(turn);
    }

    /// Its state with the outputs of another one.
    pub(super) fn with_outputs(&self, outputs: Vec<(&'static str, Datum)>) -> P {
        let replace = |state: Datum, (field, value)| state.with_field(field, value);
        let state = outputs.into_iter().try_fold(self.state.to_datum(), replace);
        state.as_ref().and_then(P::from_datum).expect("the outputs of one state fit into another")
    }

    /// Reports the outputs of `theirs` as those of this instance.
    fn adopt(&mut self, turn: &mut Turn<'_, P>, from: Pid, theirs: P) {
        let round = self.round;
        let (records, tells) = (turn.shared.config.record, turn.shared.config.tell);
        if records || tells {
            let outputs = outputs(&theirs);
            for (field, value) in outputs.iter().filter(|_| records) {
                let (field, value) = (field.to_string(), value.to_string());
                turn.shared.emit(
                    self.id,
                    Output::Record(Record::Forwarded { round: round as usize, field, value }),
                );
            }
            if tells {
                turn.shared.emit(self.id, Output::Forwarded { round, from, outputs });
            }
        }
        turn.shared.counters.decided += 1;
        turn.app.decided(self.id, &theirs, Some(from));
        self.extra.get_or_insert_default().told = Some(theirs);
    }
}
