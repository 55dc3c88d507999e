//! Why a process reaches its state in a round of a run. The machine answers: its `update` is run
//! again with messages removed or added.
//!
//! Example: a process receives 1 from p1, p2 and p3, and decides. It does not decide without one of
//! them, so all three are causes. It would adopt 0 with the message of p0, so that one is reported
//! as lost.

use super::{Counterexample, Round, Scene};
use heardof_core::machine::Machine;
use heardof_core::round::{Act, Outcome};
use heardof_core::{Datum, Phase, Pid};

/// The causes of all steps of a round.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoundCauses {
    /// The coordinator of the phase.
    pub coordinator: Pid,
    /// For each process; empty for one that is Byzantine or has halted.
    pub processes: Vec<Causes>,
}

/// What decides the next state of one process.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Causes {
    /// If the state changes: received messages that lead to the same state without the others. Each
    /// is needed among these or in the whole mailbox, or offers another choice. If the state stays:
    /// the forged messages that keep it so.
    pub messages: Vec<Message>,
    /// Messages that were sent to the process and not received, if the state would be another with
    /// one or all of them.
    pub lost: Vec<Message>,
    /// The coin, if the other side leads to another state.
    pub coin: Option<bool>,
    /// The request, if the state would be another without it.
    pub request: Option<Datum>,
    /// Whether the process restarts after its `update`.
    pub restarts: bool,
    /// Whether the process could also reach another state by breaking a tie or making a choice
    /// differently.
    pub has_choice: bool,
    /// For each call of `choose_from` on several elements: the position of the result in the set,
    /// from 0, and the size of the set.
    pub chosen: Vec<(usize, usize)>,
    /// Whether the process halts in its next state.
    pub halts: bool,
}

/// A message to a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message {
    /// The sender.
    pub from: Pid,
    /// The message.
    pub value: Datum,
    /// Whether it was altered, or its sender is Byzantine.
    pub is_forged: bool,
    /// If it arrives late: the last phase in which it was sent. In a run that does not begin in an
    /// initial state, it may be the phase before the run.
    pub sent_in: Option<Phase>,
}

impl Counterexample {
    /// The causes of each round.
    ///
    /// # Errors
    /// If the run does not [replay](Counterexample::replay) on `machine`.
    pub fn causes(&self, machine: &dyn Machine) -> Result<Vec<RoundCauses>, String> {
        if let Some(explored) =
            crate::coordinators::explored_machine(machine).map_err(|e| e.to_string())?
        {
            return self.causes(&explored);
        }
        self.replay(machine)?;
        let of_round = |k: usize| {
            let scene = Scene::new(machine, self, k)?;
            let of_process = |p: Pid| {
                let after = &scene.round.after[p.index()];
                match scene.active.contains(&p) {
                    true => scene.causes(p, &|state| state == after, Alternatives::Kept),
                    false => Ok(Causes::default()),
                }
            };
            Ok(RoundCauses {
                coordinator: scene.plain.coordinator,
                processes: Pid::all(self.n).map(of_process).collect::<Result<_, String>>()?,
            })
        };
        (0..self.rounds.len()).map(of_round).collect()
    }

    /// What makes the active process `p` reach a state that `is_wanted` in the round with index `k`,
    /// as its real state is. The run has to replay on this very `machine`.
    pub fn causes_of(
        &self,
        machine: &dyn Machine,
        (k, p): (usize, Pid),
        is_wanted: &dyn Fn(&Datum) -> bool,
    ) -> Result<Causes, String> {
        Scene::new(machine, self, k)?.causes(p, is_wanted, Alternatives::OfTies)
    }
}

/// Which messages count as causes only because the process could have chosen them.
#[derive(Clone, Copy, PartialEq)]
enum Alternatives {
    Kept,
    /// Not those of `choose_from`, whose result a report can name.
    OfTies,
}

type Messages = [(Pid, Datum)];

impl Scene<'_> {
    fn causes(
        &self,
        p: Pid,
        is_wanted: &dyn Fn(&Datum) -> bool,
        alternatives: Alternatives,
    ) -> Result<Causes, String> {
        let (act, i) = (&self.acts[p.index()], p.index());
        let mailbox = self.plain.mailbox(p, &self.acts).map_err(|why| why.to_string())?;
        let heard = Vec::from_iter(mailbox.iter().map(|(q, message)| (q, message.clone())));

        let after = &self.round.after[i];
        let is_shown = |outcome: &Outcome| outcome.state.as_ref().is_ok_and(is_wanted);
        let outcomes = |messages: &Messages, act: &Act| {
            self.plain.outcomes(p, act.clone(), messages.iter().cloned().collect())
        };
        let reaches =
            |messages: &Messages, act: &Act| outcomes(messages, act).any(|it| is_shown(&it));
        let suffices = |messages: &Messages| reaches(messages, act);
        let without = |messages: &Messages, q: Pid| {
            messages.iter().filter(|(from, _)| *from != q).cloned().collect::<Vec<_>>()
        };
        let allows_another = |messages: &Messages| outcomes(messages, act).any(|it| !is_shown(&it));
        let has_choice = allows_another(&heard);
        let shown = outcomes(&heard, act).find(is_shown);
        let chosen = shown.map_or(vec![], |it| it.tape.chosen_elements());
        let keeps_choice = has_choice && (alternatives == Alternatives::Kept || chosen.is_empty());
        let is_forged = |q: Pid| self.round.forged[i].get(&q).is_some();
        let is_late = |q: Pid| self.choices(q).late.contains_key(&p);

        let mut needed = vec![];
        for (q, _) in &heard {
            let mut others = without(&heard, *q);
            let mut is_needed = !suffices(&others);
            if (is_forged(*q) || is_late(*q)) && self.active.contains(q) {
                // An altered or late message also matters by displacing the one that was sent.
                others.extend(self.current(*q, p)?.map(|original| (*q, original)));
                is_needed |= !suffices(&others);
            }
            needed.extend(is_needed.then_some(*q));
        }
        let mut kept = heard.clone();
        if is_wanted(&self.plain.before[i]) {
            kept.retain(|(q, _)| (is_forged(*q) || is_late(*q)) && needed.contains(q));
        } else {
            // The messages among which the process chose are kept.
            let explains = |fewer: &Vec<(Pid, Datum)>| {
                suffices(fewer) && (!keeps_choice || allows_another(fewer))
            };
            // `update` need not be monotonic, so each removal may allow one that failed before.
            while let Some(fewer) = kept
                .iter()
                .rev()
                .filter(|(q, _)| !needed.contains(q))
                .map(|(q, _)| without(&kept, *q))
                .find(explains)
            {
                kept = fewer;
            }
        }

        let mut missing = vec![];
        for q in self.active.iter().copied().filter(|q| !self.round.heard[i].contains(q)) {
            missing.extend(self.sent(q, p, &self.acts[q.index()])?.map(|message| (q, message)));
        }
        let matters = |more: &Messages| !suffices(&[&heard, more].concat());
        let mut lost: Vec<_> = missing
            .iter()
            .filter(|message| matters(std::slice::from_ref(message)))
            .cloned()
            .collect();
        if lost.is_empty() && matters(&missing) {
            lost = missing;
        }

        let message = |(from, value): (Pid, Datum)| {
            let sent_in = is_late(from).then(|| self.phase_of((from, p), &value));
            Message { from, value, is_forged: is_forged(from), sent_in }
        };
        let choices = self.choices(p);
        let unasked = self.changed(p, |choices| choices.request = None);
        let mut flipped = act.clone();
        flipped.coin ^= true;
        Ok(Causes {
            messages: kept.into_iter().map(message).collect(),
            lost: lost.into_iter().map(message).collect(),
            coin: self.round.coins[i].filter(|_| !reaches(&heard, &flipped)),
            request: choices.request.filter(|_| !reaches(&heard, &unasked)),
            restarts: choices.restarts,
            has_choice,
            chosen,
            halts: self.plain.machine.halted(after) == Ok(true),
        })
    }

    /// The last earlier phase in whose round at this position `from` has sent `message` to `to`.
    fn phase_of(&self, (from, to): (Pid, Pid), message: &Datum) -> Phase {
        let machine = self.plain.machine;
        let length = machine.algorithm().rounds.len();
        let has_sent = |(k, round): &(usize, &Round)| {
            let sent = || Scene::new(machine, self.run, *k).ok()?.current(from, to).ok()?;
            round.number < self.round.number
                && round.number % length == self.plain.place
                && sent().as_ref() == Some(message)
        };

        let found = self.run.rounds.iter().enumerate().rfind(has_sent);
        let before = self.run.rounds[0].number.saturating_sub(length);
        Phase::new(found.map_or(before, |(_, round)| round.number) / length)
    }
}
