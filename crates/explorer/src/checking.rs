//! The one way in which the terminal, the explorer and the playground start a check, and the one
//! value that they all render.
//!
//! Example: a [`Plan`] with three processes and no phases is a search, as `heardof check -n 3` is.

use crate::diagnosis::Diagnosis;
use crate::scenario::model::Model;
use crate::scenario::shrink::without_needless_faults;
use crate::{Verdict, report, warnings};
use heardof_check::coordinators::explored_machine;
use heardof_check::run::search::{DEFAULT_BUDGET, Event, can_deepen};
use heardof_check::{
    Assessment, CheckError, Monitor, Note, Options, Report, Search, Searched, Status, Values,
    Violation, ViolationKind, assess,
};
use heardof_core::ir::Algorithm;
use heardof_core::machine::Machine;
use heardof_core::object::{NEVER_PANICS, ONE_OBJECT};
use std::time::Duration;

/// What a user asks of a check. The default is `heardof check` on one thread.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Without the values.
    pub options: Options,
    /// `None` lets a search go on to more values than the default.
    pub values: Option<Values>,
    pub time_limit: Option<Duration>,
    pub seed: Option<u64>,
    pub deepening: Deepening,
}

/// When a check without phases searches for them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Deepening {
    WhereUseful,
    /// `--shallow`
    NotForGivenSizes,
    /// `--all`
    Never,
}

/// What the checker returns.
pub enum Explored {
    WithinBounds(Box<Assessment<Report>>),
    Searched(Box<Searched>),
}

/// The result of a check, with all that a view says about it.
pub struct Checked {
    /// Its violations are those of the diagnoses.
    pub assessment: Assessment<Report>,
    pub searched: Option<Searched>,
    pub diagnoses: Vec<Diagnosis>,
}

impl Default for Plan {
    fn default() -> Plan {
        Plan {
            options: Options { threads: 1, ..Options::default() },
            values: None,
            time_limit: None,
            seed: None,
            deepening: Deepening::WhereUseful,
        }
    }
}

impl Plan {
    /// What the checker gets for `algorithm`.
    pub fn options(&self, algorithm: &Algorithm) -> Options {
        let given = self.options.clone();
        // A file may have an object beside the algorithm that the sizes are meant for.
        let n = if algorithm.is_object() { Some(1..=1) } else { given.n.clone() };
        Options { n, values: self.values.unwrap_or(given.values), ..given }
    }

    /// How many threads get a budget of their own. `None` for a short search, whose result stays
    /// independent of the machine.
    pub fn samplers(&self) -> Option<usize> {
        (self.time_limit > Some(DEFAULT_BUDGET)).then_some(self.options.threads)
    }

    /// The search that it selects; `None` for a check within the given or default bounds.
    pub fn search<'a>(&self, machine: &dyn Machine) -> Option<Search<'a>> {
        let is_open = self.options.n.is_none() || self.time_limit.is_some() || self.seed.is_some();
        let is_search = match self.deepening {
            _ if self.options.phases.is_some() => false,
            Deepening::WhereUseful => is_open || can_deepen(machine),
            Deepening::NotForGivenSizes => is_open,
            Deepening::Never => false,
        };

        // The budget leaves a margin, so that usually the work ends the search and not the clock.
        let search = Search::new(self.time_limit.map_or(DEFAULT_BUDGET, |limit| limit / 4 * 3))
            .including_loops(self.time_limit.is_some())
            .with_seed(self.seed.unwrap_or(0))
            .with_samplers(self.samplers().unwrap_or(1));
        is_search.then(|| if self.values.is_some() { search.with_fixed_values() } else { search })
    }

    /// Checks `model` with at most `max_late` late messages, or with those that it declares.
    pub fn run(
        &self,
        (model, max_late): (&Model<'_>, Option<u8>),
        monitor: Monitor<'_>,
        on_event: &dyn Fn(Event),
        has_time: &dyn Fn() -> bool,
    ) -> Result<Checked, CheckError> {
        let extended = model.extended(max_late);
        let extended = extended.map_err(|it| CheckError::Unsupported { what: it.to_string() })?;
        let rewritten = explored_machine(extended)?;
        let machine = rewritten.as_ref().map_or(extended, |machine| machine);

        let options = &self.options(machine.algorithm());
        let explored = match self.search(machine).map(|search| search.on_event(on_event)) {
            Some(search) => {
                Explored::Searched(heardof_check::search(machine, options, search, monitor)?.into())
            }
            None => Explored::WithinBounds(assess(machine, options, monitor)?.into()),
        };
        Ok(Checked::new(model.plain(), machine, explored, has_time))
    }
}

impl Diagnosis {
    /// `machine` is what the checker has explored for the `written` algorithm. Faults are removed
    /// only while it `has_time`.
    pub fn new(
        written: &Algorithm,
        machine: &dyn Machine,
        found: &Violation,
        has_time: &dyn Fn() -> bool,
    ) -> Diagnosis {
        Diagnosis::of(written, machine, without_needless_faults(machine, found, has_time))
    }
}

impl Checked {
    /// The checker has `explored` the `machine` that it takes for the `written` one. Needless faults
    /// are removed from the runs while it `has_time`.
    pub fn new(
        written: &dyn Machine,
        machine: &dyn Machine,
        explored: Explored,
        has_time: &dyn Fn() -> bool,
    ) -> Checked {
        let (mut assessment, searched) = match explored {
            Explored::WithinBounds(assessment) => (*assessment, None),
            Explored::Searched(searched) => (searched.assessment.clone(), Some(*searched)),
        };
        let notes = written.typed_program().map_or(vec![], |typed| warnings::notes(&typed));
        assessment.report.notes.extend(notes.into_iter().map(Note::Scope));
        report::omit_conjuncts(&mut assessment, machine.algorithm());
        if machine.algorithm().is_object() {
            restate_for_object(&mut assessment);
        }

        let violations = &mut assessment.report.violations;
        let diagnose = |found| Diagnosis::new(written.algorithm(), machine, found, has_time);
        let diagnoses = Vec::from_iter(violations.iter().map(diagnose));
        *violations = diagnoses.iter().map(|diagnosis| diagnosis.violation.clone()).collect();
        Checked { assessment, searched, diagnoses }
    }

    pub fn verdict(&self) -> Verdict {
        report::verdict(&self.assessment, &self.assessment.report.violations)
    }

    /// The verdict with all bounds that it covers.
    pub fn summary(&self) -> String {
        report::summary(self.verdict(), &self.assessment, self.searched.as_ref())
    }
}

/// The violation that the explorer opens: of a property if there is one, and of liveness last.
/// Vacuous assumptions admit no run.
pub fn first_to_open<'a>(all: impl Iterator<Item = &'a Diagnosis>) -> Option<&'a Diagnosis> {
    all.filter(|found| found.violation.kind != ViolationKind::Vacuous).min_by_key(|found| {
        let kind = found.violation.kind;
        (kind != ViolationKind::Property, kind == ViolationKind::Liveness)
    })
}

/// Leaves out the constraint that the tools have added to an object, and lets a panic violate
/// `never_panics`, which is true of every state.
fn restate_for_object(assessment: &mut Assessment<Report>) {
    let panics = assessment.report.violations.iter().any(|it| it.run.stuck.is_some());
    assessment.requirements.retain(|requirement| requirement.name != ONE_OBJECT);
    for requirement in &mut assessment.requirements {
        if panics && requirement.name == NEVER_PANICS {
            requirement.status = Status::Violated;
        }
    }
}
