//! The tests of the example programs.

mod archive;
mod book;
mod counter;
mod http;
mod inventory;
mod kv;
mod service;
mod sql;
mod sqlite;
mod starter;
#[path = "../../crates/cli/template/tests/verify.rs"]
mod starter_verify;

// The modules of the SQLite service refer to each other from the root of their crate.
#[path = "../sqlite/src/database.rs"]
mod database;
#[path = "../sqlite/src/tables.rs"]
mod tables;
