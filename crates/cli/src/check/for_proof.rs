//! The check that `prove` runs when it finds no invariants: a wrong algorithm has none, and a run
//! shows why.
//!
//! Example: `prove paxos.rs` runs the search of `check paxos.rs --time-limit 10s --no-liveness`,
//! and prints its violations.

use super::{command, options, plan, search};
use crate::args::{self, Args, Command};
use crate::counterexample::{Printer, violation_json};
use crate::registry::Entry;
use crate::show::now;
use clap::Parser;
use heardof_check::{Violation, ViolationKind};
use heardof_explorer::diagnosis::Diagnosis;
use indicatif::ProgressBar;
use serde_json::Value;
use std::ops::Range;
use std::time::Duration;

/// The violations that a search has found.
pub(crate) struct Violations {
    /// What was explored in place of the entry, if its coordinator is arbitrary.
    scheduled: Option<Entry>,
    args: args::Check,
    /// Each with the command that shows it again.
    found: Vec<(Violation, String)>,
    /// One for each of them.
    diagnoses: Vec<Diagnosis>,
}

impl Violations {
    /// `None` if there is none within the time, or if the checker does not cover the algorithm.
    /// Neither is a verdict.
    pub(crate) fn search(
        entry: &Entry,
        time: Duration,
        threads: usize,
        bar: &ProgressBar,
    ) -> Option<Violations> {
        let args = args::Check { time_limit: Some(time), threads: Some(threads), ..defaults()? };
        let scheduled = entry.scheduled().ok().filter(|_| entry.missing_text().is_none())?;
        let explored = scheduled.as_ref().unwrap_or(entry);
        let searched = search::run(
            &entry.name,
            [&*explored.machine; 2],
            (&options(explored, &args).ok()?, plan(&args).search(&*explored.machine)?),
            (&args, now()),
            bar,
        )
        .ok()?;
        let with_command = |violation: Violation| {
            let reproduce = command(entry.argument(), &args, violation.run.n, searched.origin);
            (violation, reproduce)
        };
        let found: Vec<_> =
            searched.assessment.report.violations.iter().cloned().map(with_command).collect();
        (!found.is_empty()).then(|| Violations::diagnosed(entry, scheduled, args, found))
    }

    /// Violations that another search has found, each with its command. `None` if there is none.
    pub(crate) fn new(entry: &Entry, found: Vec<(Violation, String)>) -> Option<Violations> {
        found.first()?;
        let scheduled = entry.scheduled().ok()?;
        Some(Violations::diagnosed(entry, scheduled, defaults()?, found))
    }

    fn diagnosed(
        entry: &Entry,
        scheduled: Option<Entry>,
        args: args::Check,
        mut found: Vec<(Violation, String)>,
    ) -> Violations {
        let machine = &*scheduled.as_ref().unwrap_or(entry).machine;
        let mut diagnoses = vec![];
        for (violation, _) in &mut found {
            let diagnosis = Diagnosis::new(entry.machine.algorithm(), machine, violation, &|| true);
            violation.clone_from(&diagnosis.violation);
            diagnoses.push(diagnosis);
        }
        Violations { scheduled, args, found, diagnoses }
    }

    /// Each violation, with the command that shows it again.
    pub(crate) fn found(&self) -> &[(Violation, String)] {
        &self.found
    }

    pub(crate) fn print(&self, entry: &Entry) {
        println!("{}", self.text(entry, 0..self.found.len()));
    }

    /// The run that says most: one that breaks a property, if there is one.
    pub(crate) fn first(&self) -> &(Violation, String) {
        &self.found[self.first_index()]
    }

    fn first_index(&self) -> usize {
        self.found.iter().position(|(violation, _)| is_fatal(violation)).unwrap_or(0)
    }

    pub(crate) fn first_text(&self, entry: &Entry) -> String {
        self.text(entry, self.first_index()..self.first_index() + 1)
    }

    fn text(&self, entry: &Entry, shown: Range<usize>) -> String {
        let mut text = String::from(if shown.clone().any(|k| is_fatal(&self.found[k].0)) {
            "the algorithm is wrong, so no invariant can help; the checker has found a run:\n"
        } else {
            "the checker has found a run that violates the specification:\n"
        });

        let printer = Printer::new(self.scheduled.as_ref().unwrap_or(entry), &self.args);
        text.extend(shown.map(|k| printer.violation_text(&self.diagnoses[k], &self.found[k].1)));
        text
    }

    pub(crate) fn json(&self, entry: &Entry) -> Value {
        self.diagnoses
            .iter()
            .zip(&self.found)
            .map(|(violation, (_, reproduce))| {
                violation_json(self.scheduled.as_ref().unwrap_or(entry), violation, reproduce)
            })
            .collect()
    }
}

fn is_fatal(violation: &Violation) -> bool {
    matches!(violation.kind, ViolationKind::Property | ViolationKind::Stuck)
}

fn defaults() -> Option<args::Check> {
    let parsed = Args::try_parse_from(["heardof", "check", "--no-liveness", "--json", "-"]).ok()?;
    if let Command::Check(defaults) = parsed.command { Some(defaults) } else { None }
}
