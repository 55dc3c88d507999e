//! Selects the files to embed: the libraries of a new crate and their dependencies, as a workspace.
//!
//! A library contributes what its package would: for example, `include = ["/src"]` in its manifest
//! selects the directory `src`. The entries of `include` are plain paths, without wildcards.
//! Modules that only its tests compile are left out.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::{fs, io};
use toml::{Table, Value};

/// What the crate that `heardof new` creates may depend on. The runtime brings the log.
const LIBRARIES: [&str; 3] = ["crates/heardof", "crates/runtime", "crates/service"];
const ROOT_FILES: [&str; 4] =
    ["Cargo.lock", "LICENSE-APACHE", "LICENSE-MIT", "rust-toolchain.toml"];
/// The sections of a manifest that refer to files or crates that are not embedded.
const TEST_SECTIONS: [&str; 4] = ["bench", "dev-dependencies", "example", "test"];
const MANIFEST: &str = "Cargo.toml";

pub(crate) struct File {
    /// Relative to the workspace, with `/` as the separator.
    pub(crate) path: String,
    pub(crate) origin: PathBuf,
    /// The content, if it is not that of `origin`.
    pub(crate) rewritten: Option<String>,
}

/// The files of the workspace around `package`, sorted by path; none if it lacks the libraries.
pub(crate) fn files(package: &Path) -> io::Result<Vec<File>> {
    let Some((root, workspace)) = enclosing_workspace(package) else { return Ok(vec![]) };
    if !LIBRARIES.iter().all(|library| root.join(library).is_dir()) {
        return Ok(vec![]);
    }

    let mut bundle = Bundle { root, workspace, members: BTreeSet::new(), files: vec![] };
    LIBRARIES.iter().try_for_each(|library| bundle.add_package(library))?;
    ROOT_FILES.iter().try_for_each(|file| bundle.add_path(file))?;
    bundle.add_root_manifest();
    bundle.remove_test_modules()?;

    bundle.files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(bundle.files)
}

/// The directory and the section `[workspace]` of the nearest manifest that has one.
fn enclosing_workspace(package: &Path) -> Option<(&Path, Table)> {
    package.ancestors().find_map(|directory| {
        let manifest = read_manifest(&directory.join(MANIFEST)).ok()?;
        Some((directory, manifest.get("workspace")?.as_table()?.clone()))
    })
}

struct Bundle<'a> {
    root: &'a Path,
    workspace: Table,
    /// The directories of the packages that were added.
    members: BTreeSet<String>,
    files: Vec<File>,
}

impl Bundle<'_> {
    /// Adds the package in `directory`, and its dependencies within the workspace.
    fn add_package(&mut self, directory: &str) -> io::Result<()> {
        if !self.members.insert(directory.into()) {
            return Ok(());
        }
        let path = format!("{directory}/{MANIFEST}");
        let origin = self.root.join(&path);
        let mut manifest = read_manifest(&origin)?;
        manifest.retain(|section, _| !TEST_SECTIONS.contains(&section));

        let included = include(&manifest).or_else(|| include(&self.workspace)).cloned();
        let included = included.ok_or_else(|| error_at(&origin, "`package.include` is missing"))?;
        for entry in included.iter().filter_map(Value::as_str) {
            let entry = entry.trim_start_matches('/');
            // One copy of the licences, at the root, is enough.
            if !ROOT_FILES.contains(&entry) {
                self.add_path(&format!("{directory}/{entry}"))?;
            }
        }

        for name in dependencies(&manifest) {
            if let Some(directory) = self.directory_of(name) {
                self.add_package(&directory)?;
            }
        }
        self.push(path, Some(manifest.to_string()));
        Ok(())
    }

    fn directory_of(&self, dependency: &str) -> Option<String> {
        Some(self.workspace.get("dependencies")?.get(dependency)?.get("path")?.as_str()?.into())
    }

    /// Adds a file, or a directory without its hidden files. Like Cargo, it skips a missing path.
    fn add_path(&mut self, path: &str) -> io::Result<()> {
        let origin = self.root.join(path);
        if origin.is_file() {
            self.push(path.into(), None);
        } else if origin.is_dir() {
            for entry in fs::read_dir(&origin).map_err(|error| error_at(&origin, error))? {
                let name = entry?.file_name();
                if let Some(name) = name.to_str().filter(|name| !name.starts_with('.')) {
                    self.add_path(&format!("{path}/{name}"))?;
                }
            }
        }
        Ok(())
    }

    /// Adds the manifest from which the packages inherit their versions and dependencies.
    fn add_root_manifest(&mut self) {
        let mut workspace = self.workspace.clone();
        workspace.remove("default-members");
        workspace.remove("exclude");
        // A pattern, because a copy may leave crates out.
        workspace.insert("members".into(), vec!["crates/*"].into());
        // Cargo shows the warnings of a path dependency, and a user cannot act on ours.
        workspace.insert("lints".into(), toml::toml! { rust = { warnings = "allow" } }.into());

        let manifest = Table::from_iter([("workspace".into(), workspace.into())]);
        self.push(MANIFEST.into(), Some(manifest.to_string()));
    }

    /// Removes the file and the directory of each module that is declared for tests only.
    fn remove_test_modules(&mut self) -> io::Result<()> {
        let mut modules = BTreeSet::new();
        for file in &self.files {
            let Some(module) = file.path.strip_suffix(".rs") else { continue };
            let directory = module.strip_suffix("/lib").unwrap_or(module);
            let source =
                fs::read_to_string(&file.origin).map_err(|error| error_at(&file.origin, error))?;
            modules.extend(test_modules(&source).map(|name| Path::new(directory).join(name)));
        }

        self.files.retain(|file| {
            let module = Path::new(file.path.trim_end_matches(".rs"));
            !module.ancestors().any(|outer| modules.contains(outer))
        });
        Ok(())
    }

    fn push(&mut self, path: String, rewritten: Option<String>) {
        self.files.push(File { origin: self.root.join(&path), path, rewritten });
    }
}

/// The names in `#[cfg(test)] mod name;`, as rustfmt lays it out at the top level of a file.
fn test_modules(source: &str) -> impl Iterator<Item = &str> {
    source.split("\n#[cfg(").skip(1).filter_map(|item| {
        let mut lines = item.lines();
        lines.next().filter(|cfg| *cfg == "test)]" || cfg.starts_with("all(test,"))?;
        lines.next()?.split_once("mod ")?.1.strip_suffix(';')
    })
}

/// The list `package.include`, unless it is inherited.
fn include(table: &Table) -> Option<&Vec<Value>> {
    table.get("package")?.get("include")?.as_array()
}

/// The names of the dependencies and build dependencies, for every feature and platform.
fn dependencies(manifest: &Table) -> impl Iterator<Item = &String> {
    let platforms = manifest.get("target").and_then(Value::as_table).into_iter().flatten();
    let tables = platforms.filter_map(|(_, platform)| platform.as_table()).chain([manifest]);
    tables
        .flat_map(|table| [table.get("dependencies"), table.get("build-dependencies")])
        .filter_map(|section| section?.as_table())
        .flat_map(Table::keys)
}

fn read_manifest(path: &Path) -> io::Result<Table> {
    let text = fs::read_to_string(path).map_err(|error| error_at(path, error))?;
    text.parse().map_err(|error| error_at(path, error))
}

fn error_at(path: &Path, error: impl Display) -> io::Error {
    io::Error::other(format!("{}: {error}", path.display()))
}
