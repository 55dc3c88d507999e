//! `-h`, `--help` and `--version`, of the program and of every command.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

const SCREEN_LINES: usize = 24;
const SCREEN_COLUMNS: usize = 80;
/// The width of help on a wider terminal, or without one.
const MAX_COLUMNS: usize = 100;

const PAGE: &str = "docs/book/src/command-line.md";
const PAGE_HEAD: &str = "# The command line

This page is generated from `heardof COMMAND --help`. The store is another program: see
`heardof-store --help`.
";

/// What `heardof LINE` prints through a pipe, on a terminal of this width.
fn output(line: &str, columns: usize) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.args(line.split_whitespace()).env("COLUMNS", columns.to_string());
    let output = command.output().expect("the program starts");

    assert!(output.status.success(), "heardof {line}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The commands that the help lists.
pub fn commands() -> BTreeSet<String> {
    let help = output("-h", SCREEN_COLUMNS);
    let rows = help.lines().skip_while(|line| !line.starts_with("Commands ")).skip(1);
    rows.map_while(|row| row.split_whitespace().next()).map(String::from).collect()
}

fn width(text: &str) -> usize {
    text.lines().map(|line| line.chars().count()).max().unwrap_or_default()
}

#[test]
fn the_short_help_fits_a_screen_and_the_long_one_wraps() {
    let commands = commands();
    assert!(commands.contains("prove"), "{commands:?}");

    for command in commands.iter().map(String::as_str).filter(|name| *name != "help").chain([""]) {
        let short = output(&format!("{command} -h"), SCREEN_COLUMNS);
        assert!(short.lines().count() <= SCREEN_LINES, "{short}");
        assert!(width(&short) <= SCREEN_COLUMNS, "{short}");
        assert!(short.contains("`--help` shows all options"), "{short}");

        for (terminal, limit) in [(SCREEN_COLUMNS, SCREEN_COLUMNS), (300, MAX_COLUMNS)] {
            let long = output(&format!("{command} --help"), terminal);
            assert!(width(&long) <= limit, "{long}");
            assert!(long.contains("\nExample") && long.contains("\nExit codes: "), "{long}");
        }
    }
}

#[test]
fn the_long_help_has_the_rare_options_and_the_details() {
    let short = output("check -h", SCREEN_COLUMNS);
    let long = output("check --help", SCREEN_COLUMNS);

    assert!(short.contains("--phases <") && long.contains("--phases <"), "{short}{long}");
    for detail in ["--no-reduction", "`FILE:NAME`"] {
        assert!(long.contains(detail) && !short.contains(detail), "{detail}\n{short}{long}");
    }
}

#[test]
fn the_book_has_every_command_with_every_flag() {
    let section = |title: &str, line: &str| {
        let help = output(line, MAX_COLUMNS).replace("heardof.exe", "heardof");
        let lines = Vec::from_iter(help.lines().map(str::trim_end));
        format!("\n## {title}\n\n```text\n{}\n```\n", lines.join("\n"))
    };
    let mut expected = PAGE_HEAD.to_string() + &section("Overview", "--help");
    for command in commands().iter().filter(|command| *command != "help") {
        expected += &section(&format!("`{command}`"), &format!("{command} --help"));
    }

    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(PAGE);
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, &expected).expect("the page is writable");
    }
    assert!(
        std::fs::read_to_string(&path).expect(PAGE) == expected,
        "{PAGE} differs from the help; to accept: BLESS=1 cargo test --test program help::"
    );
}

#[test]
fn the_version_names_a_commit_of_this_checkout() {
    let version = output("--version", SCREEN_COLUMNS);
    let number = concat!("heardof ", env!("CARGO_PKG_VERSION"));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    if !root.join(".git").exists() {
        return assert_eq!(version.trim_end(), number);
    }

    // HEAD may have moved since the build.
    let commit = version.trim_end().strip_prefix(&format!("{number} (")).expect(&version);
    let commit = commit.strip_suffix(')').expect(&version);
    let kind = Command::new("git").args(["cat-file", "-t", commit]).current_dir(root).output();
    assert_eq!(kind.expect("git runs").stdout, b"commit\n", "{version}");
}
