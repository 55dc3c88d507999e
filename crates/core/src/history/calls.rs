//! What one round of one process, with the restart after it, means for its clients. This is the
//! definition of a call for checker, explorer, replay and node; `ir::calls` states it for the prover.
//!
//! The two states show most of it. Only the request shows whether an operation was asked for, and
//! whether an equal one has taken the place of the pending one.
//!
//! Example: `Next` is pending before and after a round without an answer. If the request `Next` has
//! changed a field or a message, the first call is abandoned and a second starts.

use crate::ir::adversary::{Choices, before_restart, overwritten};
use crate::program::object::{Change, End, Object, View};
use crate::round::{Act, Round, Run};
use crate::semantics::{Machine, Stuck};
use crate::system::SystemData;
use crate::{Datum, Mailbox, Pid, Set};

/// What the request of a round adds to its two states.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Intake {
    /// Nothing.
    Plain,
    /// It equals the pending operation, and takes its place.
    Renewed,
    /// An operation starts that is not this request.
    Unrequested,
}

/// The default is that of a process which takes no round.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Calls {
    pub(super) change: Change,
    /// The operation that stays pending in the round.
    kept: Option<Datum>,
    /// The operation that the round answers and does not refuse.
    pub(super) served: Option<Datum>,
    /// The restart abandons the operation that is pending after the round.
    pub(super) is_lost: bool,
    /// An operation starts that no client has asked for.
    pub(super) is_invented: bool,
}

impl Calls {
    /// Those of a round between two states, if its intake is [`Intake::Plain`].
    pub fn of(object: &Object, old: &Datum, new: &Datum) -> Result<Calls, Stuck> {
        let (before, after) = (object.view_of(old)?, object.view_of(new)?);
        let between = (!overwritten(new).is_empty()).then(|| object.view_of(&before_restart(new)));
        Calls::between(object, [&before, between.transpose()?.as_ref().unwrap_or(&after), &after])
    }

    /// The same from the views before the round, before the restart, and after it.
    pub fn between(object: &Object, [before, between, after]: [&View; 3]) -> Result<Calls, Stuck> {
        let change = object.change(before, between)?;

        let is_served = match &change.end {
            Some(End::Answered(answer)) => !object.is_refusal(answer)?,
            _ => false,
        };
        let is_changed = after.pending() != between.pending();
        Ok(Calls {
            kept: before.pending().filter(|_| change.end.is_none()).cloned(),
            served: before.pending().filter(|_| is_served).cloned(),
            is_lost: is_changed && after.pending().is_none(),
            is_invented: is_changed && after.pending().is_some(),
            change,
        })
    }

    /// Those of the step of `p` that has led to `new`.
    pub fn in_round(
        object: &Object,
        round: Round<'_>,
        (p, act): (Pid, &Act),
        mailbox: &Mailbox<Datum>,
        new: &Datum,
    ) -> Result<Calls, Stuck> {
        let calls = Calls::of(object, &round.before[p.index()], new)?;
        let intake = calls.intake(act.request.as_ref(), || has_effect(round, p, act, mailbox));
        Ok(calls.with(intake))
    }

    /// Those of all processes in a round that has led to `after`.
    pub fn of_all(
        object: &Object,
        round: Round<'_>,
        acts: &[Act],
        active: &Set<Pid>,
        after: &[Datum],
    ) -> Result<Vec<Calls>, Stuck> {
        let of = |(p, act): (Pid, &Act)| match active.contains(&p) {
            true => Calls::in_round(
                object,
                round,
                (p, act),
                &round.mailbox(p, acts)?,
                &after[p.index()],
            ),
            false => Ok(Calls::default()),
        };
        Pid::all(acts.len()).zip(acts).map(of).collect()
    }

    /// The same for each round of a run.
    pub fn of_run(
        object: &Object,
        machine: &dyn Machine,
        run: &Run,
    ) -> Result<Vec<Vec<Calls>>, Stuck> {
        let of = |(acts, [before, after]): (&Vec<Act>, &[SystemData; 2])| {
            let round = Round::after(machine, before)?;
            Calls::of_all(object, round, acts, &round.active(&before.byzantine)?, &after.now)
        };
        run.acts.iter().zip(run.states.array_windows()).map(of).collect()
    }

    /// The end and the start of an operation in the round.
    pub fn into_change(self) -> Change {
        self.change
    }

    /// Whether an operation starts, so that the request matters.
    pub fn has_start(&self) -> bool {
        self.change.start.is_some()
    }

    /// Whether the states show an operation that no client has asked for.
    pub fn is_invented(&self) -> bool {
        self.is_invented
    }

    /// What the machine's `request` adds. `has_effect` is asked only if the states leave that open.
    pub fn intake(&self, request: Option<&Datum>, has_effect: impl FnOnce() -> bool) -> Intake {
        if self.kept.is_none() && self.change.start.is_none() {
            return Intake::Plain;
        }

        let request = Choices::of(request).request;
        if self.change.start.is_some() && self.change.start != request {
            Intake::Unrequested
        } else if self.kept.is_some() && self.kept == request && has_effect() {
            Intake::Renewed
        } else {
            Intake::Plain
        }
    }

    /// The same calls with this intake.
    #[must_use]
    pub fn with(self, intake: Intake) -> Calls {
        match intake {
            Intake::Plain => self,
            Intake::Unrequested => Calls { is_invented: true, ..self },
            Intake::Renewed => {
                let change = Change { end: Some(End::Abandoned), start: self.kept };
                Calls { change, kept: None, ..self }
            }
        }
    }
}

/// Whether `p` would send other messages without its request, or reach another state. Ghost fields
/// do not count. Neither do late messages and the restart, which could hide a difference.
pub fn has_effect(round: Round<'_>, p: Pid, act: &Act, mailbox: &Mailbox<Datum>) -> bool {
    let algorithm = round.machine.algorithm();
    let [with, without] = [Choices::of(act.request.as_ref()).request, None].map(|request| {
        let mut choices = Choices::default();
        choices.request = request;

        let mut act = act.clone();
        act.request = choices.into_request(algorithm, round.place);
        (round.send(p, &act), round.update(p, &act, mailbox).state)
    });
    let ((Ok(sent), Ok(state)), (Ok(sent_without), Ok(state_without))) = (with, without) else {
        return true;
    };

    let mut fields = algorithm.fields.iter().filter(|field| !field.ghost);
    Pid::all(round.before.len()).any(|q| sent.message_to(q) != sent_without.message_to(q))
        || fields.any(|field| state.field(field.name) != state_without.field(field.name))
}
