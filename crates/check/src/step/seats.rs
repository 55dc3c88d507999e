//! The cache that gives the outcomes of a process in a state with two look-ups, or with none.
//!
//! The first look-up is by its inbox, the rule, and the fields that the round touches. It gives
//! the *results*: the next states of some process with these fields. The second applies them to
//! the process itself. Neighbouring states differ in few processes, so the last answer for each
//! process is kept as well.
//!
//! Example: the round `Accepted` of Paxos touches `decision` alone. One result, "keep it, or decide
//! the vote", serves all processes with the same decision and inbox.

use super::{Inboxes, Stepper};
use crate::footprint::{Dependence, Fields};
use crate::hash::{FastMap, Interner};
use crate::numbered::Kept;
use crate::options::MAX_N;
use crate::work;
use std::rc::Rc;

/// What the choices of a process have in common with those of all processes in its class.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Summary {
    /// Under a rule on single processes: how many heard-of sets it admits; with faults, pairs of
    /// these and of what is heard as sent. Outcomes are in the order of their local states.
    Assignments(u32),
    /// Under another rule: the number of their shape. Outcomes keep the order of the results.
    Shape(u32),
    /// Under another rule: some choice is stuck.
    Stuck,
}

/// The distinct outcomes of a process.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outcomes {
    /// Of the choices that give them.
    pub summary: Summary,
    start: u32,
    end: u32,
}

#[derive(PartialEq, Eq, Hash)]
struct Results {
    summary: Summary,
    /// The fields that the round touches.
    fields: Fields,
    locals: Rc<Vec<u32>>,
}

/// What a process may do in a round.
pub(crate) struct Next {
    /// Of its choices.
    pub summary: Summary,
    /// Its distinct next local states.
    pub locals: Rc<Vec<u32>>,
    /// They are the same for all messages.
    pub is_deaf: bool,
}

/// The outcomes that one stepper has seen since it last forgot its inboxes.
#[derive(Default)]
pub(crate) struct Seats {
    /// By inbox, rule and class: the number in `results`.
    by_inbox: FastMap<[u32; 4], u32>,
    /// The same for processes that read no message, by what their inboxes have in common.
    deaf: FastMap<[u32; 4], u32>,
    results: Interner<Results>,
    /// By results and process number: a range of `procs`.
    applied: FastMap<[u32; 2], [u32; 2]>,
    procs: Vec<u32>,
    /// For each process: the last round, inbox, rule and process number, and their outcomes.
    last: [Option<([u32; 4], Outcomes)>; MAX_N],
}

/// The words of a key that stand for the rule, and for what it reads besides the inbox.
#[inline]
fn rule_words(kept: Kept, at: &Inboxes, p: usize) -> [u32; 2] {
    match kept {
        Kept::Unrestricted => [0, 0],
        Kept::Under(rule) => [rule, (1 + at.round * MAX_N + p) as u32],
    }
}

impl Outcomes {
    /// None at all.
    pub(crate) const NONE: Outcomes = Outcomes::at(0..0);

    /// Those in this range of process numbers, for no heard-of set.
    pub(crate) const fn at(range: std::ops::Range<u32>) -> Outcomes {
        Outcomes { summary: Summary::Assignments(0), start: range.start, end: range.end }
    }

    /// Their process numbers, given [those of all outcomes](Seats::procs).
    #[inline]
    pub(crate) fn among<'a>(&self, procs: &'a [u32]) -> &'a [u32] {
        &procs[self.start as usize..self.end as usize]
    }

    /// How many there are.
    pub(crate) fn count(&self) -> usize {
        (self.end - self.start) as usize
    }
}

impl Seats {
    /// Forgets all outcomes.
    pub(super) fn clear(&mut self) {
        *self = Seats::default();
    }

    /// The process numbers of all outcomes.
    #[inline]
    pub(crate) fn procs(&self) -> &[u32] {
        &self.procs
    }
}

impl Stepper<'_> {
    /// The outcomes of process `p` under a rule that reads no state, if they were kept for its
    /// class.
    #[inline]
    pub(crate) fn known_outcomes(
        &mut self,
        at: &Inboxes,
        p: usize,
        proc: u32,
        kept: Kept,
    ) -> Option<Outcomes> {
        let [rule, place] = rule_words(kept, at, p);
        let key = [at.numbers[p], rule, place, proc];
        if let Some((last, outcomes)) = &self.seats.last[p]
            && *last == key
        {
            return Some(*outcomes);
        }

        let class = self.locals.class(self.seat_dependence(at.step).fields, self.now(proc));
        let deaf = self.deaf_key(at, p, kept, class).and_then(|key| self.seats.deaf.get(&key));
        let results =
            *deaf.or_else(|| self.seats.by_inbox.get(&[at.numbers[p], rule, place, class]))?;
        let outcomes = self.applied(results, proc);
        self.seats.last[p] = Some((key, outcomes));
        Some(outcomes)
    }

    /// The outcomes of process `p`, given what its representative does. With `kept` they are kept
    /// for its class.
    pub(crate) fn new_outcomes(
        &mut self,
        at: &Inboxes,
        (p, proc): (usize, u32),
        kept: Option<Kept>,
        Next { summary, locals, is_deaf }: Next,
    ) -> Outcomes {
        self.signals.spend(work::SEAT);
        let fields = self.seat_dependence(at.step).fields;
        let results = self.seats.results.number(Results { summary, fields, locals });

        if let Some(kept) = kept {
            let class = self.locals.class(fields, self.now(proc));
            let [rule, place] = rule_words(kept, at, p);
            match self.deaf_key(at, p, kept, class).filter(|_| is_deaf) {
                Some(key) => self.seats.deaf.insert(key, results),
                None => self.seats.by_inbox.insert([at.numbers[p], rule, place, class], results),
            };
        }
        self.applied(results, proc)
    }

    /// The key of a process whose `update` reads no message, unless the messages matter anyway: to
    /// the rule, to forgeries, to `ready`, or because they fix its coin.
    #[inline]
    fn deaf_key(&self, at: &Inboxes, p: usize, kept: Kept, class: u32) -> Option<[u32; 4]> {
        let is_free = kept == Kept::Unrestricted && at.may_be_deaf >> p & 1 == 1;
        is_free.then_some([at.epoch, p as u32, at.active as u32, class])
    }

    /// The process number that stands for the class of `proc` in round `step` of the phase.
    pub(crate) fn seat_representative(&mut self, step: usize, proc: u32) -> u32 {
        let local = self.locals.representative(self.seat_dependence(step).fields, self.now(proc));
        self.moved(proc, local)
    }

    /// What the outcomes in round `step` of the phase depend on. Forged messages are tailored to
    /// the whole state of their receiver, and to the round.
    #[inline]
    pub(super) fn seat_dependence(&self, step: usize) -> Dependence {
        if self.set.fault.is_benign() {
            self.dependences[step].both
        } else {
            Dependence::EVERYTHING
        }
    }

    #[inline]
    fn applied(&mut self, results: u32, proc: u32) -> Outcomes {
        let known = self.seats.applied.get(&[results, proc]).copied();
        let [start, end] = known.unwrap_or_else(|| self.apply(results, proc));
        Outcomes { summary: self.seats.results.value(results).summary, start, end }
    }

    fn apply(&mut self, results: u32, proc: u32) -> [u32; 2] {
        let (first, now) = *self.procs.value(proc);
        let Results { summary, fields, locals } = self.seats.results.value(results);
        self.signals.spend(work::PATCH * (1 + locals.len() as u64));

        let procs = &mut self.seats.procs;
        let start = procs.len();
        procs.extend(locals.iter().map(|next| self.locals.patched(now, *fields, *next)));
        if matches!(summary, Summary::Assignments(_)) {
            procs[start..].sort_unstable();
        }
        procs[start..].iter_mut().for_each(|word| *word = self.procs.number((first, *word)));

        let range = [start, procs.len()]
            .map(|at| u32::try_from(at).expect("fewer than 2^32 outcomes fit into memory"));
        self.seats.applied.insert([results, proc], range);
        range
    }
}
