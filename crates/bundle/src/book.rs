//! Selects the files of the book: for example, `book/tutorial.md` of the calling package.
//!
//! In the repository, `book` is a symbolic link to `docs/book/src`. Cargo packages its target.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// The files directly in `directory`, sorted, without hidden ones. Pictures are in a subdirectory.
pub(crate) fn files(directory: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let mut files = vec![];
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_file() && !name.starts_with('.') {
            files.push((name, entry.path()));
        }
    }

    files.sort();
    Ok(files)
}
