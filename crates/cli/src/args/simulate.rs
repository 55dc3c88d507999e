//! The arguments of `simulate`.

use super::help::{Brief, Epilogue};
use super::{Pictures, Roles, Sizes, parse};
use clap::Args as Arguments;
use std::time::Duration;

/// `simulate`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof simulate last_voting\n  heardof simulate paxos.rs\n  \
                heardof simulate last_voting --seed 18\n  heardof simulate --all --seeds \
                2000000 --time-limit 10m\n  heardof simulate one_third_rule -n 3 --faults \
                loss,crash,split\n  heardof simulate last_voting --param shortcut=true\n  \
                heardof simulate stable_log --faults restart,distant,partial-partition\n  \
                heardof simulate otr_half --seeds 50 --html run.html\n\nEvery run is replayed \
                in the lock-step model on the heard-of sets that the processes recorded: each \
                state has to match the model, and the properties have to hold. At the end the \
                faults stop, and every process that can decide has to decide. A replicated log \
                has to commit at every connected member.\n\nExit codes: 0 \
                no run fails; 1 a run fails, and the smallest failing run found is shown; 2 \
                usage or environment; 3 undecided, because the runs tested too little: no process \
                completed a round, less than 5% of the process-rounds were within the assumed \
                predicates, there is no property or invariant and no run terminated, or the \
                algorithm never read a request although it can")]
pub(crate) struct Simulate {
    /// The algorithms: names, which `heardof list --wrong` shows, files, `FILE:NAME` for one of
    /// several in a file, or `-` for standard input
    #[arg(required_unless_present = "all", value_name = "ALGORITHM|FILE")]
    #[arg(brief = "Names from `heardof list`, or files")]
    pub algorithms: Vec<String>,
    /// Every algorithm except the wrong variants
    #[arg(long, brief = "Every algorithm except the wrong variants")]
    pub all: bool,
    /// How many runs of each algorithm
    #[arg(long, default_value = "1000", value_name = "NUMBER", conflicts_with = "seed", value_parser = clap::value_parser!(u64).range(1..))]
    #[arg(brief = "How many runs of each algorithm")]
    pub seeds: u64,
    /// The first seed
    #[arg(long, default_value = "0", value_name = "NUMBER", conflicts_with = "seed")]
    pub from: u64,
    /// Simulates only the run with this seed and shows its details
    #[arg(long, value_name = "NUMBER")]
    #[arg(brief = "Shows only the run with this seed")]
    pub seed: Option<u64>,
    /// Numbers of processes, `4` or `3..5`, both ends included [default: 1, 2, 3, 4, 5 and 7, most
    /// often 3 and 5]. A list such as `3,30,300` simulates each size separately and reports its
    /// cost per round
    #[arg(short, value_parser = parse::sizes, value_name = "SIZES")]
    #[arg(brief = "Numbers of processes, such as `4` or `3..5`")]
    pub n: Option<Sizes>,
    /// Fixes a parameter, such as `--param f=1`; otherwise each run draws an admissible value that
    /// tolerates the most faulty members
    #[arg(long = "param", value_name = "NAME=VALUE", conflicts_with = "all")]
    #[arg(brief = "Fixes a parameter, such as `f=1`")]
    pub parameters: Vec<String>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: Roles,
    /// How many instances each run has [default: 20]
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..=100_000))]
    pub instances: Option<u64>,
    /// How many rounds the first instance of a long-lived algorithm runs under faults. The others
    /// run for a few phases [default: 100]
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub rounds: Option<u32>,
    /// The kinds of fault to inject, such as `loss,crash` or `twins,forge`, and the lasting
    /// conditions of a log, such as `distant,partial-partition`; or `none` [default: all]
    #[arg(long, value_name = "KINDS")]
    #[arg(brief = "The faults to inject, such as `loss,crash`")]
    pub faults: Option<String>,
    /// Starts no new run after this time, and reports the number of completed runs
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    #[arg(brief = "Starts no new run after this time")]
    pub time_limit: Option<Duration>,
    /// Worker threads [default: as many as cores]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub threads: Option<usize>,
    /// Where to draw what was found
    #[command(flatten)]
    pub pictures: Pictures,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}
