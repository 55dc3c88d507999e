//! The command line of Heardof for any set of algorithms:
//! `new list explain check explore prove certify solve mutants conform simulate run cluster
//! certificates replay bench demo manual completions`.
//! This crate is internal, and has no stable API.
//!
//! A crate gets all of it for its own algorithms with one line in its `main.rs`:
//! `heardof::cli!(MyAlgorithm<u64>);`.
//!
//! Exit codes: 0 holds; 1 a violation, counterexample or mismatch was found (and shown); 2 usage or
//! environment; 3 undecided.

mod args;
mod bench;
mod branches;
mod brief;
mod certify;
mod check;
mod cluster;
mod completions;
mod conform;
mod counterexample;
mod deadline;
mod debug_build;
mod demo;
mod derived;
mod explore;
mod gallery;
mod judge;
mod list;
mod lock_step;
mod manual;
mod markdown;
mod mutants;
mod new;
mod pictures;
mod procfs;
mod prove;
mod refuted;
mod registry;
mod replay;
mod roles;
mod run;
mod rustc;
mod scenario;
mod show;
mod simulate;
mod solve;
mod source;
mod stage;
mod usage;
mod warnings;
mod watch;
mod ways;

pub use args::set_version;
pub use debug_build::set_package_directory;
pub use heardof_drivers::Failure;
pub use heardof_drivers::text::Text;
pub use heardof_drivers::typed::{Benched, Campaign};
pub use heardof_explorer::Verdict;
pub use list::current_listing;
pub use manual::embed_book;
pub use new::embed_sources;
pub use registry::{Catalogue, Entry, Registry};
pub use scenario::assert_scenario;

use clap::Parser;
use clap::error::ErrorKind;
use std::io::Write;
use std::process::ExitCode;

/// The exit code of a process that writes to a closed pipe: 128 + SIGPIPE.
const UNREAD: i32 = 141;
/// The system's code for that write: `ERROR_NO_DATA` or `EPIPE`.
const BROKEN_PIPE: i32 = if cfg!(windows) { 232 } else { 32 };

/// Runs the command line of this process with the algorithms of `registry`.
pub fn main(mut registry: Registry) -> ExitCode {
    let words: Vec<String> =
        std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
    let args = match args::Args::try_parse() {
        Ok(args) => args,
        Err(error)
            if error.use_stderr()
                && error.kind() != ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand =>
        {
            eprintln!("error: {}", usage::one_line(&error, &words, &show::program()));
            return ExitCode::from(2);
        }
        // Help and version; the program alone prints its help, too.
        Err(error) => error.exit(),
    };
    // A panic of an algorithm is a finding of the checker, reported with its trace; the default
    // message would only disturb it.
    std::panic::set_hook(Box::new(|info| {
        // `println!` reports a failed write only in the message of its panic.
        let said = info.payload_as_str().unwrap_or_default();
        if let Some(why) = said.strip_prefix("failed printing to stdout: ") {
            exit_without_output(why);
        }
        if std::env::var_os("RUST_BACKTRACE").is_some()
            || !info.location().is_some_and(|l| is_users(l.file()))
        {
            eprintln!("{info}");
        }
    }));
    if let Some(files) = watch::asked(&args.command) {
        return watch::watch(&files, &registry);
    }

    let _note = debug_build::PendingNote::of(&args.command);
    if let source::Files::Bad = source::read(&mut registry, &args.command) {
        return ExitCode::from(2);
    }
    match registry.error().map_or_else(|| dispatch(&registry, args.command), Err) {
        Ok(Verdict::Holds) => ExitCode::SUCCESS,
        Ok(Verdict::Violated) => ExitCode::from(1),
        Ok(Verdict::Undecided) => ExitCode::from(3),
        Err(failure) => {
            eprintln!("error: {failure}");
            ExitCode::from(2)
        }
    }
}

/// Only a reader that has closed the pipe, such as `head`, is no error.
fn exit_without_output(why: &str) -> ! {
    if why == std::io::Error::from_raw_os_error(BROKEN_PIPE).to_string() {
        std::process::exit(UNREAD);
    }

    // Standard error may be on the same disk, and a panic in the hook would abort.
    let _ = writeln!(std::io::stderr(), "error: cannot write to standard output: {why}");
    std::process::exit(2);
}

/// Runs one command on the algorithms of `registry`, as a test does:
/// `execute(&registry, &["prove", "paxos"])`. It prints the usual report. Files cannot stand for
/// algorithms here, and `cluster` and `bench` need [`main`], because they start this program again.
/// If a stage of `prove` or `certify` outlasts its outer time limit, the process exits with code 3.
///
/// # Errors
/// Where [`main`] ends with exit code 2, for example without a solver.
pub fn execute(registry: &Registry, words: &[&str]) -> Result<Verdict, Failure> {
    let args = args::Args::try_parse_from(["heardof"].iter().chain(words))
        .map_err(|error| Failure::usage(error.to_string()))?;
    registry.error().map_or_else(|| dispatch(registry, args.command), Err)
}

fn is_users(file: &str) -> bool {
    ![
        "crates/check",
        "crates/node",
        "crates/net",
        "crates/sim",
        "crates/cli",
        "crates/drivers",
        "crates/explorer",
        "crates/judge",
    ]
    .iter()
    .any(|ours| file.contains(ours))
}

fn dispatch(registry: &Registry, mut command: args::Command) -> Result<Verdict, Failure> {
    roles::resolve(registry, &mut command)?;
    warnings::print(registry, &command);
    match command {
        args::Command::New(a) => new::new(&a),
        args::Command::List(a) => list::list(registry, &a),
        args::Command::Explain(a) => list::explain(registry, &a),
        args::Command::Check(a) => check::check(registry, &a),
        args::Command::Explore(a) => explore::explore(registry, &a),
        args::Command::Prove(a) => stage::with_style(a.style(), || prove::prove(registry, &a)),
        args::Command::Certify(a) => {
            stage::with_style(a.style(), || certify::certify(registry, &a))
        }
        args::Command::Solve(a) => solve::solve(&a),
        args::Command::Mutants(a) => mutants::mutants(registry, &a),
        args::Command::Conform(a) => conform::conform(registry, &a),
        args::Command::Judge(a) => judge::judge(registry, &a),
        args::Command::Simulate(a) => simulate::simulate(registry, &a),
        args::Command::Run(a) => run::run(registry, &a),
        args::Command::Cluster(a) => cluster::cluster(registry, &a),
        args::Command::FaultyMember(a) => cluster::faulty::run(registry, &a),
        args::Command::Certificates(a) => run::certificates(&a),
        args::Command::Replay(a) if a.traces.iter().any(|file| scenario::is_scenario(file)) => {
            scenario::replay(registry, &a)
        }
        args::Command::Replay(a) => replay::replay(registry, &a),
        args::Command::Bench(a) => bench::bench(registry, &a),
        args::Command::Demo(a) => demo::demo(registry, &a),
        args::Command::Manual(a) => manual::manual(&a),
        args::Command::Completions(a) => Ok(completions::completions(&a)),
    }
}
