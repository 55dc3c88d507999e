//! `suite`: the benchmark of invariant inference.
//!
//! For example, `suite paxos` measures `prove --write` on a copy of `testdata/suite/paxos.rs`. It
//! then proves the completed file with certificates, and certifies them.

mod cases;
mod options;
mod strip;
mod table;

use crate::Fallible;
use crate::files::{at, empty_directory, write};
use crate::manifest::{cargo, target_directory};
use crate::process::{Status, Supervisor};
use fs_err::{self as fs, File};
use options::{HELP, Options};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;
use table::{Row, USAGE_FORMAT, Usage, Verdict};

/// The limit of one run of the program.
const RUN_LIMIT: Duration = Duration::from_mins(10);
/// A file with a short proof.
const WARM_UP: &str = "algorithms/src/one_third_rule.rs";

/// Runs the command. It succeeds only if every algorithm is certified.
pub(crate) fn run(root: &Path, arguments: &[String]) -> Fallible<ExitCode> {
    if arguments.iter().any(|argument| argument == "--help" || argument == "-h") {
        println!("{HELP}");
        return Ok(ExitCode::SUCCESS);
    }
    let options = Options::parse(arguments).map_err(|error| format!("{error}; see --help"))?;
    let cases = cases::select(root, options.set, &options.names)?;

    let directory = target_directory(root)?.join("suite");
    empty_directory(&directory)?;
    for case in &cases {
        let path = directory.join(format!("{}.rs", case.name));
        write(&path, &case.source)?;
        if options.sources {
            println!("{}", path.display());
        }
    }
    if options.sources {
        return Ok(ExitCode::SUCCESS);
    }

    let runner = Runner::new(root, directory, &options)?;
    let raft = runner.reference(root)?;
    println!("{}", table::HEAD);
    let mut rows = vec![];
    for case in &cases {
        let row = runner.measure(&case.name)?;
        println!("{}", row.text(&case.name, raft));
        rows.push(row);
    }

    println!("\n{}", table::summary(&rows, raft));
    Ok(ExitCode::from(u8::from(rows.iter().any(|row| row.verdict != Verdict::Certified))))
}

/// Runs the program in the directory with the sources.
struct Runner {
    program: PathBuf,
    directory: PathBuf,
    threads: Option<String>,
    supervisor: Supervisor,
}

impl Runner {
    fn new(root: &Path, directory: PathBuf, options: &Options) -> Fallible<Runner> {
        let time = Command::new("time").arg("--version").output();
        if !time.is_ok_and(|output| output.status.success()) {
            return Err("GNU time is not on the PATH (`apt-get install time`)".into());
        }

        let supervisor = Supervisor::new(options.limit).stop_on_signals()?;
        let program = match &options.program {
            Some(program) => fs::canonicalize(program)?,
            None => build(root, &supervisor)?,
        };
        let threads = options.threads.map(|threads| format!("--threads={threads}"));
        Ok(Runner { program, directory, threads, supervisor })
    }

    /// Measures `prove raft`.
    fn reference(&self, root: &Path) -> Fallible<Usage> {
        // The first proof of a file may fetch the solver, and compiles the language for rustc.
        self.prove("warm-up", &[&root.join(WARM_UP).to_string_lossy()])?;

        match self.prove("reference", &["raft"])? {
            Status::Passed => self.usage("reference"),
            status => Err(format!("`prove raft`: {status}").into()),
        }
    }

    fn measure(&self, name: &str) -> Fallible<Row> {
        let unmeasured = |verdict| Ok(Row { verdict, figures: None });
        if self.supervisor.is_over() {
            return unmeasured(Verdict::NotRun);
        }

        let status = self.prove(name, &[&format!("{name}.rs"), "--write"])?;
        let functions = match (status, self.inferred_functions(name)) {
            (Status::TimedOut, _) => return unmeasured(Verdict::TimedOut),
            (Status::Interrupted, _) => return unmeasured(Verdict::NotRun),
            (_, None) => return unmeasured(Verdict::Error),
            (_, Some(functions)) => functions,
        };

        let verdict =
            if status == Status::Passed { self.certify(name)? } else { Verdict::NotProved };
        Ok(Row { verdict, figures: Some((functions, self.usage(name)?)) })
    }

    /// Certifies a file that has its invariants. The first proof has compared it with rustc.
    fn certify(&self, name: &str) -> Fallible<Verdict> {
        let file = format!("{name}.rs");
        let proofs = format!("{name}.proofs");
        let prove = [&file, "--certificates", &proofs, "--no-rustc"];
        let certify = ["certify", &proofs, &file, "--complete", "--no-rustc"];

        let is_certified = self.prove(&format!("{name}.certificates"), &prove)? == Status::Passed
            && self.execute(&format!("{name}.certify"), &certify)? == Status::Passed;
        Ok(if is_certified { Verdict::Certified } else { Verdict::Uncertified })
    }

    fn prove(&self, label: &str, arguments: &[&str]) -> Fallible<Status> {
        let mut line = [&["prove", "--no-reuse"], arguments].concat();
        line.extend(self.threads.as_deref());
        self.execute(label, &line)
    }

    /// Writes the report to `LABEL.json`, and the resources to `LABEL.time`.
    fn execute(&self, label: &str, arguments: &[&str]) -> Fallible<Status> {
        let report = self.directory.join(format!("{label}.json"));
        let mut command = Command::new("time");
        command.args(["--format", USAGE_FORMAT, "--output", &format!("{label}.time")]);
        command.arg(&self.program).args(arguments).arg("--json");
        command.current_dir(&self.directory).stdout(File::create(&report)?.into_file());

        Ok(self.supervisor.run(command, self.supervisor.elapsed() + RUN_LIMIT)?)
    }

    fn usage(&self, label: &str) -> Fallible<Usage> {
        let path = self.directory.join(format!("{label}.time"));
        let text = fs::read_to_string(&path)?;
        Ok(Usage::parse(&text).ok_or("expected three numbers").map_err(at(&path))?)
    }

    /// The number of inferred functions of an algorithm and its components, if there is a report.
    fn inferred_functions(&self, label: &str) -> Option<usize> {
        let text = fs::read_to_string(self.directory.join(format!("{label}.json"))).ok()?;
        let report: Value = text.parse().ok()?;
        let count = |algorithm: &Value| algorithm["invariants"].as_array().map_or(0, Vec::len);
        Some(report["algorithms"].as_array()?.iter().map(count).sum())
    }
}

/// Builds the program for release.
/// A release build of `heardof`.
pub(crate) fn build(root: &Path, supervisor: &Supervisor) -> Fallible<PathBuf> {
    let mut command = cargo(root);
    command.args(["build", "--release", "-p", "heardof-catalogue", "--bin", "heardof"]);
    match supervisor.run(command, Duration::MAX)? {
        Status::Passed => Ok(target_directory(root)?.join("release").join("heardof")),
        status => Err(format!("the build of `heardof`: {status}").into()),
    }
}
