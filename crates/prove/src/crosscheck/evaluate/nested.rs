//! Computes the code of a collection from its formula.
//!
//! Worked example: for `mailbox.senders()`, `code(p0)` is the code of the table with a row for each
//! process that p0 hears.

use super::{Body, Evaluated, Evaluator};
use crate::crosscheck::codes::Table;
use crate::crosscheck::window::Window;
use crate::lower::record::{Coding, Row, Shape};
use crate::term::{Term, Var};

impl Evaluator<'_> {
    pub(super) fn code(
        &mut self,
        window: &Window<'_>,
        coding: &Coding,
        arguments: &[i64],
    ) -> Evaluated<i64> {
        // No other formula has these variables.
        for (parameter, argument) in coding.parameters.iter().zip(arguments) {
            self.bind(*parameter, *argument);
        }
        let mut rows = vec![];
        self.rows(window, &coding.row, &coding.key, &[], &mut rows)?;

        let len = coding.row.len.map_or(Ok(rows.len() as i64), |len| self.value(window, len))?;
        Ok(window.universe.codes.of(Table { shape: coding.shape.clone(), rows, len })?)
    }

    /// Inserts the rows that begin with `prefix`. `open` are the other parts of the key.
    fn rows(
        &mut self,
        window: &Window<'_>,
        row: &Row,
        open: &[Var],
        prefix: &[i64],
        out: &mut Vec<Vec<i64>>,
    ) -> Evaluated<()> {
        if let Some((first, later)) = open.split_first() {
            let body = Body { later, formula: row.present, wanted: true };
            self.search(window, *first, body, |this, value| {
                this.rows(window, row, later, &[prefix, &[value]].concat(), out).map(|()| false)
            })?;
        } else if self.truth(window, row.present)? {
            let new = [prefix, &self.arguments(window, &row.entry)?].concat();
            out.insert(out.partition_point(|known| *known < new), new);
        }
        Ok(())
    }

    /// The table `arguments[0]` was asked for a key. Its own keys may occur nowhere else.
    pub(super) fn suggest_keys(
        &mut self,
        window: &Window<'_>,
        shape: &Shape,
        arguments: &[Term],
    ) -> Evaluated<()> {
        let code = self.value(window, arguments[0])?;
        for row in window.universe.codes.table(shape, code).iter().flat_map(|table| &table.rows) {
            for (part, value) in arguments[1..].iter().zip(row) {
                self.equated(window, *part, (arguments[0], *value))?;
            }
        }
        Ok(())
    }
}
