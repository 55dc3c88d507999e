//! Texts as algorithms: read as users' files are, without a compiler.

use heardof_core::ir::Algorithm;
use std::path::Path;

/// The text of the problems that come with the language.
const PROBLEMS: &str = include_str!("../../../crates/language/src/problems.rs");

/// The first algorithm of a text that needs no other file.
///
/// # Errors
/// What the reader says of the text.
pub fn read(text: &str) -> Result<Algorithm, String> {
    read_with(text, PROBLEMS)
}

/// The algorithms of a file and its modules that the reader accepts.
pub fn read_file(path: &Path) -> Vec<Algorithm> {
    let reading = heardof_reader::read(path, &|path| std::fs::read(path), PROBLEMS).ok();
    reading.into_iter().flat_map(|it| it.algorithms).map(|read| read.algorithm).collect()
}

/// As [`read`], for a text that names no problem. It saves parsing them.
pub(crate) fn read_without_problems(text: &str) -> Result<Algorithm, String> {
    read_with(text, "")
}

fn read_with(text: &str, problems: &str) -> Result<Algorithm, String> {
    let path = Path::new("case.rs");
    let load = |wanted: &Path| match wanted == path {
        true => Ok(text.as_bytes().to_vec()),
        false => Err(std::io::Error::new(std::io::ErrorKind::NotFound, "a case is one file")),
    };
    let reading = heardof_reader::read(path, &load, problems).map_err(|error| error.to_string())?;
    if let Some(error) = reading.errors.first() {
        return Err(format!("{}:{}: {}", error.from.line, error.from.column, error.message));
    }
    reading
        .algorithms
        .into_iter()
        .next()
        .map(|read| read.algorithm)
        .ok_or_else(|| "no algorithm".into())
}
