//! Numbers the states, operations and answers of a history, and executes each operation once in
//! each state. So the search copies and compares only numbers.
//!
//! Example: the first state has the number 0, which is the default of the search.

use super::calls::Call;
use super::semantics::{Observation, Semantics};
use crate::lines::Problem;
use hashbrown::HashTable;
use heardof_core::Datum;
use heardof_core::machine::Stuck;
use heardof_linear::{Object, Operation};
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::cell::RefCell;
use std::hash::BuildHasher;

/// An estimate for a value or a step in the tables, without what the value contains.
const BYTES_PER_ENTRY: usize = 64;

pub(super) struct Steps<'a> {
    semantics: &'a Semantics,
    tables: RefCell<Tables>,
}

#[derive(Default)]
struct Tables {
    values: Vec<Datum>,
    /// The hash and the number of each value. Growing the table then reads no value.
    numbers: HashTable<(u32, u32)>,
    /// By state and operation. A state has its own table, which stays in the cache while it matters.
    results: Vec<FxHashMap<u32, (u32, Output)>>,
    /// The operations that have changed some state.
    updates: FxHashSet<u32>,
    bytes: usize,
    failure: Option<Stuck>,
}

/// An operation, with the means to execute it.
#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    steps: &'a Steps<'a>,
    operation: u32,
}

#[derive(Clone, Copy)]
pub(super) enum Output {
    Value(u32),
    /// The record has no result, so each one fits.
    Any,
    /// The operation panics in this state, so none fits.
    Impossible,
}

impl<'a> Steps<'a> {
    pub(super) fn new(semantics: &'a Semantics) -> Result<Steps<'a>, Problem> {
        let initial = semantics.initial();
        let initial = initial.map_err(|why| Problem::Model(format!("`initial_object`: {why}")))?;

        let mut tables = Tables::default();
        tables.number(&initial);
        Ok(Steps { semantics, tables: RefCell::new(tables) })
    }

    /// All that a search needs of a call.
    pub(super) fn operation(&'a self, call: &Call) -> Operation<Input<'a>> {
        let tables = &mut *self.tables.borrow_mut();
        let input = Input { steps: self, operation: tables.number(&call.operation) };
        let returned = call.answer.as_ref().map(|answer| {
            let value = answer.value.as_ref().map(|value| tables.number(value));
            (answer.end, value.map_or(Output::Any, Output::Value))
        });
        Operation { key: 0, input, called: call.start, returned }
    }

    /// For each operation of one key, whether an order may need it.
    pub(super) fn relevant<'o>(
        &'a self,
        operations: impl Iterator<Item = &'o Operation<Input<'a>>>,
    ) -> Vec<bool>
    where
        'a: 'o,
    {
        let values = &self.tables.borrow().values;
        let observation = |it: &Operation<Input<'_>>| Observation {
            operation: &values[it.input.operation as usize],
            result: match it.returned {
                Some((_, Output::Value(number))) => Some(&values[number as usize]),
                _ => None,
            },
            is_answered: it.returned.is_some(),
        };
        self.semantics.relevant(&Vec::from_iter(operations.map(observation)))
    }

    /// An estimate of the memory of the tables.
    pub(super) fn bytes(&self) -> usize {
        self.tables.borrow().bytes
    }

    /// Why the model could not be evaluated. No verdict counts then.
    pub(super) fn take_failure(&self) -> Option<Stuck> {
        self.tables.borrow_mut().failure.take()
    }
}

impl Tables {
    fn number(&mut self, value: &Datum) -> u32 {
        let hash = FxBuildHasher.hash_one(value) as u32;
        let wide = |hash: u32| u64::from(hash) << 32 | u64::from(hash);
        let is_equal = |it: &(u32, u32)| it.0 == hash && self.values[it.1 as usize] == *value;
        if let Some((_, number)) = self.numbers.find(wide(hash), is_equal) {
            return *number;
        }

        let number = u32::try_from(self.values.len()).expect("the limit on memory is lower");
        self.values.push(value.clone());
        self.results.push(FxHashMap::default());
        self.numbers.insert_unique(wide(hash), (hash, number), |it| wide(it.0));
        self.bytes += 2 * BYTES_PER_ENTRY + contents(value);
        number
    }
}

/// An estimate of the bytes that a value owns.
fn contents(value: &Datum) -> usize {
    let part = |part: &Datum| size_of::<Datum>() + contents(part);
    match value {
        Datum::Text(text) => text.len(),
        Datum::Option(inner) => inner.as_deref().map_or(0, part),
        Datum::Tuple(parts) | Datum::Struct(.., parts) | Datum::Variant(.., parts) => {
            parts.iter().map(part).sum()
        }
        Datum::Set(parts) => parts.iter().map(part).sum(),
        Datum::Map(entries) => entries.iter().map(|(key, value)| part(key) + part(value)).sum(),
        _ => 0,
    }
}

impl Input<'_> {
    /// Whether it has left every state unchanged so far.
    pub(super) fn is_read(self) -> bool {
        !self.steps.tables.borrow().updates.contains(&self.operation)
    }
}

impl PartialEq for Input<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.operation == other.operation
    }
}

impl PartialEq for Output {
    fn eq(&self, other: &Output) -> bool {
        match (self, other) {
            (Output::Impossible, _) | (_, Output::Impossible) => false,
            (Output::Value(a), Output::Value(b)) => a == b,
            _ => true,
        }
    }
}

impl Object for Input<'_> {
    type Input = Self;
    type Output = Output;
    type State = u32;

    fn step(&state: &u32, &Input { steps, operation }: &Self) -> (u32, Output) {
        let tables = &mut *steps.tables.borrow_mut();
        if let Some(known) = tables.results[state as usize].get(&operation) {
            return *known;
        }

        let [before, asked] = [state, operation].map(|number| &tables.values[number as usize]);
        let result = match steps.semantics.execute(before, asked) {
            Ok(Some((next, answer))) => {
                (tables.number(&next), Output::Value(tables.number(&answer)))
            }
            Ok(None) => (state, Output::Impossible),
            Err(why) => {
                tables.failure = Some(why);
                (state, Output::Impossible)
            }
        };

        tables.updates.extend((result.0 != state).then_some(operation));
        tables.results[state as usize].insert(operation, result);
        tables.bytes += BYTES_PER_ENTRY;
        result
    }
}
