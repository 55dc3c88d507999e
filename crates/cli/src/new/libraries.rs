//! Where a new crate gets the libraries of Heardof: from its own copy, a directory or the registry.
//!
//! For example, the program `heardof` contains their sources, and writes them to `vendor/heardof`.

use super::vendor::{self, Extent, File, Sources, VENDOR, VERSIONS};
use crate::Failure;
use std::path::Path;
use std::sync::OnceLock;
use std::{fs, io};

/// Stands for the root of the sources in the template's manifest.
const ROOT: &str = "$HEARDOF";

/// The crates that the manifests name, as directories of the source.
const DEPENDENCIES: [&str; 3] = ["crates/heardof", "crates/log", "crates/service"];

static EMBEDDED: OnceLock<Sources> = OnceLock::new();

/// Gives `new` the result of `heardof_bundle::sources!()`.
pub fn embed_sources(sources: Sources) {
    EMBEDDED.get_or_init(|| sources);
}

pub(crate) enum Libraries {
    Vendored(Sources),
    /// An absolute path.
    Directory(String),
    Registry,
}

impl Libraries {
    /// The `given` directory, else the embedded sources, else what this program was built from.
    pub(crate) fn find(given: Option<&Path>) -> Result<Libraries, Failure> {
        if let Some(root) = given {
            return directory(root, "");
        }
        if let Some(sources) = EMBEDDED.get().filter(|sources| !sources.is_empty()) {
            return Ok(Libraries::Vendored(sources));
        }
        // Cargo resolves the inherited values of a manifest when it packages the crate.
        if !include_str!("../../Cargo.toml").contains("workspace = true") {
            return Ok(Libraries::Registry);
        }

        let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
        directory(root.unwrap_or(Path::new("/")), ", where this program was built")
    }

    /// Fills in the dependencies of the template's manifest.
    pub(super) fn manifest(&self, template: &str) -> String {
        match self {
            // The copy is a workspace of its own, from which its crates inherit.
            Libraries::Vendored(_) => template
                .replace(ROOT, VENDOR)
                .replace("[workspace]", &format!("[workspace]\nexclude = [\"{VENDOR}\"]")),
            Libraries::Directory(root) => {
                // TOML has the escapes of JSON.
                let quoted = serde_json::Value::from(root.as_str()).to_string();
                template.replace(ROOT, &quoted[1..quoted.len() - 1])
            }
            Libraries::Registry => DEPENDENCIES.iter().fold(template.into(), |text, directory| {
                let version = concat!("version = \"=", env!("CARGO_PKG_VERSION"), "\"");
                text.replace(&format!("path = \"{ROOT}/{directory}\""), version)
            }),
        }
    }

    /// The file at `path` in the source, or the files in that directory, in a fixed order.
    pub(crate) fn below(&self, path: &str) -> io::Result<Vec<File>> {
        let origin = match self {
            Libraries::Directory(root) => Path::new(root).join(path),
            Libraries::Registry => return Ok(vec![]),
            Libraries::Vendored(sources) => {
                let found = sources.iter().filter(|(file, _)| Path::new(file).starts_with(path));
                return Ok(found.map(|&(file, content)| (file.into(), content.into())).collect());
            }
        };
        if !origin.is_dir() {
            return Ok(vec![(path.into(), fs::read(origin)?)]);
        }

        let mut files = vec![];
        for entry in fs::read_dir(origin)? {
            files.extend(self.below(&format!("{path}/{}", entry?.file_name().display()))?);
        }
        files.sort();
        Ok(files)
    }

    /// The files that the new crate needs besides those of the template.
    pub(super) fn files(&self, extent: Extent) -> Result<Vec<File>, Failure> {
        let mut files = vec![];
        match self {
            Libraries::Vendored(sources) => files = vendor::files(sources, extent),
            Libraries::Directory(root) => {
                for name in VERSIONS {
                    let path = Path::new(root).join(name);
                    let content = fs::read(&path).map_err(|error| {
                        Failure::usage(format!("cannot read `{}`: {error}", path.display()))
                    })?;
                    files.push((name.into(), content));
                }
            }
            Libraries::Registry => {}
        }
        Ok(files)
    }
}

/// Checks that `root` contains the source. In an error, `origin` follows the path.
fn directory(root: &Path, origin: &str) -> Result<Libraries, Failure> {
    let manifests = DEPENDENCIES.map(|directory| format!("{directory}/Cargo.toml"));
    let mut required = manifests.iter().map(String::as_str).chain(VERSIONS);
    if let Some(missing) = required.find(|file| !root.join(file).is_file()) {
        return Err(Failure::usage(format!(
            "the source of Heardof is not in `{}`{origin}: {missing} is missing. The new crate \
             depends on it; pass the root directory of a copy with --heardof PATH",
            root.display()
        )));
    }

    let root = root
        .canonicalize()
        .map_err(|error| Failure::usage(format!("cannot resolve `{}`: {error}", root.display())))?;
    root.into_os_string().into_string().map(Libraries::Directory).map_err(|root| {
        Failure::usage(format!("`{}` is not UTF-8, which Cargo needs", root.display()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEMPLATE: &str = concat!(
        include_str!("../../template/Cargo.toml.in"),
        include_str!("../../template/service/Cargo.toml.in")
    );

    #[test]
    fn dependencies_from_the_registry_are_exact_versions() {
        let manifest = Libraries::Registry.manifest(TEMPLATE);
        let version = format!("{{ version = \"={}\"", env!("CARGO_PKG_VERSION"));
        assert_eq!(manifest.matches(&version).count(), TEMPLATE.matches(ROOT).count());
    }

    #[test]
    fn a_program_without_embedded_sources_uses_its_source_directory() {
        assert!(matches!(Libraries::find(None), Ok(Libraries::Directory(_))));
    }
}
