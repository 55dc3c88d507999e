//! The tests that use the libraries as a user's crate does, and start no example program.

mod archive;
#[allow(dead_code, reason = "`programs.rs` uses the client")]
mod http;
mod sql;
#[path = "../../crates/cli/template/tests/verify.rs"]
mod starter_verify;

// The modules of the SQLite service refer to each other from the root of their crate.
#[path = "../sqlite/src/database.rs"]
mod database;
#[path = "../sqlite/src/tables.rs"]
mod tables;
