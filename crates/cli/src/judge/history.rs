//! The report on a history of clients.
//!
//! Example: `linearizable: 77 calls on 1 key`.

use super::{Report, failure, skipped_lines, time_line};
use crate::show::spinner;
use crate::{Failure, Verdict, args, explore};
use heardof_check::scope::counted;
use heardof_judge::File;
use heardof_judge::history::{self, Call, Counts, Keys, Outcome, Semantics, Violation};
use serde_json::{Value, json};

pub(crate) fn judge(
    semantics: &Semantics,
    files: &[File],
    args: &args::Judge,
) -> Result<Report, Failure> {
    if args.save.is_some() {
        return Err(Failure::usage("--save: a history has no scenario; use --html"));
    }
    let keys = if args.pairs { Keys::InValues } else { Keys::Field };
    let bar = spinner(args.json);
    let progress = |open| bar.set_message(format!("{} to go", counted(open, "key")));
    let found = history::judge(semantics, files, keys, &progress);
    bar.finish_and_clear();
    let found = found.map_err(|error| failure(files, args, &error))?;

    let Counts { answered, compared, unknown, ref kinds, .. } = found.calls;
    let each = Vec::from_iter(kinds.iter().map(|(kind, count)| format!("{count} {kind}")));
    let mut lines = vec![format!(
        "calls: {answered} answered, {unknown} with an unknown outcome, {} failed; {}",
        found.failed,
        counted(found.keys, "key")
    )];
    lines.extend((!each.is_empty()).then(|| format!("operations: {}", each.join(", "))));
    if compared < answered {
        let count = counted(answered - compared, "answer");
        lines.push(format!("never compared: {count} without a \"value\""));
    }
    lines.extend(skipped_lines(files, &found.skipped));

    let mut figures = json!({
        "answered": answered, "unknown": unknown, "failed": found.failed, "compared": compared,
        "keys": found.keys, "operations": kinds, "skipped_lines": found.skipped.others,
    });
    let (verdict, last) = match &found.outcome {
        Outcome::Violated(violation) => {
            lines.extend(time_line::text(files, violation));
            if let Some(path) = &args.html {
                explore::write(path, time_line::html(files, violation))?;
            }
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
        _ => (Verdict::Holds, "linearizable".into()),
    };
    lines.push(last);
    Ok(Report { verdict, lines, figures })
}

fn violation_json(files: &[File], violation: &Violation) -> Value {
    let call = |call: &Call| {
        json!({
            "process": call.process, "operation": call.text, "result": call.result(),
            "invoked": call.line.shown(files),
            "answered": call.answer_line().map(|line| line.shown(files)),
        })
    };
    json!({
        "key": violation.key, "line": violation.line.shown(files),
        "smallest": violation.is_smallest,
        "calls": Vec::from_iter(violation.calls.iter().map(call)),
    })
}
