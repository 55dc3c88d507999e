//! The copy of Heardof's libraries in a new crate, and the files that keep tools out of it.
//!
//! For example, the copy lacks `crates/runtime`, on which the template does not depend. The user
//! commits the copy: then a clone and a container build need Cargo only, and no `heardof` of
//! exactly this version.

use std::path::Path;

/// The relative path and the content of a file of the new crate.
pub(crate) type File = (String, Vec<u8>);
pub(crate) type Sources = &'static [(&'static str, &'static [u8])];

/// The files of the source that make the new crate use the same versions of compiler and
/// dependencies.
pub(super) const VERSIONS: [&str; 2] = ["Cargo.lock", "rust-toolchain.toml"];

/// The directory of the copy in the new crate.
pub(super) const VENDOR: &str = "vendor/heardof";

/// The crates and files that no template uses.
const UNUSED: [&str; 3] = ["algorithms/build.rs", "algorithms/src", "crates/runtime"];

/// The features of the log that the template does not enable, each with its module.
const UNUSED_FEATURES: [(&str, &str); 2] =
    [("sqlite", "crates/log/src/sqlite"), ("testing", "crates/log/src/simulation")];

const HINT: &str = "`heardof new --all-libraries` writes a complete vendor/heardof";

/// How much of the libraries a new crate gets.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// What a crate on the log and its tests compile.
    Log,
    /// Also `heardof-service`.
    Service,
    /// Also the runtime, the catalogue of algorithms, and all features of the log.
    All,
}

/// The files of the copy and its `.gitattributes`, relative to the new crate.
pub(super) fn files(sources: Sources, extent: Extent) -> Vec<File> {
    let wanted = sources.iter().filter(|(path, _)| is_needed(path, extent));
    let mut copy = Vec::from_iter(wanted.map(|&(path, content)| (path.into(), content.into())));
    if extent != Extent::All {
        copy.extend(replacements());
    }
    // `cargo fmt --all` also formats path dependencies.
    copy.push(("rustfmt.toml".into(), "disable_all_formatting = true\n".into()));

    // Cargo and rustup read their files only at the root of the new crate.
    for (path, _) in copy.iter_mut().filter(|(path, _)| !VERSIONS.contains(&path.as_str())) {
        *path = format!("{VENDOR}/{path}");
    }

    let attributes = format!("/{VENDOR}/** -diff linguist-vendored linguist-generated\n");
    copy.push((".gitattributes".into(), attributes.into()));
    copy
}

fn is_needed(path: &str, extent: Extent) -> bool {
    let stem = Path::new(path).with_extension("");
    let is_unused = UNUSED.iter().any(|unused| Path::new(path).starts_with(unused))
        || UNUSED_FEATURES.iter().any(|(_, module)| stem.starts_with(module));

    match extent {
        Extent::Log => !is_unused && !Path::new(path).starts_with("crates/service"),
        Extent::Service => !is_unused,
        Extent::All => true,
    }
}

/// The files that stand for what was left out, and that say how to get it.
fn replacements() -> Vec<File> {
    let mut files = vec![];
    for (feature, module) in UNUSED_FEATURES {
        let message = format!("this copy of heardof-log lacks the feature `{feature}`; {HINT}");
        files.push((format!("{module}.rs"), format!("compile_error!({message:?});\n").into()));
    }

    let algorithms = format!(
        "//! Only the algorithms that the log links.\n//! {HINT}.\n\n\
         pub use heardof_algorithms_log::*;\n"
    );
    files.push(("algorithms/src/lib.rs".into(), algorithms.into()));
    files
}
