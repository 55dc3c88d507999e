//! Runs the checker, and converts its counterexamples to URLs of the explorer.
//!
//! Example: the bounds `{"n": "1..4"}` give the verdict of `heardof check FILE -n 1..4`. No clock
//! ends a check here, so a slow browser cannot miss a violation that the command finds.
//!
//! The tests of the program `heardof` also compile this file and `source.rs`, and compare the two.

use super::host::{progress, session};
use super::source::Source;
use heardof_check::coordinators::explored_machine;
use heardof_check::run::search::Event;
use heardof_check::{
    Assessment, CheckError, Monitor, Options, Values, Violation, ViolationKind, assess_induction,
};
use heardof_core::ir::Algorithm;
use heardof_explorer::checking::{Plan, first_to_open};
use heardof_explorer::diagnosis::Diagnosis;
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
    /// The lines of its reason, and its notes.
    why: Vec<String>,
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
    let name = &model.algorithm().name;
    let on_progress = |news| progress(&report::progress_text(name, news));
    let check = Check {
        source,
        model: &model,
        max_late,
        plan: bounds.plan(model.algorithm())?,
        monitor: Monitor::default().on_progress(&on_progress),
    };
    let outcome = if bounds.induction.is_some() { check.induction() } else { check.runs() };
    let mut outcome = outcome.map_err(|error| error.to_string())?;

    if let Some(unchecked) = unchecked_claims(model.algorithm(), extended.algorithm()) {
        outcome.details.insert_str(0, &format!("note: {unchecked}\n"));
    }
    Ok(outcome)
}

impl Bounds {
    fn plan(&self, algorithm: &Algorithm) -> Result<Plan, String> {
        let given = self.param.iter().flat_map(|all| all.split_whitespace()).map(String::from);
        let options = Options {
            n: field("Processes", &self.n, arguments::range)?,
            phases: field("Phases", &self.phases, arguments::count)?,
            parameters: arguments::parameters(algorithm, &Vec::from_iter(given))?,
            ..Plan::default().options
        };
        let values = field("Values", &self.values, arguments::count)?.map(Values::Fixed);
        Ok(Plan { options, values, ..Plan::default() })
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
    max_late: Option<u8>,
    plan: Plan,
    monitor: Monitor<'a>,
}

impl Check<'_> {
    /// Explores the runs from the initial states.
    fn runs(&self) -> Result<Outcome, CheckError> {
        let on_event = |event| show_event(&self.model.algorithm().name, event);
        let checked =
            self.plan.run((self.model, self.max_late), self.monitor, &on_event, &|| true)?;

        let assessment = &checked.assessment;
        Ok(Outcome {
            verdict: checked.verdict().word(),
            summary: checked.summary(),
            figures: report::figures_text(&assessment.report),
            details: details(&assessment.report.notes, assessment),
            violations: self.findings(&checked.diagnoses),
        })
    }

    fn induction(&self) -> Result<Outcome, CheckError> {
        let written = self.model.plain();
        let explored = explored_machine(written)?;
        let machine = explored.as_ref().map_or(written as _, |it| it as &dyn heardof_core::Machine);

        let options = self.plan.options(machine.algorithm());
        let mut assessment = assess_induction(machine, &options, self.monitor)?;
        report::omit_conjuncts(&mut assessment, machine.algorithm());

        let assessment = &assessment;
        let violations = &assessment.report.violations;
        let verdict = report::verdict(assessment, violations);
        let diagnose = |found| Diagnosis::new(written.algorithm(), machine, found, &|| true);
        Ok(Outcome {
            verdict: verdict.word(),
            summary: report::induction_summary(verdict, assessment),
            figures: report::induction_figures_text(&assessment.report),
            details: details(&assessment.report.notes, assessment),
            violations: self.findings(&Vec::from_iter(violations.iter().map(diagnose))),
        })
    }

    fn findings(&self, diagnoses: &[Diagnosis]) -> Vec<Finding> {
        let first = first_to_open(diagnoses.iter());
        let others = diagnoses.iter().filter(|other| Some(*other) != first);
        first.into_iter().chain(others).map(|diagnosis| self.finding(diagnosis)).collect()
    }

    fn finding(&self, diagnosis: &Diagnosis) -> Finding {
        let violation @ Violation { kind, property, explanation, run, .. } = &diagnosis.violation;
        let named = if kind.word() == property { String::new() } else { format!(" `{property}`") };
        let finding = Finding {
            property: property.clone(),
            title: format!("{kind}{named}, n = {}: {explanation}", run.n),
            why: diagnosis.remarks(),
            run: None,
            remark: None,
        };
        if *kind == ViolationKind::Vacuous {
            return finding;
        }

        let imported = if run.path.inputs.is_empty() {
            Err("it does not start from inputs".to_string())
        } else {
            let subject = self.source.subject(self.model);
            import::violation(self.model, &subject, violation, self.max_late).map_err(String::from)
        };
        match imported {
            Ok(run) => {
                let remark = report::caveat(self.model, &run).map(String::from);
                let show = serde_json::from_value(json!({ "url": "", "action": { "do": "show" } }))
                    .expect("the page sends the same request");
                let reply = session(Model::of(self.model.plain()), run, &[]).answer(show);
                Finding { run: Some(reply.url), remark, ..finding }
            }
            Err(why) => {
                let remark = format!("Only the command line shows this run: {why}.");
                Finding { remark: Some(remark), ..finding }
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
    }
}

fn details<R>(notes: &[impl std::fmt::Display], assessment: &Assessment<R>) -> String {
    let notes: String = notes.iter().map(|note| format!("note: {note}\n")).collect();
    notes + &report::requirements_text(assessment)
}
