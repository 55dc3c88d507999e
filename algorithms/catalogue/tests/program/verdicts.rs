//! Small sources aimed at weak spots of reader, checker and prover. Each file of
//! `testdata/verdicts` begins with `// expect: COMMAND => exit CODES`, the exit codes that are
//! right for it. A file that may be refused also has the message, as in `exit 1 2: contains itself`.
//! Otherwise it would pass when it no longer parses.

use heardof_test_support::{REPEATABLE, not_tested};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub fn sources(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory)
        .expect("the directory exists")
        .map(|entry| entry.expect("it is readable").path());
    entries.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] }).collect()
}

/// The exit code of a file that is refused.
const REFUSED: i32 = 2;

/// The first line of a file.
struct Expectation<'a> {
    line: &'a str,
    codes: Vec<i32>,
    refusal: Option<&'a str>,
}

impl Expectation<'_> {
    /// `None` for a module of another file.
    fn of(source: &str) -> Option<Expectation<'_>> {
        let header = source.lines().next()?.strip_prefix("// expect: ")?;
        let (line, outcome) = header.split_once(" => exit ").expect(header);
        let (codes, refusal) = match outcome.split_once(": ") {
            Some((codes, message)) => (codes, Some(message)),
            None => (outcome, None),
        };

        let codes = Vec::from_iter(codes.split(' ').map(|code| code.parse().expect(header)));
        assert_eq!(codes.contains(&REFUSED), refusal.is_some(), "only 2 has a message: {header}");
        Some(Expectation { line, codes, refusal })
    }

    fn accepts(&self, code: Option<i32>, printed: &str) -> bool {
        match code {
            Some(REFUSED) => self.refusal.is_some_and(|message| printed.contains(message)),
            _ => code.is_some_and(|code| self.codes.contains(&code)),
        }
    }
}

/// Runs the `least` or more files that expect `command`, and fails with those that end otherwise.
fn assert_verdicts(command: &str, least: usize) {
    let (mut tried, mut wrong) = (0, vec![]);
    for file in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/verdicts")) {
        let source = fs::read_to_string(&file).expect("it is text");
        let Some(expectation) = Expectation::of(&source) else { continue };
        let Some(flags) = expectation.line.strip_prefix(command) else { continue };

        let output = Command::new(env!("CARGO_BIN_EXE_heardof"))
            .envs(REPEATABLE)
            // The comparison would hide a misreading behind the exit code 3.
            .args(crate::files::without_rustc(command))
            .arg(&file)
            .args(flags.split_whitespace())
            .output()
            .expect("the program starts");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();

        if !expectation.accepts(output.status.code(), &printed) {
            let header = source.lines().next().unwrap_or_default();
            wrong.push(format!("{}: {}\n{header}\n{printed}", file.display(), output.status));
        }
        tried += 1;
    }
    assert!(
        tried >= least && wrong.is_empty(),
        "{} of {tried} are wrong:\n{}",
        wrong.len(),
        wrong.join("\n")
    );
}

#[test]
fn a_refusal_counts_only_with_its_message() {
    let expectation = Expectation::of("// expect: check => exit 1 2: contains itself").unwrap();

    assert!(expectation.accepts(Some(1), ""));
    assert!(expectation.accepts(Some(2), "error: `Ctx` contains itself"));
    assert!(!expectation.accepts(Some(2), "error: expected `;`"));
    assert!(!expectation.accepts(Some(0), "contains itself"));
}

#[test]
#[ignore = "slow"]
fn check_gives_the_expected_verdicts() {
    assert_verdicts("check", 10);
}

#[test]
#[ignore = "slow"]
fn prove_gives_the_expected_verdicts() {
    if let Err(error) = heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3) {
        return not_tested(error);
    }
    assert_verdicts("prove", 10);
}

#[test]
#[ignore = "slow"]
fn simulate_gives_the_expected_verdicts() {
    assert_verdicts("simulate", 2);
}

#[test]
#[ignore = "slow"]
fn a_timely_network_keeps_every_run_inside_the_safety_predicates() {
    let verdicts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/verdicts");
    for file in ["optional_broadcast.rs", "timely_primary.rs", "timely_log.rs"] {
        let line = format!("simulate {file} -n 3 --seeds 30 --instances 1 --faults none --json");
        let (code, printed) = crate::files::run(&verdicts, &line, "");
        assert!(code == Some(0) && printed.contains("\"outside\": 0,"), "{file}: {printed}");
    }
}
