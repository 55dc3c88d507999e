//! Writes the files of `--html` and `--svg`.

use crate::Failure;
use crate::args::Pictures;
use heardof_explorer::page::Page;
use std::path::Path;

impl Pictures {
    /// Writes the requested files of `page`, and names each unless `quiet` is set.
    pub(crate) fn write(&self, page: &Page, quiet: bool) -> Result<(), Failure> {
        if let Some(path) = &self.html {
            write(path, &page.text(), quiet)?;
        }

        if let Some(path) = &self.svg {
            let nothing = "--svg: nothing was found that could be drawn, and nothing was written";
            write(path, &page.first_picture().ok_or_else(|| Failure::usage(nothing))?, quiet)?;
        }
        Ok(())
    }
}

fn write(path: &Path, text: &str, quiet: bool) -> Result<(), Failure> {
    std::fs::write(path, text).map_err(|error| {
        Failure::usage(format!("{}: {error}; it was not written", path.display()))
    })?;

    if !quiet {
        println!("written: {}", path.display());
    }
    Ok(())
}
