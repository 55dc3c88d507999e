//! Relations with many arguments, such as the old messages of a round, as short lists.
//!
//! The table of `sent(i, q, k1, .., k5)` would have millions of entries, of which a counterexample
//! needs one or two. So the search asks about other formulas. In them, a relation of the state has at
//! most [`ROWS`] rows of unknown constants, and a relation after a round is what the round defines it
//! to be. Their quantifiers then range over these rows ([`points`]).
//!
//! Worked example: with one row, `∀a, b. sent(a, b) ⇒ a < b` becomes `used ⇒ c1 < c2`.
//!
//! Nothing here needs to be exact: the restored model is validated against the original formulas.

mod points;

use super::evaluate::{self, Evaluation};
use super::model::{Element, Model, SPARSE_ARITY, Table};
use crate::term::{Fun, Role, Sort, Symbol, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// The most rows of one relation before a round.
const ROWS: usize = 4;

/// Formulas without wide relations, whose models extend to models of the original ones.
pub(super) struct Sparse {
    terms: Terms,
    formulas: Vec<Term>,
    relations: BTreeMap<Fun, Relation>,
    /// For each row, whether its relation has it.
    switches: Vec<Fun>,
    /// The other symbols of the original formulas.
    others: BTreeSet<Fun>,
}

/// A relation as a formula about its arguments.
#[derive(Clone)]
struct Relation {
    parameters: Vec<Var>,
    body: Term,
}

impl Sparse {
    /// `None` if no relation of the formulas is wide.
    pub(super) fn of(terms: &Terms, formulas: &[Term]) -> Option<Sparse> {
        let summed = Vec::from_iter(terms.sums().iter().flat_map(|sum| [sum.body, sum.support]));
        let summed = terms.occurring(&summed);
        let (mut wide, others): (BTreeSet<Fun>, _) = super::mentioned(terms, formulas)
            .functions
            .into_iter()
            .partition(|fun| is_wide(terms.symbol(*fun)) && !summed.contains(fun));
        if wide.is_empty() {
            return None;
        }

        let (terms, formulas) = (terms.clone(), formulas.to_vec());
        let mut sparse =
            Sparse { terms, formulas, relations: BTreeMap::new(), switches: vec![], others };
        while !wide.is_empty() {
            let (fun, relation) = sparse.next_relation(&wide);
            sparse.replace(fun, relation);
            wide.remove(&fun);
        }

        let mut narrowed = BTreeMap::new();
        for formula in &mut sparse.formulas {
            *formula = points::narrow(&mut sparse.terms, *formula, &mut narrowed);
        }
        Some(sparse)
    }

    pub(super) fn question(&self) -> (&Terms, &[Term]) {
        (&self.terms, &self.formulas)
    }

    /// One of the relations that are `left`, in terms of none of them. Those that no formula defines
    /// come first, because the definitions mention them.
    fn next_relation(&mut self, left: &BTreeSet<Fun>) -> (Fun, Relation) {
        let free = left.iter().find(|fun| self.terms.symbol(**fun).role == Role::State);
        if free.is_none() {
            for &fun in left {
                if let Some(relation) = self.defined(fun)
                    && self.terms.occurring(&[relation.body]).iter().all(|fun| !left.contains(fun))
                {
                    return (fun, relation);
                }
            }
        }

        let fun = *free.or(left.first()).expect("a relation is left");
        (fun, self.listed(fun))
    }

    fn parameters(&mut self, fun: Fun) -> Vec<Var> {
        let sorts = self.terms.symbol(fun).arguments.clone();
        sorts.into_iter().map(|sort| self.terms.variable("x", sort)).collect()
    }

    fn listed(&mut self, fun: Fun) -> Relation {
        let parameters = self.parameters(fun);
        let terms = &mut self.terms;

        let mut rows = vec![];
        for _ in 0..ROWS {
            let switch = terms.declare("has_row", &[], Sort::Bool, Role::Given);
            self.switches.push(switch);

            let mut parts = vec![terms.constant(switch)];
            for &parameter in &parameters {
                let cell = terms.declare("cell", &[], terms.variable_sort(parameter), Role::Given);
                let (parameter, cell) = (terms.var(parameter), terms.constant(cell));
                parts.push(terms.eq(parameter, cell));
            }
            rows.push(terms.and(parts));
        }
        Relation { parameters, body: terms.or(rows) }
    }

    /// What the formulas equate the relation with, case by case.
    fn defined(&mut self, fun: Fun) -> Option<Relation> {
        let parameters = self.parameters(fun);
        let terms = &mut self.terms;
        let mentions = |terms: &Terms, term: Term| terms.occurring(&[term]).contains(&fun);

        let mut cases = vec![];
        let always = terms.bool(true);
        let mut pending = Vec::from_iter(self.formulas.iter().map(|formula| (always, *formula)));
        while let Some((guard, formula)) = pending.pop() {
            match terms.node(formula).clone() {
                _ if !mentions(terms, formula) => {}
                TermNode::And(parts) => pending.extend(parts.iter().map(|part| (guard, *part))),
                TermNode::Forall(_, body) => pending.push((guard, body)),
                TermNode::Ite(condition, yes, no) => {
                    let negated = terms.not(condition);
                    pending.push((terms.and([guard, condition]), yes));
                    pending.push((terms.and([guard, negated]), no));
                }
                TermNode::Or(parts) => {
                    let (own, others): (Vec<Term>, Vec<Term>) =
                        parts.iter().partition(|part| mentions(terms, **part));
                    let others = terms.or(others);
                    let negated = terms.not(others);
                    if let [part] = own[..] {
                        pending.push((terms.and([guard, negated]), part));
                    }
                }
                TermNode::Eq(a, b) => {
                    for (side, value) in [(a, b), (b, a)] {
                        let case = terms.and([guard, value]);
                        if matches!(terms.node(side), TermNode::App(it, _) if *it == fun) {
                            cases.extend(over_parameters(terms, side, case, &parameters));
                        }
                    }
                }
                _ => {}
            }
        }
        (!cases.is_empty()).then(|| Relation { parameters, body: terms.or(cases) })
    }

    fn replace(&mut self, fun: Fun, relation: Relation) {
        let mut replaced = BTreeMap::new();
        for formula in &mut self.formulas {
            *formula = relation.in_place_of(fun, &mut self.terms, *formula, &mut replaced);
        }
        self.relations.insert(fun, relation);
    }

    /// The model with tables for the relations, each with as few rows as the formulas allow.
    pub(super) fn restore(&self, mut model: Model) -> Option<Model> {
        let mut terms = self.terms.clone();
        let bodies = Vec::from_iter(self.relations.values().map(|relation| relation.body));
        let mut functions = super::mentioned(&terms, &bodies).functions;
        functions.extend(&self.others);
        for fun in &functions {
            if !model.tables.contains_key(fun) {
                model.tables.insert(*fun, arbitrary(&terms, &model, *fun)?);
            }
        }
        self.drop_rows(&mut model);

        let mut tables = BTreeMap::new();
        for (fun, relation) in &self.relations {
            tables.insert(*fun, relation.table(&mut terms, &model)?);
        }
        model.tables.retain(|fun, _| self.others.contains(fun));

        let keys = tables.values().flat_map(Table::keys).flatten();
        let numbers =
            keys.filter_map(|it| if let Element::Number(k) = it { Some(*k) } else { None });
        let mut model = telling_apart(&terms, &model, numbers)?;
        model.tables.extend(tables);
        Some(model)
    }

    fn drop_rows(&self, model: &mut Model) {
        let off = Table::from([(vec![], Element::Bool(false))]);
        for switch in &self.switches {
            let Some(before) = model.tables.insert(*switch, off.clone()) else { continue };
            let holds = |formula: &Term| evaluate::holds(&self.terms, model, *formula) == Ok(true);
            if before != off && !self.formulas.iter().all(holds) {
                model.tables.insert(*switch, before);
            }
        }
    }
}

impl Relation {
    fn in_place_of(
        &self,
        fun: Fun,
        terms: &mut Terms,
        term: Term,
        done: &mut BTreeMap<Term, Term>,
    ) -> Term {
        if let Some(known) = done.get(&term) {
            return *known;
        }

        let children = terms.children(term).into_iter();
        let children = Vec::from_iter(children.map(|it| self.in_place_of(fun, terms, it, done)));
        let result = match terms.node(term).clone() {
            TermNode::App(applied, _) if applied == fun => {
                let arguments = Vec::from_iter(self.parameters.iter().copied().zip(children));
                terms.substitute(self.body, &arguments)
            }
            node => terms.rebuild(&node, &children),
        };
        done.insert(term, result);
        result
    }

    /// The entries that are true.
    fn table(&self, terms: &mut Terms, model: &Model) -> Option<Table> {
        let (numbers, finite): (Vec<Var>, Vec<Var>) =
            self.parameters.iter().partition(|var| terms.variable_sort(**var).is_number());
        let mut places: Vec<Vec<Element>> = vec![vec![]];
        for var in &finite {
            let elements = model.elements(terms.variable_sort(*var))?;
            let longer = |place: &Vec<Element>| {
                Vec::from_iter(elements.iter().map(|it| [place, std::slice::from_ref(it)].concat()))
            };
            places = places.iter().flat_map(longer).collect();
        }

        let mut table = Table::new();
        for point in points::of(terms, &numbers, self.body, true)? {
            let parameters = self.parameters.iter().map(|var| terms.var(*var));
            let mut row = Vec::from_iter(parameters.chain([self.body]));
            row.iter_mut().for_each(|term| *term = terms.substitute(*term, &point));

            for place in &places {
                let value = |term: &Term| {
                    let mut evaluation = Evaluation::of(terms, model, *term).ok()?;
                    finite.iter().zip(place).for_each(|(var, it)| evaluation.enter(*var, it));
                    evaluation.element(*term).ok()
                };
                let (body, key) = row.split_last()?;
                if value(body)? == Element::Bool(true) {
                    let key = key.iter().map(value).collect::<Option<_>>()?;
                    table.insert(key, Element::Bool(true));
                }
            }
        }
        Some(table)
    }
}

/// Whether a table of the symbol would be large even for two processes.
fn is_wide(symbol: &Symbol) -> bool {
    let numbers = symbol.arguments.iter().filter(|sort| sort.is_number()).count();
    matches!(symbol.role, Role::State | Role::Primed)
        && symbol.result == Sort::Bool
        && symbol.arguments.iter().all(|sort| sort.element().is_none())
        && numbers >= 2
        && symbol.arguments.len() >= SPARSE_ARITY
}

/// `formula` with `parameters` for the arguments of `application`, if those are distinct variables,
/// and the only ones of the formula.
fn over_parameters(
    terms: &mut Terms,
    application: Term,
    formula: Term,
    parameters: &[Var],
) -> Option<Term> {
    let mut renaming = BTreeMap::new();
    for (argument, parameter) in terms.children(application).into_iter().zip(parameters) {
        let TermNode::Var(var) = *terms.node(argument) else { return None };
        renaming.insert(var, terms.var(*parameter));
    }

    let is_general = renaming.len() == parameters.len()
        && terms.free(formula).iter().all(|var| renaming.contains_key(var));
    is_general.then(|| terms.substitute(formula, &Vec::from_iter(renaming)))
}

/// A table for a symbol on which no formula depends.
fn arbitrary(terms: &Terms, model: &Model, fun: Fun) -> Option<Table> {
    let value = match terms.symbol(fun).result {
        Sort::Bool => Element::Bool(false),
        sort if sort.is_number() => Element::Number(0),
        sort if sort.element().is_some() => Element::Set(BTreeSet::new()),
        _ => Element::Member(0),
    };
    Some(model.keys(terms, fun)?.into_iter().map(|key| (key, value.clone())).collect())
}

/// The same functions, in tables that have entries for further numbers.
fn telling_apart(terms: &Terms, model: &Model, more: impl Iterator<Item = i64>) -> Option<Model> {
    let mut wider = model.clone();
    wider.numbers.extend(more);

    for fun in model.tables.keys() {
        let entry = |key: Vec<Element>| model.apply(*fun, &key).cloned().map(|value| (key, value));
        let table = wider.keys(terms, *fun)?.into_iter().map(entry).collect::<Option<_>>()?;
        wider.tables.insert(*fun, table);
    }
    Some(wider)
}
