//! The report on the logs of processes. Values are JSON, as the logs have them.
//!
//! Example: `p1.log:17: p1 reports another `term` than the model allows`.

use super::{Report, failure, gaps};
use crate::branches::Recorder;
use crate::registry::Entry;
use crate::show::{program, spinner};
use crate::{Failure, Verdict, args, explore};
use heardof_check::scope::counted;
use heardof_core::Datum;
use heardof_core::ir::Algorithm;
use heardof_drivers::json_values::to_json;
use heardof_explorer::scenario::model::Model;
use heardof_judge::conform::Part;
use heardof_judge::logs::{self, Judge, MAX_STATES, Outcome, Rejection};
use heardof_judge::{Difference, File, Gap, Line};
use serde_json::json;
use std::path::PathBuf;

/// The allowed values that are shown.
const MAX_VALUES: usize = 8;
/// The events between two updates of the spinner.
const PROGRESS_STEP: usize = 4096;

/// Why logs do not pass.
struct Finding {
    verdict: Verdict,
    line: Option<Line>,
    problem: String,
    /// What the model allows, and what the log has.
    values: Option<(Vec<String>, String)>,
}

pub(crate) fn judge(entry: &Entry, files: &[File], args: &args::Judge) -> Result<Report, Failure> {
    if args.pairs || args.order.is_some() || args.html.is_some() {
        return Err(Failure::usage(
            "--pairs, --order and --html are for a history, and the files have none",
        ));
    }
    let model = Model::interpreting(entry.machine.algorithm());
    let subject = explore::subject(entry, &args.model);
    let recorder = Recorder::new(entry, true)?;

    let bar = spinner(args.json);
    let progress = |count: usize| {
        if count.is_multiple_of(PROGRESS_STEP) {
            bar.set_message(format!("{}: {count} events", entry.name));
        }
    };
    let found = Judge::new(&model, &subject, recorder.machine()).judge(files, &progress);
    bar.finish_and_clear();
    let found = found.map_err(|error| failure(files, args, &error))?;

    let Some(Finding { verdict, line, problem, values }) = finding(model.algorithm(), &found)
    else {
        return Ok(passed(model.algorithm(), files, &found, &recorder.lines(), args));
    };
    let place = line.map_or(entry.name.clone(), |line| line.shown(files));
    let mut lines = gaps::lines(files, &found.gaps);
    lines.push(format!("{place}: {problem}"));
    if let Some((expected, actual)) = &values {
        lines.push(format!("  expected  {}", expected.join(" or ")));
        lines.push(format!("  actual    {actual}"));
    }

    let default = || PathBuf::from(format!("{}-failure.scenario", entry.name));
    let path = args.save.clone().unwrap_or_else(default);
    let comments = lines.iter().map(|line| format!("# {}\n", line.replace(char::is_control, " ")));
    let saved =
        explore::write(&path, found.scenario.unwrap_or_default() + &String::from_iter(comments));
    lines.push(match &saved {
        Ok(()) => format!("open it: {} explore {} {}", program(), args.model, path.display()),
        Err(why) => format!("the scenario was not written: {why}"),
    });
    let word = if verdict == Verdict::Violated { "NOT EXPLAINED" } else { "UNDECIDED" };
    let word = if matches!(found.outcome, Outcome::Violated(..)) { "VIOLATED" } else { word };
    lines.push(format!("{word} at {place}"));

    let (expected, actual) = values.unzip();
    let figures = json!({
        "line": line.map(|line| line.shown(files)), "problem": problem, "expected": expected,
        "actual": actual, "scenario": saved.ok().map(|()| path.display().to_string()),
    });
    Ok(Report { verdict, lines, figures })
}

fn finding(algorithm: &Algorithm, found: &logs::Report) -> Option<Finding> {
    let (verdict, line, problem) = match &found.outcome {
        Outcome::Rejected(p, line, why) => {
            return Some(rejection(algorithm, &p.to_string(), *line, why));
        }
        Outcome::NeverSent { process, line, sender } => {
            let problem =
                format!("{process} receives a message that {sender} has not sent by then");
            (Verdict::Violated, Some(*line), problem)
        }
        Outcome::Violated(name, line) => {
            let problem =
                format!("the model explains the logs so far, and that run violates `{name}`");
            (Verdict::Violated, *line, problem)
        }
        Outcome::NoRun(line) => {
            let problem = "each log fits the model, but no common run was found from here on; give \
                           each record its \"round\", and let a process that hears nothing stay as it is";
            (Verdict::Undecided, Some(*line), problem.into())
        }
        _ => return None,
    };
    Some(Finding { verdict, line, problem, values: None })
}

fn rejection(algorithm: &Algorithm, p: &str, line: Line, why: &Rejection) -> Finding {
    let listed = |mut all: Vec<String>| {
        if all.len() > MAX_VALUES {
            all.splice(MAX_VALUES.., ["others".into()]);
        }
        all.extend(all.is_empty().then(|| "no new message".into()));
        all
    };

    let (verdict, problem, values) = match why {
        Rejection::State(Difference { part, expected, actual }) => {
            let shown = |value: &Datum| to_json(value, &part.sort(algorithm)).to_string();
            let values = (listed(expected.iter().map(shown).collect()), shown(actual));
            let problem =
                format!("{p} reports another `{}` than the model has", part.name(algorithm));
            (Verdict::Violated, problem, Some(values))
        }
        Rejection::Message { to, actual, expected } => {
            let shown = |(place, value): &(usize, Datum)| {
                to_json(value, &algorithm.rounds[*place].message).to_string()
            };
            let values = (listed(expected.iter().map(shown).collect()), shown(actual));
            (
                Verdict::Violated,
                format!("{p} sends {to} a message that the model does not"),
                Some(values),
            )
        }
        Rejection::NoStep(Some(panic)) => {
            (Verdict::Violated, format!("the model of {p} has no next state: {panic}"), None)
        }
        Rejection::NoStep(None) => (
            Verdict::Violated,
            format!("{p} takes a step that the model lacks, such as a restart"),
            None,
        ),
        _ => {
            let problem = format!(
                "more than {MAX_STATES} states of {p} are open; report more fields, and let a \
                 process that hears nothing stay as it is"
            );
            (Verdict::Undecided, problem, None)
        }
    };
    Finding { verdict, line: Some(line), problem, values }
}

/// Says what a pass covers.
fn passed(
    algorithm: &Algorithm,
    files: &[File],
    found: &logs::Report,
    untaken: &[String],
    args: &args::Judge,
) -> Report {
    let total: usize = found.events.iter().sum();
    let each = found.events.iter().enumerate().map(|(p, count)| format!("{count} of p{p}"));
    let mut lines = vec![format!("events: {}", Vec::from_iter(each).join(", "))];
    lines.extend(gaps::lines(files, &found.gaps));

    let has_values = |part: &Part| match part {
        Part::Messages(place) => algorithm.rounds[*place].message != heardof_core::Sort::Unit,
        other => *other != Part::Halted,
    };
    let never = Part::all(algorithm).filter(|it| has_values(it) && !found.compared.contains(it));
    let never = Vec::from_iter(never.map(|part| part.name(algorithm)));
    lines.extend((!never.is_empty()).then(|| format!("never compared: {}", never.join(", "))));

    lines.push(match untaken {
        [] => "branches: the events take all".into(),
        _ => "branches that no event took:".into(),
    });
    lines.extend(untaken.iter().map(|line| format!("  {line}")));

    if !found.properties.is_empty() {
        let names = found.properties.join(", ");
        lines
            .push(format!("held in a run with {} of {total} events: {names}", found.events_in_run));
    }

    let is_partial = !found.properties.is_empty() && found.events_in_run < total;
    let explained = format!("the model explains all {}", counted(total, "event"));
    let (verdict, last) = if found.compared.is_empty() {
        (Verdict::Undecided, "UNDECIDED: no field and no message was compared".into())
    } else if is_partial {
        gaps::pass(
            format!("{explained}; the properties cover {}", found.events_in_run),
            &found.gaps,
            args,
        )
    } else {
        gaps::pass(explained, &found.gaps, args)
    };
    lines.push(last);

    let figures = json!({
        "events": found.events, "events_in_run": found.events_in_run, "never_compared": never,
        "untaken_branches": untaken, "properties": found.properties,
        "unsent_messages": found.gaps.count(Gap::Unsent),
        "skipped_lines": found.gaps.skipped_lines, "gaps": gaps::figures(files, &found.gaps),
    });
    Report { verdict, lines, figures }
}
