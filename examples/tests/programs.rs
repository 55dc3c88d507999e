//! The tests that start the example programs, except `kv`:
//! `cargo test -p heardof-examples -F programs --test programs -- --include-ignored`.

mod book;
mod counter;
mod http;
mod inventory;
mod service;
mod sqlite;
mod starter;

// The modules of the SQLite service refer to each other from the root of their crate.
#[path = "../sqlite/src/database.rs"]
mod database;
#[path = "../sqlite/src/tables.rs"]
mod tables;
