//! Connects the rounds of a long-lived instance to its [operations](crate::operations). For example,
//! a reply that completes a majority wakes a resting instance.

use super::{Instance, Turn};
use crate::output::Alarm;
use crate::shared::Shared;
use crate::signal::{FrontierSignal, Signal};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Pid, Value};

impl<P: Process> Instance<P> {
    /// Reports the frontier. The frame waits until the rounds before the current one are durable,
    /// and a recovered instance enters the round after those without a rest.
    fn report_frontier(&self, shared: &mut Shared, to: Pid, signal: FrontierSignal) {
        let frontier = self.round + u64::from(!self.rests());
        shared.require_sync();
        shared.signal(to, self.id, frontier, Signal::Frontier(signal));
    }

    /// Before `send`. The report travels with the last messages of a phase, so an answer needs no
    /// question. In other rounds it would cost a silent process a sync.
    #[cold]
    pub(super) fn enter_served(&mut self, shared: &mut Shared) {
        let call = shared.values.operations.as_mut().and_then(|all| all.enter_round(self.round));
        self.ctx.ask(call.and_then(P::Request::from_datum));
        if usize::from(self.k) + 1 == P::Rounds::len() {
            shared.others().for_each(|q| self.report_frontier(shared, q, FrontierSignal::Entered));
        }
    }

    /// After `update`, and before the journal has the round. `None`: the instance has stopped.
    #[cold]
    pub(super) fn leave_served(&mut self, turn: &mut Turn<'_, P>) -> Option<()> {
        let operations = turn.shared.values.operations.as_mut()?;
        let read = self.ctx.consumed_request().map(Value::to_datum);
        let field = |name: &str| self.state.heardof_output(name, 0);
        if let Err(why) = operations.end_round(self.round, read, &field) {
            let what = why.to_string();
            self.stop(turn, Alarm::Panic { round: self.round, function: "pending", what });
            return None;
        }

        let demand = operations.poll_demand(usize::from(self.k) + 1 == P::Rounds::len());
        if let (Some((offer, attempt)), Some(pacing)) = (demand, &mut turn.shared.pacing) {
            pacing.set_offer(turn.now, offer, attempt);
        }
        Some(())
    }

    /// Runs rounds for a call, and sends a question, if these are due. Returns whether one was.
    pub(crate) fn advance_served(&mut self, turn: &mut Turn<'_, P>) -> bool {
        let interval = turn.shared.config.timing.round_timeout;
        let Some(operations) = &mut turn.shared.values.operations else { return false };
        let question = operations.poll_question(turn.now, interval);
        let demand = operations.poll_demand(self.rests());

        if let Some(ask) = question.map(FrontierSignal::Ask) {
            turn.shared.others().for_each(|q| self.report_frontier(turn.shared, q, ask));
        }
        if let (Some((offer, attempt)), Some(pacing)) = (demand, &mut turn.shared.pacing) {
            pacing.set_offer(turn.now, offer, attempt);
            self.review_offer(turn);
        }
        question.is_some() || demand.is_some()
    }

    #[cold]
    pub(crate) fn hear_frontier(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        frontier: u64,
        signal: FrontierSignal,
    ) {
        let Some(operations) = &mut turn.shared.values.operations else { return };
        operations.hear(from, frontier, signal);

        if let FrontierSignal::Ask(question) = signal {
            turn.shared.links().into_iter().for_each(|links| links.note_call(from));
            self.report_frontier(turn.shared, from, FrontierSignal::Reply(question));
        }
        // A client waits until a process that lags has caught up.
        if signal != FrontierSignal::Entered && frontier > self.round + P::Rounds::len() as u64 {
            self.positioned(turn, from, frontier - 1, Signal::Position);
        }
    }
}
