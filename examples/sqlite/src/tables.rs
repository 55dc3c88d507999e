//! The tables of the application, and what changes them. Each command is one transaction.

use heardof_log::sqlite::Rejection;
use rusqlite::{Connection, OptionalExtension, Result};
use serde::{Deserialize, Serialize};

pub const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS documents (name TEXT PRIMARY KEY, text TEXT NOT NULL);
    CREATE TABLE IF NOT EXISTS counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL);";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Command {
    Put { name: String, text: String },
    Add { name: String, amount: i64 },
}

#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Answer {
    Stored,
    Sum(i64),
    Overflow,
    Rejected(Rejection),
}

impl From<Rejection> for Answer {
    fn from(rejection: Rejection) -> Answer {
        Answer::Rejected(rejection)
    }
}

pub fn execute(db: &Connection, command: Command) -> Result<Answer> {
    match command {
        Command::Put { name, text } => {
            db.prepare_cached("REPLACE INTO documents VALUES (?1, ?2)")?.execute((name, text))?;
            Ok(Answer::Stored)
        }
        Command::Add { name, amount } => {
            let Some(sum) = counter(db, &name)?.checked_add(amount) else {
                return Ok(Answer::Overflow);
            };
            db.prepare_cached("REPLACE INTO counters VALUES (?1, ?2)")?.execute((name, sum))?;
            Ok(Answer::Sum(sum))
        }
    }
}

pub fn document(db: &Connection, name: &str) -> Result<Option<String>> {
    db.prepare_cached("SELECT text FROM documents WHERE name = ?1")?
        .query_row([name], |row| row.get(0))
        .optional()
}

pub fn counter(db: &Connection, name: &str) -> Result<i64> {
    let value = db
        .prepare_cached("SELECT value FROM counters WHERE name = ?1")?
        .query_row([name], |row| row.get(0))
        .optional()?;
    Ok(value.unwrap_or(0))
}
