//! Shifts the values of a counterexample into the range that programs use.
//!
//! Where values are only compared, a model remains a model when all values are shifted. Worked
//! example: x = −1, 2 becomes x = 0, 3; a set {−1} becomes {0}, and a function's value at −1
//! becomes its value at 0.

use super::evaluate;
use super::model::{Element, Model, Table};
use crate::term::{Sort, Term, Terms};

/// An element of `sort` with every value in it moved by `distance`.
fn moved(element: &Element, sort: Sort, distance: i64) -> Element {
    match element {
        Element::Number(k) if sort == Sort::Value => Element::Number(k + distance),
        Element::Set(items) if sort == Sort::ValueSet => {
            Element::Set(items.iter().map(|e| moved(e, Sort::Value, distance)).collect())
        }
        other => other.clone(),
    }
}

/// The least value in a table.
fn least(table: &Table, sort: Sort) -> Option<i64> {
    let number = |e: &Element| if let Element::Number(k) = e { Some(*k) } else { None };
    match sort {
        Sort::Value => table.values().filter_map(number).min(),
        Sort::ValueSet => table
            .values()
            .filter_map(|e| {
                if let Element::Set(items) = e {
                    items.iter().filter_map(number).min()
                } else {
                    None
                }
            })
            .min(),
        _ => None,
    }
}

/// The same model with all values moved so that the least is 0, where that is one: programs seldom
/// have values below zero.
pub fn from_zero(terms: &Terms, model: &Model, formulas: &[Term]) -> Option<Model> {
    let least = model
        .tables
        .iter()
        .filter_map(|(fun, table)| least(table, terms.symbol(*fun).result))
        .min()?;
    let mut found = Model { tables: Default::default(), ..model.clone() };
    let of_values = |fun| terms.symbol(fun).arguments.contains(&Sort::Value);
    if model.tables.keys().any(|fun| of_values(*fun)) {
        found.numbers.extend(model.numbers.iter().map(|k| k - least));
    }
    for (&fun, table) in &model.tables {
        let symbol = terms.symbol(fun);
        let keys = if found.numbers == model.numbers {
            table.keys().cloned().collect()
        } else {
            found.keys(terms, fun)?
        };
        let entry = |key: Vec<Element>| {
            let before: Vec<Element> =
                key.iter().zip(&symbol.arguments).map(|(e, sort)| moved(e, *sort, least)).collect();
            Some((key, moved(model.apply(fun, &before)?, symbol.result, -least)))
        };
        let table = keys.into_iter().map(entry).collect::<Option<Table>>()?;
        found.tables.insert(fun, table);
    }
    formulas.iter().all(|f| evaluate::holds(terms, &found, *f) == Ok(true)).then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::term::Role;
    use std::collections::{BTreeMap, BTreeSet};

    /// Every process holds a value of its set, and the function maps the value back to that
    /// process.
    #[test]
    fn sets_and_functions_of_values_move_along() {
        let mut terms = Terms::new();
        let x = terms.declare("x", &[Sort::Process], Sort::Value, Role::State);
        let set = terms.declare("W", &[Sort::Process], Sort::ValueSet, Role::State);
        let owner = terms.declare("owner", &[Sort::Value], Sort::Process, Role::Given);
        let variable = terms.variable("i", Sort::Process);
        let i = terms.var(variable);
        let (x_i, set_i) = (terms.app(x, &[i]), terms.app(set, &[i]));
        let (inside, back) = (terms.member(x_i, set_i), terms.app(owner, &[x_i]));
        let back = terms.eq(back, i);
        let body = terms.and([inside, back]);
        let formula = terms.forall(&[variable], body);
        let (member, number) = (Element::Member, Element::Number);
        let values = |values: [Element; 2]| -> Table {
            [vec![member(0)], vec![member(1)]].into_iter().zip(values).collect()
        };
        let only = |k| Element::Set(BTreeSet::from([number(k)]));
        let owners = [
            (vec![number(-1)], member(0)),
            (vec![number(2)], member(1)),
            (vec![Element::Elsewhere], member(0)),
        ];
        let tables = BTreeMap::from([
            (x, values([number(-1), number(2)])),
            (set, values([only(-1), only(2)])),
            (owner, owners.into()),
        ]);
        let model = Model { n: 2, opaque: vec![], numbers: BTreeSet::from([-1, 2]), tables };
        assert_eq!(evaluate::holds(&terms, &model, formula), Ok(true));
        let found = from_zero(&terms, &model, &[formula]).expect("its values are only compared");
        assert_eq!(found.tables[&x], values([number(0), number(3)]));
        // A formula that names a number holds of that number only.
        let zero = terms.int(0);
        let named = terms.lt(x_i, zero);
        let named = terms.exists(&[variable], named);
        assert_eq!(from_zero(&terms, &model, &[formula, named]), None);
    }
}
