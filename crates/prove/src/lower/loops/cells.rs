//! The variables of a loop as cells: truth values, numbers and processes, each a function of the
//! keys of the collections around it.
//!
//! Each cell has a symbol that stands for its value when an iteration begins. No condition contains
//! these symbols.
//!
//! Worked example: `best: Map<usize, (Phase, V)>` has the cells `has(k)`, `phase(k)` and
//! `value(k)`. The last two are given where the first holds.

use super::valid::Theory;
use crate::lower::substitute::{as_terms, fresh, member, rebuilt, substitute};
use crate::lower::symbols::{element_sort, scalar};
use crate::lower::value::{Fit, Map, Sequence, Value, is_place, keys};
use crate::lower::words::bounds;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::Sort as Data;
use std::collections::{BTreeMap, BTreeSet};

/// A term for each cell, over its keys.
pub(super) type State = Vec<Term>;

/// Where a cell is in its variable.
#[derive(Clone)]
pub(super) struct Position {
    /// Cells whose keys begin with the same sorts share the variables of these.
    pub(super) keys: Vec<Var>,
    /// That the options, variants and map entries around it exist.
    pub(super) given: Term,
    /// That the places of the sequences around it exist.
    pub(super) inside: Term,
    /// The least and the largest number of its type.
    pub(super) range: [Option<i64>; 2],
}

#[derive(Clone)]
pub(super) struct Cell {
    pub(super) symbol: Fun,
    /// Its formulas read the cells around it.
    pub(super) position: Position,
    /// Its value before the loop.
    pub(super) start: Term,
}

/// The cells of some values.
#[derive(Clone)]
pub(super) struct Cells {
    pub(super) all: Vec<Cell>,
    /// In which laws about them are tested.
    pub(super) theory: Theory,
    values: Vec<(Data, Value)>,
    keys: KeyVariables,
}

/// By the keys before it, and its sort.
type KeyVariables = BTreeMap<(Vec<Var>, Sort), Var>;

/// Gets a cell with its term, which a literal `None` or an empty collection lacks. Returns another
/// term for it, or none to keep it.
type Visit<'v> = dyn FnMut(&mut Terms, Sort, &Position, Option<Term>) -> Option<Term> + 'v;

impl Cells {
    pub(super) fn new(terms: &mut Terms, values: Vec<(Data, Value)>) -> Fit<Cells> {
        let (mut all, mut keys) = (vec![], KeyVariables::new());
        walk(terms, &mut keys, &values, &mut |terms, sort, position, term| {
            let sorts: Vec<Sort> =
                position.keys.iter().map(|key| terms.variable_sort(*key)).collect();
            let symbol = terms.declare("cell", &sorts, sort, Role::Given);
            let cell = Cell {
                symbol,
                position: position.clone(),
                start: term.unwrap_or_else(|| anything(terms, sort)),
            };
            let read = cell.read(terms);
            all.push(cell);
            Some(read)
        })?;
        Ok(Cells { all, theory: Theory::Order, values, keys })
    }

    /// The cells with new symbols for those in `changed`, which take `variables` before their keys;
    /// and the state that they form. The result serves only to find and replace these symbols.
    pub(super) fn indexed(
        &self,
        terms: &mut Terms,
        changed: &[usize],
        suffix: &str,
        variables: &[Var],
    ) -> (Cells, State) {
        let mut indexed = self.clone();
        let mut state = self.mixed(&[], &[]);
        for &index in changed {
            let cell = &mut indexed.all[index];
            let arguments = as_terms(terms, &[variables, &cell.position.keys].concat());
            let sorts: Vec<Sort> = arguments.iter().map(|t| terms.sort(*t)).collect();
            let name = format!("{}_{suffix}", field_name(terms, cell.start));
            cell.symbol =
                terms.declare(&name, &sorts, terms.symbol(cell.symbol).result, Role::Aggregate);
            state[index] = terms.app(cell.symbol, &arguments);
        }
        (indexed, state)
    }

    /// For each cell, that it exists in a state.
    pub(super) fn presence(&self, terms: &mut Terms, state: &State) -> Vec<Term> {
        let exists = |cell: &Cell| {
            let exists = terms.and([cell.position.given, cell.position.inside]);
            self.instantiate(terms, exists, state)
        };
        self.all.iter().map(exists).collect()
    }

    /// The cells that some of the terms read.
    pub(super) fn read_in(&self, terms: &Terms, list: &[Term]) -> Vec<usize> {
        terms.occurring(list).into_iter().filter_map(|symbol| self.index_of(symbol)).collect()
    }

    /// The state in which every cell is its symbol.
    pub(super) fn reads(&self, terms: &mut Terms) -> State {
        self.all.iter().map(|cell| cell.read(terms)).collect()
    }

    /// The state before the loop, with the terms of `state` in the cells `changed`.
    pub(super) fn mixed(&self, changed: &[usize], state: &[Term]) -> State {
        self.all
            .iter()
            .enumerate()
            .map(|(k, cell)| if changed.contains(&k) { state[k] } else { cell.start })
            .collect()
    }

    /// The values before the loop, with the terms of `state` in the cells `changed`.
    pub(super) fn values(
        &mut self,
        terms: &mut Terms,
        changed: &[usize],
        state: &State,
    ) -> Fit<Vec<Value>> {
        let mut cells = 0..;
        walk(terms, &mut self.keys, &self.values, &mut |_, _, _, _| {
            cells.next().filter(|cell| changed.contains(cell)).map(|cell| state[cell])
        })
    }

    /// The state of other values of the same sorts. Cells that they lack keep their terms in
    /// `state`.
    pub(super) fn terms_of(
        &mut self,
        terms: &mut Terms,
        values: &[Value],
        mut state: State,
    ) -> Fit<State> {
        let values: Vec<(Data, Value)> =
            self.values.iter().map(|(data, _)| data.clone()).zip(values.iter().cloned()).collect();
        let mut slots = state.iter_mut();
        walk(terms, &mut self.keys, &values, &mut |_, _, _, term| {
            let slot = slots.next().expect("values of one sort have the same cells");
            *slot = term.unwrap_or(*slot);
            None
        })?;
        Ok(state)
    }

    fn index_of(&self, symbol: Fun) -> Option<usize> {
        self.all.iter().position(|cell| cell.symbol == symbol)
    }

    /// The cells that `t` reads, with the terms that read them.
    pub(super) fn read_by(&self, terms: &Terms, t: Term) -> BTreeSet<(usize, Term)> {
        let (mut found, mut seen, mut pending) = (BTreeSet::new(), BTreeSet::new(), vec![t]);
        while let Some(t) = pending.pop() {
            if let TermNode::App(symbol, _) = terms.node(t) {
                found.extend(self.index_of(*symbol).map(|cell| (cell, t)));
            }
            pending.extend(terms.children(t).into_iter().filter(|child| seen.insert(*child)));
        }
        found
    }

    pub(super) fn is_read(&self, terms: &Terms, t: Term) -> bool {
        !self.read_by(terms, t).is_empty()
    }

    /// `t` in a state.
    pub(super) fn instantiate(&self, terms: &mut Terms, t: Term, state: &[Term]) -> Term {
        self.rewrite(terms, t, &|terms, cell, arguments| {
            let binding: Vec<(Var, Term)> = self.all[cell]
                .position
                .keys
                .iter()
                .copied()
                .zip(arguments.iter().copied())
                .collect();
            substitute(terms, state[cell], &binding)
        })
    }

    /// `t` with what `rule` returns for a cell and its arguments in the place of each read.
    pub(super) fn rewrite(
        &self,
        terms: &mut Terms,
        t: Term,
        rule: &dyn Fn(&mut Terms, usize, &[Term]) -> Term,
    ) -> Term {
        self.rewrite_within(terms, t, rule, &mut BTreeMap::new())
    }

    fn rewrite_within(
        &self,
        terms: &mut Terms,
        t: Term,
        rule: &dyn Fn(&mut Terms, usize, &[Term]) -> Term,
        done: &mut BTreeMap<Term, Term>,
    ) -> Term {
        if let Some(result) = done.get(&t) {
            return *result;
        }
        let (node, old) = (terms.node(t).clone(), terms.children(t));
        let new: Vec<Term> =
            old.iter().map(|child| self.rewrite_within(terms, *child, rule, done)).collect();
        let result = match &node {
            TermNode::App(symbol, _) if let Some(cell) = self.index_of(*symbol) => {
                rule(terms, cell, &new[new.len() - self.all[cell].position.keys.len()..])
            }
            _ if new == old => t,
            // The old binder may stay in use.
            TermNode::Forall(..) | TermNode::Exists(..) | TermNode::Comprehension(..) => {
                let copy = terms.rebuild(&node, &new);
                terms.renamed(copy)
            }
            _ => rebuilt(terms, &node, &new),
        };
        done.insert(t, result);
        result
    }
}

impl Cell {
    /// Its symbol at its keys.
    fn read(&self, terms: &mut Terms) -> Term {
        let keys = as_terms(terms, &self.position.keys);
        terms.app(self.symbol, &keys)
    }
}

impl Position {
    fn top(terms: &mut Terms) -> Position {
        Position {
            keys: vec![],
            given: terms.bool(true),
            inside: terms.bool(true),
            range: [None; 2],
        }
    }

    fn within(&self, range: [Option<i64>; 2]) -> Position {
        Position { range, ..self.clone() }
    }

    fn only_if(&self, terms: &mut Terms, exists: Term) -> Position {
        Position { given: terms.and([self.given, exists]), ..self.clone() }
    }
}

/// A name for the cell whose first value is `start`.
fn field_name(terms: &Terms, start: Term) -> &str {
    match terms.node(start) {
        TermNode::App(symbol, _) => &terms.symbol(*symbol).name,
        TermNode::Member(_, rest) | TermNode::Ite(_, _, rest) => field_name(terms, *rest),
        _ => "variable",
    }
}

/// The term of a cell that does not exist.
fn anything(terms: &mut Terms, sort: Sort) -> Term {
    match sort {
        Sort::Bool => terms.bool(false),
        _ if sort.is_number() => terms.int(0),
        _ => {
            let symbol = terms.declare("unreached", &[], sort, Role::Given);
            terms.constant(symbol)
        }
    }
}

/// Visits the cells of the values in a fixed order, and returns the values with the new terms.
fn walk(
    terms: &mut Terms,
    keys: &mut KeyVariables,
    values: &[(Data, Value)],
    visit: &mut Visit<'_>,
) -> Fit<Vec<Value>> {
    let top = Position::top(terms);
    let mut walk = Walk { terms, keys, visit, changes: 0 };
    values.iter().map(|(data, value)| walk.value(data, Some(value), &top)).collect()
}

struct Walk<'t, 'v> {
    terms: &'t mut Terms,
    keys: &'t mut KeyVariables,
    visit: &'t mut Visit<'v>,
    /// How many cells got a new term.
    changes: usize,
}

impl Walk<'_, '_> {
    /// A value whose cells all keep their terms keeps its form too.
    fn value(&mut self, data: &Data, value: Option<&Value>, at: &Position) -> Fit<Value> {
        if let Data::Set(key) | Data::Map(key, _) = data
            && data.as_sequence().is_none()
            && element_sort(key).filter(|_| matches!(data, Data::Set(_))).is_none()
            && let Err(reason) = keys::available_parts(self.terms, key)
        {
            return Ok(Value::Unknown(reason));
        }
        let changes = self.changes;
        let new = self.parts(data, value, at)?;
        Ok(value.filter(|_| self.changes == changes).cloned().unwrap_or(new))
    }

    fn cell(&mut self, sort: Sort, term: Option<Term>, at: &Position) -> Term {
        let new = (self.visit)(self.terms, sort, at, term);
        self.changes += usize::from(new.is_some());
        new.or(term).unwrap_or_else(|| anything(self.terms, sort))
    }

    fn parts(&mut self, data: &Data, value: Option<&Value>, at: &Position) -> Fit<Value> {
        let misfit = |value: &Value| value.is_not(&data.to_string());
        if let Some(sort) = scalar(data) {
            let term = value
                .map(|value| if let Value::Scalar(t) = value { Ok(*t) } else { Err(misfit(value)) })
                .transpose()?;
            let range = bounds(if *data == Data::Phase { &Data::Nat } else { data });
            return Ok(Value::Scalar(self.cell(sort, term, &at.within(range))));
        }
        let field = |index: usize| value.map(|value| value.field(index)).transpose();
        Ok(match (data, value) {
            (Data::Option(content), _) => self.option(content, value, at)?,
            (Data::Tuple(sorts), _) => Value::Tuple(
                sorts
                    .iter()
                    .enumerate()
                    .map(|(k, sort)| self.value(sort, field(k)?, at))
                    .collect::<Fit<_>>()?,
            ),
            (Data::Struct(name, sorts), _) => {
                let fields = sorts
                    .iter()
                    .enumerate()
                    .map(|(k, (name, sort))| Ok((*name, self.value(sort, field(k)?, at)?)));
                Value::Struct(name, fields.collect::<Fit<_>>()?)
            }
            (Data::Enum(name, sorts), None | Some(Value::Enum(..))) => {
                let (tag, known) = if let Some(Value::Enum(_, tag, known)) = value {
                    (Some(*tag), &known[..])
                } else {
                    (None, &[][..])
                };
                let range = [Some(0), Some(sorts.len() as i64 - 1)];
                let tag = self.cell(Sort::Int, tag, &at.within(range));
                let mut variants = vec![];
                for (index, (_, sorts)) in sorts.iter().enumerate() {
                    let number = self.terms.int(index as i64);
                    let is_this = self.terms.eq(tag, number);
                    let (within, known) = (
                        at.only_if(self.terms, is_this),
                        known.get(index).and_then(Option::as_ref),
                    );
                    let fields = sorts.iter().enumerate().map(|(k, (_, sort))| {
                        self.value(sort, known.and_then(|known| known.get(k)), &within)
                    });
                    variants.push(Some(fields.collect::<Fit<_>>()?));
                }
                Value::Enum(name, tag, variants)
            }
            (_, None) if let Some(entry) = data.as_sequence() => self.sequence(entry, None, at)?,
            (_, Some(Value::Sequence(old))) if let Some(entry) = data.as_sequence() => {
                self.sequence(entry, Some(old), at)?
            }
            (Data::Set(element), _) if let Some(sort) = element_sort(element) => {
                self.set(sort, value, at)?
            }
            (Data::Set(key), _) => self.map(key, &Data::Unit, value, at)?,
            (Data::Map(key, payload), _) if data.as_sequence().is_none() => {
                self.map(key, payload, value, at)?
            }
            (Data::Unit, _) => Value::Unit,
            _ => {
                return Err(
                    value.map_or_else(|| format!("{data} is unsupported in a loop"), misfit)
                );
            }
        })
    }

    fn option(&mut self, data: &Data, value: Option<&Value>, at: &Position) -> Fit<Value> {
        let parts = value
            .map(|value| value.parts(self.terms).ok_or_else(|| value.is_not("an option")))
            .transpose()?;
        if let (Data::Nat | Data::Phase, Some(sort)) = (data, scalar(data)) {
            let none = self.terms.int(-1);
            let number = parts.map(|parts| match (value, parts) {
                (Some(Value::Optional(t)), _) => *t,
                (_, (some, Some(Value::Scalar(t)))) => self.terms.ite(some, t, none),
                _ => none,
            });
            return Ok(Value::Optional(self.cell(sort, number, &at.within([Some(-1), None]))));
        }
        let (some, content) = parts.unzip();
        let some = self.cell(Sort::Bool, some, at);
        let within = at.only_if(self.terms, some);
        Ok(Value::Option {
            some,
            value: Some(Box::new(self.value(data, content.flatten().as_ref(), &within)?)),
        })
    }

    /// The position inside of a collection whose keys have these sorts, and the variables of these
    /// keys.
    fn below(
        &mut self,
        at: &Position,
        sorts: impl IntoIterator<Item = Sort>,
    ) -> (Position, Vec<Var>) {
        let mut within = at.clone();
        for sort in sorts {
            let key = *self
                .keys
                .entry((within.keys.clone(), sort))
                .or_insert_with(|| self.terms.variable("k", sort));
            within.keys.push(key);
        }
        let own = within.keys[at.keys.len()..].to_vec();
        (within, own)
    }

    fn sequence(&mut self, data: &Data, old: Option<&Sequence>, at: &Position) -> Fit<Value> {
        let len = self.cell(Sort::Int, old.map(|old| old.len), &at.within([Some(0), None]));
        let (mut within, own) = self.below(at, [Sort::Int]);
        let place = self.terms.var(own[0]);
        let exists = is_place(self.terms, place, len);
        within.inside = self.terms.and([within.inside, exists]);
        let entry = old.and_then(|old| old.at(self.terms, place));
        let entry = self.value(data, entry.as_ref(), &within)?;
        let (variables, renaming) = fresh(self.terms, &own);
        Ok(Value::Sequence(Sequence::new(
            len,
            variables[0],
            Some(entry.substituted(self.terms, &renaming)),
        )))
    }

    fn set(&mut self, sort: Sort, value: Option<&Value>, at: &Position) -> Fit<Value> {
        let (within, own) = self.below(at, [sort]);
        let element = self.terms.var(own[0]);
        let has = match value {
            None => None,
            Some(Value::Set(None)) => Some(self.terms.bool(false)),
            Some(Value::Set(Some(set))) => Some(member(self.terms, element, *set)),
            Some(other) => return Err(other.is_not("a set")),
        };
        let has = self.cell(Sort::Bool, has, &within);
        let (variables, renaming) = fresh(self.terms, &own);
        let has = substitute(self.terms, has, &renaming);
        Ok(Value::Set(Some(self.terms.comprehension(variables[0], has))))
    }

    fn map(&mut self, key: &Data, data: &Data, value: Option<&Value>, at: &Position) -> Fit<Value> {
        let (within, own) = self.below(at, keys::parts(key)?.into_iter().map(|part| part.sort));
        let parts = as_terms(self.terms, &own);
        let (has, payload) = match value {
            None => (None, None),
            Some(Value::Set(None)) => (Some(self.terms.bool(false)), None),
            Some(Value::Map(map)) => Some(map.at(self.terms, &parts)).unzip(),
            Some(other) => return Err(other.is_not("a set or a map")),
        };
        let has = self.cell(Sort::Bool, has, &within);
        let within = within.only_if(self.terms, has);
        let payload = self.value(data, payload.as_ref(), &within)?;
        let (variables, renaming) = fresh(self.terms, &own);
        let (has, payload) =
            (substitute(self.terms, has, &renaming), payload.substituted(self.terms, &renaming));
        Ok(Value::Map(Map::new(key.clone(), variables, has, payload)))
    }
}
