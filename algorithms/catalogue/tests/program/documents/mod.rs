//! README.md and the book show what is so.
//!
//! * `commands.rs`: their commands are run and print what is shown
//! * `book.rs`: chapters, Rust blocks, messages of the compiler and copied source
//! * `links.rs`: links and their anchors, and the redirects of old addresses
//! * `manual.rs`: `heardof manual`, and the pages that messages name
//! * `recipes.rs`: the files of the recipes, and the errors that name them
//!
//! The commands of the example crate are run by `examples/tests/book.rs`; Rust examples are doc
//! tests of `testing/book`.
//!
//! # How a document is written
//!
//! A block `` ```console `` holds commands, each on a line that starts with `$ `, and below each
//! what it prints (nothing: then only its exit code counts; one that ends with `
//! &` goes on while the next ones run). Words after `console` say more:
//!
//! * `exit-1`: the last command of the block ends with this code; all others end with 0
//! * `varies`: real processes ran, and next time it will look different: numbers stand for any
//!   number, the row of a process in a table counts by the process and by whether it was killed,
//!   and whether a process decided in a round or was told does not matter
//! * `token`, `voting`: the commands are those of the programs of the example crate
//!
//! In every block, a line `...` stands for any number of lines; widths of columns, empty lines, and
//! times in a last parenthesis (`(0.02 s, ..)`) do not count. A block such as
//! `` ```toml cluster.toml `` or `` ```rust paxos.rs `` is a file that the commands after it may
//! read; the ports in it are replaced by free ones. A block `` ```diff paxos.rs `` edits such a
//! file in one place. All commands of one document run in one folder, in their order.

mod book;
mod commands;
mod links;
mod manual;
mod markdown;
mod recipes;
mod session;
