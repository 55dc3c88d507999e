//! The arguments of `judge`.

use super::help::{Brief, Epilogue};
use clap::Args as Arguments;
use std::path::PathBuf;

/// `judge`
#[derive(Arguments, Debug)]
#[command(
    epilogue = "Examples:\n  heardof judge register jepsen.log --pairs\n  heardof judge queue \
                calls.jsonl --html failure.html\n  heardof judge election.rs p0.log p1.log \
                p2.log\n\nA history has a record for each call and answer of a client, such as \
                {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}, or is one of \
                Jepsen. The log of a process has a record for each init, update, send and restart, \
                such as {\"op\":\"send\",\"messages\":{\"1\":\"Ping\"}}. \
                `heardof manual judge` has the details.\n\nExit codes: 0 the model explains \
                the files; 1 it does not, or a property is violated; 2 usage, or a malformed or \
                ambiguous record; 3 undecided: too many open choices, or a part of the input is \
                not covered"
)]
pub(crate) struct Judge {
    /// The model: `register`, `map`, `queue`, `set`, `counter`, `lock`, a name from `heardof list`, a
    /// file, or `FILE:NAME`
    #[arg(value_name = "MODEL", brief = "An object such as `register`, a name or a file")]
    pub model: String,
    /// A history of clients, or the logs of the processes; `-` is the standard input
    #[arg(value_name = "FILE", required = true, brief = "A history, or the logs of processes")]
    pub files: Vec<PathBuf>,
    /// The first value of a built-in object, as JSON
    #[arg(long, value_name = "JSON", allow_negative_numbers = true)]
    pub initial: Option<String>,
    /// What orders the records of a history in one file, if its lines and times disagree
    #[arg(long, value_name = "BY")]
    pub order: Option<RecordOrder>,
    /// Passes although the verdict does not cover these parts of the input
    #[arg(long, value_name = "GAPS", value_delimiter = ',')]
    pub allow: Vec<Allowance>,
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

/// What shows that one record is before another.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum RecordOrder {
    /// Their places in the file
    Lines,
    /// Their values of `time`
    Time,
}

/// A part of the input that a pass need not cover.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Allowance {
    /// Records that are cut off or damaged, files without records, and missing logs
    Unread,
    /// Answers whose results cannot be compared
    Uncompared,
    /// Messages, ends of calls and keys that are taken to be right
    Assumed,
}
