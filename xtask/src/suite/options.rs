//! The arguments of `suite`, for example `--threads 1 paxos`.

use super::cases::Set;
use crate::arguments::number;
use std::path::PathBuf;
use std::time::Duration;

pub(crate) const HELP: &str = "\
Measures the inference of invariants: proves and certifies algorithms that have none, and prints a
Markdown table. It needs GNU time. The files, reports and certificates stay in target/suite.

Usage: cargo run -p xtask -- suite [OPTIONS] [NAME]...

Names [default: all of the set]:
  The names of the files, without `.rs`

Options:
  --set SET       `protocols`: testdata/suite. `catalogue`: algorithms of the catalogue without their
                  invariants, lemmas and liveness functions, and testdata/inference
                  [default: protocols]
  --program FILE  The program to measure [default: a release build of `heardof`]
  --threads N     The threads of `prove` [default: as many as cores]
  --minutes N     The limit of the whole command, including the build [default: 120]
                  One run of the program may take ten minutes
  --sources       Only writes the files, and prints their paths

Example: cargo run -p xtask -- suite --program target/release/heardof paxos ring_election

Exit codes: 0 every algorithm is certified; 1 one is not; 2 usage or environment";

const DEFAULT_LIMIT: Duration = Duration::from_mins(120);

#[derive(Debug)]
pub(crate) struct Options {
    pub set: Set,
    pub names: Vec<String>,
    pub program: Option<PathBuf>,
    pub threads: Option<u64>,
    pub limit: Duration,
    pub sources: bool,
}

impl Options {
    pub(crate) fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options {
            set: Set::Protocols,
            names: vec![],
            program: None,
            threads: None,
            limit: DEFAULT_LIMIT,
            sources: false,
        };
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let mut value = || arguments.next().ok_or(format!("{argument} needs a value"));
            match argument.as_str() {
                "--set" => options.set = set(value()?)?,
                "--program" => options.program = Some(value()?.into()),
                "--threads" => options.threads = Some(number(argument, value()?, 1)?),
                "--minutes" => options.limit = Duration::from_mins(number(argument, value()?, 1)?),
                "--sources" => options.sources = true,
                _ if argument.starts_with('-') => {
                    return Err(format!("unknown option `{argument}`"));
                }
                _ => options.names.push(argument.clone()),
            }
        }
        Ok(options)
    }
}

fn set(name: &str) -> Result<Set, String> {
    match name {
        "protocols" => Ok(Set::Protocols),
        "catalogue" => Ok(Set::Catalogue),
        _ => Err(format!("--set needs `protocols` or `catalogue`, not `{name}`")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bad_arguments_are_refused() {
        for (line, message) in [
            ("--program", "--program needs a value"),
            ("--threads 0", "a number from 1"),
            ("--set all", "not `all`"),
            ("paxos --quick", "unknown option `--quick`"),
        ] {
            let arguments: Vec<String> = line.split(' ').map(String::from).collect();
            let error = Options::parse(&arguments).expect_err(line);
            assert!(error.contains(message), "{line}: {error}");
        }
    }
}
