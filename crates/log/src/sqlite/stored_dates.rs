//! Keeps `'now'` out of indexes, generated columns and `CHECK` constraints.
//!
//! With an index on `date(due)`, a row whose `due` is `'now'` would get another key each day. SQLite
//! rejects such a row, but a replaced function cannot tell who calls it. So after a command in which
//! that function has seen `'now'`, the adapter evaluates the call again for the written rows, and
//! there `'now'` fails.
//!
//! It evaluates the whole expression around the call, as SQLite does. So a row without JSON passes
//! `CASE WHEN json_valid(body) THEN date(body ->> 'at') END`. The rules of release 0.1.6 evaluate
//! the call alone, which fails for that row.

use super::error::{AUTH, SqlError};
use super::rules::Rules;
use super::text::{self, is_among, quote};
use std::collections::{BTreeMap, BTreeSet};

const FUNCTIONS: [&str; 7] =
    ["date", "datetime", "julianday", "strftime", "time", "timediff", "unixepoch"];

/// Beyond so many writes to a table, the whole table is checked.
const MAX_WRITES: usize = 1 << 20;
const ROWS_PER_QUERY: usize = 1000;

/// The calls of date functions whose results SQLite has to be able to repeat, by table.
#[derive(Debug, Default)]
pub(super) struct StoredDates(BTreeMap<String, Table>);

#[derive(Debug, Default)]
struct Table {
    /// Each as an expression of its own.
    calls: BTreeSet<StoredCall>,
    /// Each in the expression that SQLite evaluates.
    guarded_calls: BTreeSet<StoredCall>,
    /// The update hook reports its rows, and `_rowid_` finds them.
    has_rowid: bool,
}

/// The first one that fails names the rejection, so their order must not change.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
struct StoredCall {
    function: String,
    text: String,
    expression: String,
}

impl StoredCall {
    fn new(call: &text::Call<'_>, expression: &str) -> StoredCall {
        let function = call.function.clone();
        StoredCall { function, text: call.text.into(), expression: expression.into() }
    }
}

/// What a command has done that concerns them.
#[derive(Debug, Default)]
pub(super) struct DateUses {
    /// The functions that have seen `'now'`.
    functions: BTreeSet<&'static str>,
    written: BTreeMap<String, Vec<i64>>,
}

/// A query that fails if a call depends on the time.
pub(super) struct Probe {
    sql: String,
    subject: String,
}

impl StoredDates {
    /// Takes the statement that has created each table or index, after the name of the table.
    pub(super) fn of(definitions: impl Iterator<Item = (String, String)>) -> StoredDates {
        let mut tables = BTreeMap::<String, Table>::new();
        for (table, sql) in definitions {
            // SQLite normalises these words.
            let is_index = !sql.starts_with("CREATE TABLE");
            let table = tables.entry(table.to_ascii_lowercase()).or_default();
            table.has_rowid |= !is_index && !text::has_name(&sql, &["without", "_rowid_"]);

            let is_date = |name: &str| is_among(name, &FUNCTIONS);
            let calls = text::calls(&sql, is_date).into_iter();
            let stored = calls.filter(|call| is_index || call.is_in_constraint);
            table.calls.extend(stored.map(|call| StoredCall::new(&call, call.text)));

            let expressions =
                if is_index { text::index_expressions(&sql) } else { text::row_expressions(&sql) };
            for expression in &expressions {
                let calls = text::calls(expression, is_date);
                table.guarded_calls.extend(calls.iter().map(|it| StoredCall::new(it, expression)));
            }
        }

        tables.retain(|_, table| !table.calls.is_empty());
        StoredDates(tables)
    }

    /// A command inserts or updates a row.
    pub(super) fn on_write(&self, table: &str, rowid: i64, uses: &mut DateUses) {
        let Some(name) = self.0.keys().find(|name| name.eq_ignore_ascii_case(table)) else {
            return;
        };
        let written = uses.written.entry(name.clone()).or_default();
        if written.len() < MAX_WRITES {
            written.push(rowid);
        }
    }

    /// A migration may have created the table or the index, so all its rows count.
    pub(super) fn probes(&self, uses: &DateUses, rules: Rules, is_migration: bool) -> Vec<Probe> {
        let mut probes = vec![];
        for (name, table) in &self.0 {
            let written = uses.written.get(name).map_or(&[][..], Vec::as_slice);
            let is_whole = is_migration || !table.has_rowid || written.len() >= MAX_WRITES;
            let is_suspected = |call: &&StoredCall| uses.functions.contains(&*call.function);
            let calls = if rules.respects_guards() { &table.guarded_calls } else { &table.calls };

            for StoredCall { text, expression, .. } in calls.iter().filter(is_suspected) {
                let probe = |condition: String| Probe {
                    sql: format!(
                        "SELECT {expression} FROM {} NOT INDEXED {condition}",
                        quote(name)
                    ),
                    subject: format!("{text} in an index, a generated column or a CHECK of {name}"),
                };
                if is_whole {
                    probes.push(probe(String::new()));
                } else {
                    probes.extend(written.chunks(ROWS_PER_QUERY).map(among).map(probe));
                }
            }
        }
        probes
    }
}

fn among(rowids: &[i64]) -> String {
    format!("WHERE _rowid_ IN ({})", Vec::from_iter(rowids.iter().map(i64::to_string)).join(","))
}

impl DateUses {
    pub(super) fn on_now(&mut self, function: &'static str) {
        self.functions.insert(function);
    }
}

impl Probe {
    /// `execute` runs a query under the rules that reject `'now'`. Any failure of the call counts,
    /// because it hides the later rows.
    pub(super) fn run(
        &self,
        execute: impl Fn(&str) -> Result<(), SqlError>,
    ) -> Result<(), SqlError> {
        execute(&self.sql).map_err(|error| {
            if !error.is_deterministic() {
                return error;
            }
            SqlError::new(AUTH, format!("{} is not deterministic with 'now'", self.subject))
        })
    }
}
