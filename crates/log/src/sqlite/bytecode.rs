//! What the compiled program of a statement does, including its views and triggers. For example,
//! `WHERE f = ?` is a search, but `WHERE f = ? OR a = ?` loads the hidden column and compares it.
//!
//! Source: <https://sqlite.org/opcode.html>.

use super::binding::{Handle, SqlResult, Value, quote};
use super::cursors::AUXILIARY_FUNCTIONS;
use super::error::tolerate;
use super::evidence::unrecognised;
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
    /// A program that uses its value. `None` if the table cannot be used.
    pub(super) fn probe(db: &dyn Handle, table: &str) -> SqlResult<Option<Program>> {
        tolerate(Program::of(db, &format!("SELECT it.{0} FROM {0} AS it", quote(table))))
    }

    /// `None` unless this module recognises what the probe does.
    pub(super) fn of(probe: &Program) -> Option<HiddenColumn> {
        let find = |opcode| probe.0.iter().find(|it| it.opcode == opcode);
        let column = HiddenColumn { table: find("VOpen")?.p4.clone(), number: find("VColumn")?.p2 };
        (find("Transaction").is_some() && probe.uses_value(&column)).then_some(column)
    }
}

impl Program {
    pub(super) fn of(db: &dyn Handle, sql: &str) -> SqlResult<Program> {
        let mut code = vec![];
        db.query_once(&text::explain(sql), &mut |row| {
            let [address, opcode, p1, p2, p3, p4, p5, ..] = &row[..] else {
                return Err(unrecognised("the columns of EXPLAIN"));
            };
            let [address, p1, p2, p3, p5] = [address, p1, p2, p3, p5].map(Value::unsigned);
            let [opcode, p4] = [opcode, p4].map(|it| it.text().into());
            code.push(Instruction { address, opcode, p1, p2, p3, p4, p5 });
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_probe_with_other_opcodes_or_flags_is_not_recognised() {
        for (opcodes, p5, expected) in [
            ("VOpen VColumn Transaction", 0, true),
            ("VOpen VColumn Transaction", UNCHANGED, false),
            ("VCursor VColumn Transaction", 0, false),
            ("VOpen VLoad Transaction", 0, false),
            ("VOpen VColumn Begin", 0, false),
        ] {
            let code = opcodes.split(' ').map(String::from).zip(0..).map(|(opcode, address)| {
                Instruction { address, opcode, p1: 0, p2: 1, p3: 1, p4: "f".into(), p5 }
            });
            assert_eq!(HiddenColumn::of(&Program(code.collect())).is_some(), expected, "{opcodes}");
        }
    }
}
