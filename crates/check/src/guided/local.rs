//! The steps of single processes, as the plain round computes them, in a cache of bounded size.
//!
//! States here have empty histories of late messages, so that many runs share them, unless the
//! specification reads these. Keys are digests: a collision can only mislead the search, because a finding is executed again without the cache.
//!
//! Example: a follower that hears nothing costs one look-up in each round after the first.

use super::digest::{Digest, relation};
use super::turn::{Message, Turn};
use crate::footprint::{Dependence, Fields, RoundDependence};
use crate::hash::FastMap;
use crate::step::Setting;
use crate::work::{self, Meter, with_excess};
use heardof_core::history::{Calls, Object};
use heardof_core::ir::adversary::{Choices, Extension, about_histories, is_hidden};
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

/// The work for a scalar or container of a call that is not cached: of its arguments, and a new one.
const WORK_PER_READ_NODE: u64 = 150;
const WORK_PER_NODE: u64 = 600;

/// The work for such a call, and for each receiver of its messages.
const WORK_PER_CALL: u64 = 5 * work::CALL / 2;
const WORK_PER_RECEIVER: u64 = 400;

/// The state of a process.
pub(super) struct Local {
    pub(super) state: Datum,
    pub(super) digest: Digest,
    /// The digest and the size of each field.
    parts: Vec<(Digest, u64)>,
    /// Its scalars and containers.
    size: u64,
    pub(super) has_halted: Result<bool, Stuck>,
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
    /// The rounds of the phase whose `ready` may panic, as a mask.
    ready_may_panic: u64,
    /// The indices of the histories that are emptied, and the empty one.
    histories: (Vec<usize>, Datum),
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
        let selected = self.parts.iter().enumerate().filter(|(k, _)| fields.contains(*k));
        selected.fold(Digest::default(), |all, (_, (digest, _))| all.and(*digest))
    }

    /// The digest of the field with this index.
    pub(super) fn digest_of(&self, field: usize) -> Digest {
        self.parts[field].0
    }
}

impl<'a> Locals<'a> {
    pub(super) fn new(
        Setting { machine, facts, requests, .. }: Setting<'a>,
        meter: &'a Meter,
    ) -> Locals<'a> {
        let choices = requests.iter().map(|request| Choices::of(Some(request)));
        let requests = choices.filter(|it| !it.restarts).filter_map(|it| it.request).collect();

        let extension = Extension::of(machine.algorithm());
        let are_unread =
            machine.typed_program().is_ok_and(|typed| about_histories(&typed).is_empty());
        let names = extension.iter().filter(|_| are_unread).flat_map(Extension::histories);
        let index =
            |name: &String| machine.algorithm().fields.iter().position(|field| field.name == name);
        Locals {
            machine,
            meter,
            dependences: &facts.dependences,
            ready_may_panic: facts.ready_may_panic,
            histories: (names.filter_map(index).collect(), Datum::set([])),
            extension,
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

    /// What the `send` of some round reads of its context.
    pub(super) fn read_by_send(&self) -> Effects {
        let rounds = (1..self.machine.algorithm().rounds.len()).map(|k| self.dependence(k));
        rounds.fold(self.dependence(0).send.effects, |all, round| all | round.send.effects)
    }

    /// `state` without its histories. It shares most fields with the `old` one.
    pub(super) fn local(&mut self, mut state: Datum, old: Option<&Rc<Local>>) -> Rc<Local> {
        let (histories, empty) = &self.histories;
        if let Datum::Struct(_, _, values) = &mut state {
            for k in histories {
                if values[*k] != *empty {
                    Arc::make_mut(values)[*k] = empty.clone();
                }
            }
        }

        let mut new_nodes = 0;
        let part = |(k, value): (usize, &Datum)| match old {
            Some(old) if old.fields().get(k) == Some(value) => old.parts[k],
            _ => {
                let size = work::nodes(value);
                new_nodes += size;
                (Digest::of(value), size)
            }
        };
        let values = match &state {
            Datum::Struct(_, _, values) => values,
            other => std::slice::from_ref(other),
        };
        let parts = Vec::from_iter(values.iter().enumerate().map(part));
        if let Some(old) = old.filter(|_| new_nodes == 0) {
            return old.clone();
        }

        self.meter.spend(WORK_PER_CALL + WORK_PER_NODE * new_nodes);
        let digest = Digest::of(&parts);
        if let Some(known) = self.states.get(&digest) {
            return known.clone();
        }

        let size = parts.iter().map(|(_, size)| size).sum();
        let extension = self.extension.as_ref();
        let local = Rc::new(Local {
            has_halted: self.machine.halted(&state),
            is_limited: extension.is_some_and(|it| it.is_limited(&state)),
            delayed: extension.map_or(0, |it| it.delayed(&state)),
            state,
            digest,
            parts,
            size,
        });
        self.reserve(size);
        self.states.insert(digest, local.clone());
        local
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
        all[p.index()].has_halted.clone()?;
        let dependence = self.dependence(at.place).send;
        let key = context(at, (p, turn), dependence).and(all[p.index()].view(dependence.fields));
        if let Some(known) = self.sends.get(&key) {
            return Ok(known.clone());
        }

        let before = states(all);
        let act = self.act(turn, at.place, BTreeMap::new());
        let (outbox, excess) = with_excess(|| with_states(at, &before).send(p, &act));
        let outbox = outbox?;

        // Most senders have one message for all receivers.
        let mut last: Option<Message> = None;
        let mut size = 1;
        let message = |q| {
            let value = outbox.message_to(q)?;
            if last.as_ref().is_none_or(|last| last.value != *value) {
                size += last.insert(Message::new(value.clone())).size;
            }
            last.clone()
        };
        let sent = Sent::from_iter(Pid::all(all.len()).map(message));

        self.meter.spend(
            excess + WORK_PER_CALL + WORK_PER_RECEIVER * all.len() as u64 + WORK_PER_NODE * size,
        );
        self.reserve(size + all.len() as u64);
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
        let RoundDependence { update, both, .. } = self.dependence(at.place);
        let mut dependence = if self.may_panic_in_ready(at.place) { both } else { update };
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
        let size = all[p.index()].size + received.iter().map(|(_, it)| it.size).sum::<u64>();
        self.meter.spend(excess + WORK_PER_CALL + WORK_PER_READ_NODE * size);
        let (update, tape) = result?;
        let varies = !tape.script().is_empty()
            || number.is_some() && (!tape.unread().round || self.may_panic_in_ready(at.place));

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
        if self.may_panic_in_ready(at.place) {
            ready(round, (p, &act), mailbox)?;
        }
        let outcome = round.update(p, &act, mailbox);
        let state = outcome.state?;

        let calls = |object| Calls::in_round(object, round, (p, &act), mailbox, &state);
        let calls = self.object.as_ref().map(calls).transpose()?;
        let calls = calls.map(|calls| Rc::new((calls.clone(), Digest::of(&calls))));

        let next = self.local(state, Some(&all[p.index()]));
        let effect = self.effect(&all[p.index()], &next).and(at.place);
        Ok((Update { next, calls, effect }, outcome.tape))
    }

    fn effect(&self, old: &Local, new: &Local) -> Digest {
        let fields = self.machine.algorithm().fields.iter().enumerate();
        let is_changed = |k: usize| old.parts.get(k) != new.parts.get(k);
        let changed = fields.filter(|(k, field)| is_changed(*k) && !is_hidden(field.name));
        changed.fold(Digest::default(), |effect, (k, _)| {
            effect.and((k, relation(&old.fields()[k], &new.fields()[k])))
        })
    }

    fn may_panic_in_ready(&self, place: usize) -> bool {
        self.ready_may_panic >> place & 1 == 1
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

/// Calls the `ready` of `p`, to see whether it panics.
pub(super) fn ready(
    round: Round<'_>,
    (p, act): (Pid, &Act),
    mailbox: &Mailbox<Datum>,
) -> Result<(), Stuck> {
    let mailbox = mailbox.clone().with_ties(Tape::new(vec![]));
    let state = &round.before[p.index()];
    round.machine.ready(round.place, state, &mailbox, &round.moment(p, act)).map(drop)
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
