//! `prove --write`: adds inferred functions to the `#[spec]` block in the user's file. That changes
//! no fingerprint.
//!
//! The file is replaced in one step, and only after the reader has accepted its new text. What is
//! proved afterwards is that text.

use super::components::contracts;
use crate::registry::{Entry, Registry};
use crate::{Failure, source};
use heardof_core::ir::Algorithm;
use heardof_infer::source::inserted;
use heardof_reader::{Read, Reading};
use std::path::Path;
use std::{fs, io};

/// The file with the specification of an entry.
pub(crate) fn file(entry: &Entry) -> Result<&str, Failure> {
    let place = entry.file.as_ref().filter(|place| !source::is_standard_input(&place.word));
    let help = "name its file instead, or use --infer and paste the functions";
    place.map(|place| place.file.as_str()).ok_or_else(|| {
        Failure::usage(format!("--write: {} was not read from a file; {help}", entry.name))
    })
}

/// Adds `functions` to the file of an entry, and returns the algorithm that the file then has.
pub(crate) fn add(
    registry: &Registry,
    entry: &Entry,
    functions: &str,
) -> Result<Algorithm, Failure> {
    let path = Path::new(file(entry)?);
    let failed = |why: String| {
        Failure::usage(format!(
            "--write: {}: {why}; it is unchanged, and these were to be added:\n{functions}",
            path.display()
        ))
    };
    let root = entry.file.as_ref().map_or("", |place| source::parts(&place.word).0);
    let own = |reading: io::Result<Reading>| -> Result<Read, Failure> {
        let Reading { algorithms, errors, .. } =
            reading.map_err(|error| failed(error.to_string()))?;
        let why = errors.first().map_or("the algorithm is gone".into(), |error| {
            format!("{} ({})", error.message, error.from)
        });
        algorithms
            .into_iter()
            .find(|read| read.algorithm.name == entry.name)
            .ok_or_else(|| failed(why))
    };
    // The search has taken a while, and the file may have been edited meanwhile.
    let current = own(source::load(root, registry))?;
    if contracts(&current.algorithm)?.digest() != entry.machine.algorithm().digest() {
        return Err(failed("the algorithm was edited during the search".into()));
    }
    let text = fs::read_to_string(path).map_err(|error| failed(error.to_string()))?;
    let text = inserted(&text, current.at, functions).map_err(|error| failed(error.to_string()))?;
    let load = |other: &Path| {
        let known = if other == path { Some(text.as_str()) } else { registry.module(other) };
        known.map_or_else(|| fs::read(other), |known| Ok(known.into()))
    };
    let written = own(heardof_reader::read(Path::new(root), &load, registry.problems()))?;
    replace(path, &text).map_err(|error| failed(error.to_string()))?;
    Ok(written.algorithm)
}

/// A link stays a link, and the permissions stay.
pub(crate) fn replace(path: &Path, text: &str) -> io::Result<()> {
    let target = fs::canonicalize(path)?;
    let (temporary, permissions) = (
        target.with_extension(format!("{}.tmp", std::process::id())),
        fs::metadata(&target)?.permissions(),
    );
    if permissions.readonly() {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, "the file is read-only"));
    }
    let replaced = fs::write(&temporary, text)
        .and_then(|()| fs::set_permissions(&temporary, permissions))
        .and_then(|()| fs::rename(&temporary, &target));
    replaced.inspect_err(|_| _ = fs::remove_file(&temporary))
}
