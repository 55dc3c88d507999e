//! Prints a model: the symbols that do not depend on a process, then a row for each process, then
//! the rest.
//!
//! ```text
//! n = 2
//! phase = 1
//!      x  x'  HO
//! p0   0   1  {p0, p1}
//! p1   1   1  {p0}
//! coord: 0 ↦ p1, 1 ↦ p0, else p0
//! ```

use super::model::{Element, Model, SPARSE_ARITY, Table};
use crate::term::{Fun, Sort, Terms};
use std::fmt;

/// A table in words, such as `p0 ↦ 1; else 0`.
pub struct Entries {
    /// The entries whose value is not the usual one.
    pub exceptions: Vec<String>,
    /// The value of all others, unless the table is empty.
    pub usual: Option<String>,
}

impl fmt::Display for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = self.exceptions.clone();
        parts.extend(self.usual.iter().map(|value| format!("else {value}")));
        f.write_str(&parts.join("; "))
    }
}

impl Model {
    /// The model as a table.
    pub fn show(&self, terms: &Terms) -> String {
        let mut lines = vec![format!("n = {}", self.n)];
        for k in 0..terms.opaque_sorts() {
            let sort = Sort::Opaque(k);
            let elements = (0..self.size(sort).unwrap_or(0))
                .map(|e| self.element(terms, sort, &Element::Member(e)));
            lines.push(format!(
                "{} = {{{}}}",
                terms.sort_name(sort),
                elements.collect::<Vec<_>>().join(", ")
            ));
        }
        let tables: Vec<(Fun, &Table)> =
            self.tables.iter().map(|(&fun, table)| (fun, table)).collect();
        let (constants, functions): (Vec<_>, Vec<_>) =
            tables.into_iter().partition(|(fun, _)| terms.symbol(*fun).arguments.is_empty());
        for (fun, table) in constants {
            let values =
                table.values().map(|value| self.element(terms, terms.symbol(fun).result, value));
            lines.push(format!(
                "{} = {}",
                terms.symbol(fun).name,
                values.collect::<Vec<_>>().join(" ")
            ));
        }
        let (columns, others): (Vec<_>, Vec<_>) = functions
            .into_iter()
            .partition(|(fun, _)| terms.symbol(*fun).arguments == [Sort::Process]);
        lines.extend(self.rows(terms, &columns));
        for (fun, table) in others {
            lines.push(format!("{}: {}", terms.symbol(fun).name, self.entries(terms, fun, table)));
        }
        lines.join("\n") + "\n"
    }

    /// A heading, and a row for each process; the columns are as wide as what stands in them.
    fn rows(&self, terms: &Terms, columns: &[(Fun, &Table)]) -> Vec<String> {
        if columns.is_empty() {
            return Vec::new();
        }
        let mut cells = vec![vec![String::new()]];
        cells[0].extend(columns.iter().map(|(fun, _)| terms.symbol(*fun).name.clone()));
        for p in 0..self.n {
            let value = |(fun, table): &(Fun, &Table)| {
                let value = table.get([Element::Member(p)].as_slice());
                value.map_or_else(String::new, |value| {
                    self.element(terms, terms.symbol(*fun).result, value)
                })
            };
            cells.push(std::iter::once(format!("p{p}")).chain(columns.iter().map(value)).collect());
        }
        let width =
            |column: usize| cells.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
        let widths: Vec<usize> = (0..=columns.len()).map(width).collect();
        let line = |row: &Vec<String>| {
            let padded = row.iter().zip(&widths).map(|(cell, &width)| format!("{cell:width$}"));
            padded.collect::<Vec<_>>().join("  ").trim_end().to_string()
        };
        cells.iter().map(line).collect()
    }
    /// `p0, 1 ↦ true, ..`; entries that have the most frequent value are left to `else`.
    pub fn entries(&self, terms: &Terms, fun: Fun, table: &Table) -> Entries {
        let symbol = terms.symbol(fun);
        let count = |value: &Element| table.values().filter(|other| *other == value).count();
        let is_sparse = symbol.result == Sort::Bool && symbol.arguments.len() >= SPARSE_ARITY;
        let usual = match is_sparse {
            true => Some(&Element::Bool(false)),
            // The first of the most frequent values.
            false => table.values().rev().max_by_key(|value| count(value)),
        };
        let exceptions = table
            .iter()
            .filter(|(_, value)| Some(*value) != usual)
            .map(|(key, value)| {
                let key: Vec<String> = symbol
                    .arguments
                    .iter()
                    .zip(key)
                    .map(|(&sort, e)| self.element(terms, sort, e))
                    .collect();
                format!("{} ↦ {}", key.join(", "), self.element(terms, symbol.result, value))
            })
            .collect();
        Entries { exceptions, usual: usual.map(|value| self.element(terms, symbol.result, value)) }
    }
    /// An element as people write it: `p0`, `yes`, `{1, 2}`.
    pub fn element(&self, terms: &Terms, sort: Sort, element: &Element) -> String {
        match element {
            Element::Bool(value) => if *value { "yes" } else { "no" }.to_string(),
            Element::Number(value) => value.to_string(),
            Element::Member(k) if sort == Sort::Process => format!("p{k}"),
            Element::Member(k) => format!("{}{k}", terms.sort_name(sort)),
            Element::Set(set) => {
                let inner = sort.element().unwrap_or(sort);
                let elements: Vec<String> =
                    set.iter().map(|e| self.element(terms, inner, e)).collect();
                format!("{{{}}}", elements.join(", "))
            }
            Element::Elsewhere => "other".to_string(),
        }
    }
}
