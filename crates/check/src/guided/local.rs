//! The steps of single processes, as the plain round computes them, in a cache of bounded size.
//!
//! States here have empty histories of late messages, so that many runs share them. Keys are digests:
//! a collision can only mislead the search, because a finding is executed again without the cache.
//!
//! Example: a follower that hears nothing costs one look-up in each round after the first.

use super::digest::{Digest, relation};
use super::turn::{Message, Turn};
use crate::footprint::{Dependence, Fields, RoundDependence};
use crate::hash::FastMap;
use crate::work::{self, Meter, with_excess};
use heardof_core::history::{Calls, Object};
use heardof_core::ir::adversary::{Choices, Extension, is_hidden};
use heardof_core::machine::{Machine, Stuck};
use heardof_core::mailbox::Tape;
use heardof_core::round::{Act, Round};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Mailbox, Pid, Set};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The caches are emptied when their values have so many scalars and containers.
const MAX_NODES: u64 = 1 << 19;

/// The work for a scalar or container of a result that is not cached.
const WORK_PER_NODE: u64 = 700;

/// The work for a call that is not cached. Its values are new to the evaluator's own caches too.
const WORK_PER_CALL: u64 = 4 * work::CALL;

/// The state of a process.
pub(super) struct Local {
    pub(super) state: Datum,
    pub(super) digest: Digest,
    /// Those of its fields.
    digests: Vec<Digest>,
    /// Its scalars and containers.
    size: u64,
    pub(super) has_halted: bool,
    /// It has just restarted, so the limits apply.
    pub(super) is_limited: bool,
    /// The late messages that it has received, if their number is bounded.
    pub(super) delayed: u64,
}

/// By receiver.
pub(super) type Sent = Rc<[Option<Message>]>;

/// The result of `update`, and of the restart after it.
#[derive(Clone)]
pub(super) struct Update {
    pub(super) next: Rc<Local>,
    /// The operations of a `Linearizable` process.
    pub(super) calls: Option<Rc<(Calls, Digest)>>,
    /// Equal for steps that change the same fields in the same way.
    pub(super) effect: Digest,
}

pub(super) struct Locals<'a> {
    machine: &'a dyn Machine,
    meter: &'a Meter,
    dependences: &'a [RoundDependence],
    pub(super) extension: Option<Extension>,
    pub(super) object: Option<Object>,
    /// Those of the application.
    pub(super) requests: Vec<Datum>,
    states: FastMap<Digest, Rc<Local>>,
    sends: FastMap<Digest, Sent>,
    /// `None` if the step has ties or choices, or reads the number of the round. Its results then have
    /// the seed and that number in their key.
    updates: FastMap<Digest, Option<Update>>,
    nodes: u64,
}

impl Local {
    pub(super) fn fields(&self) -> &[Datum] {
        if let Datum::Struct(_, _, values) = &self.state { values } else { &[] }
    }

    /// The digest of these fields.
    pub(super) fn view(&self, fields: Fields) -> Digest {
        let selected = self.digests.iter().enumerate().filter(|(k, _)| fields.contains(*k));
        selected.fold(Digest::default(), |all, (_, digest)| all.and(*digest))
    }
}

impl<'a> Locals<'a> {
    pub(super) fn new(
        (machine, meter): (&'a dyn Machine, &'a Meter),
        dependences: &'a [RoundDependence],
        requests: Vec<Datum>,
    ) -> Locals<'a> {
        Locals {
            machine,
            meter,
            dependences,
            extension: Extension::of(machine.algorithm()),
            object: machine.typed_program().ok().and_then(|typed| Object::of(&typed).ok()?),
            requests,
            states: FastMap::default(),
            sends: FastMap::default(),
            updates: FastMap::default(),
            nodes: 0,
        }
    }

    /// Whether some process reads one of these parts of its context.
    pub(super) fn reads(&self, effects: Effects) -> bool {
        let mut rounds = (0..self.machine.algorithm().rounds.len()).map(|k| self.dependence(k));
        rounds.any(|round| (round.send.effects | round.update.effects).intersects(effects))
    }

    fn without_histories(&self, state: Datum) -> Datum {
        let histories = self.extension.iter().flat_map(Extension::histories);
        histories.fold(state, |state, history| {
            state.with_field(history, Datum::set([])).expect("the state has its histories")
        })
    }

    /// `state` without its histories.
    pub(super) fn local(&mut self, state: Datum) -> Result<Rc<Local>, Stuck> {
        let state = self.without_histories(state);
        let size = work::nodes(&state);
        self.meter.spend(WORK_PER_CALL + WORK_PER_NODE * size);
        let digests = match &state {
            Datum::Struct(_, _, values) => values.iter().map(Digest::of).collect(),
            other => vec![Digest::of(other)],
        };
        let digest = Digest::of(&digests);
        if let Some(known) = self.states.get(&digest) {
            return Ok(known.clone());
        }

        let extension = self.extension.as_ref();
        let local = Rc::new(Local {
            has_halted: self.machine.halted(&state)?,
            is_limited: extension.is_some_and(|it| it.is_limited(&state)),
            delayed: extension.map_or(0, |it| it.delayed(&state)),
            state,
            digest,
            digests,
            size,
        });
        self.reserve(size);
        self.states.insert(digest, local.clone());
        Ok(local)
    }

    /// The act in round `place` of the phase, without its heard-of set. The process sends the
    /// messages in `late` instead of its current ones.
    pub(super) fn act(&self, turn: &Turn, place: usize, late: BTreeMap<Pid, Datum>) -> Act {
        let mut choices = Choices::default();
        choices.request = turn.request.map(|k| self.requests[k].clone());
        choices.restarts = turn.restarts;
        choices.late = late;

        let request = match &self.extension {
            Some(extension) => {
                choices.delayed = extension.max_late().map_or(0, |_| turn.late.len() as u8);
                extension.request(place, &choices)
            }
            None => choices.request,
        };

        let mut act = Act::new(Set::new(), turn.coin, request);
        act.ties = turn.script();
        act
    }

    /// What `p` sends. `at` is the round without its states.
    pub(super) fn send(
        &mut self,
        at: Round<'_>,
        all: &[Rc<Local>],
        (p, turn): (Pid, &Turn),
    ) -> Result<Sent, Stuck> {
        let dependence = self.dependence(at.place).send;
        let key = context(at, (p, turn), dependence).and(all[p.index()].view(dependence.fields));
        if let Some(known) = self.sends.get(&key) {
            return Ok(known.clone());
        }

        let before = states(all);
        let act = self.act(turn, at.place, BTreeMap::new());
        let (outbox, excess) = with_excess(|| with_states(at, &before).send(p, &act));
        let outbox = outbox?;

        let messages = Vec::from_iter(Pid::all(all.len()).map(|q| outbox.message_to(q)));
        let size = messages.iter().map(|message| message.map_or(1, work::nodes)).sum();
        self.meter.spend(excess + WORK_PER_CALL * all.len() as u64 + WORK_PER_NODE * size);
        self.reserve(size);

        let message = |value: &Datum| Message { value: value.clone(), digest: Digest::of(value) };
        let sent = Sent::from_iter(messages.into_iter().map(|value| value.map(message)));
        self.sends.insert(key, sent.clone());
        Ok(sent)
    }

    /// The step of `p` with these messages, by sender.
    pub(super) fn update(
        &mut self,
        at: Round<'_>,
        all: &[Rc<Local>],
        (p, turn): (Pid, &Turn),
        received: &[(Pid, &Message)],
    ) -> Result<Update, Stuck> {
        let is_counted = self.extension.as_ref().is_some_and(|it| it.max_late().is_some());
        let delayed = if is_counted { turn.late.len() } else { 0 };

        // Most steps of a handler do not reach the code that reads the round.
        let mut dependence = self.dependence(at.place).update;
        let number = dependence.effects.contains(Effects::ROUND).then_some(at.number);
        dependence.effects = dependence.effects.without(Effects::ROUND);
        let own = context(at, (p, turn), dependence).and(all[p.index()].digest).and((
            turn.request,
            turn.restarts,
            delayed,
        ));
        let key = received.iter().fold(own, |key, (q, message)| key.and((q, message.digest)));

        let known = match self.updates.get(&key) {
            Some(None) => self.updates.get(&key.and((turn.ties, number))),
            other => other,
        };
        if let Some(Some(known)) = known {
            return Ok(known.clone());
        }

        let mailbox: Mailbox<Datum> =
            received.iter().map(|(q, message)| (*q, message.value.clone())).collect();
        let (result, excess) = with_excess(|| self.computed(at, all, (p, turn), &mailbox));
        let size = all[p.index()].size + mailbox.values().map(work::nodes).sum::<u64>();
        self.meter.spend(excess + WORK_PER_CALL + WORK_PER_NODE / 4 * size);
        let (update, tape) = result?;
        let varies = !tape.script().is_empty() || number.is_some() && !tape.unread().round;

        self.reserve(4);
        if varies {
            self.updates.insert(key, None);
        }
        let key = if varies { key.and((turn.ties, number)) } else { key };
        self.updates.insert(key, Some(update.clone()));
        Ok(update)
    }

    /// The step, and what it has chosen and read.
    fn computed(
        &mut self,
        at: Round<'_>,
        all: &[Rc<Local>],
        (p, turn): (Pid, &Turn),
        mailbox: &Mailbox<Datum>,
    ) -> Result<(Update, Arc<Tape>), Stuck> {
        let before = states(all);
        let round = with_states(at, &before);
        let act = self.act(turn, at.place, BTreeMap::new());
        let outcome = round.update(p, &act, mailbox);
        let state = outcome.state?;

        let calls = |object| Calls::in_round(object, round, (p, &act), mailbox, &state);
        let calls = self.object.as_ref().map(calls).transpose()?;
        let calls = calls.map(|calls| Rc::new((calls.clone(), Digest::of(&calls))));

        let state = self.without_histories(state);
        let old = &all[p.index()];
        let next = if state == old.state { old.clone() } else { self.local(state)? };
        let effect = self.effect(&all[p.index()], &next).and(at.place);
        Ok((Update { next, calls, effect }, outcome.tape))
    }

    fn effect(&self, old: &Local, new: &Local) -> Digest {
        let fields = self.machine.algorithm().fields.iter().enumerate();
        let is_changed = |k: usize| old.digests.get(k) != new.digests.get(k);
        let changed = fields.filter(|(k, field)| is_changed(*k) && !is_hidden(field.name));
        changed.fold(Digest::default(), |effect, (k, _)| {
            effect.and((k, relation(&old.fields()[k], &new.fields()[k])))
        })
    }

    fn dependence(&self, place: usize) -> RoundDependence {
        self.dependences.get(place).copied().unwrap_or(RoundDependence::EVERYTHING)
    }

    fn reserve(&mut self, nodes: u64) {
        self.nodes += nodes;
        if self.nodes > MAX_NODES {
            self.nodes = nodes;
            self.states.clear();
            self.sends.clear();
            self.updates.clear();
        }
    }
}

pub(super) fn states(all: &[Rc<Local>]) -> Vec<Datum> {
    all.iter().map(|local| local.state.clone()).collect()
}

fn with_states<'r>(at: Round<'r>, before: &'r [Datum]) -> Round<'r> {
    Round::led_by(at.coordinator, at.machine, at.parameters, at.number, before)
}

/// What a function with this dependence sees of its context.
fn context(at: Round<'_>, (p, turn): (Pid, &Turn), dependence: Dependence) -> Digest {
    let reads = |effects| dependence.effects.intersects(effects);
    Digest::of(&(
        p,
        if reads(Effects::ROUND | Effects::PHASE) { at.number } else { at.place },
        reads(Effects::COORDINATOR).then_some(at.coordinator),
        reads(Effects::COIN) && turn.coin,
        turn.request.filter(|_| reads(Effects::REQUEST)),
    ))
}
