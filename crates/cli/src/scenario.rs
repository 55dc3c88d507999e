//! Replays scenarios: `replay` with `*.scenario` files, and [`assert_scenario`] for tests.
//!
//! Example: `heardof replay figure8.scenario raft.rs` ends with `figure8.scenario: passes` once the
//! commit rule is fixed.

use crate::registry::{Entry, Registry};
use crate::show::{json, now, program, spinner};
use crate::{Failure, Verdict, args};
use heardof_check::scope::counted;
use heardof_core::{Described, Native};
use heardof_explorer::page::Page;
use heardof_explorer::page::story::Story;
use heardof_explorer::scenario::drawn::{drawn, outboxes_of};
use heardof_explorer::scenario::findings::Kind;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::{Placed, Report, Run};
use heardof_explorer::scenario::{MAX_BYTES, Subject, text};
use serde_json::{Value, json};
use std::io::{Read as _, Write as _};
use std::path::Path;

/// Replays the scenario in the file `path` on the compiled algorithm `P`. Call it from a `#[test]`:
///
/// ```no_run
/// heardof::cli::assert_scenario::<heardof_algorithms::Raft<u8>>("tests/figure8.scenario");
/// ```
///
/// A choice that has no effect is reported on standard error, past the capture of the test harness.
///
/// # Panics
/// Unless `heardof replay` would exit with 0: if the file is malformed, a property, an invariant or
/// an expectation fails, the run breaks an assumption, or a choice or an expectation no longer
/// applies. The message names each of them.
#[track_caller]
pub fn assert_scenario<P: Described>(path: impl AsRef<Path>) {
    match Native::<P>::new() {
        Ok(machine) => assert_passes(&Model::of(&machine), path.as_ref()),
        Err(error) => panic!("the algorithm has no description: {error}"),
    }
}

#[track_caller]
fn assert_passes(model: &Model<'_>, path: &Path) {
    let run = match read(path).and_then(|text| open(model, path, &text)) {
        Ok(run) => run,
        Err(failure) => panic!("{failure}"),
    };
    let report = run.report(model);
    let text = described(model, &run, &report, &path.display().to_string());
    assert!(report.verdict == Verdict::Holds, "\n{text}");
    if !report.findings.is_empty() {
        // A closed standard error must not fail the test.
        let _ = write!(std::io::stderr(), "{text}");
    }
}

/// Whether a file of the command line is a scenario.
pub(crate) fn is_scenario(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("scenario"))
}

/// Refuses a name for `--save` that no command would open as a scenario.
pub(crate) fn check_name(path: Option<&Path>) -> Result<(), Failure> {
    let Some(path) = path.filter(|path| !is_scenario(path)) else { return Ok(()) };
    let name = path.display();
    Err(Failure::usage(format!("--save {name}: expected a name that ends in .scenario")))
}

fn malformed(path: &Path, error: &text::Malformed) -> Failure {
    let line = error.line.map_or(String::new(), |line| format!(":{line}"));
    Failure::usage(format!("{}{line}: {}", path.display(), error.problem))
}

pub(crate) fn read(path: &Path) -> Result<String, Failure> {
    let mut bytes = vec![];
    // One more byte shows that the file exceeds the limit.
    std::fs::File::open(path)
        .and_then(|file| file.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| text::Malformed::whole(error.to_string()))
        .and_then(|_| text::decode(&bytes))
        .map_err(|error| malformed(path, &error))
}

/// The run of the file at `path`, which has this text.
pub(crate) fn open(model: &Model<'_>, path: &Path, text: &str) -> Result<Run, Failure> {
    Ok(Run::new(
        model,
        text::parse(text, model.algorithm()).map_err(|error| malformed(path, &error))?,
    ))
}

/// The model of an algorithm of the registry.
pub(crate) fn model<'a>(registry: &Registry, entry: &'a Entry) -> Result<Model<'a>, Failure> {
    if let Some(why) = entry.missing_text() {
        return Err(Failure::usage(why));
    }
    // Compiled functions without overflow checks would wrap around unnoticed.
    Ok(if entry.is_compiled && registry.wraps() {
        Model::interpreting(entry.machine.algorithm())
    } else {
        Model::of(&*entry.machine)
    })
}

/// The algorithm on which a scenario for `subject` is replayed: one that the command line names, or
/// else the built-in one.
fn entry<'a>(
    registry: &'a Registry,
    args: &args::Replay,
    path: &Path,
    subject: &Subject,
) -> Result<&'a Entry, Failure> {
    let (given, name, path) =
        (registry.named(&args.algorithms())?, &subject.algorithm, path.display());
    match (given.as_slice(), &subject.file) {
        ([only], _) => Ok(only),
        // A built-in algorithm of the same name is not the user's, and might pass where that one
        // fails.
        ([], Some(file)) if !registry.find(name).is_ok_and(|entry| entry.is_compiled) => Err(
            Failure::usage(format!("{path} is a scenario of the file {file}: give that file too")),
        ),
        ([], _) => registry.find(name),
        (several, _) => {
            let entry = several.iter().find(|entry| entry.name == *name);
            entry.copied().ok_or_else(|| {
                Failure::usage(format!(
                    "{path} is a scenario of `{name}`, which the given files do not define"
                ))
            })
        }
    }
}

/// `replay` for scenarios.
pub(crate) fn replay(registry: &Registry, args: &args::Replay) -> Result<Verdict, Failure> {
    let (start, files) = (now(), args.recordings());
    if let Some(other) = files.iter().find(|file| !is_scenario(file)) {
        return Err(Failure::usage(format!(
            "{}: expected a scenario (*.scenario); replay recordings separately",
            other.display()
        )));
    }
    let (mut verdict, mut results, mut page) =
        (Verdict::Holds, vec![], Page::new(&format!("{} replay", program())));
    for path in &files {
        let (text, name) = (read(path)?, path.display().to_string());
        let entry = entry(
            registry,
            args,
            path,
            &text::subject(&text).map_err(|error| malformed(path, &error))?,
        )?;
        let (model, bar) = (model(registry, entry)?, spinner(args.json));
        bar.set_message(name.clone());
        let run = open(&model, path, &text);
        bar.finish_and_clear();
        let run = run?;
        let report = run.report(&model);
        verdict = verdict.and(report.verdict);
        results.push(to_json(&model, &run, &report, &name));
        if !args.json {
            print!("{}", described(&model, &run, &report, &name));
        }
        if args.pictures.any() {
            let picture = drawn(&model, &run, &report, 0..run.frames().len());
            let story = Story {
                of: format!("{}, {name}", entry.name),
                verdict: summary(&model, &run, &report),
                holds: report.verdict == Verdict::Holds,
                remarks: remarks(&model, &run, &report),
                reproduce: [format!("{} replay {name}", program())]
                    .into_iter()
                    .chain(args.algorithms())
                    .collect::<Vec<_>>()
                    .join(" "),
                run: picture,
            };
            let outboxes = outboxes_of(&model, &run);
            page.model_story(story, &outboxes);
        }
    }
    args.pictures.write(&page, args.json)?;
    if args.json {
        println!(
            "{}",
            json(verdict, start.elapsed().as_secs_f64(), json!({ "scenarios": results }))
        );
    }
    Ok(verdict)
}

/// The findings and the expected violations, each with its reason.
fn remarks(model: &Model<'_>, run: &Run, report: &Report) -> Vec<String> {
    let mut lines = vec![];
    for (all, suffix) in [(&report.findings, ""), (&report.expected, ", as the scenario expects")] {
        for placed in all {
            lines.push(run.sentence(model, placed) + suffix);
            lines.extend(run.remarks(model, placed));
        }
    }
    lines
}

/// What precedes a finding in text, and its name in JSON.
fn labels(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Outside => ("OUTSIDE THE ASSUMPTIONS", "outside"),
        Kind::Inapplicable => ("INCONCLUSIVE", "inapplicable"),
        Kind::Violation => ("VIOLATION", "violation"),
        Kind::Unmet => ("UNEXPECTED", "unexpected"),
        Kind::Note => ("note", "note"),
    }
}

/// The verdict, and what it covers.
fn summary(model: &Model<'_>, run: &Run, report: &Report) -> String {
    let word = match report.verdict {
        Verdict::Holds => "passes",
        Verdict::Violated => "FAILS",
        Verdict::Undecided => "UNDECIDED",
    };
    let (rounds, name, n) = (
        counted(run.frames().len().saturating_sub(1), "round"),
        &model.algorithm().name,
        run.scenario().setup.n,
    );
    format!(
        "{word}: {rounds} of {name} with n = {n}, {}, {}",
        counted(report.claims, "claim"),
        counted(report.expectations, "expectation")
    )
}

/// A line for each finding, then the verdict on the run called `name`.
pub(crate) fn described(model: &Model<'_>, run: &Run, report: &Report, name: &str) -> String {
    let line = |placed: &Placed| match placed {
        (Some(_), finding) => {
            format!("{} {}\n", labels(finding.kind).0, run.sentence(model, placed))
        }
        (None, finding) => format!("{}: {}\n", labels(finding.kind).0, finding.text),
    };
    format!(
        "{}{name} {}\n",
        report.findings.iter().map(line).collect::<String>(),
        summary(model, run, report)
    )
}

fn to_json(model: &Model<'_>, run: &Run, report: &Report, file: &str) -> Value {
    let first = run.scenario().setup.first_round();
    let findings = report.findings.iter().map(|(frame, finding)| {
        let after = frame.map(|frame| first + frame);
        json!({ "kind": labels(finding.kind).1, "after_rounds": after, "function": finding.function, "text": finding.text })
    });
    json!({
        "file": file, "algorithm": model.algorithm().name, "verdict": report.verdict.word(), "rounds": run.frames().len().saturating_sub(1),
        "claims": report.claims, "expectations": report.expectations, "findings": findings.collect::<Vec<_>>(),
    })
}
