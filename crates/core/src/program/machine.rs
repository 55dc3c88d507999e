//! A program on untyped values, as checker and replay use it.

use super::code::Routine;
use super::converted;
use super::format::Format;
use super::run::{Frame, Sight};
use super::step::{Given, Step, Surroundings, TextProcess};
use super::subject::{HeardIn, Snapshot, Subjects};
use super::{AnyValue, Program, parts};
use crate::datum::Datum;
use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::mailbox::Tape;
use crate::process::{Faults, Progress};
use crate::semantics::{Compiled, Machine, Moment, Stuck, Subject};
use crate::system::SystemData;
use crate::typed::Typed;
use crate::value::digest_bytes;
use crate::{Context, Mailbox, Outbox, Phase, Pid};
use std::sync::Arc;

fn plain<T>(step: Step<T>) -> Result<T, Stuck> {
    step.map_err(|stuck| *stuck)
}

impl Program {
    fn given(&self, format: &Format, datum: &Datum, what: &str) -> Result<AnyValue, Stuck> {
        converted::value(self.number, format, datum)
            .ok_or_else(|| Stuck::Sort(format!("{datum} is not a {what} of this algorithm")))
    }
    /// The state `new` for tools. It shares the fields that have not changed with `before`, which
    /// is the untyped form of `old`.
    fn changed_state(&self, (before, old): (&Datum, &AnyValue), new: &AnyValue) -> Datum {
        let (Format::Struct(name, names, formats), Datum::Struct(_, _, data), Ok(old), Ok(new)) =
            (&self.state, before, parts::fields(old), parts::fields(new))
        else {
            return self.state.datum(new);
        };
        let Some(first_change) = old.iter().zip(new).position(|(old, new)| old != new) else {
            return before.clone();
        };
        let is_unchanged = |k: usize| k < first_change || k > first_change && old[k] == new[k];
        let field = |k: usize| {
            if is_unchanged(k) {
                data[k].clone()
            } else {
                converted::datum(self.number, &formats[k], &new[k])
            }
        };
        Datum::Struct(name, names, Arc::new((0..new.len()).map(field).collect()))
    }
    fn state_of(&self, datum: &Datum) -> Result<AnyValue, Stuck> {
        self.given(&self.state, datum, "state")
    }
    fn parameters_of(&self, datum: &Datum) -> Result<AnyValue, Stuck> {
        self.given(&self.parameters, datum, "parameter")
    }
    fn surroundings(&self, at: &Moment<'_>) -> Result<Surroundings, Stuck> {
        let request = at
            .request
            .map(|request| self.given(&self.request, request, "request").map(Given))
            .transpose()?;
        let ctx = Context::new(
            at.id,
            at.n,
            at.round,
            at.phase,
            at.coordinator,
            Given(self.parameters_of(at.parameters)?),
        );
        Ok(ctx.with_coin(at.coin).with_request(request))
    }
    fn mailbox(&self, k: usize, mailbox: &Mailbox<Datum>) -> Result<Mailbox<AnyValue>, Stuck> {
        let format = &self.rounds[k].message;
        let mut messages = Mailbox::default();
        for (q, m) in mailbox.iter() {
            messages.deliver(q, self.given(format, m, "message")?);
        }
        Ok(match mailbox.tape() {
            Some(tape) => messages.with_ties(tape.clone()),
            None => messages,
        })
    }
    /// The states that a specification function looks at: now, and at the start.
    fn states(&self, routine: &Routine, data: &SystemData) -> Result<[Vec<TextProcess>; 2], Stuck> {
        let states = |states: &[Datum]| {
            states
                .iter()
                .map(|state| self.state_of(state).map(TextProcess))
                .collect::<Result<Vec<_>, Stuck>>()
        };
        Ok([states(&data.now)?, if routine.looks_back { states(&data.first)? } else { vec![] }])
    }
    /// Converts what a specification function speaks of, as far as `routine` reads it, and gives it
    /// to `step`.
    pub(super) fn with_subject<T>(
        &self,
        of: Subject<'_>,
        routine: &Routine,
        step: impl FnOnce(Sight<'_>) -> Step<T>,
    ) -> Result<T, Stuck> {
        let (systems, heard, parameters) = match of {
            Subject::State(s) => ([Some(s), None], [None, None], &s.parameters),
            Subject::Step(old, new) => ([Some(old), Some(new)], [None, None], &old.parameters),
            Subject::Heard(ho) => ([None, None], [Some(ho), None], &ho.parameters),
            Subject::StateHeard(s, ho) => ([Some(s), None], [Some(ho), None], &s.parameters),
            Subject::HeardTwice(before, now) => {
                ([None, None], [Some(before), Some(now)], &before.parameters)
            }
            Subject::Size(_, parameters) => ([None, None], [None, None], parameters),
        };
        let parameters = &self.parameters_of(parameters)?;
        let states = |k: usize| {
            systems[k].map_or_else(
                || Ok([vec![], vec![]]),
                |data: &SystemData| self.states(routine, data),
            )
        };
        let states = [states(0)?, states(1)?];
        let snapshot = |k: usize| {
            let (data, [now, first]) = (systems[k]?, &states[k]);
            Some(Snapshot {
                now,
                first,
                round: data.round,
                parameters,
                kernel: &data.kernel,
                byzantine: &data.byzantine,
            })
        };
        let heard = heard.map(|sets| sets.map(|sets| HeardIn { sets, parameters }));
        let subjects = Subjects { systems: [snapshot(0), snapshot(1)], heard };
        plain(step(Sight { subjects, parameters: Some(parameters), ..Sight::default() }))
    }
    fn digest(format: &Format, value: &AnyValue) -> u64 {
        let mut bytes = vec![];
        format.encode(value, &mut bytes);
        digest_bytes(&bytes)
    }
}

impl Compiled for Program {
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck> {
        Ok(Program::digest(&self.state, &self.state_of(state)?))
    }
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck> {
        let format = &self.rounds[k].message;
        Ok(Program::digest(format, &self.given(format, message, "message")?))
    }
}

impl Machine for Program {
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        Ok(self.typed.clone())
    }
    fn algorithm(&self) -> &Algorithm {
        &self.typed.source
    }
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
        let ctx = self.surroundings(at)?;
        let state = plain(self.init_of(self.given(&self.input, input, "input")?, &ctx))?;
        at.drew.set(at.drew.get() || ctx.drew_coin());
        Ok(self.state.datum(&state))
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        // Most never halt, and need no look at the state.
        if self.halted.is_none() {
            Ok(false)
        } else {
            plain(self.is_halted(&self.state_of(state)?))
        }
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        plain(self.coordinator_of(phase, n, &self.parameters_of(parameters)?))
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        plain(self.faults_of(&self.parameters_of(parameters)?))
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        let ctx = self.surroundings(at)?;
        let outbox = plain(self.send_in(k, &self.state_of(state)?, &ctx))?;
        at.drew.set(at.drew.get() || ctx.drew_coin());
        Ok(outbox.map(|message| converted::datum(self.number, &self.rounds[k].message, message)))
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let (old, ctx) =
            (self.state_of(state)?, self.surroundings(at)?.with_choices(mailbox.tape().cloned()));
        let mut new = old.clone();
        plain(self.update_in(k, &mut new, &self.mailbox(k, mailbox)?, &ctx))?;
        at.drew.set(at.drew.get() || ctx.drew_coin());
        Ok(self.changed_state((state, &old), &new))
    }
    fn restart(
        &self,
        state: &Datum,
        choices: Option<&Arc<Tape>>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let Some(restart) = &self.restart else { return Ok(state.clone()) };
        let old = self.state_of(state)?;
        let ctx = self.surroundings(at)?.with_choices(choices.cloned());
        let returned = plain(Frame::run(self, Sight::of(None, None, &ctx), |frame| {
            frame.start(restart, [old.clone()])
        }))?;

        at.drew.set(at.drew.get() || ctx.drew_coin());
        Ok(self.changed_state((state, &old), &plain(parts::fields(&returned))?[1]))
    }
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck> {
        plain(self.ready_in(
            k,
            &self.state_of(state)?,
            &self.mailbox(k, mailbox)?,
            &self.surroundings(at)?,
        ))
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        let routine = &self.specs[spec];
        let size = if let Subject::Size(n, _) = of { Some(AnyValue::nat(n as u64)) } else { None };
        self.with_subject(of, routine, |sight| {
            Frame::run(self, sight, |frame| frame.decide(routine, size))
        })
    }
}
