//! The arguments of `deep`, for example `--minutes 20 fuzz`.

use crate::arguments::number;
use std::time::Duration;

pub(crate) const HELP: &str = "\
Runs the tests that are too long for every change.

Usage: cargo run -p xtask -- deep [OPTIONS] [PART]...

Parts [default: all]:
  canaries     Injects bugs into the node, the log and the tools; each must be found
  campaigns    Tests with random algorithms, simulations of the log, frames and certificates
  fuzz         Runs every target in fuzz/ (needs a C++ compiler)
  algorithms   Compares every algorithm of the catalogue with its compiled code
  repetitions  Runs the slow tests with all the repetitions of which CI takes a sample
  users        Installs the packages, and compares the proof records of all test data with
               their compiled crates
  conformance  Tests the leader election of the `raft` crate against its model
  benches      Type-checks benches/peers

Options:
  --minutes N  The limit of the whole command, including builds [default: 240]
               Campaigns and fuzz targets share a quarter of it. Other steps may take two hours
  --profile P  The Cargo profile [default: release]
  --seed S     The first seed of campaigns and fuzz targets [default: 0]
  --check      Only checks the types and the formatting of what the workspace does not build

Example: cargo run -p xtask -- deep --minutes 20 fuzz

Exit codes: 0 every step passed; 1 a step failed, timed out or did not run; 2 usage or environment";

const DEFAULT_LIMIT: Duration = Duration::from_mins(240);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Part {
    Canaries,
    Campaigns,
    Fuzz,
    Algorithms,
    Repetitions,
    Users,
    Conformance,
    Benches,
}

impl Part {
    const ALL: [Part; 8] = [
        Part::Canaries,
        Part::Campaigns,
        Part::Fuzz,
        Part::Algorithms,
        Part::Repetitions,
        Part::Users,
        Part::Conformance,
        Part::Benches,
    ];

    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

#[derive(Debug)]
pub(crate) struct Options {
    pub limit: Duration,
    pub profile: String,
    pub seed: u64,
    pub check: bool,
    pub parts: Vec<Part>,
}

impl Options {
    pub(crate) fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options {
            limit: DEFAULT_LIMIT,
            profile: "release".into(),
            seed: 0,
            check: false,
            parts: vec![],
        };
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let mut value = || arguments.next().ok_or(format!("{argument} needs a value"));
            match argument.as_str() {
                "--check" => options.check = true,
                "--minutes" => options.limit = Duration::from_mins(number(argument, value()?, 1)?),
                "--profile" => options.profile = value()?.clone(),
                "--seed" => options.seed = number(argument, value()?, 0)?,
                name => {
                    let part = Part::ALL.into_iter().find(|part| part.name() == name);
                    options.parts.push(part.ok_or(format!("unknown part or option `{name}`"))?);
                }
            }
        }

        if options.parts.is_empty() {
            options.parts = Part::ALL.into();
        }
        Ok(options)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bad_arguments_are_refused() {
        for (line, message) in [
            ("--minutes", "--minutes needs a value"),
            ("--minutes 0", "a number from 1"),
            ("--seed -1", "a number from 0"),
            ("fuzz canary", "unknown part or option `canary`"),
        ] {
            let arguments: Vec<String> = line.split(' ').map(String::from).collect();
            let error = Options::parse(&arguments).expect_err(line);
            assert!(error.contains(message), "{line}: {error}");
        }
    }
}
