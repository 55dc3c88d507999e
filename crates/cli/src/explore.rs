//! `explore`: opens a run, then exports it or serves the page of `heardof-explorer`.

mod host;
mod opening;
mod server;

use crate::args::{self, Exports};
use crate::registry::{Entry, Registry};
use crate::{Failure, Verdict, scenario, source};
use heardof_check::Violation;
use heardof_explorer::explore::{Session, Settings};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::{Subject, import, itf, recordings, text};
use opening::Opened;
use std::path::Path;

pub(crate) fn explore(registry: &Registry, args: &args::Explore) -> Result<Verdict, Failure> {
    let entry = only_entry(registry, &args.algorithm)?;
    let model = scenario::model(registry, entry)?;
    if args.exports.any() {
        let opened = opening::open(entry, &model, &subject(entry, &args.algorithm), args)?;
        return export(&model, &opened, &args.exports).map(|()| Verdict::Holds);
    }
    // A port that is taken is reported before a search of minutes.
    let listener = server::listen(args.port)?;
    let opened = opening::open(entry, &model, &subject(entry, &args.algorithm), args)?;
    opened.remarks.iter().for_each(|remark| println!("{remark}"));
    let file =
        entry.file.as_ref().map(|_| source::parts(&args.algorithm).0).filter(|file| *file != "-");
    let mut host = host::LocalHost::new(file, registry.files(entry), registry);
    let settings = Settings {
        n: args.n,
        parameters: crate::check::parameters(model.plain(), &args.parameters)?,
        values: args.values,
        time: args.time_limit.unwrap_or(Settings::default().time),
    };
    let mut session = Session::new(model, opened.run, opened.remarks, &mut host, settings);
    server::serve(listener, &entry.name, &mut session).map(|()| Verdict::Holds)
}

/// The one algorithm that a word of the command line names.
pub(crate) fn only_entry<'a>(registry: &'a Registry, word: &str) -> Result<&'a Entry, Failure> {
    match registry.protocols(&[word.to_string()])?.as_slice() {
        [entry] => Ok(entry),
        several => {
            let names = Vec::from_iter(several.iter().map(|entry| entry.argument())).join(" or ");
            Err(Failure::usage(format!(
                "{word}: expected one algorithm, found several: write {names}"
            )))
        }
    }
}

/// How a scenario names the algorithm that the command line calls `word`.
pub(crate) fn subject(entry: &Entry, word: &str) -> Subject {
    let name = Path::new(source::parts(word).0)
        .file_name()
        .map(|name| name.to_string_lossy().into_owned());
    Subject { algorithm: entry.name.clone(), file: name.filter(|_| entry.file.is_some()) }
}

/// Writes a run that refutes `entry` as a scenario.
pub(crate) fn save(
    registry: &Registry,
    entry: &Entry,
    found: &Violation,
    path: &Path,
) -> Result<(), Failure> {
    let model = &scenario::model(registry, entry)?;
    let subject = subject(entry, entry.argument());
    let run = import::violation(model, &subject, found, None);
    let run = run.map_err(|why| Failure::usage(format!("--save: {why}")))?;
    write(path, text::print(&run.as_test(model), model.algorithm()))
}

pub(crate) fn write(path: &Path, text: String) -> Result<(), Failure> {
    let written = std::fs::write(path, text);
    written
        .map_err(|error| Failure::usage(format!("{}: {error}; it was not written", path.display())))
}

fn export(
    model: &Model<'_>,
    Opened { run, remarks, is_counterexample, .. }: &Opened,
    exports: &Exports,
) -> Result<(), Failure> {
    let report = run.report(model);
    remarks.iter().for_each(|remark| println!("{remark}"));
    print!("{}", scenario::described(model, run, &report, "the run"));
    let mut files = vec![];
    if let Some(path) = &exports.save {
        scenario::check_name(Some(path))?;
        if *is_counterexample && report.verdict != Verdict::Violated {
            return Err(Failure::usage(
                "--save: this counterexample does not fail as a scenario, so it cannot be a \
                 regression test",
            ));
        }
        files.push((path.clone(), text::print(&run.as_test(model), model.algorithm())));
    }
    if let Some(path) = &exports.itf {
        run.frames().first().ok_or_else(|| Failure::usage("--itf: the run has no first state"))?;
        files.push((path.clone(), itf::trace(model, run)));
    }
    if let Some(folder) = &exports.record {
        files.extend(
            recordings::recordings(model, run)
                .map_err(Failure::usage)?
                .into_iter()
                .map(|(p, text)| (folder.join(format!("{p}.trace")), text)),
        );
        std::fs::create_dir_all(folder)
            .map_err(|error| Failure::usage(format!("{}: {error}", folder.display())))?;
    }
    for (path, text) in files {
        write(&path, text)?;
        println!("written: {}", path.display());
    }
    Ok(())
}
