//! The forgeries of a round whose messages have signatures. They depend on the keys of all correct
//! processes, halted ones included.
//!
//! Each distinct list of forgeries has a number. That number is a part of the
//! [`Situation`](super::Situation), and so of the key of every cache of outcomes.
//!
//! Example: two states in which p0 is silent have the same messages. If p0 has signed a vote in
//! only one of them, their situations differ.

use super::Stepper;
use crate::fault::signed::{Forger, TooMany, knowledge};
use crate::hash::{FastMap, Interner};
use crate::limits::MAX_SUCCESSORS;
use crate::predicate::set_of;
use heardof_core::signatures::key_field;
use heardof_core::{Datum, Pid};
use std::rc::Rc;

/// The lists of forgeries that one stepper has seen.
#[derive(Default)]
pub(super) struct SignedForgeries {
    /// For each round of the phase: whether Byzantine processes send messages with signatures.
    /// Empty if they never do.
    pub(super) rounds: Vec<bool>,
    keys: Interner<Option<Datum>>,
    /// The number of the key in each local state.
    key_of_local: FastMap<u32, u32>,
    /// By the round of the phase and the keys of the correct processes: the number of the list.
    by_keys: FastMap<Vec<u32>, u32>,
    /// Lists of message numbers + 1.
    pub(super) lists: Interner<Rc<[u32]>>,
}

impl SignedForgeries {
    pub(super) fn new(set: &super::Setting<'_>) -> SignedForgeries {
        let rounds: Vec<bool> = set
            .machine
            .algorithm()
            .rounds
            .iter()
            .map(|round| round.message.has_signatures())
            .collect();
        let is_needed = set.fault.byzantine != 0 && rounds.contains(&true);
        SignedForgeries {
            rounds: if is_needed { rounds } else { vec![] },
            ..SignedForgeries::default()
        }
    }
}

impl Stepper<'_> {
    /// The number of the list of forgeries in `row`; `None` if the forgeries of its round do not
    /// depend on the state.
    pub(super) fn signed_forgeries(&mut self, row: &[u32]) -> Result<Option<u32>, TooMany> {
        let (set, k) = (self.set, self.round(row) % self.rounds);
        if !self.situations.signed.rounds[k] {
            return Ok(None);
        }
        let mut keys = vec![k as u32];
        for p in (0..set.n).filter(|p| set.fault.byzantine >> p & 1 == 0) {
            keys.push(self.key_number(self.now(row[p])));
        }
        if let Some(known) = self.situations.signed.by_keys.get(&keys) {
            return Ok(Some(*known));
        }
        let (states, byzantine) = (self.states(row), set_of(set.fault.byzantine));
        let forger = Forger {
            knowledge: knowledge(set.machine, set.parameters, &states, &byzantine),
            byzantine: &byzantine,
            bounds: set.bounds,
        };
        let sort = &set.machine.algorithm().rounds[k].message;
        let messages = forger.with_extremes(forger.values(sort)?, sort, set.facts.extreme_sorts(k));
        let mailboxes = (messages.len() as u128).saturating_pow(set.fault.byzantine.count_ones());
        if mailboxes > MAX_SUCCESSORS as u128 {
            return Err(TooMany(mailboxes));
        }
        let list = messages.into_iter().map(|message| self.messages.number(message) + 1).collect();
        let number = self.situations.signed.lists.number(list);
        self.situations.signed.by_keys.insert(keys, number);
        Ok(Some(number))
    }

    /// Whether every signature and certificate that a correct process holds in `row` is valid, as
    /// it is in every reachable state.
    pub(crate) fn holds_valid_signatures(&self, row: &[u32]) -> bool {
        let (set, sort) = (self.set, &self.set.machine.algorithm().state);
        if !sort.has_signatures() {
            return true;
        }
        let (states, byzantine) = (self.states(row), set_of(set.fault.byzantine));
        let knowledge = knowledge(set.machine, set.parameters, &states, &byzantine);
        Pid::all(set.n)
            .zip(&states)
            .all(|(p, state)| byzantine.contains(&p) || knowledge.admits(sort, state))
    }

    fn states(&self, row: &[u32]) -> Vec<Datum> {
        row[..self.set.n].iter().map(|proc| self.locals.value(self.now(*proc)).clone()).collect()
    }

    fn key_number(&mut self, local: u32) -> u32 {
        let SignedForgeries { keys, key_of_local, .. } = &mut self.situations.signed;
        *key_of_local.entry(local).or_insert_with(|| {
            let Datum::Struct(_, _, fields) = self.locals.value(local) else {
                return keys.number(None);
            };
            keys.number(
                key_field(&self.set.machine.algorithm().state).map(|field| fields[field].clone()),
            )
        })
    }
}
