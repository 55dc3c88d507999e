//! Inferred functions that `--write` stores beside a source, format `invariants 1`.
//!
//! In the source, a function about old messages needs a `#[sent]` field, and a field changes the
//! fingerprint and the stored state of a service. So those of `paxos.rs` go to `paxos.invariants`.
//! They are claims, which every proof checks like written ones.

use super::write;
use crate::registry::Entry;
use crate::{Failure, source};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const HEADER: &str = "// invariants 1";
const NOTE: &str = "// Written by `heardof prove --write`. Delete this file to infer them again.";

/// The file of an algorithm, which need not exist.
pub(crate) struct Stored {
    path: PathBuf,
    /// Its functions.
    source: String,
}

impl Stored {
    /// `None` unless the algorithm was read from a file.
    pub(crate) fn of(entry: &Entry) -> Result<Option<Stored>, Failure> {
        let Some(file) = write::file(entry).ok().filter(|_| !entry.is_component()) else {
            return Ok(None);
        };
        let argument = entry.file.as_ref().map_or("", |place| &place.argument);
        let extension = source::parts(argument).1.map(|name| format!("{name}."));
        let path = Path::new(file).with_extension(extension.unwrap_or_default() + "invariants");

        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => HEADER.into(),
            bytes => bytes.map_err(|error| unusable(&path, &error.to_string()))?,
        };
        let (text, _, false) = encoding_rs::UTF_8.decode(&bytes) else {
            return Err(unusable(&path, "it is not in UTF-8"));
        };

        let mut lines = text.lines();
        if lines.next().map(str::trim_end) != Some(HEADER) {
            return Err(unusable(&path, &format!("expected `{HEADER}` in the first line")));
        }

        let source = lines.filter(|line| *line != NOTE).flat_map(|line| [line, "\n"]).collect();
        Ok(Some(Stored { path, source }))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn source(&self) -> &str {
        &self.source
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.source.trim().is_empty()
    }

    pub(crate) fn append(&self, functions: &str) -> Result<(), Failure> {
        let text = format!("{HEADER}\n{NOTE}\n{}{functions}", self.source);
        let written = match self.path.exists() {
            true => write::replace(&self.path, &text),
            false => fs::write(&self.path, text),
        };
        written
            .map_err(|error| Failure::usage(format!("--write: {}: {error}", self.path.display())))
    }
}

/// The entry with its stored functions, if it has some.
pub(crate) fn extended(entry: &Entry) -> Result<Option<Entry>, Failure> {
    let Some(stored) = Stored::of(entry)?.filter(|stored| !stored.is_empty()) else {
        return Ok(None);
    };
    let algorithm = heardof_infer::source::extended(entry.machine.algorithm(), &stored.source)
        .map_err(|error| unusable(&stored.path, &error.to_string()))?;
    Ok(Some(entry.extended(algorithm)))
}

/// What a failed proof says about them.
pub(crate) fn advice(entry: &Entry) -> Option<String> {
    let stored = Stored::of(entry).ok()?.filter(|stored| !stored.is_empty())?;
    Some(format!(
        "note: the proof includes the invariants in {}; delete that file to infer them again\n",
        stored.path.display()
    ))
}

fn unusable(path: &Path, why: &str) -> Failure {
    Failure::usage(format!("{}: {why}; delete it to infer the invariants again", path.display()))
}
