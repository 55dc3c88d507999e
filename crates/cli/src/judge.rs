//! `judge`: judges a recorded history of clients, or the logs of processes, against a model.
//!
//! Example: `heardof judge register history.edn`.

mod files;
mod gaps;
mod history;
mod logs;
mod time_line;

use crate::registry::Registry;
use crate::show::{json, now};
use crate::{Failure, Verdict, args, explore, scenario};
use heardof_judge::history::{BuiltIn, Model, Semantics, is_history};
use heardof_judge::{File, Malformed};
use serde_json::Value;

/// What a judgement prints.
struct Report {
    verdict: Verdict,
    /// The last line is the verdict.
    lines: Vec<String>,
    figures: Value,
}

pub(crate) fn judge(registry: &Registry, args: &args::Judge) -> Result<Verdict, Failure> {
    let start = now();
    scenario::check_name(args.save.as_deref())?;
    let files = files::open(&args.files)?;
    let malformed = |error: Malformed| failure(&files, args, &error);

    // A user's own algorithm may be called `lock`.
    let is_own = registry.entries().iter().any(|entry| entry.name == args.model);
    let report = if let Some(object) = BuiltIn::named(&args.model).filter(|_| !is_own) {
        let initial = args.initial.as_deref().map(serde_json::from_str).transpose();
        let initial =
            initial.map_err(|why| Failure::usage(format!("--initial: expected JSON: {why}")))?;
        history::judge(&Semantics::BuiltIn(object, initial), &files, args)?
    } else if args.initial.is_some() {
        return Err(Failure::usage(
            "--initial is for a built-in object; a model has its own start",
        ));
    } else {
        let entry = explore::only_entry(registry, &args.model)?;
        if is_history(&files).map_err(malformed)? || entry.is_object() {
            let model = Model::of(&entry.program()).map_err(|why| malformed(why.into()))?;
            history::judge(&Semantics::Model(Box::new(model)), &files, args)?
        } else {
            logs::judge(entry, &files, args)?
        }
    };

    let seconds = start.elapsed().as_secs_f64();
    if args.json {
        println!("{}", json(report.verdict, seconds, report.figures));
    } else {
        // A record must not send commands to the terminal.
        let lines = report.lines.iter().map(|line| line.replace(char::is_control, "\u{fffd}"));
        println!("{} ({seconds:.2} s)", Vec::from_iter(lines).join("\n"));
    }
    Ok(report.verdict)
}

fn failure(files: &[File], args: &args::Judge, error: &Malformed) -> Failure {
    let place = error.line.map_or(args.model.clone(), |line| line.shown(files));
    Failure::usage(format!("{place}: {}", error.problem))
}
