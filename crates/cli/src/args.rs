//! The arguments of every command, with examples and exit codes in its help.

mod aids;
mod conform;
mod engine;
mod explore;
mod help;
mod judge;
mod manual;
pub(crate) mod parse;
mod roles;
mod runs;
mod rustc;
mod simulate;

pub(crate) use aids::shows_progress;
pub(crate) use aids::{Aids, Report};
pub(crate) use conform::Conform;
pub(crate) use engine::Engine;
pub(crate) use explore::{Explore, Exports};
pub(crate) use judge::{Allowance, Judge, RecordOrder};
pub(crate) use manual::Manual;
pub(crate) use roles::{GivenRoles, Roles};
pub(crate) use runs::{Bench, Certificates, Cluster, FaultyMember, Replay, Run};
pub(crate) use rustc::Rustc;
pub(crate) use simulate::Simulate;

use clap::{Args as Arguments, Parser, Subcommand};
use help::{Brief, Epilogue};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;

static VERSION: OnceLock<&str> = OnceLock::new();

/// Gives `--version` the result of `heardof_bundle::version!`.
pub fn set_version(version: &'static str) {
    VERSION.get_or_init(|| version);
}

/// Fault-tolerant distributed algorithms in Rust: written once, checked and run.
#[derive(Parser, Debug)]
#[command(
    name = "heardof",
    version = VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION")),
    max_term_width = help::MAX_COLUMNS,
    // The commands fill a screen, so `-h` has no empty lines, and no options.
    help_template = "{about}\n{usage-heading} {usage}\n{all-args}{after-help}",
    subcommand_help_heading = "Commands (`COMMAND -h` describes one, `--help` shows all options)",
    disable_help_flag = true,
    disable_version_flag = true,
    args = help::flags(),
    after_long_help = "Examples:\n  heardof check paxos.rs\n  heardof check one_third_rule -n \
                       1..5\n  heardof cluster last_voting -n 3 --transport tcp --kill \
                       0@0ms\n\nExit codes: 0 holds; 1 a violation, counterexample or mismatch \
                       was found (and shown); 2 usage or environment; 3 undecided"
)]
pub(crate) struct Args {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Subcommand, Debug)]
pub(crate) enum Command {
    /// Creates a crate with an algorithm, a service and a test
    ///
    /// The service is built around the algorithm, and the test checks and proves it.
    New(New),
    /// Lists the algorithms, with their problems and faults
    ///
    /// It also shows rounds, parameters, predicates, and which properties transfer to a running
    /// system.
    List(List),
    /// Prints an algorithm and its specification in paper notation
    Explain(Explain),
    /// Checks every heard-of assignment for small n
    ///
    /// It checks properties, invariants and liveness.
    Check(Check),
    /// Steps through an algorithm in the browser
    ///
    /// You are the adversary, and can save the run as a test.
    Explore(Explore),
    /// Proves every verification condition for all n
    Prove(Prove),
    /// Checks certificates of proofs, independently of the prover
    Certify(Certify),
    /// Solves SMT-LIB formulas with sets and cardinalities, for all n
    Solve(Solve),
    /// Mutates an algorithm, and checks or proves each mutant
    ///
    /// It shows which n kill each mutant, and which mutants are proved correct.
    Mutants(Mutants),
    /// Tests your own implementation against an algorithm
    ///
    /// It generates a test suite, and runs it on a program in any language.
    Conform(Conform),
    /// Judges what a real system has recorded against a model
    Judge(Judge),
    /// Simulates the real node under every kind of fault
    Simulate(Simulate),
    /// Runs one process of a real cluster
    Run(Run),
    /// Runs a local cluster of OS processes, and checks the run
    ///
    /// It prints the decisions and the verdict.
    Cluster(Cluster),
    /// Runs a faulty member for `cluster`
    #[command(hide = true)]
    FaultyMember(FaultyMember),
    /// Creates TLS certificates for a cluster
    Certificates(Certificates),
    /// Replays recorded runs or scenarios in lock-step
    ///
    /// It compares every local state of a recorded run with the model.
    Replay(Replay),
    /// Measures throughput, CPU time and latency under load
    ///
    /// It reports decisions per second, and the CPU time and latency per decision.
    Bench(Bench),
    /// Runs a short tour of the main commands
    Demo(Demo),
    /// Prints or searches the manual
    Manual(Manual),
    /// Prints the script that completes these commands in a shell
    Completions(Completions),
}

/// `new`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof new guestbook\n  heardof new locks --service\n\n\
                Exit codes: 0 created; 2 usage or environment")]
pub(crate) struct New {
    /// The directory to create; its last component names the crate
    #[arg(brief = "The directory to create; it names the crate")]
    pub name: PathBuf,
    /// Creates a proved object that serves HTTP instead: a lock with leases, in one file
    #[arg(long, brief = "Creates a proved object that serves HTTP")]
    pub service: bool,
    /// The source of Heardof, on which the crate depends [default: `heardof` puts a copy into the
    /// crate; other programs use the one that they were built from]
    #[arg(long, value_name = "PATH")]
    #[arg(brief = "Depends on this checkout, instead of a copy")]
    pub heardof: Option<PathBuf>,
    /// Also copies the libraries that the crate does not use: heardof-runtime, heardof-service, all
    /// algorithms of heardof-algorithms, and the features `sqlite` and `testing` of heardof-log
    #[arg(long, conflicts_with = "heardof")]
    #[arg(brief = "Also copies the libraries that it does not use")]
    pub all_libraries: bool,
}

/// `list`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof list --wrong\n  heardof list --html gallery.html\n  \
                      heardof list paxos.rs\n\nExit codes: 0 listed; 2 usage or environment")]
pub(crate) struct List {
    /// The algorithms to list: names or files [default: all]
    #[arg(value_name = "ALGORITHM|FILE", brief = "Names or files [default: all]")]
    pub algorithms: Vec<String>,
    /// Also lists the wrong variants that serve as test data, each with its mistake
    #[arg(long, brief = "Also lists the wrong variants")]
    pub wrong: bool,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
    /// Draws two runs of each algorithm on one HTML page: one without faults, and one that starts
    /// with many faults
    #[arg(long, value_name = "FILE", conflicts_with = "json")]
    #[arg(brief = "Draws two runs of each algorithm on a page")]
    pub html: Option<PathBuf>,
}

/// `explain`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof explain last_voting\n  heardof explain last_voting \
                      --html runs.html\n  heardof explain paxos.rs\n\nExit codes: 0 printed; 2 \
                      usage or environment")]
pub(crate) struct Explain {
    /// The algorithms: names, which `heardof list` shows, or files
    #[arg(required = true, value_name = "ALGORITHM|FILE")]
    #[arg(brief = "Names from `heardof list`, or files")]
    pub algorithms: Vec<String>,
    /// Prints the intermediate representation that the tools read, one function per line, instead
    /// of the papers' notation
    #[arg(long, brief = "Prints the intermediate representation")]
    pub ir: bool,
    /// Runs the command again whenever one of the files changes
    #[arg(long, brief = "Runs again whenever a file changes")]
    pub watch: bool,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
    /// Where to draw a run without faults, and one that starts with many faults
    #[command(flatten)]
    pub pictures: Pictures,
}

/// `check`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof check raft.rs\n  heardof check raft.rs -n 3 \
                      --time-limit 5m\n  heardof check one_third_rule -n 1..9 --values 2\n  \
                      heardof check paxos.rs --watch\n  heardof check last_voting -n 1..4 \
                      --phases 2 --param shortcut=false\n  heardof check ben_or --induction -n \
                      2..4\n  heardof check ben_or_two_votes --html run.html\n\nWithout \
                      --phases, check searches for about 20 CPU seconds: it deepens phases and \
                      sizes, checks safety alone for more phases, and samples runs beyond them. \
                      A check covers only the \
                      bounds that its last line states: it is not a proof.\n\nExit codes: 0 \
                      holds within these bounds; 1 violated, and the violation is shown; 2 \
                      usage or environment; 3 a requirement is unknown or not covered, or a \
                      limit was reached")]
pub(crate) struct Check {
    /// The algorithms: names, which `heardof list --wrong` shows, files, `FILE:NAME` for one of
    /// several in a file, or `-` for standard input
    #[arg(required_unless_present = "all", value_name = "ALGORITHM|FILE")]
    #[arg(brief = "Names from `heardof list`, or files")]
    pub algorithms: Vec<String>,
    /// Every algorithm except the wrong variants
    #[arg(long, brief = "Every algorithm except the wrong variants")]
    pub all: bool,
    /// Numbers of processes, `4` or `1..5`, both ends included [default: 1..5, or 1..4 if a
    /// predicate relates processes to each other; extended to the first n that admits a value fault
    /// or Byzantine fault; a search adds sizes up to 7; sizes that take too long are skipped and
    /// reported]
    #[arg(short, value_parser = parse::range, value_name = "SIZES")]
    #[arg(brief = "Numbers of processes, such as `4` or `1..5`")]
    pub n: Option<RangeInclusive<usize>>,
    /// How many values an input can have: a number, or `n` for as many as there are processes
    /// [default: 2, and a search then tries more]
    #[arg(long, value_parser = parse::values, value_name = "NUMBER|n")]
    #[arg(brief = "How many values an input can have")]
    pub values: Option<Values>,
    /// How many phases to explore if the algorithm depends on the phase number; otherwise all
    /// phases are explored [default: as many as the search reaches. With -n at least, and with
    /// --all or --shallow exactly: 2, or n + 1 where a phase is one round. 3 with --induction]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    #[arg(brief = "How many phases to explore")]
    pub phases: Option<usize>,
    /// Fixes a parameter, such as `--param f=1`; otherwise every value that the constraint admits
    /// is tried
    #[arg(long = "param", value_name = "NAME=VALUE")]
    #[arg(brief = "Fixes a parameter, such as `f=1`")]
    pub parameters: Vec<String>,
    /// Lets at most this many messages of a run arrive late or again: in place of a sender's current
    /// message, a mailbox holds one that it sent in the same round of an earlier phase. Unless the
    /// algorithm declares LATE_MESSAGES, only its properties are checked [default: none, or any
    /// number if it declares them]
    #[arg(long, value_name = "NUMBER", conflicts_with = "induction")]
    #[arg(brief = "How many messages of a run may arrive late")]
    pub late: Option<u8>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: Roles,
    /// Starts from every state that satisfies the invariants, reachable or not, and takes each
    /// round once
    #[arg(long)]
    pub induction: bool,
    /// How states are computed
    #[command(flatten)]
    pub engine: Engine,
    /// Skips liveness: checks only safety and invariants
    #[arg(long)]
    pub no_liveness: bool,
    /// Time for each algorithm. Without --phases and --all, it is spent on a search; beyond
    /// 20s, each thread adds samples; what was finished by then is reported [default: a search of
    /// about 20s; 60s with --all or --phases; no limit for the least phases with -n]
    #[arg(long, visible_alias = "timeout", value_parser = parse::duration, value_name = "TIME")]
    #[arg(brief = "Time for each algorithm")]
    pub time_limit: Option<Duration>,
    /// Memory of the process, such as `500MB` or `8GB`; the sizes that were finished within it are
    /// reported [default: half of the machine's memory, and at most a quarter of the address space]
    #[arg(long, value_parser = parse::bytes, value_name = "SIZE")]
    pub memory_limit: Option<u64>,
    /// Worker threads [default: as many as cores]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub threads: Option<usize>,
    /// Selects the samples of a search. Jobs with different seeds try different runs [default: 0]
    #[arg(long, value_name = "NUMBER", brief = "Selects the samples of a search")]
    #[arg(conflicts_with_all = ["phases", "all", "induction", "shallow"])]
    pub seed: Option<u64>,
    /// With -n, checks only the default phases instead of searching deeper
    #[arg(long)]
    pub shallow: bool,
    /// Prints every heard-of set and every state of a run, instead of the changes and their causes
    #[arg(long, brief = "Prints every state of a run")]
    pub full: bool,
    /// Where to draw what was found
    #[command(flatten)]
    pub pictures: Pictures,
    /// Runs the command again whenever one of the files changes
    #[arg(long, brief = "Runs again whenever a file changes")]
    pub watch: bool,
    /// Compiles a file with rustc first, runs its functions, and compares them with what was read
    #[arg(long)]
    pub rustc: bool,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
    /// How much is reported
    #[command(flatten)]
    pub report: Report,
}

/// `prove`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof prove one_third_rule\n  heardof prove paxos.rs\n  \
                      heardof prove last_voting --only anchored --certificates proofs\n  \
                      heardof prove paxos.rs --write\n  heardof prove paxos.rs --record\n  \
                      heardof prove last_voting --param \
                      shortcut=false\n  heardof prove one_third_rule --only agreement \
                      --explain --html proofs.html\n\nA condition is proved for every n, \
                      refuted by a run, not proved (it has only a counterexample to \
                      induction), or unknown. \
                      The solver z3 (4.8.12 or newer) is taken from the PATH or from Python's \
                      packages; if it is missing, pip fetches it.\n\nExit codes: 0 every \
                      requirement is proved; 1 a condition is refuted or not proved \
                      (the counterexample is \
                      explained) or vacuous; 2 usage or environment; 3 a requirement is \
                      unknown or not covered, there is nothing to prove, or the cross-check \
                      with rustc fails")]
pub(crate) struct Prove {
    /// The algorithms: names, which `heardof list --wrong` shows, files, `FILE:NAME` for one of
    /// several in a file, or `-` for standard input
    #[arg(required_unless_present = "all", value_name = "ALGORITHM|FILE")]
    #[arg(brief = "Names from `heardof list`, or files")]
    pub algorithms: Vec<String>,
    /// Every algorithm except the wrong variants
    #[arg(long, brief = "Every algorithm except the wrong variants")]
    pub all: bool,
    /// Fixes a parameter, such as `--param f=1`; the proof then covers only this value
    #[arg(long = "param", value_name = "NAME=VALUE", conflicts_with = "all")]
    #[arg(brief = "Fixes a parameter, such as `f=1`")]
    pub parameters: Vec<String>,
    /// Only conditions whose name contains this
    #[arg(long, value_name = "TEXT")]
    #[arg(brief = "Only conditions whose name contains this")]
    pub only: Option<String>,
    /// Lists the names of the conditions without proving them
    #[arg(long)]
    pub list: bool,
    /// Shows the hypotheses and the goal of each condition without proving it
    #[arg(long)]
    pub show: bool,
    /// Whether and how invariants are inferred
    #[command(flatten)]
    pub inference: Inference,
    /// Also reports conditions whose hypotheses were not shown to be satisfiable. A condition with
    /// contradictory hypotheses is VACUOUS even without this option
    #[arg(long, conflicts_with_all = ["list", "show"])]
    pub vacuity: bool,
    /// Which solver: `z3`, `cvc5`, or `both`: z3 searches, and cvc5 confirms every proof
    #[arg(
        long,
        value_enum,
        default_value = "z3",
        value_name = "z3|cvc5|both",
        hide_possible_values = true
    )]
    pub solver: SolverChoice,
    /// Work limit for one condition, as time on an idle machine; a busy machine may take three
    /// times as long. It also limits the translation to formulas, and the explanation of a
    /// counterexample
    #[arg(long, value_parser = parse::duration, default_value = "60s", value_name = "TIME")]
    #[arg(brief = "Work limit for one condition")]
    pub timeout: Duration,
    /// Time for the whole command. It then reports which conditions are valid, and exits with 3, or
    /// with 1 after a counterexample [default: no limit]
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    #[arg(brief = "Time for the whole command", conflicts_with_all = ["list", "show"])]
    pub time_limit: Option<Duration>,
    /// Gives every condition its whole timeout, even after another one is refuted. --certificates
    /// implies this
    #[arg(long, conflicts_with_all = ["list", "show"])]
    pub keep_going: bool,
    /// The seed of the solver's choices
    #[arg(long, default_value = "0", value_name = "NUMBER")]
    pub solver_seed: u32,
    /// Worker threads [default: as many as cores]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub threads: Option<usize>,
    /// A cache of the strategy that proved each condition: the prover tries that strategy first,
    /// then updates the file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["list", "show"])]
    pub ways: Option<PathBuf>,
    /// What is written for other programs
    #[command(flatten)]
    pub evidence: Evidence,
    /// Prints every proof in words: the facts that it needs, their sources, and its counting
    /// arguments
    #[arg(long, conflicts_with = "json", brief = "Prints every proof in words")]
    pub explain: bool,
    /// Writes an HTML page with the formulas, the verdict and the proof in words of every condition
    #[arg(long, value_name = "FILE", conflicts_with_all = ["list", "show"])]
    #[arg(brief = "Writes the proofs as a page")]
    pub html: Option<PathBuf>,
    /// The options for interactive work
    #[command(flatten)]
    pub aids: Aids,
    /// Whether a file is compared with its compiled code
    #[command(flatten)]
    pub rustc: Rustc,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}

/// The files of `prove` that `certify` and services read.
#[derive(Arguments, Debug)]
pub(crate) struct Evidence {
    /// Writes the certificate of every proof into this folder
    #[arg(long, value_name = "FOLDER")]
    #[arg(brief = "Writes the certificate of every proof")]
    pub certificates: Option<PathBuf>,
    /// Writes the proof record that a service compares with its algorithm, by default to
    /// `paxos.proof` beside `paxos.rs`. If that file exists, it is updated without this option, too
    #[arg(long, value_name = "FILE", require_equals = true)]
    #[arg(conflicts_with_all = ["only", "list", "show"])]
    #[arg(brief = "Writes the proof record for a service")]
    pub record: Option<Option<PathBuf>>,
    /// Writes the run that refutes the algorithm, if one is found, as a scenario for `explore` and
    /// `replay`
    #[arg(long, value_name = "FILE", conflicts_with_all = ["all", "list", "show"])]
    #[arg(brief = "Writes a refuting run as a scenario")]
    pub(crate) save: Option<PathBuf>,
}

/// The options of `prove` for inference.
#[derive(Arguments, Debug)]
pub(crate) struct Inference {
    /// Infers the invariants that the written ones lack, and proves the specification with both.
    /// Without written ones this is the default
    #[arg(long, conflicts_with_all = ["only", "list", "show"])]
    pub infer: bool,
    /// Infers nothing, also for an algorithm without invariants
    #[arg(long, conflicts_with_all = ["infer", "write", "budget"])]
    pub no_infer: bool,
    /// As --infer, and adds the inferred functions to the `#[spec]` block in the file
    #[arg(long, conflicts_with_all = ["only", "list", "show", "all", "parameters", "watch"])]
    #[arg(brief = "Infers invariants, and adds them to the file")]
    pub write: bool,
    /// Time for the inference of one algorithm [default: twice --timeout]
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    pub budget: Option<Duration>,
}

impl Prove {
    /// Whether an option needs the full proofs.
    pub(crate) fn asks_for_proofs(&self) -> bool {
        self.evidence.certificates.is_some()
            || self.explain
            || self.html.is_some()
            || self.solver == SolverChoice::Both
    }
}

/// `solve`
#[derive(Arguments, Debug)]
#[command(epilogue = "Example: heardof solve majorities.smt2\n\nThe files are SMT-LIB 2.6 with \
                      finite sets and cardinalities as cvc5 writes them: sorts, functions, \
                      assertions, one check-sat. `sat` comes with a model that was checked; \
                      `unsat` means that no model exists for any number of processes.\n\nExit \
                      codes: 0 answered; 2 usage or environment; 3 unknown")]
pub(crate) struct Solve {
    /// The files
    #[arg(required = true, value_name = "FILE", brief = "SMT-LIB 2.6 files")]
    pub files: Vec<PathBuf>,
    /// Approximate time limit for one file; after it the answer is unknown
    #[arg(long, value_parser = parse::duration, default_value = "9s", value_name = "TIME")]
    #[arg(brief = "Time limit for one file")]
    pub timeout: Duration,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}

/// `certify`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof certify proofs\n  heardof certify proofs \
                      paxos.rs\n\nThe conditions are generated from the algorithms. Every step \
                      of a proof is derived again from its condition by a program that \
                      shares nothing with the prover, and a solver confirms it.\n\nExit \
                      codes: 0 all accepted; 1 a certificate is rejected or a proof is vacuous, \
                      and the reason is shown; 2 usage or environment; 3 a requirement is not \
                      proved")]
pub(crate) struct Certify {
    /// Demands a proof of every requirement, also of an algorithm of the catalogue that no FILE
    /// names [default: of all other algorithms]
    #[arg(long, brief = "Demands the whole proof, also without a FILE")]
    pub complete: bool,
    /// Fixes a parameter as `prove --param` did; the certificates then cover only this value
    #[arg(long = "param", value_name = "NAME=VALUE")]
    #[arg(brief = "Fixes a parameter, as `prove --param` did")]
    pub parameters: Vec<String>,
    /// The folder with the certificates that `prove --certificates` wrote
    #[arg(value_name = "FOLDER")]
    #[arg(brief = "The folder that `prove --certificates` wrote")]
    pub folder: PathBuf,
    /// The source files of the proved algorithms, unless they are built into this program
    #[arg(value_name = "FILE")]
    #[arg(brief = "The source files of the proved algorithms")]
    pub algorithms: Vec<String>,
    /// Whether a file is compared with its compiled code
    #[command(flatten)]
    pub rustc: Rustc,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}

/// Numbers of processes, and how they were written.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Sizes {
    /// As they were written.
    pub text: String,
    /// What is between commas.
    pub parts: Vec<RangeInclusive<usize>>,
}

/// Where to draw what was found.
#[derive(Arguments, Clone, Debug, Default)]
pub(crate) struct Pictures {
    /// Draws the result on one HTML page; a run is shown with its heard-of sets, its states, and
    /// the command that reproduces it
    #[arg(long, value_name = "FILE", brief = "Draws the result on a page")]
    pub html: Option<PathBuf>,
    /// Writes only the first picture of that page, for papers and slides
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
}

impl Pictures {
    /// Whether anything is to be drawn.
    pub(crate) fn any(&self) -> bool {
        self.html.is_some() || self.svg.is_some()
    }
}

/// Which solvers to use.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum SolverChoice {
    /// z3
    Z3,
    /// cvc5
    Cvc5,
    /// z3 searches, cvc5 confirms
    Both,
}

/// `mutants`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof mutants one_third_rule -n 1..9\n  heardof mutants \
                      last_voting --only Collect -n 1..3\n  heardof mutants one_third_rule \
                      --with both\n\nExit codes: 0 every survivor is proved or has a written \
                      reason; 1 a survivor has no reason, or a reason has no survivor; 2 usage \
                      or environment, or a mutant is both killed and proved: the checker or \
                      the prover is wrong; 3 a mutant is undecided")]
pub(crate) struct Mutants {
    /// The algorithms: names, which `heardof list` shows, files, `FILE:NAME` for one of several in
    /// a file, or `-` for standard input
    #[arg(required_unless_present = "all", value_name = "ALGORITHM|FILE")]
    #[arg(brief = "Names from `heardof list`, or files")]
    pub algorithms: Vec<String>,
    /// Every algorithm except the wrong variants
    #[arg(long, brief = "Every algorithm except the wrong variants")]
    pub all: bool,
    /// Numbers of processes, `4` or `1..5`, both ends included [default: 1..9 if a phase is one
    /// round and there are no parameters; otherwise 1..5, or one beyond the first n that admits a
    /// value fault or Byzantine fault, stopping at the first n that kills the mutant]
    #[arg(short, value_parser = parse::range, value_name = "SIZES")]
    #[arg(brief = "Numbers of processes: `4` or `1..5`")]
    pub n: Option<RangeInclusive<usize>>,
    /// Only mutants whose name contains this
    #[arg(long, value_name = "TEXT")]
    #[arg(brief = "Only mutants whose name contains this")]
    pub only: Option<String>,
    /// How many phases to explore if the algorithm depends on the phase number
    /// [default: 3 for n up to 3, then 2; n + 1 where a phase is one round]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    #[arg(brief = "How many phases to explore")]
    pub phases: Option<usize>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: Roles,
    /// The tool that judges mutants: `check` for small n, `prove` for all n, or `both`. A proved
    /// mutant needs no written reason
    #[arg(
        long,
        value_enum,
        default_value = "check",
        value_name = "check|prove|both",
        hide_possible_values = true
    )]
    #[arg(brief = "The tool that judges")]
    pub with: Judges,
    /// Work limit for one condition of a mutant, as time on an idle machine
    #[arg(long, value_parser = parse::duration, default_value = "5s", value_name = "TIME")]
    pub timeout: Duration,
    /// Worker threads [default: as many as cores]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub threads: Option<usize>,
    /// File that explains why mutants survive, in lines `<mutant> = <reason>` [default: the reasons
    /// that ship with the program]
    #[arg(long, value_name = "FILE")]
    pub reasons: Option<PathBuf>,
    /// Runs the command again whenever one of the files changes
    #[arg(long, brief = "Runs again whenever a file changes")]
    pub watch: bool,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}

/// The tool that judges a mutant.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Judges {
    /// The check, for small n
    Check,
    /// The prover, for all n
    Prove,
    /// Both, and they must not contradict each other
    Both,
}

/// `demo`
#[derive(Arguments, Debug)]
#[command(epilogue = "Example: heardof demo\n\nExit codes: the worst of its commands: 0 \
                      success; 1 violated; 2 usage or environment")]
pub(crate) struct Demo {
    /// Prints the whole report of every command, instead of only that of a failure
    #[arg(long, brief = "Prints the whole report of every command")]
    pub full: bool,
}

/// `completions`
#[derive(Arguments, Debug)]
#[command(epilogue = "Example: heardof completions bash\n\nTo load the script in bash, add \
                      `source <(heardof completions bash)` to ~/.bashrc.\n\nExit codes: 0 \
                      printed; 2 usage")]
pub(crate) struct Completions {
    /// The shell
    #[arg(value_enum, brief = "The shell")]
    pub shell: clap_complete::Shell,
}

/// How many input values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Values {
    /// So many.
    Fixed(usize),
    /// As many as processes.
    N,
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn every_command_has_an_example_and_its_exit_codes_and_clap_accepts_the_definitions() {
        let command = Args::command();
        command.clone().debug_assert();
        for sub in command.get_subcommands() {
            let help = sub.get_after_long_help().map(ToString::to_string).unwrap_or_default();
            assert!(
                help.contains("heardof ") && help.contains("Exit codes: "),
                "{}",
                sub.get_name()
            );
        }
    }

    /// The book's page `command-line` is generated from these texts.
    #[test]
    fn every_argument_has_a_help_text() {
        let program = Args::command();
        let mut undocumented = vec![];
        for command in program.get_subcommands().chain([&program]) {
            let arguments = command.get_arguments();
            let bare = arguments.filter(|it| it.get_long_help().or(it.get_help()).is_none());
            undocumented.extend(bare.map(|it| format!("{} {}", command.get_name(), it.get_id())));
        }

        assert!(undocumented.is_empty(), "{undocumented:?}");
    }

    #[test]
    fn examples_are_accepted() {
        for sub in Args::command().get_subcommands() {
            let help = sub.get_after_long_help().map(ToString::to_string).unwrap_or_default();
            let commands = help.lines().filter_map(|line| {
                line.trim().trim_start_matches("Example: ").strip_prefix("heardof ")
            });
            for command in commands {
                let words = std::iter::once("heardof").chain(command.split_whitespace());
                assert!(Args::try_parse_from(words).is_ok(), "{command}");
            }
        }
    }
}
