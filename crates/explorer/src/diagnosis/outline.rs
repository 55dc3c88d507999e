//! The steps of a run that are worth showing, each with its causes.
//!
//! For a violation these are the steps on which it depends: a backward slice. It begins with the last
//! change of each field that the [`Reason`] reads. A step or a message depends on an earlier change
//! if the machine gives another result with the value before that change.
//!
//! Example: a leader's `role` depends on one vote, that on the voter's step, and that on the
//! leader's time-out. The vote of the third server is left out.
//!
//! Source: B. Korel, J. Laski: Dynamic program slicing. Information Processing Letters 29, 1988.

use super::trace::{round_on, states_with, with_field_of};
use super::{Reason, outboxes};
use heardof_check::counterexample::{Causes, Message};
use heardof_check::{Counterexample, Violation, ViolationKind};
use heardof_core::history::Calls;
use heardof_core::ir::adversary::{Choices, is_hidden};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::round::Act;
use heardof_core::{Datum, Mailbox, Pid};
use std::collections::{BTreeMap, BTreeSet};

/// A run with more steps of single processes is not sliced.
const MAX_SLICED_STEPS: usize = 1_000;

/// So many earlier values of a field are tried.
const MAX_EARLIER_VALUES: usize = 4;

/// So many results of one `update` are tried.
const MAX_OUTCOMES: usize = 64;

#[derive(Clone, PartialEq, Debug)]
pub struct Outline {
    /// By the index of the round, and by process.
    pub steps: Vec<Vec<Option<Step>>>,
    /// Of each round.
    pub coordinators: Vec<Pid>,
    /// The fields that no step shows.
    pub outboxes: Vec<&'static str>,
    /// How many steps with a change are left out; `None` if the run is not sliced.
    pub left_out: Option<usize>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Step {
    pub causes: Causes,
    /// The results of `choose_from`. They are missing in an algorithm with native functions.
    pub chosen: Vec<Datum>,
    /// The state before the step, with the changes that these causes make outside the outboxes.
    pub after: Datum,
    /// Whether they also change an outbox.
    pub fills_outbox: bool,
    /// Whether the real step changes further fields outside the outboxes.
    pub is_partial: bool,
    /// The senders whose late message has already arrived in an earlier round.
    pub duplicates: Vec<Pid>,
}

impl Outline {
    /// All steps with a change or a cause.
    ///
    /// # Errors
    /// If the run does not replay on `machine`.
    pub fn of_run(machine: &dyn Machine, run: &Counterexample) -> Result<Outline, String> {
        Slicer::new(machine, run, None)?.outline(None)
    }

    /// The steps on which a violation of safety depends, or else all. `reason` is its own.
    ///
    /// # Errors
    /// If the run does not replay on `machine`.
    pub fn of_violation(
        machine: &dyn Machine,
        Violation { property, kind, run, .. }: &Violation,
        reason: Option<&Reason>,
    ) -> Result<Outline, String> {
        let slicer = Slicer::new(machine, run, reason)?;
        let algorithm = machine.algorithm();
        let is_history =
            algorithm.linearizable().is_some_and(|k| algorithm.specs[k].name == *property);

        // What keeps a run from terminating is often a step that does not happen. A
        // counterexample to induction is only one round.
        let is_sliced = !matches!(
            *kind,
            ViolationKind::Liveness | ViolationKind::Stuck | ViolationKind::Induction
        ) && run.n * run.rounds.len() <= MAX_SLICED_STEPS;
        let needs = match reason {
            _ if !is_sliced => None,
            _ if is_history => run.calls(machine).map(|calls| slicer.needs_of_calls(calls)),
            Some(reason) if !reason.reads.is_empty() => Some(slicer.needs_of_reason(reason)),
            _ => None,
        };
        slicer.outline(needs)
    }
}

/// The index of a round, and a process.
type Place = (usize, Pid);

/// What later steps need of each step.
type Needs = BTreeMap<Place, BTreeSet<Need>>;

/// A field that the step changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Need {
    field: &'static str,
    /// It matters only for the message that this receiver is sent in this round.
    message: Option<Place>,
}

struct Slicer<'a> {
    machine: &'a dyn Machine,
    /// The same algorithm, in the evaluator.
    text: Interpreted,
    run: &'a Counterexample,
    fields: Vec<&'static str>,
    outboxes: Vec<&'static str>,
}

impl<'a> Slicer<'a> {
    fn new(
        machine: &'a dyn Machine,
        run: &'a Counterexample,
        reason: Option<&Reason>,
    ) -> Result<Slicer<'a>, String> {
        run.replay(machine)?;

        let names = machine.algorithm().fields.iter().map(|field| field.name);
        let mut outboxes = outboxes(machine, run);
        outboxes.retain(|field| reason.is_none_or(|reason| !reason.reads_field(field)));
        Ok(Slicer {
            machine,
            text: Interpreted::of(machine),
            run,
            fields: names.filter(|name| !is_hidden(name)).collect(),
            outboxes,
        })
    }

    fn before(&self, (k, p): Place) -> &'a Datum {
        &self.run.states_before(k)[p.index()]
    }

    fn after(&self, (k, p): Place) -> &'a Datum {
        self.before((k + 1, p))
    }

    /// The rounds before `k` that change a field, from the last one back.
    fn changes(&self, (k, p): Place, field: &str) -> impl Iterator<Item = Place> {
        let earlier = (0..k).rev().map(move |j| (j, p));
        earlier.filter(move |at| self.before(*at).field(field) != self.after(*at).field(field))
    }

    fn changed_fields(&self, at: Place) -> impl Iterator<Item = &'static str> {
        let all = self.fields.iter().copied();
        all.filter(move |field| self.before(at).field(field) != self.after(at).field(field))
    }

    /// Needs the value that a field has before a round.
    fn need_value(&self, needs: &mut Needs, at: Place, field: &'static str) {
        if let Some(last) = self.changes(at, field).next() {
            needs.entry(last).or_default().insert(Need { field, message: None });
        }
    }

    fn needs_of_reason(&self, reason: &Reason) -> Needs {
        let end = self.run.rounds.len();
        let first = if reason.is_of_step { end - 1 } else { end };

        let mut needs = Needs::new();
        for (p, field) in &reason.reads {
            (first..=end).for_each(|k| self.need_value(&mut needs, (k, *p), field));
        }
        needs
    }

    /// An answer may come from any field.
    fn needs_of_calls(&self, calls: Vec<Vec<Calls>>) -> Needs {
        let mut needs = Needs::new();
        for (k, of_round) in calls.into_iter().enumerate() {
            for (p, change) in
                Pid::all(self.run.n).zip(of_round.into_iter().map(Calls::into_change))
            {
                let fields = match (change.start, change.end) {
                    (None, None) => vec![],
                    (Some(_), None) => self.changed_fields((k, p)).collect(),
                    (_, Some(_)) => self.fields.clone(),
                };
                for field in fields.into_iter().filter(|field| !self.outboxes.contains(field)) {
                    self.need_value(&mut needs, (k + 1, p), field);
                }
            }
        }
        needs
    }

    /// Goes backwards, so that all needs of a step are known when it is reached.
    fn outline(self, mut needs: Option<Needs>) -> Result<Outline, String> {
        let run = self.run;
        let mut steps = vec![vec![None; run.n]; run.rounds.len()];
        let mut coordinators = vec![];
        let mut left_out = 0;
        for k in (0..run.rounds.len()).rev() {
            let round = round_on(self.machine, run, k, run.states_before(k));
            let round = round.map_err(|why| why.to_string())?;
            coordinators.push(round.coordinator);

            for p in round.active(&run.byzantine).map_err(|why| why.to_string())?.iter().copied() {
                let whole = self.whole_step((k, p))?;
                let step = match (&mut needs, &whole) {
                    (Some(needs), Some(whole)) => self.sliced_step(needs, (k, p), whole)?,
                    (Some(needs), None) => {
                        self.follow(needs, (k, p))?;
                        None
                    }
                    (None, _) => whole.clone(),
                };
                left_out += usize::from(whole.is_some() && step.is_none());
                steps[k][p.index()] = step;
            }
        }

        coordinators.reverse();
        Ok(Outline {
            steps,
            coordinators,
            outboxes: self.outboxes,
            left_out: needs.map(|_| left_out),
        })
    }

    /// The step with all its changes; `None` if it only empties outboxes.
    fn whole_step(&self, at: Place) -> Result<Option<Step>, String> {
        let after = self.after(at);
        let is_wanted =
            |state: &Datum| self.fields.iter().all(|it| state.field(it) == after.field(it));
        let causes = self.run.causes_of(self.machine, at, &is_wanted)?;
        Ok(self.step(at, causes, after))
    }

    /// The part of a step that is needed. A fault is always shown.
    fn sliced_step(
        &self,
        needs: &mut Needs,
        at: Place,
        whole: &Step,
    ) -> Result<Option<Step>, String> {
        let is_faulty = whole.causes.restarts || !whole.causes.lost.is_empty();
        let Some((mut causes, state)) = self.follow(needs, at)? else {
            return Ok(is_faulty.then(|| whole.clone()));
        };

        causes.lost.clone_from(&whole.causes.lost);
        Ok(self.step(at, causes, &state))
    }

    /// The step in which `causes` alone lead to `state`; `None` if there is nothing to show.
    fn step(&self, at: Place, causes: Causes, state: &Datum) -> Option<Step> {
        let real = self.after(at);
        let caused =
            self.changed_fields(at).filter(|field| state.field(field) == real.field(field));
        let shown = caused.filter(|field| !self.outboxes.contains(field));
        let after =
            shown.fold(self.before(at).clone(), |it, field| with_field_of(&it, field, real));
        if after == *self.before(at) && causes == Causes::default() {
            return None;
        }

        let first = &self.run.initially[at.1.index()];
        let is_filled = |field: &&str| real.field(field) != first.field(field);
        let chosen = causes.has_choice.then(|| self.chosen_values(at)).flatten();
        let is_left_out =
            |field| !self.outboxes.contains(&field) && after.field(field) != real.field(field);
        let late = causes.messages.iter().filter(|message| message.sent_in.is_some());
        Some(Step {
            fills_outbox: self
                .changed_fields(at)
                .any(|it| self.outboxes.contains(&it) && is_filled(&it)),
            is_partial: self.changed_fields(at).any(is_left_out),
            duplicates: late.filter(|it| self.has_arrived(at, it)).map(|it| it.from).collect(),
            chosen: chosen.unwrap_or_default(),
            causes,
            after,
        })
    }

    /// Whether the process has received this message before the round.
    fn has_arrived(&self, (k, p): Place, message: &Message) -> bool {
        let mailbox = |j: usize| {
            let round = round_on(self.machine, self.run, j, self.run.states_before(j)).ok()?;
            round.mailbox(p, &self.run.rounds[j].acts()).ok()
        };
        let same_place =
            (0..k).rev().filter(|j| self.run.rounds[*j].name == self.run.rounds[k].name);
        same_place.filter_map(mailbox).any(|it| it.get(message.from) == Some(&message.value))
    }

    fn chosen_values(&self, (k, p): Place) -> Option<Vec<Datum>> {
        let round = round_on(&self.text, self.run, k, self.run.states_before(k)).ok()?;
        let acts = self.run.rounds[k].acts();
        let outcome = round.update_recording(p, &acts[p.index()], &round.mailbox(p, &acts).ok()?);
        outcome.state.is_ok().then(|| outcome.tape.chosen_values())
    }

    /// If something is needed of this step: its causes, and the state that they alone lead to. Adds
    /// what the step and its messages need of earlier ones.
    fn follow(&self, needs: &mut Needs, at: Place) -> Result<Option<(Causes, Datum)>, String> {
        let Some(own) = needs.remove(&at) else { return Ok(None) };
        let is_wanted = |state: &Datum| own.iter().all(|need| self.satisfies(at, *need, state));
        let causes = self.run.causes_of(self.machine, at, &is_wanted)?;

        let (k, p) = at;
        let mut act = self.act(at, |choices| choices.request.clone_from(&causes.request));
        let mailbox =
            Mailbox::from_iter(causes.messages.iter().map(|it| (it.from, it.value.clone())));
        let mut result = self.result(at, self.before(at), (&act, &mailbox), &is_wanted);
        if result.is_none() {
            // The request is needed once the other messages are missing.
            act = self.act(at, |_| {});
            result = self.result(at, self.before(at), (&act, &mailbox), &is_wanted);
        }

        let suffices =
            |state: &Datum| self.result(at, state, (&act, &mailbox), &is_wanted).is_some();
        self.need_changes(needs, at, None, &suffices);

        let length = self.machine.algorithm().rounds.len();
        for message in causes.messages.iter().filter(|message| !message.is_forged) {
            let number = self.run.rounds[k].number;
            let sent = message.sent_in.map_or(number, |it| it.number() * length + number % length);
            let Some(j) = sent.checked_sub(self.run.rounds[0].number) else { continue };

            let sends = |state: &Datum| {
                self.message((j, message.from), p, state).as_ref() == Some(&message.value)
            };
            self.need_changes(needs, (j, message.from), Some((j, p)), &sends);
        }
        Ok(Some((causes, result.unwrap_or_else(|| self.after(at).clone()))))
    }

    /// Needs the last change of each field before a round without which the state no longer `suffices`.
    fn need_changes(
        &self,
        needs: &mut Needs,
        at: Place,
        message: Option<Place>,
        suffices: &dyn Fn(&Datum) -> bool,
    ) {
        for field in self.fields.iter().copied() {
            let is_needed = |change: &Place| {
                !suffices(&with_field_of(self.before(at), field, self.before(*change)))
            };
            if let Some(change) = self.changes(at, field).take(MAX_EARLIER_VALUES).find(is_needed) {
                needs.entry(change).or_default().insert(Need { field, message });
            }
        }
    }

    /// Whether `state` would serve a later step as the real state after `at` does.
    fn satisfies(&self, at: Place, Need { field, message }: Need, state: &Datum) -> bool {
        let is_equal = state.field(field) == self.after(at).field(field);
        is_equal
            || message.is_some_and(|(k, to)| {
                let sender = (k, at.1);
                let real = self.before(sender);
                let other = with_field_of(real, field, state);
                self.message(sender, to, &other) == self.message(sender, to, real)
            })
    }

    /// A state that `is_wanted`, if the step can lead there from `state`.
    fn result(
        &self,
        (k, p): Place,
        state: &Datum,
        (act, mailbox): (&Act, &Mailbox<Datum>),
        is_wanted: &dyn Fn(&Datum) -> bool,
    ) -> Option<Datum> {
        let states = states_with(self.run, k, p, state.clone());
        let round = round_on(self.machine, self.run, k, &states).ok()?;

        let real = round.update(p, act, mailbox);
        let count = if real.tape.script().is_empty() { 0 } else { MAX_OUTCOMES };
        let others = round.outcomes(p, act.clone(), mailbox.clone()).take(count);
        [real].into_iter().chain(others).filter_map(|it| it.state.ok()).find(is_wanted)
    }

    /// What a process in `state` sends in this round, whatever arrives in its place.
    fn message(&self, (k, from): Place, to: Pid, state: &Datum) -> Option<Datum> {
        let states = states_with(self.run, k, from, state.clone());
        let round = round_on(self.machine, self.run, k, &states).ok()?;
        let act = self.act((k, from), |choices| choices.late.clear());
        round.send(from, &act).ok()?.message_to(to).cloned()
    }

    /// The act of a step, with other choices.
    fn act(&self, (k, p): Place, change: impl Fn(&mut Choices)) -> Act {
        let algorithm = self.machine.algorithm();
        let place = self.run.rounds[k].number % algorithm.rounds.len();
        let mut act = self.run.rounds[k].acts().swap_remove(p.index());

        let mut choices = Choices::in_round(place, act.request.as_ref());
        change(&mut choices);
        act.request = choices.into_request(algorithm, place);
        act
    }
}
