//! Runs the checker, and converts its counterexamples to URLs of the explorer.
//!
//! Example: the bounds `{"n": "1..4"}` give the verdict of `heardof check FILE -n 1..4`. No clock
//! ends a check here, so a slow browser cannot miss a violation that the command finds.

use crate::host::{progress, session};
use crate::source::Source;
use heardof_check::coordinators::explored_machine;
use heardof_check::run::search::{DEFAULT_BUDGET, Event};
use heardof_check::{
    Assessment, CheckError, Monitor, Options, Search, Values, Violation, assess, assess_induction,
};
use heardof_core::Machine;
use heardof_core::ir::Algorithm;
use heardof_explorer::scenario::adversary::unchecked_claims;
use heardof_explorer::scenario::import;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::{arguments, report};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The fields of the page's form. They have the names and the syntax of the command's options.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bounds {
    n: Option<String>,
    values: Option<String>,
    phases: Option<String>,
    /// Separated by spaces.
    param: Option<String>,
    late: Option<String>,
    /// Present if the box is checked.
    induction: Option<String>,
}

#[derive(Serialize)]
pub struct Outcome {
    verdict: &'static str,
    summary: String,
    figures: String,
    details: String,
    /// The one to open comes first.
    violations: Vec<Finding>,
}

#[derive(Serialize)]
struct Finding {
    property: String,
    title: String,
    /// The URL of its run in the explorer.
    run: Option<String>,
    remark: Option<String>,
}

pub fn check(source: &Source, bounds: &Bounds) -> Result<Outcome, String> {
    let model = source.model()?;
    let max_late = field("Late", &bounds.late, arguments::late_messages)?;
    if max_late.is_some() && bounds.induction.is_some() {
        return Err("Late: induction has no bound on late messages; leave this field empty".into());
    }

    let extended = model.extended(max_late).map_err(|error| error.to_string())?;
    let scheduled = explored_machine(extended).map_err(|error| error.to_string())?;
    let machine: &dyn Machine = match &scheduled {
        Some(scheduled) => scheduled,
        None => extended,
    };

    let on_progress = |news| progress(&report::progress_text(&machine.algorithm().name, news));
    let check = Check {
        source,
        model: &model,
        machine,
        max_late,
        options: bounds.options(machine.algorithm())?,
        monitor: Monitor::default().on_progress(&on_progress),
    };
    let outcome = if bounds.induction.is_some() { check.induction() } else { check.runs(bounds) };
    let mut outcome = outcome.map_err(|error| error.to_string())?;

    if let Some(unchecked) = unchecked_claims(model.algorithm(), machine.algorithm()) {
        outcome.details.insert_str(0, &format!("note: {unchecked}\n"));
    }
    Ok(outcome)
}

impl Bounds {
    fn options(&self, algorithm: &Algorithm) -> Result<Options, String> {
        let defaults = Options::default();
        let given = self.param.iter().flat_map(|all| all.split_whitespace()).map(String::from);
        Ok(Options {
            n: field("Processes", &self.n, arguments::range)?,
            values: field("Values", &self.values, arguments::count)?
                .map_or(defaults.values, Values::Fixed),
            phases: field("Phases", &self.phases, arguments::count)?,
            parameters: arguments::parameters(algorithm, &Vec::from_iter(given))?,
            threads: 1,
            ..defaults
        })
    }
}

fn field<T>(
    label: &str,
    text: &Option<String>,
    parse: fn(&str) -> Result<T, String>,
) -> Result<Option<T>, String> {
    text.as_deref().map(parse).transpose().map_err(|expected| format!("{label}: {expected}"))
}

struct Check<'a> {
    source: &'a Source,
    model: &'a Model<'a>,
    machine: &'a dyn Machine,
    max_late: Option<u8>,
    options: Options,
    monitor: Monitor<'a>,
}

impl Check<'_> {
    /// Explores the runs from the initial states. Without sizes and phases, that is a search.
    fn runs(&self, bounds: &Bounds) -> Result<Outcome, CheckError> {
        let on_event = |event| show_event(&self.machine.algorithm().name, event);
        let search = Search::new(DEFAULT_BUDGET).on_event(&on_event);
        let search = if bounds.values.is_some() { search.with_fixed_values() } else { search };
        let searched = (bounds.n.is_none() && bounds.phases.is_none())
            .then(|| heardof_check::search(self.machine, &self.options, search, self.monitor))
            .transpose()?;
        let assessment = match &searched {
            Some(searched) => &searched.assessment,
            None => &assess(self.machine, &self.options, self.monitor)?,
        };

        let verdict = report::verdict(assessment, &assessment.report.violations);
        Ok(Outcome {
            verdict: verdict.word(),
            summary: report::summary(verdict, assessment, searched.as_ref()),
            figures: report::figures_text(&assessment.report),
            details: details(&assessment.report.notes, assessment),
            violations: self.findings(&assessment.report.violations),
        })
    }

    fn induction(&self) -> Result<Outcome, CheckError> {
        let assessment = &assess_induction(self.machine, &self.options, self.monitor)?;
        let verdict = report::verdict(assessment, &assessment.report.violations);
        Ok(Outcome {
            verdict: verdict.word(),
            summary: report::induction_summary(verdict, assessment),
            figures: report::induction_figures_text(&assessment.report),
            details: details(&assessment.report.notes, assessment),
            violations: self.findings(&assessment.report.violations),
        })
    }

    fn findings(&self, violations: &[Violation]) -> Vec<Finding> {
        let first = report::first_to_open(violations.iter());
        let others = violations.iter().filter(|other| Some(*other) != first);
        first.into_iter().chain(others).map(|violation| self.finding(violation)).collect()
    }

    fn finding(&self, violation: &Violation) -> Finding {
        let Violation { kind, property, explanation, run, .. } = violation;
        let property = property.clone();
        let named = if kind.word() == property { String::new() } else { format!(" `{property}`") };
        let title = format!("{kind}{named}, n = {}: {explanation}", run.n);
        if !report::has_run(violation) {
            return Finding { property, title, run: None, remark: None };
        }

        let imported = if run.inputs.is_empty() {
            Err("it does not start from inputs".to_string())
        } else {
            let subject = self.source.subject(self.model);
            import::counterexample(self.model, &subject, run, self.max_late).map_err(String::from)
        };
        match imported {
            Ok(run) => {
                let remark = report::caveat(self.model, &run).map(String::from);
                let show = serde_json::from_value(json!({ "url": "", "action": { "do": "show" } }))
                    .expect("the page sends the same request");
                let reply = session(Model::of(self.model.plain()), run, &[]).answer(show);
                Finding { property, title, run: Some(reply.url), remark }
            }
            Err(why) => {
                let remark = format!("Only the command line shows this run: {why}.");
                Finding { property, title, run: None, remark: Some(remark) }
            }
        }
    }
}

fn show_event(name: &str, event: Event) {
    match event {
        Event::Finished { scope, states, .. } => {
            progress(&report::finished_text(name, &scope, states))
        }
        Event::FinishedSafety { scope, states, .. } => {
            progress(&report::finished_safety_text(name, &scope, states))
        }
        Event::Walking { n, phases, .. } => progress(&report::walking_text(name, n, phases)),
        _ => {}
    }
}

fn details<R>(notes: &[impl std::fmt::Display], assessment: &Assessment<R>) -> String {
    let notes: String = notes.iter().map(|note| format!("note: {note}\n")).collect();
    notes + &report::requirements_text(assessment)
}
