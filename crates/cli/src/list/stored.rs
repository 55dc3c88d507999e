//! The rows of `list` that a program was built with, so that it need not read all its algorithms.
//!
//! The first line of the text is a digest of the embedded sources. Each other line is a row, such as
//! `ben_or │ Consensus │ benign │ 2 │ ..`. After an edit of any source the rows are ignored.

use crate::registry::{Entry, Registry};
use std::collections::BTreeMap;

const SEPARATOR: &str = " │ ";

/// The cells of an algorithm in the two tables of `list`.
#[derive(Clone)]
pub(crate) struct Row {
    /// Problem, faults, rounds, parameters, predicates and native functions.
    pub model: [String; 6],
    /// The claims that are local, about stable outputs, and true in lock-step only.
    pub claims: [String; 3],
}

/// The stored rows that are up to date, by algorithm.
pub(crate) struct StoredRows(BTreeMap<&'static str, Row>);

impl StoredRows {
    pub(crate) fn of(registry: &Registry) -> StoredRows {
        let mut lines = registry.listing().lines();
        let is_current = lines.next().is_some_and(|first| first == heading(registry));
        StoredRows(lines.filter(|_| is_current).filter_map(parse).collect())
    }

    /// The row of an embedded algorithm. A file may have the same name and another text.
    pub(crate) fn get(&self, entry: &Entry) -> Option<Row> {
        self.0.get(entry.name.as_str()).filter(|_| entry.is_embedded()).cloned()
    }
}

/// The text that stores the row of each embedded algorithm.
pub(crate) fn text(registry: &Registry, row: fn(&Entry) -> Row) -> String {
    let mut text = heading(registry) + "\n";
    for entry in registry.entries().iter().filter(|entry| entry.is_embedded()) {
        let Row { model, claims } = row(entry);
        text +=
            &[entry.name.clone(), model.join(SEPARATOR), claims.join(SEPARATOR)].join(SEPARATOR);
        text += "\n";
    }
    text
}

fn heading(registry: &Registry) -> String {
    format!("sources {:016x}", registry.digest_of_texts())
}

fn parse(line: &'static str) -> Option<(&'static str, Row)> {
    let (name, cells) = line.split_once(SEPARATOR)?;
    let mut model: Vec<String> = cells.split(SEPARATOR).map(String::from).collect();
    let claims = model.split_off(model.len().checked_sub(3)?);
    Some((name, Row { model: model.try_into().ok()?, claims: claims.try_into().ok()? }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Catalogue, Text};

    /// These texts are no algorithms, so reading one would panic.
    const ORIGINAL: &[Text] = &[Text::new("a", "one"), Text::new("b", "two")];
    const EDITED: &[Text] = &[Text::new("a", "one"), Text::new("b", "three")];

    #[test]
    fn stored_rows_serve_until_any_source_changes() {
        let row = |entry: &Entry| Row {
            model: ["a", "b", "c", "d", "e", "f"].map(|cell| format!("{}{cell}", entry.name)),
            claims: ["g", "h", "i"].map(String::from),
        };
        let listing: &str =
            text(&Catalogue { algorithms: ORIGINAL, ..Catalogue::default() }.into(), row).leak();
        let first_row = |algorithms, problems| {
            let registry =
                Registry::from(Catalogue { problems, algorithms, listing, ..Catalogue::default() });
            let row = StoredRows::of(&registry).get(&registry.entries()[0]);
            row.map(|row| row.model.concat() + &row.claims.concat())
        };

        assert_eq!(first_row(ORIGINAL, "").as_deref(), Some("aaabacadaeafghi"));
        assert_eq!(first_row(EDITED, ""), None);
        assert_eq!(first_row(ORIGINAL, "other problems"), None);
    }
}
