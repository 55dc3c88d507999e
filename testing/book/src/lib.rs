//! The Rust examples of the README and the book, as doc tests: `cargo test -p heardof-book`.
//!
//! An example imports the items of this crate in a hidden line. One that needs a cluster stands in
//! a function that nothing calls, so it is type-checked and costs no code generation.

#[cfg(doctest)]
mod chapters;

use heardof_log::{Answers, Entry, State};

/// The result of an example that uses `?`.
pub type Fallible = Result<(), Box<dyn std::error::Error>>;

/// The replicated state of the chapters on the log: the sum of all commands.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Counter(u64);

impl Counter {
    /// The sum of all commands.
    pub fn total(&self) -> u64 {
        self.0
    }
}

impl State for Counter {
    type Command = u64;
    type Answer = u64;
    const ANSWERS: Answers<u64> = Answers::KEPT;

    fn apply(&mut self, amount: u64, _entry: &Entry) -> u64 {
        self.0 += amount;
        self.0
    }
}

/// The command of the chapter "A durable counter".
#[derive(Debug, serde::Serialize, serde::Deserialize)]
pub enum Command {
    /// Raises the total.
    Add {
        /// By how much.
        amount: u64,
    },
}

/// A counter that takes a [`Command`], for the chapters that continue that example.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Total(Counter);

impl State for Total {
    type Command = Command;
    type Answer = u64;
    const ANSWERS: Answers<u64> = Answers::KEPT;

    fn apply(&mut self, Command::Add { amount }: Command, entry: &Entry) -> u64 {
        self.0.apply(amount, entry)
    }
}
