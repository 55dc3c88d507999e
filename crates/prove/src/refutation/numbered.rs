//! Renames the processes of a model, so that each is named by the index that the formulas give it.
//!
//! Worked example: if `index_of` is 1 at the first process of the model and 0 at the second, the
//! two change places in every table.

use crate::finite::{Element, Model};
use crate::lower::record::Reserved;
use crate::term::{Sort, Terms};
use std::borrow::Cow;

/// A model of the same formulas in which `index_of` is the identity, if they mention it.
pub(super) fn numbered<'m>(terms: &Terms, model: &'m Model) -> Cow<'m, Model> {
    let Some(table) = terms.find(&Reserved::Index.name()).and_then(|fun| model.tables.get(&fun))
    else {
        return Cow::Borrowed(model);
    };
    let index = |element: &Element| {
        if let Element::Number(index) = element { u32::try_from(*index).ok() } else { None }
    };
    let indices: Vec<u32> = table.values().filter_map(index).collect();
    if !(0..model.n).all(|p| indices.contains(&p)) {
        return Cow::Borrowed(model);
    }
    let mut numbered = model.clone();
    for (fun, table) in &mut numbered.tables {
        let symbol = terms.symbol(*fun);
        let entry = |(arguments, value): (&Vec<Element>, &Element)| {
            let arguments = arguments
                .iter()
                .zip(&symbol.arguments)
                .map(|(argument, sort)| renamed(argument, *sort, &indices));
            (arguments.collect(), renamed(value, symbol.result, &indices))
        };
        *table = table.iter().map(entry).collect();
    }
    Cow::Owned(numbered)
}

fn renamed(element: &Element, sort: Sort, indices: &[u32]) -> Element {
    match (element, sort) {
        (Element::Member(p), Sort::Process) => Element::Member(indices[*p as usize]),
        (Element::Set(set), Sort::ProcessSet) => {
            Element::Set(set.iter().map(|p| renamed(p, Sort::Process, indices)).collect())
        }
        _ => element.clone(),
    }
}
