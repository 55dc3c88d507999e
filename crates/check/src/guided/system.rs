//! Takes one round of a sampled run, if the assumptions admit it, and judges the claims on it.
//!
//! Example: a move in which p0 restarts for the second time is excluded by a limit of one.

use super::End;
use super::claims::{Claims, Due};
use super::digest::Digest;
use super::forgeries::Forgeries;
use super::local::{Local, Locals, Sent, Update};
use super::point::{Edge, Point, Start};
use super::predicates::Predicates;
use super::turn::{Message, Move, Turn};
use crate::counterexample::PanicCauses;
use crate::error::{CheckError, is_panic};
use crate::footprint::Fields;
use crate::hash::{FastMap, members};
use crate::predicate::set_of;
use crate::random::Random;
use crate::step::Setting;
use crate::violation::Breach;
use crate::work::{self, Meter};
use heardof_core::history::{Calls, History};
use heardof_core::ir::adversary::is_hidden;
use heardof_core::ir::{Field, Speaks};
use heardof_core::machine::Stuck;
use heardof_core::round::{self, Round};
use heardof_core::system::SystemData;
use heardof_core::typed::Effects;
use heardof_core::{Datum, Pid, Set, Sort};
use std::hash::Hasher;
use std::rc::Rc;

/// The work of a round whose steps are cached: for each process, and for each pair.
const WORK_PER_PROCESS: u64 = 1_000;
const WORK_PER_PAIR: u64 = 100;

/// The work for looking up what one process has sent another in one earlier round.
const WORK_PER_OLD_ROUND: u64 = 20;

/// So many mailboxes of old messages are tried at a receiver.
const OLD_MAILBOX_TRIES: usize = 4;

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

pub(super) struct System<'a> {
    pub(super) setting: Setting<'a>,
    pub(super) meter: &'a Meter,
    pub(super) locals: Locals<'a>,
    pub(super) predicates: Option<Predicates<'a>>,
    pub(super) forgeries: Option<Forgeries<'a>>,
    pub(super) has_searching_claim: bool,
    /// For each round of the phase.
    before: Vec<Claims>,
    steps: Vec<Claims>,
    /// The `#[sometimes]` functions without a run, and those with one.
    unreached: Vec<(usize, Claims)>,
    sightings: Vec<(usize, Rc<Point>)>,
    limits: Claims,
    /// By round, up to the one after the horizon. Their states only give their number.
    rounds: Vec<Round<'a>>,
    /// By the digest of a history and the calls after it.
    histories: FastMap<Digest, Rc<(History, Digest)>>,
    possibilities: usize,
    /// The written fields other than outboxes.
    lasting: Fields,
}

impl Step {
    /// Where the run is after it; `None` if it is excluded.
    pub(super) fn end(self) -> Option<End> {
        match self {
            Step::Excluded => None,
            Step::To(next) => Some(Ok(next)),
            Step::Violates(found) => Some(Err(found)),
        }
    }
}

impl<'a> System<'a> {
    pub(super) fn new(
        setting: Setting<'a>,
        meter: &'a Meter,
        due: &Due,
    ) -> Result<System<'a>, CheckError> {
        const NO_STATES: &[Datum] = &[const { Datum::Unit }; crate::options::MAX_N];
        let Setting { machine, text, parameters, n, phases, .. } = setting;
        let algorithm = machine.algorithm();
        let stuck = |function: &str, why| CheckError::Stuck { function: function.into(), why };
        let program = text.program().map_err(|why| stuck(&algorithm.name, why))?;
        let typed = program.typed();

        let numbers = 0..=phases * algorithm.rounds.len();
        let rounds = numbers.map(|number| Round::new(machine, parameters, number, &NO_STATES[..n]));
        let rounds: Vec<_> =
            rounds.collect::<Result<_, _>>().map_err(|why| stuck("coordinator", why))?;
        meter.spend(work::LOOKUP * rounds.len() as u64);

        let locals = Locals::new(setting, meter);
        let limits = locals.extension.as_ref().map_or(vec![], |it| it.limits().to_vec());
        let by_round = |all: &[Vec<usize>]| {
            let claims =
                |k| Claims::new(typed, all.get(k).cloned().unwrap_or_default(), due.searches);
            (0..algorithm.rounds.len()).map(claims).collect()
        };
        let is_lasting =
            |(k, field): (usize, &Field)| !is_hidden(field.name) && !System::is_outbox(setting, k);
        Ok(System {
            setting,
            meter,
            locals,
            predicates: Predicates::new(program, setting, meter)?,
            forgeries: Forgeries::new(setting, meter),
            has_searching_claim: due.searches,
            before: by_round(&due.before),
            steps: by_round(&due.steps),
            unreached: due
                .sometimes
                .iter()
                .map(|spec| (*spec, Claims::never(typed, *spec)))
                .collect(),
            sightings: vec![],
            limits: Claims::new(typed, limits, false),
            rounds,
            histories: FastMap::default(),
            possibilities: 0,
            lasting: Fields::of(algorithm.fields.iter().enumerate().map(is_lasting)),
        })
    }

    /// The rounds of a phase.
    pub(super) fn rounds(&self) -> usize {
        self.before.len()
    }

    /// That of the round with this number, if a run can reach it.
    pub(super) fn coordinator(&self, round: usize) -> Option<Pid> {
        Some(self.rounds.get(round)?.coordinator)
    }

    /// Whether a round that changes no state makes no difference to the later ones.
    pub(super) fn ignores_idle_rounds(&self) -> bool {
        let time = Effects::ROUND | Effects::PHASE | Effects::COORDINATOR;
        let mut claims = self.before.iter().chain(&self.steps).chain([&self.limits]);
        self.rounds() == 1
            && self.predicates.is_none()
            && !self.locals.reads(time)
            && claims.all(Claims::are_timeless)
    }

    /// Whether a phase begins at this point. With only one round, nothing may be left to send.
    pub(super) fn is_settled(&mut self, at: &Point) -> bool {
        if self.rounds() > 1 {
            return at.depth.is_multiple_of(self.rounds());
        }

        members(at.active()).all(|p| !self.is_sending(at, Pid::new(p)))
    }

    /// Whether `p` sends a message in the next round, without a request.
    pub(super) fn is_sending(&mut self, at: &Point, p: Pid) -> bool {
        let sent = self.locals.send(self.rounds[at.depth], &at.locals, (p, &Turn::default()));
        !sent.is_ok_and(|sent| sent.iter().all(Option::is_none))
    }

    /// Random earlier messages to `to`, at most one of each sender, that would now change it in more
    /// than its outboxes. Most old messages are ignored, or only answered.
    pub(super) fn effective_old_messages(
        &mut self,
        at: &Point,
        to: Pid,
        random: &mut Random,
    ) -> Option<Vec<(Pid, Message)>> {
        let mut old: Vec<(Pid, &Message)> = vec![];
        for from in members(at.active()).map(Pid::new) {
            old.extend(at.old_messages(self.rounds(), (from, to)).map(|message| (from, message)));
        }
        old.sort_by_key(|(from, message)| (*from, message.digest.finish()));
        old.dedup_by_key(|(from, message)| (*from, message.digest));
        self.meter.spend(WORK_PER_OLD_ROUND * (self.setting.n * at.depth) as u64);

        let (round, idle) = (self.rounds[at.depth], Turn::default());
        let mut lasting = |received: &[(Pid, &Message)]| {
            self.meter.spend(WORK_PER_PAIR);
            let update = self.locals.update(round, &at.locals, (to, &idle), received);
            update.ok().map(|it| it.next.view(self.lasting))
        };
        let unaffected = lasting(&[]);

        // One call tests messages of several senders. But one of them may also hide another.
        (0..old.len().min(OLD_MAILBOX_TRIES)).find_map(|attempt| {
            let by_sender = old.chunk_by(|a, b| a.0 == b.0);
            let mailbox = match attempt % 2 {
                0 => by_sender
                    .filter_map(|own| if random.one_in(4) { None } else { Some(*random.pick(own)) })
                    .collect(),
                _ => vec![*random.pick(&old)],
            };
            let owned =
                || mailbox.iter().map(|(from, message)| (*from, (*message).clone())).collect();
            (lasting(&mailbox) != unaffected).then(owned)
        })
    }

    /// Whether the field with this index is one that a handler fills for `send`.
    pub(super) fn is_outbox(setting: Setting<'_>, field: usize) -> bool {
        let algorithm = setting.machine.algorithm();
        let ([round], [dependence]) = (&algorithm.rounds[..], &setting.facts.dependences[..])
        else {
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

    /// The first state of these inputs; `None` if the assumptions exclude it.
    pub(super) fn start(&mut self, inputs: Vec<Datum>) -> Option<End> {
        let Setting { machine, parameters, n, fault, .. } = self.setting;
        self.meter.spend(2 * work::CALL * n as u64);
        let system = round::start(machine, parameters, &inputs).ok()?;
        let system = SystemData { byzantine: set_of(fault.byzantine), ..system };
        if round::may_begin(machine, &system) != Ok(true) {
            return None;
        }
        self.first_point(inputs, system, Some(&[]))
    }

    /// The origin of the setting, which follows the `earlier` calls.
    pub(super) fn resume(&mut self, earlier: Option<&[Vec<Calls>]>) -> Option<End> {
        self.first_point(vec![], self.setting.origin?.clone(), earlier)
    }

    /// The start of a run in this state.
    pub(super) fn first_point(
        &mut self,
        inputs: Vec<Datum>,
        system: SystemData,
        earlier: Option<&[Vec<Calls>]>,
    ) -> Option<End> {
        let Setting { machine, n, .. } = self.setting;
        let history = self.locals.object.as_ref().zip(earlier);
        let history = history.map(|(object, calls)| History::of_run(object, n, calls));
        let history = history.transpose().ok()?.map(|it| Rc::new((it, Digest::default())));

        let mut sent = vec![];
        if let Some(extension) = &self.locals.extension {
            for (k, q) in (0..self.rounds()).flat_map(|k| Pid::all(n).map(move |q| (k, q))) {
                let messages = extension.sent(k, &system.now[q.index()]).into_iter();
                sent.extend(messages.map(|(p, value)| (k, q, p, Message::new(value.clone()))));
            }
        }

        let mask = |set: &Set<Pid>| set.iter().fold(0, |mask, p| mask | 1 << p.index());
        let byzantine = mask(&system.byzantine);
        let first = Rc::new(Point {
            locals: system.now.iter().map(|state| self.locals.local(state.clone(), None)).collect(),
            depth: system.round,
            weight: 0,
            kernel: mask(&system.kernel),
            history,
            start: Rc::new(Start { digest: Digest::of(&inputs), inputs, system, byzantine, sent }),
            edge: None,
        });

        let place = first.depth % self.rounds();
        Some(match self.before[place].breach((machine, self.meter), None, &first).ok()? {
            Some(breach) => Err(Violated { breach, last: first, failing: None }),
            None => Ok(first),
        })
    }

    pub(super) fn step(&mut self, at: &Rc<Point>, chosen: Move) -> Step {
        let n = self.setting.n as u64;
        self.meter.spend(WORK_PER_PROCESS * n + WORK_PER_PAIR * n * n);
        self.attempt(at, chosen).unwrap_or(Step::Excluded)
    }

    fn attempt(&mut self, at: &Rc<Point>, mut chosen: Move) -> Option<Step> {
        // No run goes beyond the horizon.
        self.rounds.get(at.depth + 1)?;
        let active = at.active();
        for (p, turn) in Pid::all(self.setting.n).zip(&mut chosen) {
            self.restrict(at, active, (p, turn));
        }
        if self.predicates.as_ref().is_some_and(|predicates| !predicates.admit(at, &chosen)) {
            return None;
        }

        let sent = match self.sent(at, &chosen) {
            Ok(sent) => sent,
            Err(panic) => return self.panic(at, chosen, panic),
        };
        let mut updates = vec![None; self.setting.n];
        for p in members(active) {
            // The predicates have counted an altered message as one that differs.
            let sent_by = |q: Pid| sent[q.index()].as_ref()?[p].as_ref().map(|it| it.digest);
            if chosen[p].forged.iter().any(|(q, message)| sent_by(*q) == Some(message.digest)) {
                return None;
            }

            match self.update(at, &sent, (Pid::new(p), &chosen[p])) {
                Ok(update) => updates[p] = Some(update),
                Err(why) => return self.panic(at, chosen, (Pid::new(p), why)),
            }
        }

        let next = |(old, update): (&Rc<Local>, &Option<Update>)| {
            update.as_ref().map_or(old, |it| &it.next).clone()
        };
        let effects =
            updates.iter().map(|it| it.as_ref().map_or(Digest::default(), |it| it.effect));
        let kernel =
            members(active).fold(at.kernel, |kernel, p| kernel & chosen[p].hearing(active).heard);
        let next = Rc::new(Point {
            locals: at.locals.iter().zip(&updates).map(next).collect(),
            depth: at.depth + 1,
            weight: at.weight + 1 + chosen.iter().map(Turn::weight).sum::<usize>(),
            kernel,
            history: self.history_after(at, &updates).ok()?,
            start: at.start.clone(),
            edge: Some(Edge { before: at.clone(), chosen, sent, effects: effects.collect() }),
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
        let (machine, meter) = (self.setting.machine, self.meter);
        self.unreached.retain_mut(|(spec, never)| {
            let old = (machine.algorithm().specs[*spec].speaks == Speaks::Step).then_some(old);
            let result = never.breach((machine, meter), old, new);
            if let Ok(Some(Breach::Claim(spec))) = result {
                self.sightings.push((spec, new.clone()));
            }
            result == Ok(None)
        });
    }

    /// Removes what cannot happen at this point: a late message has to be sent before, and heard,
    /// and a forged one needs valid signatures.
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
        turn.forged.retain(|(q, forged)| {
            (arriving | at.start.byzantine) >> q.index() & 1 == 1
                && self.forgeries.as_ref().is_some_and(|it| it.is_valid(at, forged))
        });
    }

    /// What each process sends in the round after `at`, or the first that is stuck.
    pub(super) fn sent(
        &mut self,
        at: &Point,
        chosen: &[Turn],
    ) -> Result<Vec<Option<Sent>>, (Pid, Stuck)> {
        let mut all = vec![None; self.setting.n];
        for q in members(at.active()).map(Pid::new) {
            let sent = self.locals.send(self.rounds[at.depth], &at.locals, (q, &chosen[q.index()]));
            all[q.index()] = Some(sent.map_err(|why| (q, why))?);
        }
        Ok(all)
    }

    /// The step of `p` in the round after `at`.
    pub(super) fn update(
        &mut self,
        at: &Point,
        sent: &[Option<Sent>],
        (p, turn): (Pid, &Turn),
    ) -> Result<Update, Stuck> {
        let message = |q: Pid| {
            let mut substitutes = turn.forged.iter().chain(&turn.late);
            match substitutes.find(|(sender, _)| *sender == q) {
                Some((_, substitute)) => Some((q, substitute)),
                None => Some((
                    q,
                    sent[q.index()].as_ref().filter(|_| turn.hears(q))?[p.index()].as_ref()?,
                )),
            }
        };
        let received = Vec::from_iter(Pid::all(sent.len()).filter_map(message));
        self.locals.update(self.rounds[at.depth], &at.locals, (p, turn), &received)
    }

    /// The violation of a process that is stuck; `None` if the evaluator is to blame.
    fn panic(&self, at: &Rc<Point>, chosen: Move, (p, why): (Pid, Stuck)) -> Option<Step> {
        // A limit may exclude a restart or a late message, and with it the panic.
        if !is_panic(&why) || !self.is_within_every_limit(at, &chosen) {
            return None;
        }

        let turn = &chosen[p.index()];
        let causes = PanicCauses {
            forged: turn.forged.iter().map(|(q, message)| (*q, message.value.clone())).collect(),
            request: turn.request.map(|k| self.locals.requests[k].clone()),
        };
        let breach = Breach::Panic(p, why, Box::new(causes));
        Some(Step::Violates(Violated { breach, last: at.clone(), failing: Some(chosen) }))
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
        self.meter.spend(work::CALL * (self.setting.n * size) as u64);
        let history = history?;

        self.possibilities += history.size();
        if self.possibilities > MAX_POSSIBILITIES {
            self.possibilities = 0;
            self.histories.clear();
        }
        let digest = Digest::of(&history);
        Ok(Some(self.histories.entry(key).or_insert(Rc::new((history, digest))).clone()))
    }

    fn max_late(&self) -> u64 {
        let bound = self.locals.extension.as_ref().and_then(|it| it.max_late());
        bound.map_or(u64::MAX, u64::from)
    }

    /// Whether no limit can exclude the move, whatever its result is.
    fn is_within_every_limit(&self, at: &Point, chosen: &[Turn]) -> bool {
        let late = chosen.iter().map(|turn| turn.late.len() as u64).sum::<u64>();
        let has_limits = self.locals.extension.as_ref().is_some_and(|it| !it.limits().is_empty());
        delayed(at) + late <= self.max_late()
            && !(has_limits && chosen.iter().any(|turn| turn.restarts))
    }

    fn is_within_limits(&mut self, point: &Point) -> bool {
        let judge = (self.setting.machine, self.meter);
        let has_restart = point.locals.iter().any(|local| local.is_limited);
        delayed(point) <= self.max_late()
            && (!has_restart || self.limits.breach(judge, None, point) == Ok(None))
    }

    /// The first claim that the step to `new` violates. An error is a limit of the evaluator.
    fn breach(&mut self, old: &Point, new: &Point) -> Result<Option<Breach>, Stuck> {
        let (machine, meter) = (self.setting.machine, self.meter);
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

fn delayed(point: &Point) -> u64 {
    point.locals.iter().map(|local| local.delayed).sum()
}
