//! The files of `prove --certificates`.
//!
//! A file name has no line number, so that it survives formatting: `defined/init:sub@7` and
//! `defined/init:sub@9` are stored as `a.defined_init_sub.cert` and `a.defined_init_sub~2.cert`.
//! Earlier releases wrote `a.defined_init_sub_7.cert`, which is still read.

use crate::Failure;
use crate::registry::Entry;
use heardof_prove::condition::{Condition, ConditionKind, Problem};
use heardof_prove::lower::lower;
use heardof_prove::prove::Proof;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The most seconds for lowering an algorithm, and for the solver's check of one certificate.
pub(crate) const LIMIT: u64 = 60;

/// The file of each condition and each step, by its name. No two share a file: `a/b_c` and `a_b/c`
/// are told apart by a number.
pub(crate) fn file_names(algorithm: &str, problem: &Problem) -> BTreeMap<String, String> {
    let (mut files, mut uses) = (BTreeMap::new(), BTreeMap::<String, usize>::new());
    for condition in with_steps(problem) {
        files.entry(condition.name.clone()).or_insert_with(|| {
            let stem = stem(condition);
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

/// The name of a condition as a part of a file name, without its position in the source.
fn stem(condition: &Condition) -> String {
    let name = match condition.topic() {
        Some(topic) if has_line(condition) => topic.without_line(),
        _ => condition.name.clone(),
    };
    name.replace(['/', ':', '@', ' '], "_")
}

/// Whether the name of a condition ends with a line of the source: `defined/..` and `loop/step`.
fn has_line(condition: &Condition) -> bool {
    matches!(condition.kind, ConditionKind::Defined | ConditionKind::Helper)
}

/// The conditions with a line that `file` may prove: those of the function and the operation in its
/// name, whatever numbers follow. Only a check of the certificate shows which of them it proves.
pub(crate) fn candidates<'a>(
    algorithm: &str,
    problem: &'a Problem,
    file: &str,
) -> Vec<&'a Condition> {
    let Some(numbered) = file.strip_suffix(".cert") else { return vec![] };
    let operation = numbered.trim_end_matches(|c: char| c.is_ascii_digit() || "_.#~".contains(c));

    problem
        .conditions
        .iter()
        .filter(|condition| has_line(condition))
        .filter(|condition| operation == format!("{algorithm}.{}", stem(condition)))
        .collect()
}

/// One file for each condition that was proved by ground formulas. `problem` may have only some of
/// the algorithm's conditions.
pub(crate) fn write(
    entry: &Entry,
    folder: &Path,
    problem: &Problem,
    proofs: &[Proof],
) -> Result<(), Failure> {
    let failed =
        |path: &Path, e: std::io::Error| Failure::usage(format!("{}: {e}", path.display()));
    std::fs::create_dir_all(folder).map_err(|e| failed(folder, e))?;

    // The numbers depend on all conditions.
    let whole = lower(entry.machine.algorithm(), Duration::from_secs(LIMIT)).problem;
    let mut files = file_names(&entry.name, problem);
    files.extend(file_names(&entry.name, &whole));

    let mut written = BTreeSet::new();
    for (condition, proof) in problem.conditions.iter().zip(proofs) {
        for (name, text) in proof.certificates(condition) {
            let path = folder.join(&files[&name]);
            std::fs::write(&path, text).map_err(|e| failed(&path, e))?;
            written.insert(&files[&name]);
        }
    }

    // An older file with other numbers was not overwritten, and `certify` rejects it if the
    // algorithm has changed. It is removed once everything that it may prove has a new file.
    for stored in std::fs::read_dir(folder).map_err(|e| failed(folder, e))? {
        let stored = stored.map_err(|e| failed(folder, e))?;
        let file = stored.file_name().to_string_lossy().into_owned();
        let conditions = candidates(&entry.name, &whole, &file);
        let is_superseded = !conditions.is_empty()
            && conditions.iter().all(|condition| written.contains(&files[&condition.name]));
        if is_superseded && !written.contains(&file) {
            std::fs::remove_file(stored.path()).map_err(|e| failed(&stored.path(), e))?;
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
pub(crate) fn write_inferred(entry: &Entry, folder: &Path, source: &str) -> Result<(), Failure> {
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
pub(crate) fn with_inferred(entry: &Entry, folder: &Path) -> Result<Option<Entry>, Failure> {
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
pub(crate) fn with_steps(problem: &Problem) -> impl Iterator<Item = &Condition> {
    problem
        .conditions
        .iter()
        .flat_map(|condition| std::iter::once(condition).chain(&condition.steps))
}
