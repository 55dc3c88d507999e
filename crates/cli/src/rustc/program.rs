//! Compiles the snapshot of a file, and links it with the harness.
//!
//! The file is compiled as a library, so its own `main` never runs. Ordinary Rust beside the
//! algorithm may need other crates: for example, a function that calls `tokio::spawn` is left out
//! when rustc reports it, and the report names it.

use super::cache::{self, Shelf};
use super::error::Error;
use super::toolchain::{Output, Toolchain, run};
use crate::deadline::Deadline;
use heardof_core::ir::Pos;
use heardof_reader::snapshot::{HARNESS, Snapshot};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{MAIN_SEPARATOR_STR, Path, PathBuf};
use std::process::Command;
use std::{env, fs};

const SHELF: Shelf = Shelf { name: "programs", max_slots: 128 };
/// The directory that stands for the root of the file system.
const SNAPSHOT: &str = "heardof-snapshot";
/// The outputs that list the items that were left out, and the pervasive ones among them.
const LISTS: [&str; 2] = ["left-out.txt", "pervasive.txt"];
/// How many errors of rustc are shown.
const MAX_ERRORS: usize = 5;

/// The meaning is that of a debug build. Lints are off, as for any dependency.
const FLAGS: [&str; 7] = [
    "--edition=2024",
    "--cap-lints=allow",
    "-Cdebug-assertions=yes",
    "-Coverflow-checks=yes",
    "-Ccodegen-units=4",
    "-Cembed-bitcode=no",
    "-Cstrip=symbols",
];

/// An executable. Its argument is the index of the algorithm to serve.
pub(crate) struct Program {
    pub path: PathBuf,
    /// The places of the items that were left out of the algorithm's files.
    pub left_out: Vec<String>,
    /// The places of the left-out items that may change what the algorithm means.
    pub pervasive: Vec<String>,
    pub was_cached: bool,
}

pub(crate) fn get(
    toolchain: &Toolchain,
    library: &Path,
    snapshot: Snapshot,
    deadline: Deadline,
) -> Result<Program, Error> {
    let main = main(snapshot.algorithms.len());
    let inputs = format!("{:?}", (library, FLAGS, LISTS, &main, &snapshot.root, &snapshot.files));
    let slot = SHELF.lock(inputs.into_bytes(), deadline, &|| ())?;
    let name = format!("harness{}", env::consts::EXE_SUFFIX);

    let was_cached = slot.is_built();
    if !was_cached {
        let directory = &slot.scratch();
        let build = Build { toolchain, library, directory, deadline };
        for (name, places) in LISTS.into_iter().zip(build.algorithm(snapshot)?) {
            cache::write(&directory.join(name), places.join("\n").as_bytes())?;
        }

        cache::write(&directory.join("harness.rs"), main.as_bytes())?;
        let linked = build.rustc(
            Path::new("harness.rs"),
            &["-Ldependency=.", "--extern=algorithm=libalgorithm.rlib"],
        )?;
        if !linked.status.success() {
            return Err(crashed(&linked));
        }
        slot.commit(&[name.as_str(), LISTS[0], LISTS[1]].map(|name| directory.join(name)))?;
    }

    let [left_out, pervasive] = LISTS.map(|name| {
        let list = slot.output().join(name);
        let text = fs::read_to_string(&list).map_err(Error::at(&list))?;
        Ok(text.lines().map(String::from).collect())
    });
    let path = slot.output().join(name);
    Ok(Program { path, left_out: left_out?, pervasive: pervasive?, was_cached })
}

fn main(algorithms: usize) -> String {
    let entry = |k| format!("<algorithm::{HARNESS} as heardof::Entry<{k}>>::serve as fn(), ");
    let entries: String = (0..algorithms).map(entry).collect();
    let index = "std::env::args().nth(1).unwrap().parse::<usize>().unwrap()";
    format!("fn main() {{ [{entries}][{index}]() }}\n")
}

struct Build<'a> {
    toolchain: &'a Toolchain,
    library: &'a Path,
    directory: &'a Path,
    deadline: Deadline,
}

impl Build<'_> {
    /// Compiles `libalgorithm.rlib`, and returns the contents of the [`LISTS`].
    fn algorithm(&self, mut snapshot: Snapshot) -> Result<[Vec<String>; 2], Error> {
        let mut left_out = vec![];
        let mut pervasive = vec![];
        // The first error about another crate or file. Later errors may be its consequences.
        let mut missing = None;
        loop {
            let errors = self.attempt(&snapshot)?;
            if errors.is_empty() {
                return Ok([left_out, pervasive]);
            }
            missing = missing.or(errors.iter().find(|error| error.is_about_outside()).cloned());

            let mut places: BTreeMap<PathBuf, Vec<Pos>> = BTreeMap::new();
            for (file, at) in errors.iter().filter_map(Diagnostic::place) {
                places.entry(snapshot.locate(&file).map_err(Error::Layout)?).or_default().push(at);
            }

            let mut has_changed = false;
            for (file, places) in places.iter().filter(|_| missing.is_some()) {
                let removed = snapshot.leave_out(file, places).map_err(Error::Layout)?;
                has_changed |= !removed.lines.is_empty();
                let name = file.file_name().unwrap_or_default().display();
                let lines = removed.lines.iter().filter(|_| removed.has_language);
                left_out.extend(lines.map(|line| format!("{name}:{line}")));
                pervasive.extend(removed.pervasive().iter().map(|line| format!("{name}:{line}")));
            }

            match missing {
                _ if has_changed => {}
                Some(first) if errors.iter().any(Diagnostic::is_unresolved) => {
                    return Err(Error::NotSelfContained(first.text("message")));
                }
                _ => {
                    let shown = errors.iter().take(MAX_ERRORS).map(|error| error.text("rendered"));
                    return Err(Error::Rejected(shown.collect()));
                }
            }
        }
    }

    /// The errors of one compilation.
    fn attempt(&self, snapshot: &Snapshot) -> Result<Vec<Diagnostic>, Error> {
        let root = self.directory.join(SNAPSHOT);
        for directory in &snapshot.directories {
            fs::create_dir_all(root.join(directory)).map_err(Error::at(&root))?;
        }
        for (path, text) in &snapshot.files {
            cache::write(&root.join(path), text.as_bytes())?;
        }

        let mut flags = vec!["--error-format=json", "--crate-type=rlib", "-o", "libalgorithm.rlib"];
        if let Some(catalogue) = &snapshot.catalogue {
            let own = ["--crate-type=rlib", "--crate-name=heardof_algorithms"];
            let output = self.rustc(&Path::new(SNAPSHOT).join(catalogue), &own)?;
            if !output.status.success() {
                return Err(crashed(&output));
            }
            flags.push("--extern=heardof_algorithms=libheardof_algorithms.rlib");
        }
        if !snapshot.files[&snapshot.root].contains("#![crate_name") {
            flags.push("--crate-name=algorithm");
        }
        let output = self.rustc(&Path::new(SNAPSHOT).join(&snapshot.root), &flags)?;

        let messages = output.stderr.lines().filter_map(|line| line.parse::<Value>().ok());
        let errors = messages
            .filter(|message| message["level"] == "error" && !message["spans"][0].is_null());
        let errors: Vec<Diagnostic> = errors.map(Diagnostic).collect();
        if errors.is_empty() && !output.status.success() {
            Err(crashed(&output))
        } else {
            Ok(errors)
        }
    }

    fn rustc(&self, root: &Path, flags: &[&str]) -> Result<Output, Error> {
        let mut command = Command::new(&self.toolchain.rustc);
        command.current_dir(self.directory).arg(root).args(FLAGS).args(flags);
        command.arg(format!("-Ldependency={}", self.library.display()));
        command.arg(format!("--extern=heardof={}", self.library.join("libheardof.rlib").display()));

        run(&mut command, self.deadline, &|_| ()).map_err(|error| match error.kind() {
            ErrorKind::TimedOut => Error::TimedOut,
            _ => Error::Broken(format!("rustc: {error}")),
        })
    }
}

fn crashed(output: &Output) -> Error {
    Error::Broken(format!("rustc has failed ({}):\n{}", output.status, output.stderr))
}

/// An error in rustc's JSON format.
#[derive(Clone)]
struct Diagnostic(Value);

impl Diagnostic {
    /// A field, with the paths of the original files.
    fn text(&self, field: &str) -> String {
        self.0[field].as_str().unwrap_or_default().replace(SNAPSHOT, "")
    }

    /// The original file and the position, outside of all macros.
    fn place(&self) -> Option<(PathBuf, Pos)> {
        let mut span =
            self.0["spans"].as_array()?.iter().find(|span| span["is_primary"] == true)?;
        while !span["expansion"].is_null() {
            span = &span["expansion"]["span"];
        }

        let number = |field: &str| u32::try_from(span[field].as_u64()?).ok();
        let at = Pos { line: number("line_start")?, column: number("column_start")? };
        let file = Path::new(span["file_name"].as_str()?).strip_prefix(SNAPSHOT).ok()?;
        Some((Path::new(MAIN_SEPARATOR_STR).join(file), at))
    }

    /// Whether it misses a crate, a file or a variable that Cargo could supply.
    fn is_about_outside(&self) -> bool {
        let mentions =
            |words: &[&str]| words.iter().any(|word| self.text("message").contains(word));
        match self.0["code"]["code"].as_str() {
            Some("E0432" | "E0463" | "E0583") => true,
            Some("E0433") => mentions(&["crate", "`heardof`", "`heardof_algorithms`"]),
            Some(_) => mentions(&["crate `heardof_algorithms`"]),
            None => mentions(&["couldn't read", "environment variable"]),
        }
    }

    /// Whether it is about a name that an item which was left out may have declared.
    fn is_unresolved(&self) -> bool {
        let message = self.text("message");
        self.is_about_outside()
            || message.starts_with("cannot find") && !message.contains("__heardof")
    }
}
