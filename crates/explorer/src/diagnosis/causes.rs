//! Why a process reaches its state in a round of a run. The machine answers: its `update` is run
//! again with messages removed or added.
//!
//! Example: a process receives 1 from p1, p2 and p3, and decides. It does not decide without one of
//! them, so all three are causes. It would adopt 0 with the message of p0, so that one is reported
//! as lost.

use super::scene::Scene;
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::visible;
use heardof_core::machine::Stuck;
use heardof_core::round::{Act, Outcome};
use heardof_core::typed::{Effects, Typed};
use heardof_core::{Datum, Phase, Pid};

/// What decides the next state of one process.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Causes {
    /// Received messages that lead to the same state without the others. Each is needed among these
    /// or in the whole mailbox, or is another side of a tie.
    pub messages: Vec<Message>,
    /// Messages that were sent to the process and not received, if the state would be another with
    /// one or all of them.
    pub lost: Vec<Message>,
    /// The coin, if the other side leads to another state.
    pub coin: Option<bool>,
    /// The request, if the state or the sent messages would be others without it.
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

type Messages = [(Pid, Datum)];

/// What makes the active process `p` reach its state in the last of these rounds.
pub(super) fn causes(scenes: &[Scene<'_>], p: Pid) -> Result<Causes, Stuck> {
    let scene = scenes.last().expect("a step has a round");
    let (act, after) = (&scene.acts[p.index()], &scene.after[p.index()]);
    let mailbox = scene.plain.mailbox(p, scene.acts)?;
    let heard = Vec::from_iter(mailbox.iter().map(|(q, message)| (q, message.clone())));
    let trial = Trial { scene, p, wanted: visible(after) };

    let has_choice = trial.allows_another(&heard);
    let real = scene.plain.update(p, act, &mailbox);
    let chosen = real.tape.chosen_elements();
    // A report names the result of `choose_from`, but shows a tie by its messages.
    let kept = trial.sufficient(&heard, has_choice && chosen.is_empty())?;

    let is_needed = |other: &Act| -> Result<bool, Stuck> {
        let mut sends_the_same = true;
        for q in Pid::all(scene.acts.len()) {
            sends_the_same &= scene.sent(p, q, other).ok() == Some(scene.sent(p, q, act)?);
        }
        Ok(!sends_the_same || !trial.reaches(&heard, other) || !trial.reaches(&kept, other))
    };
    let choices = scene.choices(p);
    let unasked = scene.changed(p, |choices| choices.request = None);
    let mut flipped = act.clone();
    flipped.coin ^= true;
    let is_asked = choices.request.is_some() && is_needed(&unasked)?;

    let told = |all: &Messages| all.iter().map(|(q, it)| message(scenes, (*q, p), it)).collect();
    Ok(Causes {
        messages: told(&kept),
        lost: told(&trial.lost(&heard)?),
        coin: is_needed(&flipped)?.then_some(act.coin),
        request: choices.request.filter(|_| is_asked),
        restarts: choices.restarts,
        has_choice,
        chosen: if has_choice { chosen } else { vec![] },
        halts: scene.plain.machine.halted(after) == Ok(true),
    })
}

/// Whether a coin can matter although no process reads it.
pub(crate) fn predicates_read_coins(typed: &Typed) -> bool {
    typed.specs.iter().any(|spec| {
        matches!(spec.kind, SpecKind::Safety | SpecKind::Liveness { .. } | SpecKind::Fair { .. })
            && spec.function.effects().contains(Effects::COIN)
    })
}

/// Describes a message of the last of these rounds.
pub(super) fn message(scenes: &[Scene<'_>], (from, to): (Pid, Pid), value: &Datum) -> Message {
    let (scene, earlier) = scenes.split_last().expect("a message has a round");
    let length = scene.plain.machine.algorithm().rounds.len();
    let has_sent = |other: &&Scene<'_>| {
        other.plain.place == scene.plain.place
            && other.current(from, to).is_ok_and(|sent| sent.as_ref() == Some(value))
    };
    let sent_in = || {
        let before = scenes[0].plain.number.saturating_sub(length);
        Phase::new(earlier.iter().rfind(has_sent).map_or(before, |it| it.plain.number) / length)
    };

    Message {
        from,
        value: value.clone(),
        is_forged: scene.acts[to.index()].forged.get(&from).is_some(),
        sent_in: scene.choices(from).late.contains_key(&to).then(sent_in),
    }
}

/// Runs one `update` on other messages.
struct Trial<'a> {
    scene: &'a Scene<'a>,
    p: Pid,
    /// The written fields of the real result.
    wanted: Datum,
}

impl Trial<'_> {
    fn act(&self) -> &Act {
        &self.scene.acts[self.p.index()]
    }

    /// For each way to resolve ties and choices, whether it gives the real result.
    fn results(&self, messages: &Messages, act: &Act) -> impl Iterator<Item = bool> {
        let all =
            self.scene.plain.outcomes(self.p, act.clone(), messages.iter().cloned().collect());
        all.map(|it: Outcome| it.state.is_ok_and(|state| visible(&state) == self.wanted))
    }

    fn reaches(&self, messages: &Messages, act: &Act) -> bool {
        self.results(messages, act).any(|is_real| is_real)
    }

    fn suffices(&self, messages: &Messages) -> bool {
        self.reaches(messages, self.act())
    }

    fn allows_another(&self, messages: &Messages) -> bool {
        self.results(messages, self.act()).any(|is_real| !is_real)
    }

    /// The messages of [`Causes::messages`].
    fn sufficient(&self, heard: &Messages, has_tie: bool) -> Result<Vec<(Pid, Datum)>, Stuck> {
        let Trial { scene, p, .. } = *self;
        let is_fault =
            |q: Pid| self.act().forged.get(&q).is_some() || scene.choices(q).late.contains_key(&p);
        let without = |messages: &Messages, q: Pid| {
            Vec::from_iter(messages.iter().filter(|(from, _)| *from != q).cloned())
        };

        let mut needed = vec![];
        for (q, _) in heard {
            let mut others = without(heard, *q);
            let mut is_needed = !self.suffices(&others);
            if is_fault(*q) && scene.active.contains(q) {
                // An altered or late message also matters by displacing the one that was sent.
                others.extend(scene.current(*q, p)?.map(|original| (*q, original)));
                is_needed |= !self.suffices(&others);
            }
            needed.extend(is_needed.then_some(*q));
        }

        // A state that stays without any message needs only the faults that keep it so.
        let faults = heard.iter().filter(|(q, _)| is_fault(*q) && needed.contains(q));
        let faults = Vec::from_iter(faults.cloned());
        if visible(&scene.plain.before[p.index()]) == self.wanted && self.suffices(&faults) {
            return Ok(faults);
        }

        // `update` need not be monotonic, so each removal may allow one that failed before.
        let explains = |fewer: &Vec<(Pid, Datum)>| {
            self.suffices(fewer) && (!has_tie || self.allows_another(fewer))
        };
        let mut kept = heard.to_vec();
        while let Some(fewer) = kept
            .iter()
            .rev()
            .filter(|(q, _)| !needed.contains(q))
            .map(|(q, _)| without(&kept, *q))
            .find(explains)
        {
            kept = fewer;
        }
        Ok(kept)
    }

    /// The messages of [`Causes::lost`].
    fn lost(&self, heard: &Messages) -> Result<Vec<(Pid, Datum)>, Stuck> {
        let scene = self.scene;
        let mut missing = vec![];
        for q in scene.active.iter().copied().filter(|q| !self.act().heard.contains(q)) {
            missing.extend(scene.sent(q, self.p, &scene.acts[q.index()])?.map(|it| (q, it)));
        }

        let matters = |more: &Messages| !self.suffices(&[heard, more].concat());
        let single = missing.iter().filter(|it| matters(std::slice::from_ref(it)));
        let single = Vec::from_iter(single.cloned());
        Ok(if single.is_empty() && matters(&missing) { missing } else { single })
    }
}
