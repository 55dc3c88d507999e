//! `heardof new`: what it creates, and what it refuses. `examples` compiles and runs the files of
//! the template.

use crate::files::{folder, run};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the project exists")
}

#[test]
fn the_crate_resolves_and_its_service_links_no_tool() {
    let here = folder("new");
    let (code, output) = run(&here, "new guestbook", "");
    assert_eq!(code, Some(0), "{output}");
    let manifest = here.join("guestbook/Cargo.toml");
    let shown = fs::read_to_string(&manifest)
        .expect("it was created")
        .replace(root().to_str().expect("UTF-8"), "/path/to/heardof");
    assert!(
        include_str!("../../../../docs/book/src/new.md").contains(&shown),
        "the book shows another manifest than\n{shown}"
    );

    let dependencies = |edges: &str| {
        let mut cargo = Command::new(env!("CARGO"));
        let output = cargo
            .args(["tree", "--offline", "--edges", edges, "--manifest-path"])
            .arg(&manifest)
            .output()
            .expect("cargo runs");
        assert!(output.status.success(), "{cargo:?}\n{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    let (service, tests) = (dependencies("normal"), dependencies("normal,dev"));
    assert!(service.contains("heardof-runtime "), "{service}");
    for tool in ["heardof-check ", "heardof-prove "] {
        assert!(!service.contains(tool) && tests.contains(tool), "{tool} in\n{service}\n{tests}");
    }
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
        "crates/runtime/Cargo.toml",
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
    let runtime = format!(
        "\"{}/starter\\\"s/crates/runtime\"",
        here.canonicalize().expect("it exists").display()
    );
    assert!(
        read("Cargo.toml").contains(&runtime) && read("Cargo.toml").contains("name = \"my-log\""),
        "{}",
        read("Cargo.toml")
    );
    assert_eq!(read("Cargo.lock"), "Cargo.lock");
}
