//! The arguments of `explore`.

use super::help::{Brief, Epilogue};
use super::parse;
use clap::{ArgGroup, Args as Arguments};
use std::path::PathBuf;
use std::time::Duration;

/// `explore`
#[derive(Arguments, Debug)]
#[command(
    group = ArgGroup::new("opening").args(["open", "check", "prove"]),
    group = ArgGroup::new("counterexample").args(["check", "prove"]),
    epilogue = "Examples:\n  heardof explore raft.rs\n  heardof explore tendermint -n 4\n  heardof \
                explore raft.rs figure8.scenario\n  heardof explore raft_figure8 --check -n 3 \
                --phases 5 --values 1 --save figure8.scenario\n  heardof explore paxos.rs \
                --prove\n  heardof explore kafka.rs --check --late 1\n  \
                heardof explore last_voting traces/p0.trace traces/p1.trace \
                traces/p2.trace --itf run.itf.json\n\nThe command serves a page on this machine, \
                and prints its address. When you save the algorithm's file, the page replays the \
                same choices on the new source. With --save, --itf or --record, the command \
                writes the run and exits instead.\n\nExit codes: 0 written; 2 usage or \
                environment, or there is no counterexample to open"
)]
pub(crate) struct Explore {
    /// The algorithm: a name, a file, or `FILE:NAME` for one of several in a file
    #[arg(value_name = "ALGORITHM|FILE")]
    #[arg(brief = "A name from `heardof list`, or a file")]
    pub algorithm: String,
    /// The run to open: a scenario (*.scenario), or the traces of all processes of one run
    /// [default: a new run]
    #[arg(value_name = "SCENARIO|TRACE", conflicts_with_all = ["n", "parameters"])]
    #[arg(brief = "The run to open [default: a new run]")]
    pub open: Vec<PathBuf>,
    /// Opens a counterexample of `check`; it prefers one to a property
    #[arg(long, brief = "Opens a counterexample of `check`")]
    pub check: bool,
    /// Opens a counterexample to induction that `prove` finds
    #[arg(long, conflicts_with_all = ["n", "parameters"])]
    #[arg(brief = "Opens a counterexample of `prove`")]
    pub prove: bool,
    /// Opens only a counterexample to a function or condition whose name contains this
    #[arg(long, value_name = "TEXT", requires = "counterexample")]
    pub only: Option<String>,
    /// How many processes, 1 to 16 [default: the fewest from 3 on that tolerate a fault; with
    /// --check, its sizes]
    #[arg(short, value_parser = parse::count, value_name = "NUMBER")]
    #[arg(brief = "How many processes, 1 to 16")]
    pub n: Option<usize>,
    /// Fixes a parameter, such as `--param f=1`
    #[arg(long = "param", value_name = "NAME=VALUE")]
    #[arg(brief = "Fixes a parameter, such as `f=1`")]
    pub parameters: Vec<String>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: super::Roles,
    /// How many rounds to open: of a new run, without faults [default: 1], or of traces [default:
    /// at most 500]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER", conflicts_with = "counterexample")]
    pub rounds: Option<usize>,
    /// How many phases --check explores [default: as many as its search reaches]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER", requires = "check")]
    pub phases: Option<usize>,
    /// Selects the samples of --check, as in `check` [default: 0]
    #[arg(long, value_name = "NUMBER", requires = "check", conflicts_with = "phases")]
    pub seed: Option<u64>,
    /// The threads of --check and --prove [default: as many as cores]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER", requires = "counterexample")]
    pub threads: Option<usize>,
    /// Lets at most this many messages of the run arrive late, also in --check and in a search from
    /// the page. Unless the algorithm declares LATE_MESSAGES, only its properties are evaluated
    /// [default: as in the scenario; else none, or any number if it declares them]
    #[arg(long, value_parser = parse::late_messages, value_name = "NUMBER", conflicts_with = "prove")]
    #[arg(brief = "How many messages may arrive late")]
    pub late: Option<u8>,
    /// How many values an input, a request or a forged message can have in --check and in a search
    /// from the page [default: 2]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub values: Option<usize>,
    /// Time for a search from the page [default: 10s], for --check [default: 2m], and for each
    /// condition of --prove [default: 1m]
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    pub time_limit: Option<Duration>,
    /// The port on 127.0.0.1; 0 takes a free one [default: 7878, or a free one if that is taken]
    #[arg(long, value_name = "NUMBER", conflicts_with = "exports")]
    #[arg(brief = "The port on 127.0.0.1 [default: 7878]")]
    pub port: Option<u16>,
    /// Where to write the run
    #[command(flatten)]
    pub exports: Exports,
}

/// The files that `explore` writes instead of serving the page.
#[derive(Arguments, Debug)]
#[group(id = "exports")]
pub(crate) struct Exports {
    /// Writes the run as a scenario that expects no violation, for `replay` and for tests
    #[arg(long, value_name = "FILE")]
    #[arg(brief = "Writes the run as a scenario, and exits")]
    pub save: Option<PathBuf>,
    /// Writes the run in the Informal Trace Format of Apalache and Quint
    #[arg(long, value_name = "FILE")]
    pub itf: Option<PathBuf>,
    /// Writes the trace that each process would have recorded into this folder
    #[arg(long, value_name = "FOLDER")]
    pub record: Option<PathBuf>,
}

impl Exports {
    /// Whether anything is to be written.
    pub(crate) fn any(&self) -> bool {
        self.save.is_some() || self.itf.is_some() || self.record.is_some()
    }
}
