//! `heardof new`: what it creates, and what it refuses. `examples` compiles and runs the files of
//! the template.

use crate::files::{folder, run};
use heardof_test_support::by_tier;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the project exists")
}

/// Creates a crate in the folder of `test`, and returns the directory to which it was then moved.
fn moved_crate(test: &str, flags: &str) -> PathBuf {
    let here = folder(test);
    let (code, output) = run(&here, &format!("new guestbook {flags}"), "");
    assert_eq!(code, Some(0), "{output}");

    // At another depth, a relative path out of the crate breaks too.
    let moved = here.join("another machine/copy");
    fs::create_dir_all(&moved).expect("the folder is writable");
    fs::rename(here.join("guestbook"), &moved).expect("the folder is writable");
    moved
}

/// Runs Cargo, which must succeed without a warning, and returns its standard output.
fn cargo(directory: &Path, line: &str) -> String {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(line.split(' ')).arg("--offline").current_dir(directory);
    cargo.env("CARGO_TARGET_DIR", Path::new(env!("CARGO_TARGET_TMPDIR")).join("new"));
    let output = cargo.env("CARGO_PROFILE_DEV_DEBUG", "false").output().expect("cargo runs");

    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !errors.contains("warning"), "{cargo:?}\n{errors}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn git(directory: &Path, line: &str) -> String {
    let mut git = Command::new("git");
    // A hook of git sets variables that name the project's own repository.
    git.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
    let output = git.args(line.split(' ')).current_dir(directory).output().expect("git runs");

    assert!(output.status.success(), "git {line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn the_copy_has_only_what_the_crate_compiles() {
    let needed = moved_crate("new_needed", "");
    let all = moved_crate("new_all", "--all-libraries");
    for (path, is_needed, is_library) in [
        ("algorithms/log/src/stable_log.rs", true, true),
        ("algorithms/log/src/catalogue.proof", true, true),
        ("algorithms/src/zab.rs", false, true),
        ("crates/runtime/src/lib.rs", false, true),
        ("crates/service/src/lib.rs", false, true),
        ("crates/log/src/simulation/driver.rs", false, true),
        ("crates/log/src/handle/tests.rs", false, false),
        ("crates/explorer/src/page/tests", false, false),
        ("crates/logic/src/solver/impostor.rs", false, false),
        ("crates/log/LICENSE-MIT", false, false),
        ("Cargo.lock", false, false),
    ] {
        let is_in = |directory: &Path| directory.join("vendor/heardof").join(path).exists();
        assert!(root().join(path).exists(), "{path} has moved");
        assert_eq!((is_in(&needed), is_in(&all)), (is_needed, is_library), "{path}");
    }

    let tree = cargo(&needed, "tree --edges normal,dev");
    assert!(!tree.contains("heardof-algorithms "), "the log needs the catalogue: {tree}");
    let copied = fs::read_dir(needed.join("vendor/heardof/crates")).expect("it is readable");
    let unused: BTreeSet<_> = copied
        .map(|entry| entry.expect("it is readable").file_name().display().to_string())
        .filter(|name| !tree.contains(&format!("/crates/{name})")))
        .collect();
    assert_eq!(unused, BTreeSet::new());
}

#[test]
fn git_tracks_the_copy_and_shows_none_of_its_lines() {
    let directory = moved_crate("new_git", "");
    git(&directory, "init");
    git(&directory, "add .");
    assert_eq!(git(&directory, "ls-files --others"), "", "a clone would lack these files");

    let changes = git(&directory, "diff --cached --numstat");
    assert!(changes.contains("vendor/heardof/") && changes.contains("src/main.rs"), "{changes}");
    for line in changes.lines() {
        assert_eq!(line.starts_with("-\t-\t"), line.contains("\tvendor/"), "{line}");
    }
}

#[test]
fn rustfmt_skips_the_copy() {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["fmt", "--all", "--", "--verbose"]).current_dir(moved_crate("new_format", ""));
    let output = cargo.output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let log = String::from_utf8_lossy(&output.stdout);
    let files = String::from_iter(log.lines().filter_map(|line| line.strip_prefix("Formatting ")));
    assert!(files.contains("src/main.rs") && !files.contains("copy/vendor/"), "{log}");
}

#[test]
fn the_crate_contains_no_absolute_path() {
    let directory = moved_crate("new_paths", "");
    for file in ["Cargo.lock", "vendor/heardof/LICENSE-APACHE", "vendor/heardof/LICENSE-MIT"] {
        assert!(directory.join(file).is_file(), "{file} is missing");
    }

    let source = format!("\"{}/crates", root().display());
    let mut paths = vec![directory];
    while let Some(path) = paths.pop() {
        assert!(!path.is_symlink(), "{} is a link", path.display());
        if path.is_dir() {
            let entries = fs::read_dir(path).expect("it is readable");
            paths.extend(entries.map(|entry| entry.expect("it is readable").path()));
            continue;
        }
        let content = fs::read(&path).expect("it is readable");
        let absolute = if path.ends_with("Cargo.toml") { "path = \"/" } else { &source };
        assert!(!String::from_utf8_lossy(&content).contains(absolute), "{}", path.display());
    }
}

#[test]
#[ignore = "slow"]
fn the_crate_compiles_after_a_move() {
    // Only the crate's tests link the tools, whose packaged files `xtask package` type-checks.
    cargo(&moved_crate("new_moved", ""), by_tier("check", "check --all-targets"));
}

#[test]
fn the_crate_resolves_and_its_service_links_no_tool() {
    let directory = moved_crate("new", "");
    let manifest = fs::read_to_string(directory.join("Cargo.toml")).expect("it was created");
    assert!(
        include_str!("../../../../docs/book/src/new.md").contains(&manifest),
        "the book shows another manifest than\n{manifest}"
    );

    let service = cargo(&directory, "tree --edges normal");
    let tests = cargo(&directory, "tree --edges normal,dev");
    assert!(service.contains("heardof-log "), "{service}");
    for tool in ["heardof-check ", "heardof-prove "] {
        assert!(!service.contains(tool) && tests.contains(tool), "{tool} in\n{service}\n{tests}");
    }
}

#[test]
fn a_service_is_the_file_of_the_book_and_links_no_tool() {
    let directory = moved_crate("new_service", "--service");
    let source = fs::read_to_string(directory.join("src/main.rs")).expect("it was created");
    assert!(source.lines().count() <= 100, "the service has grown");
    let page = include_str!("../../../../docs/book/src/lock-service.md").split_inclusive('\n');
    let shown = String::from_iter(page.filter(|line| !line.starts_with("# ")));
    assert!(shown.contains(&source), "the book shows another service than\n{source}");

    let tree = cargo(&directory, "tree --edges normal");
    assert!(tree.contains("heardof-service ") && !tree.contains("heardof-prove "), "{tree}");
}

#[test]
fn bad_names_and_sources_are_refused() {
    let here = folder("new_refused");
    fs::create_dir(here.join("taken")).expect("the folder is writable");
    let long = "a".repeat(65);
    for (words, message) in [
        ("taken", "`taken` already exists"),
        ("1st", "a name starts with a letter"),
        ("a.b", "a name starts with a letter"),
        ("größe", "ASCII letters"),
        ("..", "a name starts with a letter"),
        (&long, "at most 64 characters"),
        ("proc-macro", "Rust or Cargo reserves that name"),
        ("heardof-core", "the crates of Heardof have such names"),
        ("missing/log", "cannot create `missing/log`"),
        (
            "log --heardof taken",
            "the source of Heardof is not in `taken`: crates/heardof/Cargo.toml is missing",
        ),
    ] {
        let (code, output) = run(&here, &format!("new {words}"), "");
        assert!(code == Some(2) && output.contains(message), "new {words}: {code:?}: {output}");
    }
    assert_eq!(fs::read_dir(&here).expect("it exists").count(), 1, "nothing is left behind");
}

#[test]
fn another_source_is_used_by_its_absolute_path() {
    let here = folder("new_source");
    for file in [
        "crates/heardof/Cargo.toml",
        "crates/log/Cargo.toml",
        "crates/service/Cargo.toml",
        "Cargo.lock",
        "rust-toolchain.toml",
    ] {
        let path = here.join("starter\"s").join(file);
        fs::create_dir_all(path.parent().expect("it is in a folder"))
            .expect("the folder is writable");
        fs::write(path, file).expect("the folder is writable");
    }
    let (code, output) = run(&here, "new ./my-log --heardof starter\"s", "");
    assert_eq!(code, Some(0), "{output}");
    let read = |file: &str| fs::read_to_string(here.join("my-log").join(file)).expect(file);
    let log = format!(
        "\"{}/starter\\\"s/crates/log\"",
        here.canonicalize().expect("it exists").display()
    );
    assert!(
        read("Cargo.toml").contains(&log) && read("Cargo.toml").contains("name = \"my-log\""),
        "{}",
        read("Cargo.toml")
    );
    assert_eq!(read("Cargo.lock"), "Cargo.lock");
}
