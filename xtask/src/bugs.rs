//! `bugs`: the benchmark of the search of `check`.
//!
//! For example, `bugs raft` checks each wrong Raft of `testdata` with five seeds, and prints the work
//! to the first violation. Work is counted, so the table is the same on every machine.

use crate::Fallible;
use crate::arguments::number;
use crate::files::at;
use crate::process::Supervisor;
use crate::suite::build;
use heardof_test_support::twins;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

const HELP: &str = "\
Runs the default `check` on wrong algorithms, and prints a Markdown table: how many seeds refute
each, the median seconds of work until then, and the rounds of the longest run that is shown.

Usage: cargo run -p xtask -- bugs [OPTIONS] [TEXT]...

Texts [default: all files of testdata that end in _bug.rs or _bug.patch]:
  Only the files whose path contains one of these

Options:
  --program FILE  The program to measure [default: a release build of `heardof`]
  --seeds N       How many seeds, from 0 on [default: 5]

Example: cargo run -p xtask -- bugs --program target/release/heardof handlers/raft

Exit codes: 0 some seed refutes each file; 1 none refutes one; 2 usage or environment";

struct Options {
    program: Option<PathBuf>,
    seeds: u64,
    texts: Vec<String>,
}

/// A violation that one seed has found.
struct Finding {
    work_seconds: f64,
    rounds: usize,
}

pub(crate) fn run(root: &Path, arguments: &[String]) -> Fallible<ExitCode> {
    if arguments.iter().any(|argument| argument == "--help" || argument == "-h") {
        println!("{HELP}");
        return Ok(ExitCode::SUCCESS);
    }
    let options = Options::parse(arguments).map_err(|error| format!("{error}; see --help"))?;

    let mut files = twins::names("testdata")?;
    files.retain(|file| file.ends_with("_bug.rs"));
    files.retain(|file| {
        options.texts.is_empty() || options.texts.iter().any(|it| file.contains(it))
    });
    if files.is_empty() {
        return Err("no file of testdata matches".into());
    }

    let program = match options.program {
        Some(program) => program,
        None => build(root, &Supervisor::new(Duration::from_hours(1)))?,
    };

    println!("| file | seeds | work | rounds |\n|---|--:|--:|--:|");
    let mut missed = 0;
    for file in files {
        let path = twins::file(&file)?;
        let findings = (0..options.seeds).map(|seed| check(&program, &path, seed));
        let findings = findings.collect::<Result<Vec<_>, _>>()?;
        missed += usize::from(findings.iter().all(Option::is_none));
        println!("| `{}` | {} |", file.trim_start_matches("testdata/"), cells(&findings));
    }
    Ok(ExitCode::from(u8::from(missed > 0)))
}

impl Options {
    fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options { program: None, seeds: 5, texts: vec![] };
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let mut value = || arguments.next().ok_or(format!("{argument} needs a value"));
            match argument.as_str() {
                "--program" => options.program = Some(value()?.into()),
                "--seeds" => options.seeds = number(argument, value()?, 1)?,
                _ if argument.starts_with('-') => {
                    return Err(format!("unknown option `{argument}`"));
                }
                _ => options.texts.push(argument.clone()),
            }
        }
        Ok(options)
    }
}

fn check(program: &Path, file: &Path, seed: u64) -> Fallible<Option<Finding>> {
    let mut command = Command::new(program);
    command.arg("check").arg(file).args(["--json", "--threads=1", &format!("--seed={seed}")]);
    let printed = command.output().map_err(at(program))?;

    let refusal = |_| format!("{}: {}", file.display(), String::from_utf8_lossy(&printed.stderr));
    let report: Value = serde_json::from_slice(&printed.stdout).map_err(refusal)?;
    if printed.status.code() != Some(1) {
        return Ok(None);
    }

    let result = &report["algorithms"][0];
    let work_seconds = result["search"]["work_seconds"].as_f64();
    let rounds = result["violations"][0]["rounds"].as_array().map(Vec::len);
    let (work_seconds, rounds) =
        work_seconds.zip(rounds).ok_or(format!("{}: the report has no run", file.display()))?;
    Ok(Some(Finding { work_seconds, rounds }))
}

/// A seed without a finding counts as more work than any other.
fn cells(findings: &[Option<Finding>]) -> String {
    let mut work = Vec::from_iter(findings.iter().flatten().map(|it| it.work_seconds));
    work.sort_by(f64::total_cmp);

    let median = work.get(findings.len() / 2).map_or("–".into(), |work| format!("{work:.1}"));
    let rounds = findings.iter().flatten().map(|it| it.rounds).max();
    let rounds = rounds.map_or("–".into(), |rounds| rounds.to_string());
    format!("{} of {} | {median} | {rounds}", work.len(), findings.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_miss_raises_the_median() {
        let found = |work_seconds, rounds| Some(Finding { work_seconds, rounds });
        assert_eq!(cells(&[found(3.0, 9), None, found(1.0, 12)]), "2 of 3 | 3.0 | 12");
        assert_eq!(cells(&[None, None, found(1.0, 12)]), "1 of 3 | – | 12");
    }
}
