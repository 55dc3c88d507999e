//! `new`: creates a crate with an algorithm, a service around it, and a test that checks and proves
//! it.
//!
//! Example: `heardof new guestbook` copies `crates/cli/template` to `guestbook`. The workspace
//! compiles and tests the same files as the program `starter` of `examples`.

use crate::args::New;
use crate::{Failure, Verdict};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The name of the crate in the template.
const PLACEHOLDER: &str = "starter";

/// The manifest has another name in the template, because Cargo does not package a directory that
/// contains one.
const MANIFEST: &str = include_str!("../template/Cargo.toml.in");

const TEMPLATE: [(&str, &str); 5] = [
    (".gitignore", "/target\n/data\n"),
    ("cluster.toml", include_str!("../template/cluster.toml")),
    ("src/algorithm.rs", include_str!("../template/src/algorithm.rs")),
    ("src/main.rs", include_str!("../template/src/main.rs")),
    ("tests/verify.rs", include_str!("../template/tests/verify.rs")),
];

/// The crates that the manifest names, as directories of the source.
const DEPENDENCIES: [&str; 2] = ["crates/heardof", "crates/runtime"];

/// The files of the source that make the new crate use the same versions of compiler and
/// dependencies.
const VERSIONS: [&str; 2] = ["Cargo.lock", "rust-toolchain.toml"];

/// Names that Cargo or rustc do not accept for a program, or that shadow the standard library.
const RESERVED: [&str; 12] = [
    "alloc",
    "build",
    "core",
    "crate",
    "deps",
    "examples",
    "incremental",
    "proc_macro",
    "self",
    "std",
    "super",
    "test",
];

/// The longest name of a crate, in bytes.
const MAX_NAME: usize = 64;

pub fn new(args: &New) -> Result<Verdict, Failure> {
    let (directory, name) = (&args.name, crate_name(&args.name)?);
    let files = files(name, &source(args.heardof.as_deref())?)?;
    fs::create_dir(directory).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => {
            Failure::usage(format!("`{}` already exists; choose another name", directory.display()))
        }
        _ => Failure::usage(format!("cannot create `{}`: {error}", directory.display())),
    })?;
    if let Err(error) = write(directory, &files) {
        // The directory was created above, and an incomplete crate would block the next attempt.
        let _ = fs::remove_dir_all(directory);
        return Err(Failure::usage(format!("cannot write to `{}`: {error}", directory.display())));
    }
    println!("created the crate `{name}` in {}", directory.display());
    println!("  src/algorithm.rs  a replicated log, with its specification");
    println!("  src/main.rs       a key-value service on it");
    println!("  cluster.toml      three processes on this machine");
    println!("  tests/verify.rs   checks and proves the algorithm");
    println!(
        "next, in that directory: `cargo test`, then `cargo run` for the commands of the service"
    );
    Ok(Verdict::Holds)
}

/// The last component of `directory`, if a crate can have that name.
fn crate_name(directory: &Path) -> Result<&str, Failure> {
    let name = directory.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let problem =
        if !name.starts_with(|c: char| c.is_ascii_alphabetic()) || !name.chars().all(is_allowed) {
            "a name starts with a letter, and consists of ASCII letters, digits, `-` and `_`"
                .to_string()
        } else if name.len() > MAX_NAME {
            format!("a name has at most {MAX_NAME} characters")
        } else if RESERVED.contains(&name.replace('-', "_").as_str()) {
            "Rust or Cargo reserves that name".to_string()
        } else if name.split(['-', '_']).next() == Some("heardof") {
            "the crates of Heardof have such names".to_string()
        } else {
            return Ok(name);
        };
    Err(Failure::usage(format!(
        "`{}` cannot be the name of the crate: {problem}",
        directory.display()
    )))
}

/// The absolute path of the source of Heardof: the `given` one, or the one that this program was
/// built from.
fn source(given: Option<&Path>) -> Result<PathBuf, Failure> {
    let built_from =
        Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap_or(Path::new("/"));
    let root = given.unwrap_or(built_from);
    let manifests = DEPENDENCIES.map(|directory| format!("{directory}/Cargo.toml"));
    if let Some(missing) =
        manifests.iter().map(String::as_str).chain(VERSIONS).find(|file| !root.join(file).is_file())
    {
        let origin = if given.is_none() { ", where this program was built" } else { "" };
        return Err(Failure::usage(format!(
            "the source of Heardof is not in `{}`{origin}: {missing} is missing. The new crate \
             depends on it; pass the root directory of a copy with --heardof PATH",
            root.display()
        )));
    }
    root.canonicalize()
        .map_err(|error| Failure::usage(format!("cannot resolve `{}`: {error}", root.display())))
}

/// The path and the text of each file of the new crate.
fn files(name: &str, source: &Path) -> Result<Vec<(&'static str, String)>, Failure> {
    let root = source.to_str().ok_or_else(|| {
        Failure::usage(format!("`{}` is not UTF-8, which Cargo needs", source.display()))
    })?;
    // TOML has the escapes of JSON.
    let quoted = serde_json::Value::from(root).to_string();
    let manifest =
        MANIFEST.replace(PLACEHOLDER, name).replace("$HEARDOF", &quoted[1..quoted.len() - 1]);
    let mut files = vec![("Cargo.toml", manifest)];
    files.extend(TEMPLATE.map(|(path, text)| (path, text.replace(PLACEHOLDER, name))));
    for path in VERSIONS {
        let text = fs::read_to_string(source.join(path));
        files.push((
            path,
            text.map_err(|error| {
                Failure::usage(format!("cannot read `{}`: {error}", source.join(path).display()))
            })?,
        ));
    }
    Ok(files)
}

fn write(directory: &Path, files: &[(&str, String)]) -> io::Result<()> {
    for (path, text) in files {
        let path = directory.join(path);
        fs::create_dir_all(path.parent().unwrap_or(directory))?;
        fs::write(path, text)?;
    }
    Ok(())
}
