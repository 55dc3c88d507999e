//! The arguments of `judge`.

use super::help::{Brief, Epilogue};
use clap::Args as Arguments;
use std::path::PathBuf;

/// `judge`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof judge register history.edn\n  heardof judge queue.rs \
                calls.jsonl --html failure.html\n  heardof judge election.rs p0.log p1.log \
                p2.log\n\nA history has a line for each call and answer of a client, such as \
                {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}, or is one of \
                Jepsen. The log of a process has a line for each init, update, send and restart, \
                such as {\"op\":\"send\",\"messages\":{\"1\":\"Ping\"}}. \
                `heardof manual judge` has the details.\n\nExit codes: 0 the model explains \
                the files; 1 it does not, or a property is violated; 2 usage, or a malformed \
                record; 3 undecided: too many open choices, or nothing to compare")]
pub(crate) struct Judge {
    /// The model: `register`, `map`, a name from `heardof list`, a file, or `FILE:NAME`
    #[arg(value_name = "MODEL", brief = "`register`, `map`, a name or a file")]
    pub model: String,
    /// A history of clients, or the logs of the processes
    #[arg(value_name = "FILE", required = true, brief = "A history, or the logs of processes")]
    pub files: Vec<PathBuf>,
    /// Each value of the history is a pair of a key and a value, as in Jepsen's independent tests
    #[arg(long, brief = "Each value is a pair of a key and a value")]
    pub pairs: bool,
    /// Writes the time line of a history that is not linearizable to this page
    #[arg(long, value_name = "FILE", brief = "Writes the time line of a failure")]
    pub html: Option<PathBuf>,
    /// Where to write the run of logs that fail [default: NAME-failure.scenario]
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}
