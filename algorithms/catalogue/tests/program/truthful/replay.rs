//! Executes a short run as a reader would, from its printed steps alone.
//!
//! The printed messages decouple the processes, so each has its own set of possible states.

use heardof_check::Violation;
use heardof_core::ir::Speaks;
use heardof_core::ir::adversary::{Choices, is_hidden};
use heardof_core::machine::{Machine, Subject};
use heardof_core::round::{Act, Round};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Mailbox, Pid};
use heardof_explorer::diagnosis::Outline;
use std::collections::BTreeSet;

/// What a reader assumes of a change that is not printed.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Unprinted {
    DoesNotHappen,
    HappensWithoutCauses,
}

/// The state before the last round, and that after it.
type Last = (Datum, Datum);

pub struct Reader<'a> {
    pub machine: &'a dyn Machine,
    pub violation: &'a Violation,
    pub outline: &'a Outline,
    pub unprinted: Unprinted,
}

impl Reader<'_> {
    /// An error says why the printed steps do not violate the claim.
    pub fn replay(&self) -> Result<(), String> {
        let run = &self.violation.run;
        let first = |state: &Datum| BTreeSet::from([(state.clone(), state.clone())]);
        let mut possible = Vec::from_iter(run.states_before(0).iter().map(first));

        for (k, steps) in self.outline.steps.iter().enumerate() {
            for (to, step) in Pid::all(run.n).zip(steps) {
                let causes = step.iter().map(|step| &step.causes);
                let messages = causes.flat_map(|it| it.messages.iter().chain(&it.lost));
                for message in messages.filter(|message| !message.is_forged) {
                    let senders = &mut possible[message.from.index()];
                    senders.retain(|(_, state)| {
                        self.sent(k, (message.from, to), state).as_ref() == Some(&message.value)
                    });
                    senders
                        .first()
                        .ok_or_else(|| format!("round {k}: nobody sends {message:?}"))?;
                }
            }

            for (p, states) in Pid::all(run.n).zip(&mut possible) {
                let next = |(_, old): &Last| {
                    Vec::from_iter(self.next(k, p, old).into_iter().map(|new| (old.clone(), new)))
                };
                *states = states.iter().flat_map(next).collect();
                states.first().ok_or_else(|| format!("round {k}: {p} does not change so"))?;
            }
        }

        // No formula judges a history, so of that only the steps are executed.
        let algorithm = self.machine.algorithm();
        let history = algorithm.linearizable().map(|spec| &algorithm.specs[spec].name);
        let is_violated =
            history == Some(&self.violation.property) || self.is_violated(&mut vec![], &possible);
        is_violated.then_some(()).ok_or_else(|| "the claim holds at the end".into())
    }

    fn act(&self, k: usize, p: Pid) -> Act {
        let algorithm = self.machine.algorithm();
        let place = k % algorithm.rounds.len();
        let causes = self.outline.steps[k][p.index()].as_ref().map(|step| &step.causes);
        let real = &self.violation.run.path.acts[k][p.index()];

        let mut choices = Choices::in_round(place, real.request.as_ref());
        choices.request = causes.and_then(|causes| causes.request.clone());
        choices.restarts = causes.is_some_and(|causes| causes.restarts);
        let coin = causes.is_some_and(|causes| causes.coin == Some(true));
        Act::new(real.heard.clone(), coin, choices.into_request(algorithm, place))
    }

    fn in_round<T>(&self, k: usize, state: &Datum, work: impl FnOnce(Round<'_>) -> T) -> T {
        let run = &self.violation.run;
        let states = vec![state.clone(); run.n];
        work(
            Round::new(self.machine, &run.start().parameters, k, &states)
                .expect("it has a coordinator"),
        )
    }

    fn sent(&self, k: usize, (from, to): (Pid, Pid), state: &Datum) -> Option<Datum> {
        let outbox = self.in_round(k, state, |round| round.send(from, &self.act(k, from)));
        outbox.ok()?.message_to(to).cloned()
    }

    fn next(&self, k: usize, p: Pid, old: &Datum) -> Vec<Datum> {
        let run = &self.violation.run;
        let step = self.outline.steps[k][p.index()].as_ref();
        if run.start().byzantine.contains(&p) || self.machine.halted(old) == Ok(true) {
            return Vec::from_iter(step.is_none().then(|| old.clone()));
        }

        let messages = step.iter().flat_map(|step| &step.causes.messages);
        let mailbox = Mailbox::from_iter(messages.map(|it| (it.from, it.value.clone())));
        let results = self.in_round(k, old, |round| {
            Vec::from_iter(round.outcomes(p, self.act(k, p), mailbox).map(|it| it.state))
        });

        let before = &run.states_before(k)[p.index()];
        let printed = |field: &str| {
            step?.after.field(field).filter(|value| Some(*value) != before.field(field))
        };
        let fields = self.machine.algorithm().fields.iter().map(|field| field.name);
        let fields = fields.filter(|it| !is_hidden(it) && !self.outline.outboxes.contains(it));
        let applied = |mut new: Datum| {
            for field in fields.clone() {
                match printed(field) {
                    Some(value) if new.field(field) != Some(value) => return None,
                    None if self.unprinted == Unprinted::DoesNotHappen => {
                        new = new.with_field(field, old.field(field)?.clone())?
                    }
                    _ => {}
                }
            }
            Some(new)
        };
        let or_stays = |result: Result<_, _>| result.ok().or(step.is_none().then(|| old.clone()));
        results.into_iter().filter_map(or_stays).filter_map(applied).collect()
    }

    /// Whether some choice of the remaining processes' states makes the claim false.
    fn is_violated<'s>(&self, chosen: &mut Vec<&'s Last>, rest: &'s [BTreeSet<Last>]) -> bool {
        let Some((states, rest)) = rest.split_first() else { return self.is_false(chosen) };
        states.iter().any(|state| {
            chosen.push(state);
            (self.is_violated(chosen, rest), chosen.pop()).0
        })
    }

    fn is_false(&self, states: &[&Last]) -> bool {
        let Violation { property, run, .. } = self.violation;
        let specs = &self.machine.algorithm().specs;
        let spec = specs.iter().position(|spec| spec.name == *property).expect("it is a claim");

        let system = |k: usize, now: Vec<Datum>| SystemData { now, ..run.path.states[k].clone() };
        let (old, new) = states.iter().map(|last| (*last).clone()).unzip();
        let end = run.rounds.len();
        let (old, new) = (system(end.saturating_sub(1), old), system(end, new));
        let subject = match specs[spec].speaks {
            Speaks::Step => Subject::Step(&old, &new),
            _ => Subject::State(&new),
        };
        self.machine.holds(spec, subject) == Ok(false)
    }
}
