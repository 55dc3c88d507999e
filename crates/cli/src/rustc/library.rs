//! Builds the crate `heardof` that files are compiled against: the language and the harness.
//!
//! For example, the program `heardof` writes six of its embedded crates to the cache and runs Cargo
//! there. The attributes need `syn`, which Cargo downloads only if it has no copy.

use super::cache::{self, Shelf};
use super::error::Error;
use super::toolchain::{Output, Toolchain, run};
use crate::deadline::Deadline;
use crate::new::libraries::Libraries;
use crate::new::vendor::File;
use indicatif::ProgressBar;
use serde_json::Value;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const SHELF: Shelf = Shelf { name: "libraries", max_slots: 4 };
/// The direct dependencies of the library, as directories of `crates`.
const DIRECT: [&str; 2] = ["harness", "language"];
/// What those depend on.
const INDIRECT: [&str; 4] = ["builtins", "macros", "model", "syntax"];

const MANIFEST: &str = r#"[package]
name = "heardof"
edition = "2024"

[workspace]
exclude = ["vendor"]

[profile.harness]
inherits = "dev"
debug = false
incremental = false
overflow-checks = true
panic = "unwind"

[dependencies]
"#;

/// The harness needs no texts. So `helpers!` drops its arguments, and helpers need no `#[pure]`.
const SOURCE: &str = "pub use heardof_harness::serve;
pub use heardof_language::*;

pub trait Entry<const INDEX: usize> {
    fn serve();
}

pub mod __private {
    pub use crate::no_helpers as helpers;
    pub use heardof_language::__private::*;
}

#[macro_export]
macro_rules! no_helpers {
    ($($twins:tt)*) => { $crate::__private::std::vec::Vec::new() };
}

#[macro_export]
macro_rules! cli {
    ($($algorithms:tt)*) => {};
}
";

/// The directory with `libheardof.rlib` and its dependencies.
pub(crate) fn get(
    toolchain: &Toolchain,
    deadline: Deadline,
    bar: &ProgressBar,
) -> Result<PathBuf, Error> {
    let files = files()?;
    let note = |text: &str| bar.suspend(|| eprintln!("{text}"));
    let waiting = || note("waiting for another process that builds the model library");
    let slot = match SHELF.lock(inputs(toolchain, &files), deadline, &waiting) {
        Err(Error::TimedOut) => return Err(Error::LibraryTimedOut),
        slot => slot?,
    };
    if slot.is_built() {
        return Ok(slot.output());
    }

    note(&format!(
        "building the model library for rustc {}, once (--no-rustc skips the comparison)",
        toolchain.release()
    ));
    for (path, content) in &files {
        cache::write(&slot.scratch().join(path), content)?;
    }
    let progress = |line: &str| {
        if ["Compiling ", "Download", "Blocking "].iter().any(|word| line.trim().starts_with(word))
        {
            note(line.split(" (").next().unwrap_or(line));
        }
    };

    let mut output = cargo(toolchain, &slot.scratch(), &["--offline"], deadline, &progress)?;
    // Without any message about a crate, Cargo has not got as far as compiling.
    if !output.status.success() && output.stdout.is_empty() {
        output = cargo(toolchain, &slot.scratch(), &[], deadline, &progress)?;
    }
    if !output.status.success() {
        let first_error = output.stderr.find("error").unwrap_or(0);
        return Err(Error::Library(output.stderr[first_error..].trim_end().into()));
    }

    slot.commit(&artifacts(&output.stdout))?;
    Ok(slot.output())
}

/// The same directory, if that takes neither a build nor waiting.
pub(crate) fn if_built(toolchain: &Toolchain) -> Option<PathBuf> {
    let inputs = inputs(toolchain, &files().ok()?);
    let slot = SHELF.lock(inputs, Deadline::after(Duration::ZERO), &|| ()).ok()?;
    slot.is_built().then(|| slot.output())
}

fn inputs(toolchain: &Toolchain, files: &[File]) -> Vec<u8> {
    let mut inputs = toolchain.version.clone().into_bytes();
    for (path, content) in files {
        inputs.extend_from_slice(format!("{path} {}\n", content.len()).as_bytes());
        inputs.extend_from_slice(content);
    }
    inputs
}

/// The files of the library's package.
fn files() -> Result<Vec<File>, Error> {
    let libraries = Libraries::find(None).map_err(|failure| Error::Library(failure.message))?;
    let mut wanted = vec!["Cargo.lock".to_string(), "Cargo.toml".into()];
    for name in DIRECT.iter().chain(&INDIRECT) {
        wanted.extend([format!("crates/{name}/Cargo.toml"), format!("crates/{name}/src")]);
    }

    let mut files = vec![];
    for path in wanted {
        files.extend(libraries.below(&path).map_err(Error::at(Path::new(&path)))?);
    }
    for (path, _) in files.iter_mut().filter(|(path, _)| path != "Cargo.lock") {
        path.insert_str(0, "vendor/");
    }

    let mut manifest = MANIFEST.to_string();
    for name in DIRECT {
        manifest += &match libraries {
            Libraries::Registry => format!("heardof-{name} = \"={}\"\n", env!("CARGO_PKG_VERSION")),
            _ => format!("heardof-{name}.path = \"vendor/crates/{name}\"\n"),
        };
    }
    files.extend([("Cargo.toml".into(), manifest.into()), ("src/lib.rs".into(), SOURCE.into())]);
    Ok(files)
}

fn cargo(
    toolchain: &Toolchain,
    package: &Path,
    flags: &[&str],
    deadline: Deadline,
    progress: &dyn Fn(&str),
) -> Result<Output, Error> {
    let mut command = Command::new(&toolchain.cargo);
    command.current_dir(package).args(["build", "--profile=harness", "--color=never"]).args(flags);
    command.arg("--message-format=json-render-diagnostics");
    // The user's settings for other projects are not among the inputs of the slot.
    command.args(["--target-dir=target", "--target", toolchain.host()]);
    command.env("CARGO_BUILD_BUILD_DIR", package.join("target"));
    command.env("CARGO_ENCODED_RUSTFLAGS", "").env("RUSTC", &toolchain.rustc);

    run(&mut command, deadline, progress).map_err(|error| match error.kind() {
        ErrorKind::TimedOut => Error::LibraryTimedOut,
        _ => Error::NoToolchain("cargo", error.to_string()),
    })
}

/// The files that rustc needs, from Cargo's messages. The attributes contain their dependencies.
fn artifacts(messages: &str) -> Vec<PathBuf> {
    let needed =
        ["heardof", "heardof_harness", "heardof_language", "heardof_macros", "heardof_model"];
    let mut files = vec![];
    for message in messages.lines().filter_map(|line| line.parse::<Value>().ok()) {
        if needed.iter().any(|name| message["target"]["name"] == *name) {
            let names = message["filenames"].as_array().into_iter().flatten();
            files.extend(names.filter_map(Value::as_str).map(PathBuf::from));
        }
    }
    files.retain(|file| file.is_file());
    files
}
