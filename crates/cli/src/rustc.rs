//! Lets rustc confirm the reading of a file: compiles it, and compares it with the evaluator.
//!
//! For example, `prove paxos.rs` builds the `library` once for the user's `toolchain`, links the
//! file into a `program`, keeps both in the `cache`, and prints the `confirmation`.

mod cache;
mod confirmation;
mod error;
mod library;
mod program;
mod toolchain;

pub(crate) use confirmation::Confirmation;

use crate::deadline::{Deadline, POLL_INTERVAL, detach};
use crate::procfs::resident_bytes_of;
use crate::registry::{Entry, Registry};
use crate::stage::{stage, times};
use crate::{Failure, Verdict, args, source};
use confirmation::{Agreement, Outcome};
use error::Error;
use heardof_compare::{Counterpart, Options, Panics, Report, compare};
use heardof_core::typed::Typed;
use heardof_harness::Client;
use heardof_prove::effort::SLACK;
use heardof_prove::solver::{Choice, locate};
use heardof_reader::snapshot::Snapshot;
use indicatif::ProgressBar;
use program::Program;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;
use toolchain::Toolchain;

/// A shorter timeout is meant for the solver.
const MIN_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout of a check without a time limit.
const CHECK_TIMEOUT: Duration = Duration::from_secs(60);
/// See [`Options::samples`].
const SAMPLES: usize = 168;
/// The solver's work for all branches that sampling misses, unless the timeout is short.
const SOLVER_BUDGET: Duration = Duration::from_secs(4);
/// The most resident memory of the compiled file. The evaluator shares values that it copies.
const MAX_RESIDENT_BYTES: u64 = 1 << 30;

/// What a command asks for.
pub(crate) struct Request<'a> {
    pub registry: &'a Registry,
    pub flags: args::Rustc,
    /// Finds arguments for the branches that sampling misses.
    pub solver: Option<Choice>,
    /// Time on an idle machine.
    pub timeout: Duration,
}

impl Request<'_> {
    /// Compares an algorithm whose verdict so far is `verdict`, if it was read from a file.
    ///
    /// # Errors
    /// If the comparison is demanded and cannot be made here.
    pub(crate) fn confirm(&self, entry: &Entry, verdict: Verdict) -> Result<Confirmation, Failure> {
        let is_demanded = self.flags.rustc;
        let outcome = match &entry.file {
            None => Outcome::NoFile,
            Some(_) if verdict != Verdict::Holds && !is_demanded => Outcome::NotNeeded,
            Some(_) if self.flags.no_rustc => Outcome::Skipped,
            Some(place) => {
                // The library and the file each have the timeout.
                let work = times(self.timeout.max(MIN_TIMEOUT), 2);
                let stage = stage(&entry.name, "preparing the comparison with rustc", work);
                let result = self.compare(entry, source::parts(&place.word).0, stage.bar());
                result.map_or_else(Outcome::Failed, Outcome::Agreed)
            }
        };

        match outcome {
            Outcome::Failed(error) if is_demanded && error.is_unavailable() => {
                Err(Failure::usage(format!("--rustc: {}: {error}", entry.argument())))
            }
            outcome => Ok(Confirmation { outcome, is_demanded }),
        }
    }

    /// Compiles a file into the cache, where [`Request::confirm`] finds it. That also repeats and
    /// reports whatever fails here.
    pub(crate) fn compile_ahead(&self, entry: &Entry) {
        let deadline = Deadline::after(self.timeout.max(MIN_TIMEOUT));
        if let Some(place) = entry.file.as_ref().filter(|_| !self.flags.no_rustc)
            && let Ok(toolchain) = Toolchain::find(deadline)
            && let Some(library) = library::if_built(&toolchain)
            && let Ok(snapshot) = self.snapshot(entry, source::parts(&place.word).0)
        {
            let _ = program::get(&toolchain, &library, snapshot, deadline);
        }
    }

    fn compare(&self, entry: &Entry, file: &str, bar: &ProgressBar) -> Result<Agreement, Error> {
        let timeout = self.timeout.max(MIN_TIMEOUT);
        let limit = timeout.saturating_mul(SLACK);
        let setup = Deadline::after(limit);
        let toolchain = Toolchain::find(setup)?;
        let library = library::get(&toolchain, setup, bar)?;

        bar.set_message(format!("{}: compiling {file}", entry.name));
        let deadline = Deadline::after(limit);
        let snapshot = self.snapshot(entry, file).map_err(Error::Layout)?;
        // `--param` and inference add functions to an entry, but it keeps the digest of its file.
        let index = snapshot.algorithms.iter().position(|read| {
            read.name == entry.name && format!("{:016x}", read.digest()) == entry.digest()
        });
        let index = index.ok_or_else(|| Error::Broken("a second reading differs".into()))?;
        let typed = Typed::new(&snapshot.algorithms[index])
            .map_err(|error| Error::Broken(error.to_string()))?;
        let program = program::get(&toolchain, &library, snapshot, deadline)?;

        bar.set_message(format!("{}: comparing the compiled file with the evaluator", entry.name));
        let solver = self.solver.clone().map(|choice| (choice, SOLVER_BUDGET.min(timeout / 4)));
        let options = Options { samples: SAMPLES, panics: Panics::Any, solver };
        let report = supervise(&program, index, typed, options, deadline)?;
        Ok(Agreement { version: toolchain.release().into(), report, program })
    }

    /// Reads the texts that the entry was made of again. The files may have changed since.
    fn snapshot(&self, entry: &Entry, file: &str) -> io::Result<Snapshot> {
        let sources = &entry.sources;
        let load = |path: &Path| {
            let found = match path == Path::new(file) {
                true => sources.first(),
                false => sources.iter().find(|(name, _)| Path::new(name) == path),
            };
            found.map(|(_, text)| text.clone().into_bytes()).ok_or(io::ErrorKind::NotFound.into())
        };
        Snapshot::read(Path::new(file), &load, self.registry.problems())
    }
}

/// The comparison of `check --rustc`, which it prints. `check` works without a solver, too.
pub(crate) fn before_check(
    registry: &Registry,
    entry: &Entry,
    args: &args::Check,
) -> Result<Confirmation, Failure> {
    if !args.rustc || entry.file.is_none() {
        return Ok(Confirmation::default());
    }

    let flags = args::Rustc { rustc: true, no_rustc: false };
    let timeout = args.time_limit.unwrap_or(CHECK_TIMEOUT);
    let request = Request { registry, flags, solver: locate(&Choice::Z3).ok(), timeout };
    let confirmation = request.confirm(entry, Verdict::Holds)?;
    if !args.json {
        println!(
            "{}{}\n{}",
            confirmation.heading(entry),
            confirmation.summary(),
            confirmation.text()
        );
    }
    Ok(confirmation)
}

/// Runs the comparison within the limits on time and memory.
fn supervise(
    program: &Program,
    index: usize,
    typed: Typed,
    options: Options,
    deadline: Deadline,
) -> Result<Report, Error> {
    let mut command = Command::new(&program.path);
    command.arg(index.to_string()).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().map_err(Error::at(&program.path))?;
    let client = Client {
        requests: Box::new(child.stdin.take().expect("it is piped")),
        answers: Box::new(child.stdout.take().expect("it is piped")),
    };

    let worker = detach(move || compare(&Arc::new(typed), Counterpart::Remote(client), &options));
    let is_too_large =
        || resident_bytes_of(child.id()).is_some_and(|used| used > MAX_RESIDENT_BYTES);
    let result = loop {
        match worker.recv_timeout(POLL_INTERVAL) {
            Ok(result) => break result.map_err(Error::Comparison),
            Err(RecvTimeoutError::Disconnected) => {
                break Err(Error::Broken("the evaluator has crashed".into()));
            }
            Err(_) if deadline.has_passed() => break Err(Error::TimedOut),
            Err(_) if is_too_large() => break Err(Error::Memory(MAX_RESIDENT_BYTES)),
            Err(_) => {}
        }
    };

    // These fail only if the process is gone.
    let _ = child.kill().and_then(|()| child.wait());
    result
}
