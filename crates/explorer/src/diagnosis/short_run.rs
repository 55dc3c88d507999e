//! Finds the steps and the causes that a violation needs, by executing the run without the others.
//!
//! A reader may take an omitted step in two ways, so each attempt executes the run in two worlds:
//!
//! * In the *frozen* world only the printed changes happen.
//! * In the *quiet* world every process takes every step. In an omitted one it hears nothing, has
//!   no request, and makes the choices with which it sends and changes least.
//!
//! In both, the printed messages must be sent, also those that are lost, and the claim must be false at
//! the end for the same reason. A change is printed if both worlds and the real run make it.
//!
//! Example: a request pauses a process, which therefore copies nothing later. Without the request
//! both worlds copy, so it stays. A step that takes a message from a queue and adds an equal one
//! changes nothing, but without its cause the quiet world empties the queue, so it stays too.
//!
//! Source: A. Zeller, R. Hildebrandt: Simplifying and isolating failure-inducing input. IEEE
//! Transactions on Software Engineering 28, 2002.

use super::causes::Message;
use super::scene::{Scene, with_fields_of};
use heardof_check::Counterexample;
use heardof_check::counterexample::check_forgeries;
use heardof_core::history::{Calls, Object};
use heardof_core::ir::Speaks;
use heardof_core::machine::{Interpreted, Stuck, Subject};
use heardof_core::round::{Act, Outcome, Round};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Mailbox, Pid, Set};
use std::cell::Cell;
use std::collections::BTreeSet;

/// After so many calls of `update`, the steps that are not yet omitted stay.
const MAX_UPDATES: usize = 60_000;

/// So many results of one `update` are tried.
const MAX_OUTCOMES: usize = 64;

/// What the short run has to keep.
pub(super) enum Goal<'a> {
    /// This claim is false at the end, where these fields have their real values.
    Claim(usize, &'a BTreeSet<(Pid, &'static str)>),
    /// The clients see the same history.
    History(Box<Object>),
}

/// The part of its real inputs that a printed step gets.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Inputs {
    pub(super) senders: Set<Pid>,
    pub(super) request: bool,
    pub(super) coin: bool,
}

/// What is removed from a step.
#[derive(Clone, Copy)]
pub(super) enum Omission {
    Step,
    Message(Pid),
    Request,
    Coin,
}

/// A step of the short run.
#[derive(Clone)]
pub(super) struct Taken {
    /// `None` if it is omitted.
    pub(super) inputs: Option<Inputs>,
    pub(super) printed: Vec<&'static str>,
    /// The state that the process would really have after the step without its causes, once the run
    /// is shortened.
    pub(super) uncaused: Option<Datum>,
}

/// The losses that are printed for the index of a round and a receiver.
pub(super) type Lost<'a> = &'a dyn Fn(usize, Pid) -> &'a [Message];

/// The local states of the frozen world, and those of the quiet one.
type Worlds = [Vec<Datum>; 2];

pub(super) struct ShortRun<'a> {
    executor: Executor<'a>,
    /// By the index of the round, and by process.
    steps: Vec<Vec<Taken>>,
    /// Before each round, and after the last.
    worlds: Vec<Worlds>,
}

struct Executor<'a> {
    run: &'a Counterexample,
    scenes: &'a [Scene<'a>],
    /// The same algorithm in the evaluator, which reports the results of `choose_from`.
    text: &'a Interpreted,
    /// The written fields that are no outboxes.
    fields: &'a [&'static str],
    goal: Goal<'a>,
    lost: Lost<'a>,
    /// The real ones, by round and process.
    mailboxes: Vec<Vec<Mailbox<Datum>>>,
    updates: Cell<usize>,
}

impl<'a> ShortRun<'a> {
    /// The whole `run`, which has to replay.
    pub(super) fn new(
        (run, scenes): (&'a Counterexample, &'a [Scene<'a>]),
        text: &'a Interpreted,
        fields: &'a [&'static str],
        goal: Goal<'a>,
        lost: Lost<'a>,
    ) -> Result<ShortRun<'a>, Stuck> {
        let mut mailboxes = vec![];
        for scene in scenes {
            let outboxes = scene.plain.outboxes(scene.acts, &scene.active)?;
            let deliver = |(p, act)| heardof_core::round::deliver(p, act, &outboxes);
            mailboxes.push(Vec::from_iter(Pid::all(run.n).zip(scene.acts).map(deliver)));
        }
        let executor =
            Executor { run, scenes, text, fields, goal, lost, mailboxes, updates: 0.into() };

        let whole = |k: usize, p: Pid| Taken {
            inputs: executor.real_inputs(k, p),
            printed: executor.changed_fields(k, p).collect(),
            uncaused: None,
        };
        let steps = (0..scenes.len()).map(|k| Pid::all(run.n).map(|p| whole(k, p)).collect());
        let worlds = run.path.states.iter().map(|system| [system.now.clone(), system.now.clone()]);
        Ok(ShortRun { steps: steps.collect(), worlds: worlds.collect(), executor })
    }

    /// Omits all that the goal does not need, and that `may_omit` allows in a round and a process.
    pub(super) fn shortened(
        mut self,
        may_omit: &dyn Fn(usize, Pid, Omission) -> bool,
    ) -> Vec<Vec<Taken>> {
        let n = self.executor.run.n;
        let mut omissions = vec![Omission::Step];
        omissions.extend((0..n).rev().map(|q| Omission::Message(Pid::new(q))));
        omissions.extend([Omission::Request, Omission::Coin]);

        // Later steps come first, because each one that goes frees its causes. An omission may also
        // allow one that has failed before.
        let mut has_improved = true;
        while std::mem::take(&mut has_improved) {
            for (k, p) in (0..self.steps.len() * n).rev().map(|it| (it / n, Pid::new(it % n))) {
                for omission in omissions.iter().copied().filter(|it| may_omit(k, p, *it)) {
                    has_improved |= self.attempt(k, p, omission).is_some();
                }
            }
        }

        for (k, steps) in self.steps.iter_mut().enumerate() {
            for (p, step) in Pid::all(n).zip(steps).filter(|(_, step)| step.inputs.is_some()) {
                step.uncaused =
                    self.executor.result(k, p, None, self.executor.run.states_before(k));
            }
        }
        self.steps
    }

    /// Keeps the omission if the run still meets the goal.
    fn attempt(&mut self, first: usize, p: Pid, omission: Omission) -> Option<()> {
        let old = self.steps[first][p.index()].inputs.as_ref()?;
        let new = old.without(omission);
        if new.as_ref() == Some(old) || self.executor.updates.get() > MAX_UPDATES {
            return None;
        }

        let mut steps = vec![];
        let mut worlds = vec![self.worlds[first].clone()];
        for k in first..self.steps.len() {
            let mut round = self.steps[k].clone();
            if k == first {
                round[p.index()].inputs.clone_from(&new);
            }

            let after = self.execute(k, &mut round, &worlds[k - first])?;
            let is_last = k + 1 == self.steps.len();
            if is_last && !self.executor.is_violated(&worlds[k - first], &after) {
                return None;
            }

            // From equal states on, the rest has been executed before.
            let has_converged = after == self.worlds[k + 1];
            steps.push(round);
            worlds.push(after);
            if has_converged {
                break;
            }
        }

        self.steps.splice(first..first + steps.len(), steps);
        self.worlds.splice(first..first + worlds.len(), worlds);
        Some(())
    }

    /// The worlds after the round with index `k`. `None` if one of them contradicts a printed step.
    fn execute(&self, k: usize, steps: &mut [Taken], before: &Worlds) -> Option<Worlds> {
        let executor = &self.executor;
        before.iter().all(|states| executor.delivers(k, steps, states)).then_some(())?;

        let mut after = self.worlds[k + 1].clone();
        for (p, step) in Pid::all(steps.len()).zip(steps) {
            let i = p.index();
            let is_known = step.inputs == self.steps[k][i].inputs
                && before.iter().zip(&self.worlds[k]).all(|(new, old)| new[i] == old[i]);
            if is_known || executor.run.start().byzantine.contains(&p) {
                continue;
            }

            let [frozen, quiet] = before;
            let first = executor.result(k, p, step.inputs.as_ref(), frozen)?;
            let second = match frozen[i] == quiet[i] {
                true => first.clone(),
                false => executor.result(k, p, step.inputs.as_ref(), quiet)?,
            };

            let real = &executor.scenes[k].after[i];
            let is_real =
                |it: &&str| [&first, &second].iter().all(|s| s.field(it) == real.field(it));
            let changed = executor.changed_fields(k, p).filter(|_| step.inputs.is_some());
            step.printed = changed.filter(is_real).collect();

            let others = executor.fields.iter().copied().filter(|it| !step.printed.contains(it));
            after[0][i] = with_fields_of(&first, others, &frozen[i]);
            after[1][i] = second;

            let mut moves = before.iter().zip(&after);
            moves.all(|(old, new)| executor.has_real_calls(k, p, &old[i], &new[i])).then_some(())?;
        }
        Some(after)
    }
}

impl Inputs {
    /// `None` for the whole step.
    fn without(&self, omission: Omission) -> Option<Inputs> {
        let mut rest = self.clone();
        match omission {
            Omission::Step => return None,
            Omission::Message(from) => rest.senders.remove(&from),
            Omission::Request => rest.request = false,
            Omission::Coin => rest.coin = false,
        }
        Some(rest)
    }
}

impl Executor<'_> {
    fn real_inputs(&self, k: usize, p: Pid) -> Option<Inputs> {
        let scene = &self.scenes[k];
        scene.active.contains(&p).then(|| Inputs {
            senders: self.mailboxes[k][p.index()].senders(),
            request: scene.choices(p).request.is_some(),
            coin: scene.acts[p.index()].coin,
        })
    }

    fn changed_fields(&self, k: usize, p: Pid) -> impl Iterator<Item = &'static str> {
        let [old, new] = [k, k + 1].map(|j| &self.run.states_before(j)[p.index()]);
        self.fields.iter().copied().filter(move |field| old.field(field) != new.field(field))
    }

    fn act(&self, k: usize, p: Pid, inputs: Option<&Inputs>) -> Act {
        let mut act = self.scenes[k].changed(p, |choices| {
            choices.request.take_if(|_| !inputs.is_some_and(|it| it.request));
            choices.restarts &= inputs.is_some();
        });
        act.coin = inputs.is_some_and(|it| it.coin);
        act.heard = inputs.map_or_else(Set::new, |it| it.senders.clone());
        act
    }

    /// Whether processes in these `states` send what the printed steps receive or lose.
    fn delivers(&self, k: usize, steps: &[Taken], states: &[Datum]) -> bool {
        let scene = &self.scenes[k];
        let round = scene.on(states);
        let act = |p: Pid| self.act(k, p, steps[p.index()].inputs.as_ref());
        let sends = |from: Pid, to: Pid, message: Option<&Datum>| {
            let (state, act) = (&states[from.index()], act(from));
            let real = &scene.acts[from.index()];
            let is_real = (&act.request, act.coin) == (&real.request, real.coin)
                && *state == scene.plain.before[from.index()];
            is_real
                || round.machine.halted(state) == Ok(false)
                    && round.send(from, &act).is_ok_and(|it| it.message_to(to) == message)
        };

        Pid::all(steps.len()).zip(steps).all(|(to, step)| {
            let forged = &scene.acts[to.index()].forged;
            let mut senders = step.inputs.iter().flat_map(|inputs| inputs.senders.iter());
            // A forged message may carry signatures that omitted steps have made.
            let is_signed =
                || check_forgeries(round, &self.run.start().byzantine, to, &act(to)).is_ok();
            let mailbox = &self.mailboxes[k][to.index()];
            let mut lost = (self.lost)(k, to).iter().filter(|it| !it.is_forged);
            senders.all(|from| forged.get(from).is_some() || sends(*from, to, mailbox.get(*from)))
                && lost.all(|it| sends(it.from, to, Some(&it.value)))
                && (forged.is_empty() || is_signed())
        })
    }

    /// The next state of `p`. `None` if it cannot take a printed step.
    fn result(&self, k: usize, p: Pid, inputs: Option<&Inputs>, states: &[Datum]) -> Option<Datum> {
        let scene = &self.scenes[k];
        let (round, state) = (scene.on(states), &states[p.index()]);
        if round.machine.halted(state) != Ok(false) {
            return inputs.is_none().then(|| state.clone());
        }

        let act = self.act(k, p, inputs);
        let real = self.mailboxes[k][p.index()].iter().filter(|(q, _)| act.heard.contains(q));
        let mailbox = Mailbox::from_iter(real.map(|(q, message)| (q, message.clone())));

        let first = round.update(p, &act, &mailbox);
        let count = if first.tape.script().is_empty() { 0 } else { MAX_OUTCOMES };
        let others = round.outcomes(p, act.clone(), mailbox.clone()).take(count);
        let scripted = |it: Outcome| Some((it.state.ok()?, it.tape.script()));
        let mut results = Vec::from_iter([first].into_iter().chain(others).filter_map(scripted));
        self.updates.update(|updates| updates + results.len().max(1));

        if inputs.is_none() {
            // A process that cannot take the step without its messages stays as it is.
            results.sort_by_cached_key(|(it, _)| (self.traffic(k, p, it), distance(it, state)));
            return Some(results.into_iter().next().map_or_else(|| state.clone(), |(it, _)| it));
        }

        // The report prints the real choices, so the step must not make others.
        let is_faithful = |script: &[usize]| {
            let mut act = act.clone();
            act.ties = script.to_vec();
            let own = chosen_values(self.text, round, p, &act, &mailbox);
            let whole = &self.mailboxes[k][p.index()];
            let real = chosen_values(self.text, scene.plain, p, &scene.acts[p.index()], whole);
            own.iter().all(|value| real.contains(value))
        };
        results.sort_by_cached_key(|(it, _)| distance(it, &scene.after[p.index()]));
        let found = results.into_iter().find(|(_, it)| it.is_empty() || is_faithful(it));
        found.map(|(state, _)| state)
    }

    /// How many messages `p` sends in `state` in the round after that with index `k`.
    fn traffic(&self, k: usize, p: Pid, state: &Datum) -> usize {
        let states = vec![state.clone(); self.run.n];
        let sent =
            self.scenes.get(k + 1).and_then(|it| it.on(&states).send(p, &Act::default()).ok());
        sent.map_or(0, |it| Pid::all(self.run.n).filter_map(|q| it.message_to(q)).count())
    }

    fn has_real_calls(&self, k: usize, p: Pid, old: &Datum, new: &Datum) -> bool {
        let Goal::History(object) = &self.goal else { return true };
        let change = |old, new| Calls::of(object, old, new).map(Calls::into_change);
        let [real_old, real_new] = [k, k + 1].map(|j| &self.run.states_before(j)[p.index()]);
        change(old, new) == change(real_old, real_new)
    }

    /// `before` and `after` are the worlds around the last round.
    fn is_violated(&self, before: &Worlds, after: &Worlds) -> bool {
        let (Goal::Claim(spec, reads), [.., old, new]) = (&self.goal, &self.run.path.states[..])
        else {
            return true;
        };
        let machine = self.scenes[0].plain.machine;
        let is_of_step = machine.algorithm().specs[*spec].speaks == Speaks::Step;

        let system = |real: &SystemData, states: &[Datum]| {
            let is_real = |(p, field): &(Pid, &str)| {
                states[p.index()].field(field) == real.now[p.index()].field(field)
            };
            reads.iter().all(is_real).then(|| SystemData { now: states.to_vec(), ..real.clone() })
        };
        let holds = |(before, after): (&Vec<Datum>, &Vec<Datum>)| {
            let new = system(new, after)?;
            match is_of_step {
                true => machine.holds(*spec, Subject::Step(&system(old, before)?, &new)).ok(),
                false => machine.holds(*spec, Subject::State(&new)).ok(),
            }
        };
        before.iter().zip(after).all(|world| holds(world) == Some(false))
    }
}

/// The results of `choose_from` in a step. They are missing in an algorithm with native functions.
pub(super) fn chosen_values(
    text: &Interpreted,
    Round { coordinator, parameters, number, before, .. }: Round<'_>,
    p: Pid,
    act: &Act,
    mailbox: &Mailbox<Datum>,
) -> Vec<Datum> {
    let round = Round::led_by(coordinator, text, parameters, number, before);
    let outcome = round.update_recording(p, act, mailbox);
    if outcome.state.is_ok() { outcome.tape.chosen_values() } else { vec![] }
}

/// The number of fields in which two states differ.
fn distance(a: &Datum, b: &Datum) -> usize {
    match (a, b) {
        (Datum::Struct(.., a), Datum::Struct(.., b)) => {
            a.iter().zip(b.iter()).filter(|(a, b)| a != b).count()
        }
        _ => usize::from(a != b),
    }
}
