//! `new`: creates a crate with an algorithm, a service around it, and a test that checks and proves
//! it. With `--service`, the crate is a proved object that serves HTTP.
//!
//! Example: `heardof new guestbook` copies `crates/cli/template` to `guestbook`. The workspace
//! compiles and tests the same files as the programs `starter` and `locks` of `examples`.

pub(crate) mod libraries;
pub(crate) mod vendor;

pub use libraries::embed_sources;

use crate::args::New;
use crate::{Failure, Verdict};
use libraries::Libraries;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use vendor::{Extent, File, VENDOR};

/// The name of the crate in the template.
const PLACEHOLDER: &str = "starter";

struct Template {
    /// It has another name in the template, because Cargo does not package a directory that
    /// contains a manifest.
    manifest: &'static str,
    /// The path, the content and the description of each file.
    files: &'static [(&'static str, &'static str, &'static str)],
    /// What the crate needs of the libraries.
    extent: Extent,
    next_steps: &'static str,
}

const IGNORED: &str = "/target\n/data\n*.key\n*.sign\n";

const ALGORITHM: Template = Template {
    manifest: include_str!("../template/Cargo.toml.in"),
    files: &[
        (
            "src/algorithm.rs",
            include_str!("../template/src/algorithm.rs"),
            "a replicated log, with its specification",
        ),
        (
            "src/algorithm.proof",
            include_str!("../template/src/algorithm.proof"),
            "the record of its proof, which `heardof prove` renews",
        ),
        ("src/main.rs", include_str!("../template/src/main.rs"), "a key-value service on it"),
        (
            "cluster.toml",
            include_str!("../template/cluster.toml"),
            "three processes on this machine",
        ),
        (
            "tests/verify.rs",
            include_str!("../template/tests/verify.rs"),
            "checks and proves the algorithm",
        ),
    ],
    extent: Extent::Log,
    next_steps: "`cargo test`, then `cargo run` for the service's usage",
};

const SERVICE: Template = Template {
    manifest: include_str!("../template/service/Cargo.toml.in"),
    files: &[
        (
            "src/main.rs",
            include_str!("../template/service/src/main.rs"),
            "a lock with leases, its claims, and its service",
        ),
        (
            "src/main.proof",
            include_str!("../template/service/src/main.proof"),
            "the record of its proof, which `heardof prove` renews",
        ),
        (
            "service.toml",
            include_str!("../template/service/service.toml"),
            "three replicas on this machine",
        ),
    ],
    extent: Extent::Service,
    next_steps: "`cargo run` for the usage; after an edit, `heardof prove src/main.rs --record`",
};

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

pub(crate) fn new(args: &New) -> Result<Verdict, Failure> {
    let directory = &args.name;
    let name = crate_name(directory)?;
    let template = if args.service { &SERVICE } else { &ALGORITHM };
    let libraries = Libraries::find(args.heardof.as_deref())?;
    let extent = if args.all_libraries { Extent::All } else { template.extent };
    let files = files(name, template, &libraries, extent)?;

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
    for (path, _, description) in template.files {
        println!("  {path:<20} {description}");
    }
    if matches!(libraries, Libraries::Vendored(_)) {
        println!("  {VENDOR}       Heardof's libraries; give them a commit of their own");
    }
    println!("next, in that directory: {}", template.next_steps);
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

fn files(
    name: &str,
    template: &Template,
    libraries: &Libraries,
    extent: Extent,
) -> Result<Vec<File>, Failure> {
    let manifest = libraries.manifest(&template.manifest.replace(PLACEHOLDER, name));
    let mut files =
        vec![("Cargo.toml".into(), manifest.into()), (".gitignore".into(), IGNORED.into())];
    for (path, text, _) in template.files {
        files.push((path.to_string(), text.replace(PLACEHOLDER, name).into()));
    }
    files.extend(libraries.files(extent)?);
    Ok(files)
}

fn write(directory: &Path, files: &[File]) -> io::Result<()> {
    for (path, content) in files {
        let path = directory.join(path);
        fs::create_dir_all(path.parent().unwrap_or(directory))?;
        fs::write(path, content)?;
    }
    Ok(())
}
