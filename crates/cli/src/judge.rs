//! `judge`: judges a recorded history of clients, or the logs of processes, against a model.
//!
//! Example: `heardof judge register history.edn`.

mod history;
mod logs;
mod time_line;

use crate::registry::Registry;
use crate::show::{json, now};
use crate::{Failure, Verdict, args, explore, scenario};
use heardof_check::scope::counted;
use heardof_judge::history::{Semantics, is_history};
use heardof_judge::{File, Malformed, Skipped};
use serde_json::Value;
use std::io::Read;
use std::path::Path;

/// The most bytes of all files together.
const MAX_BYTES: u64 = 1 << 30;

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
    let mut remaining = MAX_BYTES;
    let files = args.files.iter().map(|path| read(path, &mut remaining));
    let files = files.collect::<Result<Vec<_>, _>>()?;

    let report = if let Some(semantics) = Semantics::built_in(&args.model) {
        history::judge(&semantics, &files, args)?
    } else {
        let entry = explore::only_entry(registry, &args.model)?;
        if is_history(&files) {
            let semantics = Semantics::of(&entry.program());
            let semantics = semantics.map_err(|why| failure(&files, args, &why.into()))?;
            history::judge(&semantics, &files, args)?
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

fn read(path: &Path, remaining: &mut u64) -> Result<File, Failure> {
    let at = |problem: String| Failure::usage(format!("{}: {problem}", path.display()));
    let too_large = || at(format!("the files have more than {} GiB", MAX_BYTES >> 30));
    let file = std::fs::File::open(path).map_err(|error| at(error.to_string()))?;
    if file.metadata().is_ok_and(|metadata| metadata.len() > *remaining) {
        return Err(too_large());
    }

    // One more byte shows that a pipe exceeds the limit.
    let mut bytes = vec![];
    file.take(*remaining + 1).read_to_end(&mut bytes).map_err(|error| at(error.to_string()))?;
    *remaining = remaining.checked_sub(bytes.len() as u64).ok_or_else(too_large)?;
    File::new(path.display().to_string(), &bytes).map_err(|problem| at(problem.to_string()))
}

fn failure(files: &[File], args: &args::Judge, error: &Malformed) -> Failure {
    let place = error.line.map_or(args.model.clone(), |line| line.shown(files));
    Failure::usage(format!("{place}: {}", error.problem))
}

/// The lines of a report about what was not read.
fn skipped_lines(files: &[File], skipped: &Skipped) -> Vec<String> {
    let others = (skipped.others > 0)
        .then(|| format!("skipped: {} without a record", counted(skipped.others, "line")));
    let cut_off = skipped.cut_off.first().map(|line| {
        let count = counted(skipped.cut_off.len(), "record");
        format!("cut off: {count}, the first at {}", line.shown(files))
    });
    others.into_iter().chain(cut_off).collect()
}
