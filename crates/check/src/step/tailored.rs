//! Forged messages that are tailored to their receiver.
//!
//! Their numbers and lengths come from the receiver's state, the messages that it is sent, the
//! round, the parameters, the constants of the algorithm, and the neighbours of these. All of that
//! is in the key of every cache of outcomes, and none of it changes when processes are renamed.
//!
//! Example: a process in epoch 5 also receives `(4, true)`, `(5, true)` and `(6, true)`.

use super::{Setting, Situation, Stepper};
use crate::domain::{Pool, number_of, number_sorts, samples, visit};
use crate::hash::FastMap;
use crate::work::CALL;
use heardof_core::ir::schedule;
use heardof_core::signatures::Claim;
use heardof_core::{Datum, Sort};
use std::collections::BTreeSet;
use std::rc::Rc;

/// The most tailored messages for one receiver if one, two, or more senders lie at once. Mailboxes
/// grow with that power of this number.
const MAX_TAILORED: [usize; 3] = [128, 32, 8];

/// The most collections of a receiver that are forged as a whole.
const MAX_COLLECTIONS: usize = 8;

/// The tailored messages that one stepper has built, as message numbers + 1.
#[derive(Default)]
pub(super) struct Tailored {
    /// For each round of the phase: the sorts of the numbers to vary; `None` if its messages have
    /// neither such a number nor a `Vec`.
    sorts: Vec<Option<Vec<Sort>>>,
    /// By the round, the local state and the number of the incoming messages.
    by_receiver: FastMap<(usize, u32, u32), Rc<[u32]>>,
    /// By the round of the phase, the pool and the messages that are varied.
    by_pool: FastMap<(usize, Pool, Vec<u32>), Rc<[u32]>>,
}

impl Tailored {
    pub(super) fn new(set: &Setting<'_>) -> Tailored {
        let sorts = (0..set.machine.algorithm().rounds.len()).map(|k| set.tailored_sorts(k));
        Tailored { sorts: sorts.collect(), ..Tailored::default() }
    }
}

impl Stepper<'_> {
    /// Adds to the `forgeries` for `p` in the state `local` their tailored variants.
    pub(super) fn add_tailored(
        &mut self,
        p: usize,
        s: &Situation,
        local: u32,
        forgeries: &mut Vec<u32>,
    ) {
        let k = s.round % self.rounds;
        let Some(Some(sorts)) = self.forgeries.tailored.sorts.get(k) else { return };
        let receiver = (s.round, local, s.incoming_numbers[p]);
        if let Some(known) = self.forgeries.tailored.by_receiver.get(&receiver) {
            return forgeries.extend_from_slice(known);
        }

        // The messages of correct processes come last, so that they are varied first. The order
        // must depend neither on the senders nor on the numbers that this stepper gave to messages.
        let mut originals = forgeries.clone();
        originals.sort_by_key(|m| (s.incoming[p].contains(m), self.messages.value(m - 1)));
        let incoming = s.incoming[p].iter().filter(|m| **m > 0).map(|m| self.messages.value(m - 1));
        let pool = self.set.tailoring_pool(sorts, s.round, self.locals.value(local), incoming);
        let key = (k, pool, originals);
        self.signals.spend(CALL);

        let known = self.forgeries.tailored.by_pool.get(&key).cloned();
        let tailored = known.unwrap_or_else(|| self.variants(k, &key.1, &key.2));
        forgeries.extend_from_slice(&tailored);
        self.forgeries.tailored.by_pool.insert(key, tailored.clone());
        self.forgeries.tailored.by_receiver.insert(receiver, tailored);
    }

    fn variants(&mut self, k: usize, pool: &Pool, originals: &[u32]) -> Rc<[u32]> {
        let originals: Vec<Datum> =
            originals.iter().map(|m| self.messages.value(m - 1).clone()).collect();
        let senders = self.set.fault.alter + self.set.fault.byzantine.count_ones() as usize;
        let limit = MAX_TAILORED[senders.min(MAX_TAILORED.len()) - 1];

        let all = self.set.tailored(k, pool, &originals, limit);
        self.signals.spend(CALL * (originals.len() + 4 * all.len()) as u64);
        all.into_iter().map(|message| self.messages.number(message) + 1).collect()
    }
}

impl Setting<'_> {
    /// The sorts of the numbers to vary in round `k` of the phase; `None` if nothing is tailored.
    pub(crate) fn tailored_sorts(&self, k: usize) -> Option<Vec<Sort>> {
        if !self.facts.tailors || self.fault.is_benign() {
            return None;
        }

        let message = &self.machine.algorithm().rounds[k].message;
        let mut sorts = Vec::from_iter(number_sorts(message));
        sorts.retain(|sort| self.facts.constants.is_numeric(sort));
        self.facts.constants.can_vary(message).then_some(sorts)
    }

    /// The numbers, lengths and collections that matter in this round to a receiver in `state`.
    pub(crate) fn tailoring_pool<'d>(
        &self,
        sorts: &[Sort],
        round: usize,
        state: &Datum,
        incoming: impl Iterator<Item = &'d Datum>,
    ) -> Pool {
        let Setting { machine, facts, bounds, parameters, n, .. } = *self;
        let a = machine.algorithm();
        let message = &a.rounds[round % a.rounds.len()].message;
        let collect = |numbers: &mut BTreeSet<i128>, value: &Datum, sort: &Sort| {
            visit(value, sort, &mut |part, sort| {
                numbers.extend(number_of(part).filter(|_| facts.constants.is_numeric(sort)));
                numbers.extend(part.as_sequence().map(|elements| elements.len() as i128));
            });
        };

        // Only `centres` get neighbours.
        let mut centres = BTreeSet::new();
        let mut exact = BTreeSet::new();
        if let Datum::Struct(_, _, values) = state {
            for (k, (value, field)) in values.iter().zip(&a.fields).enumerate() {
                let is_centre = facts.forges_neighbours.get(k) == Some(&true);
                collect(if is_centre { &mut centres } else { &mut exact }, value, &field.sort);
            }
        }
        for value in incoming {
            collect(&mut exact, value, message);
        }
        collect(&mut centres, schedule::given(parameters), schedule::given_sort(a));
        if facts.reads_time {
            centres.extend([round as i128, (round / a.rounds.len()) as i128]);
        }

        // The largest numbers of a state are usually the current ones.
        let neighbours = facts
            .constants
            .distances()
            .flat_map(|distance| centres.iter().rev().map(move |centre| centre + distance));
        let numbers = (centres.iter().rev().chain(exact.iter().rev()).copied())
            .chain(neighbours)
            .chain(facts.constants.with_neighbours())
            .chain([n as i128, n as i128 + 1]);

        // A collection that the receiver holds, such as its log, is forged as a whole.
        let mut held = vec![];
        visit(state, &a.state, &mut |part, sort| {
            if matches!(sort, Sort::Set(_) | Sort::Map(..)) && message.any(&|other| other == sort) {
                held.push((sort.clone(), part.clone()));
            }
        });

        let mut pool = Pool::default();
        held.into_iter()
            .rev()
            .take(MAX_COLLECTIONS)
            .for_each(|(sort, value)| pool.add_value(&sort, value));
        for number in numbers.filter(|number| facts.constants.is_executable(*number)) {
            sorts.iter().for_each(|sort| pool.add_number(sort, number, bounds));
            if message.has_vec() {
                pool.add_length(number, bounds);
            }
        }
        pool
    }

    /// About `limit` variants of `originals`, which are messages of round `k` of the phase.
    pub(crate) fn tailored(
        &self,
        k: usize,
        pool: &Pool,
        originals: &[Datum],
        limit: usize,
    ) -> Vec<Datum> {
        let Setting { machine, fault, bounds, .. } = *self;
        let sort = &machine.algorithm().rounds[k].message;

        // The signatures of the originals are valid, and a Byzantine process signs anything.
        let claims: BTreeSet<Claim<'_>> = originals.iter().flat_map(Claim::all_in).collect();
        let is_supported = |claim: &Claim<'_>| match claim {
            Claim::Signed(signer, _) if fault.byzantine >> signer.index() & 1 == 1 => true,
            _ => claims.contains(claim),
        };
        let has_signatures = sort.has_signatures();
        let is_valid = |m: &Datum| !has_signatures || Claim::all_in(m).iter().all(is_supported);

        // Maps and strings are in no enumeration.
        let mut all = if sort.has_text_or_map() { samples(sort, bounds, 0) } else { vec![] };
        all.retain(|message| is_valid(message) && !originals.contains(message));

        all.extend(pool.variants(&[&all[..], originals].concat(), sort, limit, &is_valid));
        all
    }
}
