//! The tests that use the libraries as a user's crate does, and those of the example `kv`.

mod archive;
mod http;
mod kv;
mod sql;
#[path = "../../crates/cli/template/tests/verify.rs"]
mod starter_verify;

// The modules of the SQLite service refer to each other from the root of their crate.
#[path = "../sqlite/src/database.rs"]
mod database;
#[path = "../sqlite/src/tables.rs"]
mod tables;
