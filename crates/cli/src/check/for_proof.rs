//! The check that `prove` runs when it finds no invariants: a wrong algorithm has none, and a run
//! shows why.
//!
//! Example: `prove paxos.rs` runs the search of `check paxos.rs --time-limit 10s --no-liveness`,
//! and prints its violations.

use super::{command, options, search};
use crate::args::{self, Args, Command};
use crate::counterexample::{Printer, violation_json};
use crate::registry::Entry;
use crate::show::now;
use clap::Parser;
use heardof_check::{Violation, ViolationKind};
use heardof_explorer::scenario::shrink::without_needless_faults;
use indicatif::ProgressBar;
use serde_json::Value;
use std::time::Duration;

/// The violations that a search has found.
pub(crate) struct Violations {
    /// What was explored in place of the entry, if its coordinator is arbitrary.
    scheduled: Option<Entry>,
    args: args::Check,
    /// Each with the command that shows it again.
    found: Vec<(Violation, String)>,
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
            &options(explored, &args).ok()?,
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
        (!found.is_empty()).then(|| Violations { scheduled, args, found }.shrunk(entry))
    }

    /// Violations that another search has found, each with its command. `None` if there is none.
    pub(crate) fn new(entry: &Entry, found: Vec<(Violation, String)>) -> Option<Violations> {
        found.first()?;
        let scheduled = entry.scheduled().ok()?;
        Some(Violations { scheduled, args: defaults()?, found }.shrunk(entry))
    }

    fn shrunk(mut self, entry: &Entry) -> Violations {
        let machine = &*self.scheduled.as_ref().unwrap_or(entry).machine;
        for (violation, _) in &mut self.found {
            *violation = without_needless_faults(machine, violation, &|| true);
        }
        self
    }

    /// Each violation, with the command that shows it again.
    pub(crate) fn found(&self) -> &[(Violation, String)] {
        &self.found
    }

    pub(crate) fn print(&self, entry: &Entry) {
        println!("{}", self.text(entry, &self.found));
    }

    /// The run that says most: one that breaks a property, if there is one.
    pub(crate) fn first(&self) -> &(Violation, String) {
        self.found.iter().find(|(violation, _)| is_fatal(violation)).unwrap_or(&self.found[0])
    }

    pub(crate) fn first_text(&self, entry: &Entry) -> String {
        self.text(entry, std::slice::from_ref(self.first()))
    }

    fn text(&self, entry: &Entry, shown: &[(Violation, String)]) -> String {
        let mut text = String::from(if shown.iter().any(|(violation, _)| is_fatal(violation)) {
            "the algorithm is wrong, so no invariant can help; the checker has found a run:\n"
        } else {
            "the checker has found a run that violates the specification:\n"
        });

        let printer = Printer::new(self.scheduled.as_ref().unwrap_or(entry), &self.args);
        text.extend(shown.iter().map(|(run, command)| printer.violation_text(run, command)));
        text
    }

    pub(crate) fn json(&self, entry: &Entry) -> Value {
        self.found
            .iter()
            .map(|(violation, reproduce)| {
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
