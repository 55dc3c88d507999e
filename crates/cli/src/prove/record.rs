//! Keeps the [proof records](heardof_node::proof) of the algorithms that `prove` judges.
//!
//! Example: `prove paxos.rs --record` creates `paxos.proof`, and every later `prove paxos.rs`
//! updates it. A failed proof withdraws the claims of a record for the same source. It keeps the
//! record of another source, which is valid again when the edit is reverted.

use super::judgement::Judgement;
use super::write;
use crate::registry::{Entry, Registry, quoted};
use crate::show::program;
use crate::{Failure, Verdict, args, source};
use heardof_core::ir::text::print_function;
use heardof_core::ir::{Algorithm, Pos, SpecKind, SpecText};
use heardof_node::proof::{FormatError, Record, Records};
use heardof_prove::requirement::Status;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, path};

/// The algorithms of a command that have a file of records, or are to get one.
pub(crate) struct Recorder<'a> {
    targets: Vec<Target<'a>>,
    registry: &'a Registry,
    args: &'a args::Prove,
}

struct Target<'a> {
    /// As it was named: without fixed parameters, contracts and inferred functions.
    entry: &'a Entry,
    path: PathBuf,
    command: String,
}

impl<'a> Recorder<'a> {
    /// Fails before the proof if a record that was asked for has no place.
    pub(crate) fn new(
        registry: &'a Registry,
        named: &[&'a Entry],
        args: &'a args::Prove,
    ) -> Result<Recorder<'a>, Failure> {
        let mut targets = vec![];
        for entry in named {
            let target = Target::of(entry, args);
            if args.evidence.record.is_none() {
                let has_records =
                    |target: &Target<'_>| target.path.is_file() && target.read().is_ok();
                targets.extend(target.ok().filter(has_records));
                continue;
            }

            let target = target.and_then(|target| target.read().map(|_| target));
            targets.push(target.map_err(|why| Failure::usage(format!("--record: {why}")))?);
        }
        Ok(Recorder { targets, registry, args })
    }

    /// Records the judgement of `judged`. `rewritten` is its source after `--write`.
    pub(crate) fn judged(
        &self,
        judged: &Entry,
        rewritten: Option<&Algorithm>,
        judgement: &Judgement<'_>,
    ) -> Result<(), Failure> {
        let is_asked = self.args.evidence.record.is_some();
        let is_narrowed = self.args.only.is_some() || !judged.fixed().is_empty() && !is_asked;
        // The execution and rustc confirm only a complete proof, so a part of one is not recorded.
        match judgement.verdict {
            Verdict::Holds | Verdict::Undecided if is_narrowed => return Ok(()),
            Verdict::Violated | Verdict::Undecided => return self.withdraw(judged),
            Verdict::Holds => {}
        }

        for target in self.targets_of(judged) {
            let source = &self.source(target.entry, rewritten)?;
            let record = record(source, target.command.clone(), judged, judgement);
            match target.update(|records| records.insert(record)) {
                Ok(true) if !self.args.json => {
                    println!("recorded the proof of {} in {}", judged.name, target.path.display());
                }
                Ok(_) => {}
                Err(why) if is_asked => return Err(Failure::usage(format!("--record: {why}"))),
                Err(why) => eprintln!("warning: the proof record is not updated: {why}"),
            }
        }
        Ok(())
    }

    /// Removes the claims of the record that vouches for the source of `judged`, if there is one.
    pub(crate) fn withdraw(&self, judged: &Entry) -> Result<(), Failure> {
        for target in self.targets_of(judged) {
            let source = &self.source(target.entry, None)?;
            let withdrawn = target.update(|records| {
                if records.get(&source.name).is_some_and(|record| record.is_about(source)) {
                    records.insert(Record::new(source, target.command.clone()));
                }
            });
            let has_changed = withdrawn.map_err(|why| {
                Failure::usage(format!("the proof has failed, but its record remains: {why}"))
            })?;

            if has_changed && !self.args.json {
                println!("withdrew the proof of {} from {}", judged.name, target.path.display());
            }
        }
        Ok(())
    }

    /// The algorithm of an entry, or what `--write` has made of it, with its surroundings. A
    /// compiled one has them already.
    fn source(&self, entry: &Entry, rewritten: Option<&Algorithm>) -> Result<Algorithm, Failure> {
        let load = |path: &Path| match entry.file.is_some() && path.is_file() {
            true => fs::read(path),
            false => Err(ErrorKind::NotFound.into()),
        };
        let mut files = self.registry.files(entry);
        for file in files.iter_mut().filter(|_| rewritten.is_some()) {
            if let Ok(text) = load(&file.path) {
                file.text = String::from_utf8_lossy(&text).into();
            }
        }

        let mut source = rewritten.unwrap_or(entry.machine.algorithm()).clone();
        let list = match source.is_object() {
            true => heardof_reader::surroundings_of_objects,
            false => heardof_reader::surroundings,
        };
        let surroundings = list(&files, &load)
            .map_err(|error| Failure::usage(format!("--record: {}: {error}", entry.name)))?;
        source.surroundings.0.extend(surroundings);
        Ok(source)
    }

    /// A derived entry keeps the name, the digest and the file of its origin.
    fn targets_of(&self, judged: &Entry) -> Vec<&Target<'a>> {
        let key = |entry: &Entry| {
            (entry.name.clone(), entry.digest(), entry.file.as_ref().map(|at| at.file.clone()))
        };
        self.targets.iter().filter(|target| key(target.entry) == key(judged)).collect()
    }
}

fn record(
    source: &Algorithm,
    command: String,
    judged: &Entry,
    judgement: &Judgement<'_>,
) -> Record {
    let mut record = Record::new(source, command);
    for (name, value) in judged.fixed() {
        record.parameters.push((name.clone(), value.to_string()));
    }

    // Contracts and inferred functions are not in the source.
    for (requirement, status) in &judgement.requirements {
        if *status == Status::Proved && source.spec(&requirement.name).is_some() {
            record.proved.push(requirement.name.clone());
        }
    }
    if source.is_object() {
        record.inferred = inferred_invariants(source, judged.machine.algorithm());
    }
    record.assumptions = judgement.assumptions.statements();
    record.lock_step = crate::lock_step::names(judged);
    record.lock_step.retain(|name| record.proved.contains(name));
    record
}

/// A service needs these to tell whether the proof covers an object that another source has stored.
fn inferred_invariants(source: &Algorithm, judged: &Algorithm) -> Vec<String> {
    let is_inferred = |spec: &&SpecText| {
        matches!(spec.kind, SpecKind::Invariant(_))
            && source.spec(&spec.name).is_none()
            && super::object::is_shown(judged, &spec.name)
    };
    let text = |spec: &SpecText| {
        let mut function = spec.function.clone();
        function.body.iter_mut().for_each(|body| body.walk_mut(&mut |e| e.at = Pos::default()));
        print_function(&function)
    };
    judged.specs.iter().filter(is_inferred).map(text).collect()
}

impl<'a> Target<'a> {
    fn of(entry: &'a Entry, args: &args::Prove) -> Result<Target<'a>, String> {
        if entry.is_component() {
            return Err(format!("{} is a component; name the algorithm around it", entry.name));
        }

        let fixed = args.parameters.iter().filter(|_| args.evidence.record.is_some());
        let options = String::from_iter(fixed.map(|each| format!(" --param {}", quoted(each))));
        if let Some(Some(path)) = &args.evidence.record {
            let (program, argument) = (program(), shell_word(entry.argument()));
            let file = shell_word(&path.to_string_lossy());
            let command = format!("{program} prove {argument}{options} --record={file}");
            return Ok(Target { entry, path: path.clone(), command });
        }

        let place = entry.file.as_ref().filter(|place| !source::is_standard_input(&place.word));
        let place = place.ok_or_else(|| {
            format!("{} was not read from a file; write --record=FILE", entry.name)
        })?;
        let (file, name) = source::parts(&place.argument);
        let name = name.map_or(String::new(), |name| format!(":{name}"));
        let argument = shell_word(&format!("{}{name}", in_crate(Path::new(file)).display()));
        let command = format!("heardof prove {argument}{options} --record");
        Ok(Target { entry, path: Path::new(place.users_file()).with_extension("proof"), command })
    }

    /// The records so far. Damaged ones, as after a merge conflict, vouch for nothing and may be
    /// replaced. Any other file is an error.
    fn read(&self) -> Result<Records, String> {
        let path = self.path.display();
        match fs::read(&self.path).map(|bytes| Records::parse(&bytes)) {
            Ok(Ok(records)) => Ok(records),
            Ok(Err(FormatError::Line(_))) => Ok(Records::default()),
            Ok(Err(error)) => Err(format!("{path} is another kind of file: {error}")),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Records::default()),
            Err(error) => Err(format!("{path}: {error}")),
        }
    }

    /// Returns whether the records have changed. Otherwise the file is not touched, so that Cargo
    /// rebuilds nothing.
    fn update(&self, change: impl FnOnce(&mut Records)) -> Result<bool, String> {
        let old = self.read()?;
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return Ok(false);
        }

        let written = match self.path.exists() {
            true => write::replace(&self.path, &new.to_string()),
            false => fs::write(&self.path, new.to_string()),
        };
        written.map(|()| true).map_err(|error| format!("{}: {error}", self.path.display()))
    }
}

/// A file relative to its crate, or its name outside one. So a record does not depend on the
/// directory in which `prove` runs.
fn in_crate(file: &Path) -> PathBuf {
    let directory = path::absolute(file).ok().and_then(|file| file.parent()?.canonicalize().ok());
    let directory = directory.unwrap_or_default();
    let root = directory.ancestors().find(|outer| outer.join("Cargo.toml").is_file());

    let inside = root.and_then(|root| directory.strip_prefix(root).ok()).unwrap_or(Path::new(""));
    inside.join(file.file_name().unwrap_or_default())
}

/// A path as a shell takes it, on one line.
fn shell_word(path: &str) -> String {
    let is_plain = path.chars().all(|c| c.is_alphanumeric() || "_-./:".contains(c));
    if is_plain { path.into() } else { quoted(&path.replace(char::is_control, "?")) }
}
