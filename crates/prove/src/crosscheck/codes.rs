//! Numbers the collections that are keys or elements in one execution.
//!
//! Codes ascend with the collections of one shape, so a code is also its rank.
//!
//! Worked example: after `{p0}` and `{p1}`, the set `{p0, p1}` gets the code halfway between
//! theirs.

use super::Obstacle;
use crate::lower::record::{Aspect, Nested, Shape};
use std::cell::RefCell;

/// The first code. Small numbers are codes of nothing.
const FIRST: i64 = 1 << 61;
/// The distance of a new least or largest code from its neighbour.
const STEP: i64 = 1 << 44;
/// How many codes of earlier formulas a quantifier tries. They test the laws of all codes.
const CARRIED_OVER: usize = 3;

/// The contents of a collection.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Table {
    pub(super) shape: Shape,
    /// The parts of each key and then of its entry, ascending.
    pub(super) rows: Vec<Vec<i64>>,
    /// Where control does not come, the length of a sequence may be negative.
    pub(super) len: i64,
}

#[derive(Default)]
pub(super) struct Codes {
    /// Ascending.
    tables: RefCell<Vec<(i64, Table)>>,
    /// The codes in the collections that the current formula has read.
    read: RefCell<Vec<i64>>,
}

impl Codes {
    pub(super) fn of(&self, table: Table) -> Result<i64, Obstacle> {
        let mut tables = self.tables.borrow_mut();
        if let Some((code, _)) = tables.iter().find(|(_, known)| *known == table) {
            return Ok(*code);
        }

        let position = tables.partition_point(|(_, known)| known.rows < table.rows);
        let code = match (tables[..position].last(), tables.get(position)) {
            (None, None) => FIRST,
            (Some((below, _)), None) => below + STEP,
            (None, Some((above, _))) => above - STEP,
            (Some((below, _)), Some((above, _))) if above - below > 1 => below.midpoint(*above),
            _ => return Err(Obstacle::TooLong),
        };
        tables.insert(position, (code, table));
        Ok(code)
    }

    /// As [`Codes::of`], for a key of a collection that a formula reads.
    pub(super) fn of_key(&self, table: Table) -> Result<i64, Obstacle> {
        let code = self.of(table)?;
        let mut read = self.read.borrow_mut();
        if !read.contains(&code) {
            read.push(code);
        }
        Ok(code)
    }

    /// What a variable has to take, besides the codes that it is equated with.
    pub(super) fn candidates(&self) -> Vec<i64> {
        self.read.borrow().clone()
    }

    pub(super) fn all(&self) -> Vec<i64> {
        self.tables.borrow().iter().map(|(code, _)| *code).collect()
    }

    pub(super) fn begin_formula(&self) {
        self.read.borrow_mut().truncate(CARRIED_OVER);
    }

    pub(super) fn table(&self, shape: &Shape, code: i64) -> Option<Table> {
        let tables = self.tables.borrow();
        let found = tables.iter().find(|(own, table)| *own == code && table.shape == *shape);
        found.map(|(_, table)| table.clone())
    }

    /// The value of a symbol.
    pub(super) fn value(&self, symbol: &Nested, arguments: &[i64]) -> i64 {
        let (shape, aspect) = match symbol {
            Nested::Of(shape, aspect) => (shape, aspect),
            Nested::Rank => return arguments[0],
            Nested::NoProcess | Nested::NoCode => return 0,
        };
        let Some(table) = self.table(shape, arguments[0]) else { return 0 };
        let entry = table.rows.iter().find_map(|row| row.strip_prefix(&arguments[1..]));
        match aspect {
            Aspect::Is => 1,
            Aspect::Len => table.len,
            Aspect::Has => entry.is_some().into(),
            Aspect::Entry(part) => entry.map_or(0, |entry| entry[*part]),
        }
    }
}
