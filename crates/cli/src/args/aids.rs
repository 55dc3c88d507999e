//! The options of `check` and `prove` for interactive work, such as `--no-reuse`.

use super::help::Brief;
use super::{Certify, Check, Prove};
use crate::brief::Detail;
use crate::stage::Style;
use clap::Args as Arguments;

#[derive(Arguments, Debug)]
pub(crate) struct Aids {
    /// Runs the command again whenever one of the files changes
    #[arg(long, brief = "Runs again whenever a file changes")]
    pub watch: bool,
    /// Proves every condition of a file again, and stores no proofs. HEARDOF_NO_REUSE=1 does the
    /// same
    #[arg(long)]
    no_reuse: bool,
    /// Prints only the report, not the results as they come. HEARDOF_NO_PROGRESS=1 does the same
    #[arg(long)]
    no_progress: bool,
    /// Does not search for the open case of an unknown condition, or for lemmas
    #[arg(long)]
    pub no_hints: bool,
    /// How much is reported
    #[command(flatten)]
    pub report: Report,
}

/// The form of the report of `check` or `prove`.
#[derive(Arguments, Debug)]
pub(crate) struct Report {
    /// Prints the whole report, with all tables, bounds and obstacles. HEARDOF_DETAILS=1 does the
    /// same
    #[arg(long)]
    details: bool,
    /// Set by `demo`.
    #[arg(skip)]
    pub of_demo: Option<Detail>,
}

impl Report {
    /// `is_implied` tells whether another option asks for a part of the whole report.
    fn detail(&self, is_implied: bool) -> Detail {
        let is_full = self.details || is_implied || is_set("HEARDOF_DETAILS");
        self.of_demo.unwrap_or(if is_full { Detail::Full } else { Detail::Short })
    }
}

impl Check {
    pub(crate) fn detail(&self) -> Detail {
        self.report.detail(self.full)
    }
}

impl Aids {
    pub(crate) fn reuses(&self) -> bool {
        !self.no_reuse && !is_set("HEARDOF_NO_REUSE")
    }
}

impl Prove {
    pub(crate) fn detail(&self) -> Detail {
        let names_conditions = self.only.is_some() || self.explain || self.keep_going;
        self.aids.report.detail(names_conditions || self.json || self.html.is_some())
    }

    /// How the command shows its progress.
    pub(crate) fn style(&self) -> Style {
        match default_style(self.json) {
            Style::Lines if self.aids.no_progress => Style::Spinner,
            Style::Lines if self.detail() != Detail::Full => Style::Brief,
            style => style,
        }
    }
}

impl Certify {
    /// How the command shows its progress.
    pub(crate) fn style(&self) -> Style {
        default_style(self.json)
    }
}

fn default_style(json: bool) -> Style {
    match json {
        true => Style::Json,
        false if shows_progress() => Style::Lines,
        false => Style::Spinner,
    }
}

/// Whether the environment permits lines that depend on the speed of the machine.
pub(crate) fn shows_progress() -> bool {
    !is_set("HEARDOF_NO_PROGRESS")
}

fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty() && value != "0")
}
