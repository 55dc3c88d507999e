//! The arguments of `conform`.

use super::help::{Brief, Epilogue};
use super::parse;
use clap::Args as Arguments;
use std::ffi::OsString;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

/// `conform`
#[derive(Arguments, Debug)]
#[command(
    epilogue = "Examples:\n  heardof conform kafka.rs -- python3 broker.py\n  heardof conform raft \
                -n 3 --out suite\n\nThe program plays one process at a time. It reads a JSON line \
                for each call of init, send, update and restart. It answers send with a line \
                {\"messages\": {RECEIVER: MESSAGE}}, and the others with {\"state\": {FIELD: \
                VALUE}}. `heardof manual conformance` has the \
                details.\n\nExit codes: 0 passes, or written; 1 the program differs, or nothing \
                was compared; 2 usage or environment, or the program crashes, hangs or writes a \
                malformed line; 3 undecided, as when no test has a declared fault"
)]
pub(crate) struct Conform {
    /// The model: a name, a file, or `FILE:NAME` for one of several in a file
    #[arg(value_name = "ALGORITHM|FILE", brief = "A name from `heardof list`, or a file")]
    pub algorithm: String,
    /// The program to test, with its arguments. Without one, the suite is only written
    #[arg(last = true, value_name = "PROGRAM", brief = "The program to test, with its arguments")]
    pub program: Vec<OsString>,
    /// Writes the suite into this directory, as ITF traces and as scenarios [default: NAME-suite if
    /// there is no program]
    #[arg(long, value_name = "DIRECTORY", brief = "Writes the suite there, as ITF traces")]
    pub out: Option<PathBuf>,
    /// How many processes, such as 3 or 3..5 [default: 1..5, or up to the first size with every
    /// role and fault]
    #[arg(short, value_parser = parse::range, value_name = "RANGE")]
    #[arg(brief = "How many processes, such as 3 or 3..5")]
    pub n: Option<RangeInclusive<usize>>,
    /// Fixes a parameter, such as `--param f=1`
    #[arg(long = "param", value_name = "NAME=VALUE", brief = "Fixes a parameter, such as `f=1`")]
    pub parameters: Vec<String>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: super::Roles,
    /// How many phases to search; a test goes on for two more [default: up to 160]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub phases: Option<usize>,
    /// How many values an input, a request or a forged message can have [default: 2, and more in
    /// some random runs]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub values: Option<usize>,
    /// Lets at most this many messages of a run arrive late [default: none, or any number if the
    /// algorithm declares LATE_MESSAGES]
    #[arg(long, value_parser = parse::late_messages, value_name = "NUMBER")]
    pub late: Option<u8>,
    /// The time for a test: half for the search, and half for sampled runs of the program. For a
    /// suite that is written, it is the search's work instead, so that the suite does not depend on
    /// the machine; that may take a few times as long
    #[arg(long, value_parser = parse::duration, default_value = "8s", value_name = "TIME")]
    #[arg(brief = "The time for the search and the tests")]
    pub budget: Duration,
    /// Tests with these scenarios instead of generating a suite
    #[arg(long = "scenario", value_name = "FILE", num_args = 1.., requires = "program")]
    #[arg(conflicts_with_all = ["out", "n", "parameters", "roles", "phases", "values", "late"])]
    pub scenarios: Vec<PathBuf>,
    /// The program tosses its own coins, so both sides pass
    #[arg(long, requires = "program")]
    pub own_coins: bool,
    /// The time for each answer of the program, including its start
    #[arg(long, value_parser = parse::duration, default_value = "10s", value_name = "TIME")]
    pub timeout: Duration,
    /// Where to write the run of a failed test [default: NAME-failure.scenario]
    #[arg(long, value_name = "FILE", requires = "program")]
    pub save: Option<PathBuf>,
    /// Also lists the mutants that behave like the model, and every round of a failed test
    #[arg(long, brief = "Also lists the mutants that survive")]
    pub details: bool,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}
