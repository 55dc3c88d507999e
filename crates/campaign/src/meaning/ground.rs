//! Formulas on finite models: quantifiers range over small domains, symbols are tables.

use heardof_core::Datum;
use heardof_prove::term::{Fun, Sort, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// Numbers go so far beyond n.
const MORE: i64 = 2;

/// A value: truth values are 0 and 1, processes their numbers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Val {
    /// A scalar.
    One(i64),
    /// A set of scalars.
    Set(BTreeSet<i64>),
}

/// A finite model.
#[derive(Clone, Debug)]
pub struct Model {
    /// How many processes there are.
    pub n: usize,
    /// What values and times range over; larger than what occurs.
    pub values: Vec<i64>,
    /// The same of phases.
    pub times: Vec<i64>,
    /// What symbols are, by their arguments.
    pub tables: BTreeMap<Fun, BTreeMap<Vec<i64>, Val>>,
}

impl Model {
    /// Says what a symbol is at some arguments.
    pub fn put(&mut self, fun: Fun, at: &[i64], value: Val) {
        self.tables.entry(fun).or_default().insert(at.to_vec(), value);
    }
    /// What a variable of a sort ranges over; none where no model here has such things.
    pub fn domain(&self, sort: Sort) -> Option<Vec<Val>> {
        let one = |list: &[i64]| list.iter().map(|k| Val::One(*k)).collect();
        Some(match sort {
            Sort::Bool => one(&[0, 1]),
            Sort::Process => (0..self.n as i64).map(Val::One).collect(),
            Sort::Value => one(&self.values),
            Sort::Time => one(&self.times),
            Sort::Int => (-1..=self.n as i64 + MORE).map(Val::One).collect(),
            Sort::ProcessSet => {
                let subset = |mask: usize| Val::Set((0..self.n).filter(|p| mask >> p & 1 == 1).map(|p| p as i64).collect());
                (0..1usize << self.n).map(subset).collect()
            }
            Sort::Opaque(_) | Sort::ValueSet | Sort::IntSet | Sort::TimeSet | Sort::OpaqueSet(_) => return None,
        })
    }
    /// Whether the numbers in a datum are among those that variables range over.
    pub fn covers(&self, datum: &Datum) -> bool {
        match datum {
            Datum::Nat(k) => *k as i64 <= self.n as i64 + MORE,
            Datum::Option(inside) => inside.as_ref().is_none_or(|inside| self.covers(inside)),
            Datum::Struct(_, _, parts) => parts.iter().all(|part| self.covers(part)),
            _ => true,
        }
    }
    /// What a symbol of a sort may be whose value no state says: formulas give −1 to a value that is absent.
    pub fn choices(&self, sort: Sort) -> Option<Vec<Val>> {
        let absent = (sort == Sort::Value).then_some(Val::One(-1));
        Some(self.domain(sort)?.into_iter().chain(absent).collect())
    }
    /// What a term is for process `i`, if `process` stands for it.
    pub fn value_for(&self, terms: &Terms, t: Term, process: Option<Var>, i: usize) -> Option<Val> {
        self.value(terms, t, &mut process.map(|variable| (variable, Val::One(i as i64))).into_iter().collect())
    }
    /// Whether a closed formula holds; none where the model does not say so.
    pub fn holds(&self, terms: &Terms, t: Term) -> Option<bool> {
        self.truth(terms, t, &mut vec![])
    }
    /// Whether a formula holds, or the instance for process `i` if it is about all processes.
    pub fn holds_for(&self, terms: &Terms, t: Term, i: usize) -> Option<bool> {
        match terms.node(t) {
            TermNode::Forall(variables, body) if terms.variable_sort(variables[0]) == Sort::Process => {
                let mut bound = vec![(variables[0], Val::One(i as i64))];
                self.quantified(terms, &variables[1..], *body, true, &mut bound)
            }
            _ => self.holds(terms, t),
        }
    }
    fn truth(&self, terms: &Terms, t: Term, bound: &mut Vec<(Var, Val)>) -> Option<bool> {
        self.number(terms, t, bound).map(|k| k == 1)
    }
    fn number(&self, terms: &Terms, t: Term, bound: &mut Vec<(Var, Val)>) -> Option<i64> {
        if let Val::One(k) = self.value(terms, t, bound)? { Some(k) } else { None }
    }
    fn set(&self, terms: &Terms, t: Term, bound: &mut Vec<(Var, Val)>) -> Option<BTreeSet<i64>> {
        if let Val::Set(set) = self.value(terms, t, bound)? { Some(set) } else { None }
    }
    fn quantified(&self, terms: &Terms, variables: &[Var], body: Term, all: bool, bound: &mut Vec<(Var, Val)>) -> Option<bool> {
        let Some((first, rest)) = variables.split_first() else { return self.truth(terms, body, bound) };
        for value in self.domain(terms.variable_sort(*first))? {
            bound.push((*first, value));
            let holds = self.quantified(terms, rest, body, all, bound);
            bound.pop();
            if holds? != all {
                return Some(!all);
            }
        }
        Some(all)
    }
    /// The first of some formulas with this truth value.
    fn find(&self, terms: &Terms, list: &[Term], wanted: bool, bound: &mut Vec<(Var, Val)>) -> Option<bool> {
        for t in list {
            if self.truth(terms, *t, bound)? == wanted {
                return Some(true);
            }
        }
        Some(false)
    }
    fn value(&self, terms: &Terms, t: Term, bound: &mut Vec<(Var, Val)>) -> Option<Val> {
        let truth = |holds: bool| Val::One(i64::from(holds));
        Some(match terms.node(t) {
            TermNode::Bool(value) => truth(*value),
            TermNode::Int(k) => Val::One(*k),
            TermNode::Var(v) => bound.iter().rev().find(|(w, _)| w == v)?.1.clone(),
            TermNode::App(fun, arguments) => {
                let at = arguments.iter().map(|a| self.number(terms, *a, bound)).collect::<Option<Vec<i64>>>()?;
                match self.tables.get(fun).and_then(|table| table.get(&at)) {
                    Some(value) => value.clone(),
                    // Where nothing is ever sent, a message is anything.
                    None if terms.symbol(*fun).name.contains("unsent") => Val::One(0),
                    None => return None,
                }
            }
            TermNode::Not(a) => truth(!self.truth(terms, *a, bound)?),
            TermNode::And(list) => truth(!self.find(terms, list, false, bound)?),
            TermNode::Or(list) => truth(self.find(terms, list, true, bound)?),
            TermNode::Ite(c, a, b) => {
                let taken = if self.truth(terms, *c, bound)? { a } else { b };
                self.value(terms, *taken, bound)?
            }
            TermNode::Eq(a, b) => truth(self.number(terms, *a, bound)? == self.number(terms, *b, bound)?),
            TermNode::Le(a, b) => truth(self.number(terms, *a, bound)? <= self.number(terms, *b, bound)?),
            TermNode::Lt(a, b) => truth(self.number(terms, *a, bound)? < self.number(terms, *b, bound)?),
            TermNode::Add(list) => Val::One(list.iter().try_fold(0i64, |sum, a| sum.checked_add(self.number(terms, *a, bound)?))?),
            TermNode::Mul(k, a) => Val::One(k.checked_mul(self.number(terms, *a, bound)?)?),
            TermNode::Forall(variables, body) => truth(self.quantified(terms, variables, *body, true, bound)?),
            TermNode::Exists(variables, body) => truth(self.quantified(terms, variables, *body, false, bound)?),
            TermNode::Member(e, set) => {
                let e = self.number(terms, *e, bound)?;
                truth(self.set(terms, *set, bound)?.contains(&e))
            }
            TermNode::Card(set) => Val::One(self.set(terms, *set, bound)?.len() as i64),
            TermNode::Comprehension(variable, body) => {
                let mut set = BTreeSet::new();
                for value in self.domain(terms.variable_sort(*variable))? {
                    bound.push((*variable, value.clone()));
                    let inside = self.truth(terms, *body, bound);
                    bound.pop();
                    if let (true, Val::One(k)) = (inside?, value) {
                        set.insert(k);
                    }
                }
                Val::Set(set)
            }
        })
    }
}
