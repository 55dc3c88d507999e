//! The report on a history of clients.
//!
//! Example: `linearizable: 77 calls on 1 key`.

use super::{Report, failure, gaps, time_line};
use crate::show::{program, spinner};
use crate::{Failure, Verdict, args, explore};
use heardof_check::scope::counted;
use heardof_explorer::page::Page;
use heardof_judge::history::{self, Call, Keys, Order, Outcome, Semantics, Violation};
use heardof_judge::{File, Gap};
use serde_json::{Value, json};

/// The keys between two updates of the spinner, until fewer are left.
const PROGRESS_STEP: usize = 64;

pub(crate) fn judge(
    semantics: &Semantics,
    files: &[File],
    args: &args::Judge,
) -> Result<Report, Failure> {
    if args.save.is_some() {
        return Err(Failure::usage("--save: a history has no scenario; use --html"));
    }
    let keys = if args.pairs { Keys::InValues } else { Keys::Field };
    let order = match (args.order, files.len()) {
        (None, 1) => None,
        (Some(args::RecordOrder::Lines), 1) => Some(Order::Lines),
        (Some(args::RecordOrder::Lines), _) => {
            return Err(Failure::usage("--order lines: only times can order several files"));
        }
        (Some(args::RecordOrder::Time) | None, _) => Some(Order::Time),
    };
    let bar = spinner(args.json);
    let progress = |open: usize| {
        if open < PROGRESS_STEP || open.is_multiple_of(PROGRESS_STEP) {
            bar.set_message(format!("{} to go", counted(open, "key")));
        }
    };
    let found = history::judge(semantics, files, (keys, order), &progress);
    bar.finish_and_clear();
    let found = found.map_err(|error| failure(files, args, &error))?;

    let history::Report { answered, unknown, ref kinds, .. } = found;
    let compared = answered - found.gaps.count(Gap::NoResult) - found.gaps.count(Gap::OtherResult);
    let each = Vec::from_iter(kinds.iter().map(|(kind, count)| format!("{count} {kind}")));
    let mut lines = vec![format!(
        "calls: {answered} answered, {unknown} with an unknown outcome, {} failed; {}",
        found.failed,
        counted(found.keys, "key")
    )];
    lines.extend((!each.is_empty()).then(|| format!("operations: {}", each.join(", "))));
    lines.extend(gaps::lines(files, &found.gaps));

    let mut figures = json!({
        "answered": answered, "unknown": unknown, "failed": found.failed, "compared": compared,
        "keys": found.keys, "operations": kinds, "skipped_lines": found.gaps.skipped_lines,
        "gaps": gaps::figures(files, &found.gaps),
    });
    let (verdict, last) = match &found.outcome {
        Outcome::Violated(violation) => {
            lines.extend(time_line::text(files, violation));
            figures["violation"] = violation_json(files, violation);
            let place = violation.line.shown(files);
            (
                Verdict::Violated,
                format!("NOT LINEARIZABLE: no order explains the answer at {place}"),
            )
        }
        Outcome::TooManyOrders(line) => {
            figures["line"] = json!(line.shown(files));
            let help = "use more keys, fewer time-outs and concurrent calls, or unique values";
            let place = line.shown(files);
            (Verdict::Undecided, format!("UNDECIDED: too many orders are open at {place}; {help}"))
        }
        _ if compared == 0 => (Verdict::Undecided, "UNDECIDED: no answer was compared".into()),
        _ => gaps::pass("linearizable".into(), &found.gaps, args),
    };

    // Every verdict replaces the page, so that an earlier one never stays.
    if let Some(path) = &args.html {
        let page = if let Outcome::Violated(violation) = &found.outcome {
            time_line::html(files, violation)
        } else {
            let mut page = Page::new(&format!("{} judge", program()));
            page.verdict(&args.model, &last, verdict == Verdict::Holds, &lines.join("\n"));
            page.text()
        };
        explore::write(path, page)?;
    }
    lines.push(last);
    Ok(Report { verdict, lines, figures })
}

fn violation_json(files: &[File], violation: &Violation) -> Value {
    let call = |call: &Call| {
        json!({
            "process": call.process, "operation": call.text, "result": call.result,
            "invoked": call.line.shown(files),
            "answered": call.answer_line.map(|line| line.shown(files)),
        })
    };
    json!({
        "key": violation.key, "line": violation.line.shown(files),
        "smallest": violation.is_smallest,
        "calls": Vec::from_iter(violation.calls.iter().map(call)),
    })
}
