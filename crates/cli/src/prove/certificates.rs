//! The files of `prove --certificates`.

use crate::Failure;
use crate::registry::Entry;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::lower::lower_within;
use heardof_prove::prove::Proof;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The most seconds for lowering an algorithm, and for the solver's check of one certificate.
pub const LIMIT: u64 = 60;

/// The file of each condition and each step, by its name. No two share a file: `a/b_c` and `a_b/c`
/// are told apart by a number.
pub fn file_names(algorithm: &str, problem: &Problem) -> BTreeMap<String, String> {
    let (mut files, mut uses) = (BTreeMap::new(), BTreeMap::<String, usize>::new());
    for condition in with_steps(problem) {
        files.entry(condition.name.clone()).or_insert_with(|| {
            let stem = condition.name.replace(['/', ':', '@', ' '], "_");
            let count = *uses.entry(stem.clone()).and_modify(|count| *count += 1).or_insert(1);
            if count == 1 {
                format!("{algorithm}.{stem}.cert")
            } else {
                format!("{algorithm}.{stem}~{count}.cert")
            }
        });
    }
    files
}

/// One file for each condition that was proved by ground formulas. `problem` may have only some of
/// the algorithm's conditions.
pub fn write(
    entry: &Entry,
    folder: &Path,
    problem: &Problem,
    proofs: &[Proof],
) -> Result<(), Failure> {
    let failed =
        |path: &Path, e: std::io::Error| Failure::usage(format!("{}: {e}", path.display()));
    std::fs::create_dir_all(folder).map_err(|e| failed(folder, e))?;
    let mut files = file_names(&entry.name, problem);
    // The numbers depend on all conditions.
    files.extend(file_names(
        &entry.name,
        &lower_within(entry.machine.algorithm(), Duration::from_secs(LIMIT)).problem,
    ));
    for (condition, proof) in problem.conditions.iter().zip(proofs) {
        for (name, text) in proof.certificates(condition) {
            let path = folder.join(&files[&name]);
            std::fs::write(&path, text).map_err(|e| failed(&path, e))?;
        }
    }
    Ok(())
}

/// The file with the inferred functions that the certificates of an algorithm assume.
fn inferred_path(entry: &Entry, folder: &Path) -> PathBuf {
    folder.join(format!("{}.inferred.rs", entry.name))
}

/// Stores the source of the inferred functions that are not in the algorithm's own file, or removes
/// that of an earlier proof.
pub fn write_inferred(entry: &Entry, folder: &Path, source: &str) -> Result<(), Failure> {
    let path = inferred_path(entry, folder);
    let written = match source {
        "" if path.exists() => std::fs::remove_file(&path),
        "" => Ok(()),
        _ => std::fs::write(&path, source),
    };
    written.map_err(|e| Failure::usage(format!("{}: {e}", path.display())))
}

/// The entry with the stored inferred functions, if there are some. They are claims, and need
/// certificates like written ones.
pub fn with_inferred(entry: &Entry, folder: &Path) -> Result<Option<Entry>, Failure> {
    let path = inferred_path(entry, folder);
    let failed = |why: String| {
        Failure::usage(format!(
            "{}: {why}; write the certificates again with `prove --certificates`",
            path.display()
        ))
    };
    if !path.exists() {
        return Ok(None);
    }
    let source = std::fs::read_to_string(&path).map_err(|e| failed(e.to_string()))?;
    let algorithm = heardof_infer::source::extended(entry.machine.algorithm(), &source)
        .map_err(|e| failed(e.to_string()))?;
    Ok(Some(entry.extended(algorithm)))
}

/// Every condition, followed by its steps.
pub fn with_steps(problem: &Problem) -> impl Iterator<Item = &Condition> {
    problem
        .conditions
        .iter()
        .flat_map(|condition| std::iter::once(condition).chain(&condition.steps))
}
