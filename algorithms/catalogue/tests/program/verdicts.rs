//! Small sources aimed at weak spots of reader, checker and prover. Each file of
//! `testdata/verdicts` begins with `// expect: COMMAND => exit CODES`, the exit codes that are
//! right for it.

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

/// Runs the `least` or more files that expect `command`, and fails with those that end otherwise.
fn assert_verdicts(command: &str, least: usize) {
    let (mut tried, mut wrong) = (0, vec![]);
    for file in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/verdicts")) {
        let source = fs::read_to_string(&file).expect("it is text");
        let expectation = source
            .lines()
            .next()
            .and_then(|line| line.strip_prefix("// expect: ")?.strip_prefix(command));
        // The others are modules of a file with an expectation, or belong to the other command.
        let Some((flags, codes)) = expectation.and_then(|rest| rest.split_once(" => exit ")) else {
            continue;
        };
        let mut program = Command::new(env!("CARGO_BIN_EXE_heardof"));
        program.envs(REPEATABLE);
        let output = program
            // The comparison would hide a misreading behind the exit code 3.
            .args(crate::files::without_rustc(command))
            .arg(&file)
            .args(flags.split_whitespace())
            .output()
            .expect("the program starts");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        // Exit code 2 must come from the source, not from a mistake in the command line or a
        // missing solver.
        let is_explained = output.status.code() != Some(2)
            || !(printed.contains(" --help`") || printed.contains("no z3"));
        if !is_explained || !codes.split(' ').any(|code| code.parse().ok() == output.status.code())
        {
            wrong.push(format!(
                "{}: {}, expected {codes}\n{printed}",
                file.display(),
                output.status
            ));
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
