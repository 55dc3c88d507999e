//! The tables of the application as the state of a log.

use crate::tables::{self, Answer, Command};
use heardof_log::Entry;
use heardof_log::sqlite::{Sqlite, Tables, driver};
use rusqlite::{Connection, Result};

pub type Database = Sqlite<Application>;

driver!(pub Rusqlite);

pub struct Application;

impl Tables for Application {
    type Driver = Rusqlite;
    type Command = Command;
    type Answer = Answer;
    const SCHEMA: &str = tables::SCHEMA;

    fn execute(db: &Connection, command: Command, _: &Entry) -> Result<Answer> {
        tables::execute(db, command)
    }
}
