//! What the compiled program of a statement does, including its views and triggers. For example,
//! `WHERE f = ?` is a search, but `WHERE f = ? OR a = ?` loads the hidden column and compares it.
//!
//! Source: <https://sqlite.org/opcode.html>.

use super::binding::{Handle, SqlResult, quote};
use super::cursors::AUXILIARY_FUNCTIONS;
use super::error::tolerate;
use super::text::{self, is_among};

/// In `p5` of `VColumn`: an `UPDATE` only passes the value back to its table.
const UNCHANGED: u64 = 1;

pub(super) struct Program(Vec<Instruction>);

/// A row of `EXPLAIN`.
struct Instruction {
    address: u64,
    opcode: String,
    p1: u64,
    p2: u64,
    p3: u64,
    p4: String,
    p5: u64,
}

/// How programs refer to the hidden column of an FTS5 table.
pub(super) struct HiddenColumn {
    table: String,
    number: u64,
}

impl HiddenColumn {
    /// `None` if the table cannot be used.
    pub(super) fn of(db: &dyn Handle, table: &str) -> SqlResult<Option<HiddenColumn>> {
        let sql = format!("SELECT it.{0} FROM {0} AS it", quote(table));
        let Some(Program(code)) = tolerate(Program::of(db, &sql))? else { return Ok(None) };

        let find = |opcode| code.iter().find(|it| it.opcode == opcode);
        let found = find("VOpen").zip(find("VColumn"));
        Ok(found.map(|(open, load)| HiddenColumn { table: open.p4.clone(), number: load.p2 }))
    }
}

impl Program {
    pub(super) fn of(db: &dyn Handle, sql: &str) -> SqlResult<Program> {
        let mut code = vec![];
        db.query_once(&text::explain(sql), &mut |row| {
            code.push(Instruction {
                address: row[0].unsigned(),
                opcode: row[1].text().into(),
                p1: row[2].unsigned(),
                p2: row[3].unsigned(),
                p3: row[4].unsigned(),
                p4: row[5].text().into(),
                p5: row[6].unsigned(),
            });
            Ok(())
        })?;
        Ok(Program(code))
    }

    pub(super) fn writes(&self) -> bool {
        self.0.iter().any(|it| it.opcode == "Transaction" && it.p2 != 0)
    }

    pub(super) fn has_virtual_table(&self) -> bool {
        self.0.iter().any(|it| it.opcode == "VOpen")
    }

    pub(super) fn calls_auxiliary(&self) -> bool {
        self.0.iter().any(|it| it.calls(&AUXILIARY_FUNCTIONS))
    }

    /// Whether it loads the column for anything but FTS5 itself.
    pub(super) fn uses_value(&self, column: &HiddenColumn) -> bool {
        // Each trigger has its own addresses, cursors and registers.
        self.0.chunk_by(|_, next| next.address != 0).any(|code| {
            let opens = code.iter().filter(|it| it.opcode == "VOpen" && it.p4 == column.table);
            let cursors = Vec::from_iter(opens.map(|it| it.p1));

            code.iter().enumerate().any(|(at, load)| {
                load.opcode == "VColumn"
                    && cursors.contains(&load.p1)
                    && load.p2 == column.number
                    && load.p5 & UNCHANGED == 0
                    && !is_passed_to_fts5(load.p3, &code[at + 1..])
            })
        })
    }
}

/// Whether a function takes the register for a cursor before another column is loaded into it.
fn is_passed_to_fts5(register: u64, code: &[Instruction]) -> bool {
    code.iter().take_while(|it| it.opcode != "VColumn" || it.p3 != register).any(|it| {
        it.calls(&AUXILIARY_FUNCTIONS) && it.p2 == register
            || it.calls(&["match"]) && it.p2 + 1 == register
    })
}

impl Instruction {
    fn calls(&self, functions: &[&str]) -> bool {
        self.opcode == "Function"
            && self.p4.split_once('(').is_some_and(|(name, _)| is_among(name, functions))
    }
}
