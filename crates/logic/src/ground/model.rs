//! A model of the ground formulas, and its extension to other terms.
//!
//! The solver gives the value of every application that was sent to it; any other application gets
//! the most frequent value of its function. Any completion is a model of the ground formulas; this
//! one keeps new terms inconspicuous. All values are integers: truth values 0 and 1, elements of
//! uninterpreted sorts numbered as they appear.

use crate::term::{Fun, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;

/// What a table is of: a function, or the cardinality of or membership in the sets of a set-valued
/// function.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Key {
    /// The values of a function.
    Function(Fun),
    /// `|S(..)|`
    Card(Fun),
    /// `e ∈ S(..)`, e first.
    Member(Fun),
}

/// The application that a term is, if it is one: its key and arguments.
pub(crate) fn application(terms: &Terms, term: Term) -> Option<(Key, Vec<Term>)> {
    let set = |set: Term| match terms.node(set) {
        TermNode::App(fun, arguments) => Some((*fun, arguments.to_vec())),
        _ => None,
    };
    match terms.node(term) {
        TermNode::App(fun, arguments) if terms.sort(term).element().is_none() => {
            Some((Key::Function(*fun), arguments.to_vec()))
        }
        TermNode::Card(of) => set(*of).map(|(fun, arguments)| (Key::Card(fun), arguments)),
        TermNode::Member(e, of) => set(*of).map(|(fun, arguments)| {
            (Key::Member(fun), std::iter::once(*e).chain(arguments).collect())
        }),
        _ => None,
    }
}

/// The value of a term: wide enough for the product of a number that the solver chose and a
/// coefficient. Beyond that it stays at the end, and is a guess: what the model says only guides
/// the search.
pub(crate) type Value = i128;

#[derive(Clone, Debug, Default)]
struct Table {
    entries: BTreeMap<Vec<Value>, Value>,
    default: Value,
}

/// That `index(of(..))` is the argument of `of` at `position`, minus `offset`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Inverse {
    pub index: Fun,
    pub of: Fun,
    pub position: usize,
    pub offset: i64,
}

/// Values of ground terms.
#[derive(Clone, Debug, Default)]
pub(crate) struct Model {
    tables: BTreeMap<Key, Table>,
    /// New applications of these functions obey their equations where that is possible.
    pub inverses: Vec<Inverse>,
    /// The index and the value of each process that such an application may be.
    pub indexed: Vec<(Value, Value)>,
    /// The values of terms, each with the time at which it was computed.
    memo: Vec<Option<(Value, u64)>>,
    /// The values of variables, each with the time at which it was assigned.
    variables: Vec<(Value, u64)>,
    /// The number of assignments so far.
    time: u64,
    /// How many values were computed.
    pub computed: u32,
}

impl Model {
    /// The model in which the application terms of `values` have these values. Arguments must come
    /// before what is applied to them.
    pub(crate) fn new(terms: &Terms, values: &[(Term, Value)]) -> Model {
        let mut model = Model { memo: vec![None; terms.len()], ..Model::default() };
        for &(term, value) in values {
            model.memo[term.0 as usize] = Some((value, 0));
        }
        for &(term, value) in values {
            if let Some((key, arguments)) = application(terms, term) {
                let arguments = arguments.into_iter().map(|a| model.value(terms, a)).collect();
                model.tables.entry(key).or_default().entries.insert(arguments, value);
            }
        }
        for table in model.tables.values_mut() {
            let mut counts = BTreeMap::new();
            for &value in table.entries.values() {
                *counts.entry(value).or_insert(0usize) += 1;
            }
            // The most frequent; of equally frequent ones the smallest.
            table.default = counts
                .iter()
                .max_by_key(|&(&value, &count)| (count, std::cmp::Reverse(value)))
                .map_or(0, |(&v, _)| v);
        }
        // What was computed before the tables were complete may rest on defaults.
        model.memo = vec![None; terms.len()];
        model
    }

    /// The value of a term whose free variables have been assigned.
    pub(crate) fn value(&mut self, terms: &Terms, term: Term) -> Value {
        let k = term.0 as usize;
        if self.memo.len() <= k {
            self.memo.resize(terms.len(), None);
        }
        if let Some((value, time)) = self.memo[k]
            && terms.free(term).iter().all(|v| self.variables[v.0 as usize].1 <= time)
        {
            return value;
        }
        let value = self.compute(terms, term);
        self.memo[k] = Some((value, self.time));
        value
    }
    /// Whether a formula is true.
    pub(crate) fn holds(&mut self, terms: &Terms, formula: Term) -> bool {
        self.value(terms, formula) != 0
    }
    /// Gives a variable a value.
    pub(crate) fn assign(&mut self, variable: Var, value: Value) {
        let k = variable.0 as usize;
        if self.variables.len() <= k {
            self.variables.resize(k + 1, (0, 0));
        }
        if self.variables[k].0 != value {
            self.time += 1;
            self.variables[k] = (value, self.time);
        }
    }
    /// Whether the solver knows an application with the same function and the same values of its
    /// arguments.
    pub(crate) fn knows(&mut self, terms: &Terms, term: Term) -> bool {
        let Some((key, arguments)) = application(terms, term) else { return false };
        let arguments: Vec<Value> = arguments.into_iter().map(|a| self.value(terms, a)).collect();
        self.tables.get(&key).is_some_and(|table| table.entries.contains_key(&arguments))
    }

    fn compute(&mut self, terms: &Terms, term: Term) -> Value {
        self.computed = self.computed.saturating_add(1);
        let of = |model: &mut Model, t: Term| model.value(terms, t);
        match terms.node(term) {
            TermNode::Bool(value) => Value::from(*value),
            TermNode::Int(value) => Value::from(*value),
            TermNode::Var(v) => self.variables[v.0 as usize].0,
            TermNode::Not(a) => 1 - of(self, *a),
            TermNode::And(list) => Value::from(list.iter().all(|&t| of(self, t) != 0)),
            TermNode::Or(list) => Value::from(list.iter().any(|&t| of(self, t) != 0)),
            TermNode::Ite(c, a, b) => {
                if of(self, *c) != 0 {
                    of(self, *a)
                } else {
                    of(self, *b)
                }
            }
            TermNode::Eq(a, b) => Value::from(of(self, *a) == of(self, *b)),
            TermNode::Le(a, b) => Value::from(of(self, *a) <= of(self, *b)),
            TermNode::Lt(a, b) => Value::from(of(self, *a) < of(self, *b)),
            TermNode::Add(list) => {
                list.iter().fold(0, |sum: Value, &t| sum.saturating_add(of(self, t)))
            }
            TermNode::Mul(k, a) => of(self, *a).saturating_mul(Value::from(*k)),
            TermNode::App(..) | TermNode::Card(_) | TermNode::Member(..) => {
                let (key, arguments) =
                    application(terms, term).expect("sets are named and not values");
                let arguments: Vec<Value> = arguments.into_iter().map(|a| of(self, a)).collect();
                self.look_up(key, &arguments)
            }
            TermNode::Forall(..) | TermNode::Exists(..) | TermNode::Comprehension(..) => {
                unreachable!("clauses are quantifier-free")
            }
        }
    }
    fn look_up(&self, key: Key, arguments: &[Value]) -> Value {
        let table = self.tables.get(&key);
        let known = table.and_then(|table| table.entries.get(arguments).copied());
        known
            .or_else(|| self.inverted(key, arguments))
            .unwrap_or(table.map_or(0, |table| table.default))
    }
    /// Whether the solver has given an application another process than its equation demands.
    pub(crate) fn misplaces(&mut self, terms: &Terms, term: Term) -> bool {
        let Some((key, arguments)) = application(terms, term) else { return false };
        let arguments: Vec<Value> = arguments.into_iter().map(|a| self.value(terms, a)).collect();
        self.inverted(key, &arguments).is_some_and(|process| process != self.value(terms, term))
    }
    fn inverted(&self, key: Key, arguments: &[Value]) -> Option<Value> {
        let inverse = self.inverses.iter().find(|inverse| key == Key::Function(inverse.of))?;
        let wanted = arguments[inverse.position].saturating_sub(inverse.offset.into());
        self.indexed.iter().find(|(index, _)| *index == wanted).map(|(_, process)| *process)
    }
    /// What identifies a set in this model: its functor and the values of its arguments.
    pub(crate) fn identity(&mut self, terms: &Terms, set: Term) -> (Fun, Vec<Value>) {
        let TermNode::App(fun, arguments) = terms.node(set) else {
            unreachable!("ground sets are functors applied")
        };
        (*fun, arguments.iter().map(|&a| self.value(terms, a)).collect())
    }
}
