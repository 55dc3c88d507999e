//! Takes one round of a sampled run, if the assumptions admit it, and judges the claims on it.
//!
//! Example: a move in which p0 restarts for the second time is excluded by a limit of one.

use super::claims::{Breach, Claims};
use super::digest::Digest;
use super::local::{Local, Locals, Sent, Update};
use super::point::{Edge, Point, Start};
use super::turn::{Message, Move, Turn};
use crate::error::is_panic;
use crate::footprint::{Fields, RoundDependence};
use crate::hash::{FastMap, members};
use crate::predicate::set_of;
use crate::walk::Random;
use crate::work::{self, Meter, with_excess};
use heardof_core::heard_of::HeardOfData;
use heardof_core::history::{Calls, History};
use heardof_core::ir::adversary::{Choices, about_histories, is_hidden};
use heardof_core::ir::{Field, Speaks, SpecKind};
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::{self, Round};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Pid, Sort};
use std::hash::Hasher;
use std::rc::Rc;

/// The work of a round whose steps are cached: for each process, and for each pair.
const WORK_PER_PROCESS: u64 = 1_000;
const WORK_PER_PAIR: u64 = 100;

/// The work for looking up what one process has sent another in one earlier round.
const WORK_PER_OLD_ROUND: u64 = 20;

/// So many old messages are tried at each receiver.
const OLD_MESSAGE_TRIES: usize = 6;

/// The cache of histories is emptied when they have so many possibilities.
const MAX_POSSIBILITIES: usize = 1 << 16;

pub(super) enum Step {
    /// The assumptions exclude the move, or the evaluator cannot take it.
    Excluded,
    To(Rc<Point>),
    Violates(Violated),
}

pub(super) struct Violated {
    pub(super) breach: Breach,
    pub(super) last: Rc<Point>,
    /// The move after `last` that panics.
    pub(super) failing: Option<Move>,
}

/// What the runs are judged by, as indices of `specs`.
#[derive(Default)]
pub(crate) struct Due {
    /// For each round of the phase: the claims of the state before it.
    pub(crate) before: Vec<Vec<usize>>,
    /// The same for its step.
    pub(crate) steps: Vec<Vec<usize>>,
    pub(crate) sometimes: Vec<usize>,
}

/// An algorithm without forged messages, at one size.
#[derive(Clone, Copy)]
pub(crate) struct Setup<'a> {
    pub(crate) machine: &'a dyn Machine,
    pub(crate) dependences: &'a [RoundDependence],
    pub(crate) n: usize,
    pub(crate) parameters: &'a Datum,
    /// Those of `machine`.
    pub(crate) requests: &'a [Datum],
    pub(crate) meter: &'a Meter,
}

pub(super) struct System<'a> {
    pub(super) setup: Setup<'a>,
    pub(super) locals: Locals<'a>,
    /// For each round of the phase.
    before: Vec<Claims>,
    steps: Vec<Claims>,
    /// The `#[sometimes]` functions without a run, and those with one.
    unreached: Vec<(usize, Claims)>,
    sightings: Vec<(usize, Rc<Point>)>,
    limits: Claims,
    predicates: Vec<usize>,
    /// By round.
    rounds: Vec<Round<'a>>,
    /// By the digest of a history and the calls after it.
    histories: FastMap<Digest, Rc<(History, Digest)>>,
    possibilities: usize,
    /// The written fields other than outboxes.
    lasting: Fields,
}

/// What the processes do in a round.
struct Steps {
    sent: Vec<Option<Sent>>,
    updates: Vec<Option<Update>>,
}

impl<'a> System<'a> {
    /// `None` if an assumption reads a history of late messages. Claims that do are left out.
    pub(super) fn new(setup: Setup<'a>, due: &Due) -> Option<System<'a>> {
        let Setup { machine, meter, .. } = setup;
        let typed = machine.typed_program().ok()?;
        let specs = &machine.algorithm().specs;
        let unknown = about_histories(&typed);
        let is_known = |spec: &usize| !unknown.contains(&specs[*spec].name);

        let choices = setup.requests.iter().map(|request| Choices::of(Some(request)));
        let requests = choices.filter(|it| !it.restarts).filter_map(|it| it.request).collect();
        let locals = Locals::new((machine, meter), setup.dependences, requests);

        let limits = locals.extension.as_ref().map_or(vec![], |it| it.limits().to_vec());
        let is_predicate = |spec: &usize| specs[*spec].kind == SpecKind::Safety;
        let predicates = Vec::from_iter((0..specs.len()).filter(is_predicate));
        if !limits.iter().chain(&predicates).all(is_known) {
            return None;
        }

        let claims =
            |specs: &[usize]| Claims::new(&typed, specs.iter().copied().filter(is_known).collect());
        let by_round = |all: &[Vec<usize>]| {
            let rounds = 0..machine.algorithm().rounds.len();
            rounds.map(|k| claims(all.get(k).map_or(&[], Vec::as_slice))).collect()
        };
        let sometimes = due.sometimes.iter().copied().filter(is_known);
        let fields = machine.algorithm().fields.iter().enumerate();
        let is_lasting =
            |(k, field): (usize, &Field)| !is_hidden(field.name) && !System::is_outbox(setup, k);
        Some(System {
            setup,
            locals,
            before: by_round(&due.before),
            steps: by_round(&due.steps),
            unreached: sometimes.map(|spec| (spec, Claims::never(&typed, spec))).collect(),
            sightings: vec![],
            limits: claims(&limits),
            predicates,
            rounds: vec![],
            histories: FastMap::default(),
            possibilities: 0,
            lasting: Fields::of(fields.map(is_lasting)),
        })
    }

    /// The rounds of a phase.
    pub(super) fn rounds(&self) -> usize {
        self.before.len()
    }

    /// Whether a round that changes no state makes no difference to the later ones.
    pub(super) fn ignores_idle_rounds(&self) -> bool {
        let time = Effects::ROUND | Effects::PHASE | Effects::COORDINATOR;
        let mut claims = self.before.iter().chain(&self.steps).chain([&self.limits]);
        self.rounds() == 1
            && self.predicates.is_empty()
            && !self.locals.reads(time)
            && claims.all(Claims::are_timeless)
    }

    /// Whether a phase begins at this point. With only one round, nothing may be left to send.
    pub(super) fn is_settled(&mut self, at: &Point) -> bool {
        let Some(round) = self.round(at.depth).filter(|_| self.rounds() == 1) else {
            return at.depth.is_multiple_of(self.rounds());
        };
        members(active(&at.locals)).all(|p| {
            let sent = self.locals.send(round, &at.locals, (Pid::new(p), &Turn::default()));
            sent.is_ok_and(|sent| sent.iter().all(Option::is_none))
        })
    }

    /// A random earlier message that would now change its receiver in more than its outboxes, with
    /// its sender and its receiver. Most old messages are ignored, or only answered.
    pub(super) fn effective_old_message(
        &mut self,
        at: &Point,
        preferred: Option<Pid>,
        random: &mut Random,
    ) -> Option<(Pid, Pid, Message)> {
        let round = self.round(at.depth)?;
        let n = self.setup.n;
        let idle = Turn::default();
        let first = preferred.map_or_else(|| random.below(n), Pid::index);
        let is_active = |p: &Pid| !at.locals[p.index()].has_halted;

        for to in (first..first + n).map(|p| Pid::new(p % n)).filter(is_active) {
            let mut old: Vec<(Pid, &Message)> = vec![];
            for from in Pid::all(n).filter(is_active) {
                let sent = at.old_messages(self.rounds(), (from, to));
                old.extend(sent.map(|message| (from, message)));
            }
            old.sort_by_key(|(from, message)| (*from, message.digest.finish()));
            old.dedup_by_key(|(from, message)| (*from, message.digest));
            self.setup.meter.spend(WORK_PER_OLD_ROUND * (n * at.depth) as u64);

            let mut lasting = |received: &[(Pid, &Message)]| {
                self.setup.meter.spend(WORK_PER_PAIR);
                let update = self.locals.update(round, &at.locals, (to, &idle), received);
                update.ok().map(|it| it.next.view(self.lasting))
            };
            let unaffected = lasting(&[]);
            for _ in 0..old.len().min(OLD_MESSAGE_TRIES) {
                let (from, message) = old.swap_remove(random.below(old.len()));
                if lasting(&[(from, message)]) != unaffected {
                    return Some((from, to, message.clone()));
                }
            }
        }
        None
    }

    /// Whether the field with this index is one that a handler fills for `send`.
    pub(super) fn is_outbox(setup: Setup<'_>, field: usize) -> bool {
        let algorithm = setup.machine.algorithm();
        let ([round], [dependence]) = (&algorithm.rounds[..], setup.dependences) else {
            return false;
        };

        let sort = &algorithm.fields[field].sort;
        let holds_messages = match sort.as_btree().unwrap_or(sort) {
            Sort::Map(..) | Sort::Set(_) => true,
            Sort::Option(content) => content.any(&|part| *part == round.message),
            _ => false,
        };
        holds_messages && dependence.send.fields.contains(field)
    }

    /// The first state; `None` if the assumptions exclude it. Exhaustive levels judge it.
    pub(super) fn start(&mut self, inputs: Vec<Datum>) -> Option<Rc<Point>> {
        let Setup { machine, parameters, n, meter, .. } = self.setup;
        meter.spend(work::CALL * n as u64);
        let system = round::start(machine, parameters, &inputs).ok()?;
        if round::may_begin(machine, &system) != Ok(true) {
            return None;
        }

        let history = self.locals.object.as_ref().map(|object| History::new(object, n));
        let history = history.transpose().ok()?.map(|it| Rc::new((it, Digest::default())));
        let locals = system.now.iter().map(|state| self.locals.local(state.clone()).ok());
        let locals = locals.collect::<Option<_>>()?;

        let start = Rc::new(Start { digest: Digest::of(&inputs), inputs, system });
        Some(Rc::new(Point {
            locals,
            depth: 0,
            weight: 0,
            kernel: (1 << n) - 1,
            history,
            start,
            edge: None,
        }))
    }

    pub(super) fn step(&mut self, at: &Rc<Point>, chosen: Move) -> Step {
        let n = self.setup.n as u64;
        self.setup.meter.spend(WORK_PER_PROCESS * n + WORK_PER_PAIR * n * n);
        self.attempt(at, chosen).unwrap_or(Step::Excluded)
    }

    fn attempt(&mut self, at: &Rc<Point>, mut chosen: Move) -> Option<Step> {
        let active = active(&at.locals);
        let round = self.round(at.depth).filter(|_| active != 0)?;
        for (p, turn) in Pid::all(self.setup.n).zip(&mut chosen) {
            self.restrict(at, active, (p, turn));
        }

        let sets = (!self.predicates.is_empty()).then(|| Box::new(heard_of(at, active, &chosen)));
        if sets.as_ref().is_some_and(|sets| !self.admits(at, sets)) {
            return None;
        }

        let Steps { sent, updates } = match self.execute(round, at, &chosen) {
            Ok(steps) => steps,
            // A limit may exclude a restart or a late message, and with it the panic.
            Err((p, why)) if is_panic(&why) && self.is_within_every_limit(at, &chosen) => {
                let request = chosen[p.index()].request.map(|k| self.locals.requests[k].clone());
                let breach = Breach::Panic(p, why, request);
                return Some(Step::Violates(Violated {
                    breach,
                    last: at.clone(),
                    failing: Some(chosen),
                }));
            }
            Err(_) => return None,
        };

        let next = |(old, update): (&Rc<Local>, &Option<Update>)| {
            update.as_ref().map_or(old, |it| &it.next).clone()
        };
        let effects =
            updates.iter().map(|it| it.as_ref().map_or(Digest::default(), |it| it.effect));
        let kernel = chosen.iter().fold(at.kernel & active, |kernel, turn| kernel & !turn.lost);
        let heavy = chosen.iter().filter(|turn| turn.request.is_some() || turn.restarts);
        let next = Rc::new(Point {
            locals: at.locals.iter().zip(&updates).map(next).collect(),
            depth: at.depth + 1,
            weight: at.weight + 1 + 2 * heavy.count(),
            kernel,
            history: self.history_after(at, &updates).ok()?,
            start: at.start.clone(),
            edge: Some(Edge { before: at.clone(), chosen, sent, effects: effects.collect(), sets }),
        });
        if !self.is_within_limits(&next) {
            return None;
        }

        Some(match self.breach(at, &next).ok()? {
            Some(breach) => Step::Violates(Violated { breach, last: next, failing: None }),
            None => {
                self.note_sightings(at, &next);
                Step::To(next)
            }
        })
    }

    pub(super) fn take_sightings(&mut self) -> Vec<(usize, Rc<Point>)> {
        std::mem::take(&mut self.sightings)
    }

    /// A function that cannot be evaluated is left to the exhaustive levels.
    fn note_sightings(&mut self, old: &Point, new: &Rc<Point>) {
        let Setup { machine, meter, .. } = self.setup;
        self.unreached.retain_mut(|(spec, never)| {
            let old = (machine.algorithm().specs[*spec].speaks == Speaks::Step).then_some(old);
            let result = never.breach((machine, meter), old, new);
            if let Ok(Some(Breach::Claim(spec))) = result {
                self.sightings.push((spec, new.clone()));
            }
            result == Ok(None)
        });
    }

    /// The round with this number. Its states only give their number.
    fn round(&mut self, number: usize) -> Option<Round<'a>> {
        const NO_STATES: &[Datum] = &[const { Datum::Unit }; crate::options::MAX_N];
        let Setup { machine, parameters, n, .. } = self.setup;
        for number in self.rounds.len()..=number {
            self.rounds.push(Round::new(machine, parameters, number, &NO_STATES[..n]).ok()?);
        }
        Some(self.rounds[number])
    }

    /// Removes what cannot happen at this point: a late message has to be sent before, and heard.
    fn restrict(&self, at: &Point, active: u64, (p, turn): (Pid, &mut Turn)) {
        if active >> p.index() & 1 == 0 {
            *turn = Turn::default();
        }

        turn.lost &= active;
        let arriving = active & !turn.lost;
        turn.late.retain(|(q, late)| {
            arriving >> q.index() & 1 == 1
                && at.old_messages(self.rounds(), (*q, p)).any(|old| old.digest == late.digest)
        });
    }

    fn execute(
        &mut self,
        round: Round<'_>,
        at: &Point,
        chosen: &[Turn],
    ) -> Result<Steps, (Pid, Stuck)> {
        let n = self.setup.n;
        let active = || members(active(&at.locals)).map(Pid::new);
        let mut steps = Steps { sent: vec![None; n], updates: vec![None; n] };
        for q in active() {
            let sent = self.locals.send(round, &at.locals, (q, &chosen[q.index()]));
            steps.sent[q.index()] = Some(sent.map_err(|why| (q, why))?);
        }

        let mut received: Vec<(Pid, &Message)> = Vec::with_capacity(n);
        for p in active() {
            let turn = &chosen[p.index()];
            received.clear();
            received.extend(active().filter(|q| turn.hears(*q)).filter_map(|q| {
                let late = turn.late.iter().find(|(sender, _)| *sender == q).map(|(_, it)| it);
                Some((q, late.or(steps.sent[q.index()].as_ref()?[p.index()].as_ref())?))
            }));

            let update = self.locals.update(round, &at.locals, (p, turn), &received);
            steps.updates[p.index()] = Some(update.map_err(|why| (p, why))?);
        }
        Ok(steps)
    }

    fn history_after(
        &mut self,
        at: &Point,
        updates: &[Option<Update>],
    ) -> Result<Option<Rc<(History, Digest)>>, Stuck> {
        let (Some(object), Some(earlier)) = (&self.locals.object, &at.history) else {
            return Ok(None);
        };
        let calls = || updates.iter().map(|update| update.as_ref()?.calls.as_deref());
        let key = calls().fold(earlier.1, |key, calls| key.and(calls.map(|(_, digest)| digest)));
        if let Some(known) = self.histories.get(&key) {
            return Ok(Some(known.clone()));
        }

        let calls =
            Vec::from_iter(calls().map(|it| it.map_or_else(Calls::default, |it| it.0.clone())));
        let history = earlier.0.after(object, &calls);
        let size = earlier.0.size() + history.as_ref().map_or(MAX_POSSIBILITIES, History::size);
        self.setup.meter.spend(work::CALL * (self.setup.n * size) as u64);
        let history = history?;

        self.possibilities += history.size();
        if self.possibilities > MAX_POSSIBILITIES {
            self.possibilities = 0;
            self.histories.clear();
        }
        let digest = Digest::of(&history);
        Ok(Some(self.histories.entry(key).or_insert(Rc::new((history, digest))).clone()))
    }

    /// Whether the `#[safety]` predicates hold. One that panics does not.
    fn admits(&self, at: &Point, sets: &HeardOfData) -> bool {
        let Setup { machine, meter, n, .. } = self.setup;
        let system = at.system();
        let earlier = at.edge.as_ref().and_then(|edge| edge.sets.as_deref());

        self.predicates.iter().all(|spec| {
            let subject = match (machine.algorithm().specs[*spec].speaks, earlier) {
                (Speaks::State, _) => Subject::State(&system),
                (Speaks::StateHeard, _) => Subject::StateHeard(&system, sets),
                (Speaks::HeardTwice, Some(earlier)) => Subject::HeardTwice(earlier, sets),
                (Speaks::HeardTwice, None) => return true,
                _ => Subject::Heard(sets),
            };
            let (verdict, excess) = with_excess(|| machine.holds(*spec, subject));
            meter.spend(excess + work::CALL + work::COMBINATION * (n * n) as u64);
            verdict == Ok(true)
        })
    }

    fn max_late(&self) -> u64 {
        let bound = self.locals.extension.as_ref().and_then(|it| it.max_late());
        bound.map_or(u64::MAX, u64::from)
    }

    /// Whether no limit can exclude the move, whatever its result is.
    fn is_within_every_limit(&self, at: &Point, chosen: &[Turn]) -> bool {
        let late = chosen.iter().map(|turn| turn.late.len() as u64).sum::<u64>();
        delayed(at) + late <= self.max_late() && chosen.iter().all(|turn| !turn.restarts)
    }

    fn is_within_limits(&mut self, point: &Point) -> bool {
        let judge = (self.setup.machine, self.setup.meter);
        let has_restart = point.locals.iter().any(|local| local.is_limited);
        delayed(point) <= self.max_late()
            && (!has_restart || self.limits.breach(judge, None, point) == Ok(None))
    }

    /// The first claim that the step to `new` violates. An error is a limit of the evaluator.
    fn breach(&mut self, old: &Point, new: &Point) -> Result<Option<Breach>, Stuck> {
        let Setup { machine, meter, .. } = self.setup;
        if new.history.as_ref().is_some_and(|history| !history.0.is_linearizable()) {
            return Ok(machine.algorithm().linearizable().map(Breach::Claim));
        }

        let rounds = self.rounds();
        match self.steps[old.depth % rounds].breach((machine, meter), Some(old), new)? {
            None => self.before[new.depth % rounds].breach((machine, meter), None, new),
            breach => Ok(breach),
        }
    }
}

/// The processes that have not halted, as a mask.
pub(super) fn active(locals: &[Rc<Local>]) -> u64 {
    locals.iter().enumerate().map(|(p, local)| u64::from(!local.has_halted) << p).sum()
}

fn delayed(point: &Point) -> u64 {
    point.locals.iter().map(|local| local.delayed).sum()
}

fn heard_of(at: &Point, active: u64, chosen: &[Turn]) -> HeardOfData {
    let heard = |(p, turn): (usize, &Turn)| set_of((active >> p & 1) * (active & !turn.lost));
    let heard = chosen.iter().enumerate().map(heard).collect();
    HeardOfData {
        coins: chosen.iter().map(|turn| turn.coin).collect(),
        active: set_of(active),
        kernel_before: set_of(at.kernel),
        ..HeardOfData::benign(heard, at.depth, at.start.system.parameters.clone())
    }
}
