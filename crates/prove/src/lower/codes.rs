//! Gives a computed collection its code (`nested`), so that it can be a key or an element.
//!
//! The code is a new function of the variables in the collection. Its axiom needs no premise,
//! because every finite table has a code.
//!
//! Worked example: `quorums.insert(mailbox.senders())` inserts `code(i)`, with the axiom
//! `∀i. nested_p__is(code(i)) ∧ ∀q. nested_p__has(code(i), q) ⇔ q ∈ HO(i)`.

use super::nested::{Aspect, CODE, Nested, Row, Shape, filler, is_extended};
use super::sources::Coding;
use super::substitute::{as_terms, for_all, fresh, function_of, member, substitute};
use super::value::{Fit, Map, Value, is_place, keys};
use super::world::{Fact, World};
use crate::origin::Origin;
use crate::term::{Fun, Term, TermNode, Terms, Var};
use heardof_core::Sort as Data;

impl World<'_> {
    /// The key with codes in the place of its collections, as [`keys::encode`] needs it.
    pub(super) fn coded(&mut self, data: &Data, key: &Value) -> Fit<Value> {
        let mut codings = vec![];
        let key = coded(&mut self.terms, data, key, &mut codings)?;
        codings.into_iter().for_each(|coding| self.define_code(coding));
        Ok(key)
    }

    /// Whether a map has a key, and its payload if so.
    pub(super) fn lookup(&mut self, map: &Map, key: &Value) -> Fit<(Term, Value)> {
        let key = self.coded(&map.sort, key)?;
        map.get(&mut self.terms, &key)
    }

    /// How many valuations of `key` satisfy `present`: an uninterpreted function of their set.
    pub(super) fn size(&mut self, key: Vec<Var>, present: Term) -> Term {
        let sorts = key.iter().map(|variable| self.terms.variable_sort(*variable)).collect();
        let shape = Shape { key: Some(sorts), entry: vec![] };
        let row = Row { len: None, present, entry: vec![] };
        let (coding, code) = new_code(&mut self.terms, shape.clone(), key, &row);
        self.define_code(coding);
        shape.apply(&mut self.terms, Aspect::Len, &[code])
    }

    fn define_code(&mut self, coding: Coding) {
        let Coding { about, ref parameters, ref shape, ref key, ref row } = coding;
        let terms = &mut self.terms;
        let arguments = as_terms(terms, parameters);
        let code = terms.app(about, &arguments);
        let agrees = shape.row(terms, code, key).agrees(terms, row, key);
        let parts = [shape.apply(terms, Aspect::Is, &[code]), agrees];
        let body = terms.and(parts);

        let formula = for_all(terms, parameters, body);
        self.facts.push(Fact { about, label: Origin::Axiom("code").to_string(), formula });
        self.sources.codings.push(coding);
    }

    /// The symbols of `nested` that terms have needed so far.
    pub(super) fn nested_symbols(&self) -> Vec<(Fun, Nested)> {
        let symbols = self.terms.symbols();
        symbols.filter_map(|(fun, symbol)| Some((fun, Nested::named(&symbol.name)?))).collect()
    }

    /// Adds the facts about these symbols.
    pub(super) fn define_nested(&mut self) {
        if !is_extended(&self.terms) {
            return;
        }
        for (about, nested) in self.nested_symbols() {
            let is_defined = self.facts.iter().any(|fact| fact.about == about)
                || self.sources.approximations.iter().any(|(symbol, _)| *symbol == about);
            if is_defined {
                continue;
            }
            if let Some(what) = nested.approximates() {
                self.approximate(about, what);
            }
            for formula in nested.laws(&mut self.terms) {
                let label = Origin::Axiom(&nested.name()).to_string();
                self.facts.push(Fact { about, label, formula });
            }
        }
    }
}

fn coded(terms: &mut Terms, data: &Data, key: &Value, out: &mut Vec<Coding>) -> Fit<Value> {
    keys::with_collections(terms, data, key, &[], &mut |terms, data, collection, _| {
        code_of(terms, data, collection, out).map(Value::Scalar)
    })
}

fn code_of(terms: &mut Terms, data: &Data, collection: &Value, out: &mut Vec<Coding>) -> Fit<Term> {
    let shape = keys::shape(data)?;
    let key = shape.variables(terms);
    let row = row_of(terms, data, collection, &key, out)?;

    // A collection that was read from a key keeps its code.
    if let TermNode::App(_, arguments) = terms.node(row.len.unwrap_or(row.present))
        && let Some(&code) = arguments.first()
        && terms.sort(code) == CODE
        && !key.iter().any(|variable| terms.free(code).contains(variable))
    {
        let stored = keys::contents(terms, data, code)?;
        if row_of(terms, data, &stored, &key, out)? == row {
            return Ok(code);
        }
    }

    let (coding, code) = new_code(terms, shape, key, &row);
    out.push(coding);
    Ok(code)
}

fn new_code(terms: &mut Terms, shape: Shape, key: Vec<Var>, row: &Row) -> (Coding, Term) {
    let mut around = vec![];
    for variable in row.entry.iter().chain([&row.present]).flat_map(|t| terms.free(*t)) {
        if !around.contains(variable) && !key.contains(variable) {
            around.push(*variable);
        }
    }
    let (about, code) = function_of(terms, "code", &around, CODE);

    let (parameters, renaming) = fresh(terms, &around);
    let mut renamed = |t: &Term| substitute(terms, *t, &renaming);
    let row = Row {
        len: row.len.as_ref().map(&mut renamed),
        present: renamed(&row.present),
        entry: row.entry.iter().map(renamed).collect(),
    };
    (Coding { about, parameters, shape, key, row }, code)
}

fn row_of(
    terms: &mut Terms,
    data: &Data,
    collection: &Value,
    key: &[Var],
    out: &mut Vec<Coding>,
) -> Fit<Row> {
    let key = as_terms(terms, key);
    let (len, present, entry) = match collection {
        Value::Set(None) => (None, terms.bool(false), None),
        Value::Set(Some(set)) => (None, member(terms, key[0], *set), None),
        Value::Map(map) => {
            let (present, payload) = map.at(terms, &key);
            (None, present, Some(payload))
        }
        Value::Sequence(sequence) => {
            (Some(sequence.len), is_place(terms, key[0], sequence.len), sequence.at(terms, key[0]))
        }
        other => return Err(other.is_not("a collection")),
    };

    let entry = match (data, entry) {
        (Data::Map(_, data), Some(entry)) => {
            let entry = coded(terms, data, &entry, out)?;
            keys::encode(terms, data, &entry)?
        }
        _ => keys::shape(data)?.entry.into_iter().map(|sort| filler(terms, sort)).collect(),
    };
    Ok(Row { len, present, entry })
}
