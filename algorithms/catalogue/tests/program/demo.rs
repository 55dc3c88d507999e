//! `heardof demo`: a success in a few lines, and a failure with its whole report.

use crate::files::{folder, run};
use heardof::cli::{Registry, execute};
use heardof_cli::Catalogue;
use heardof_test_support::REPEATABLE;
use std::process::Command;

/// If it is set, the test of a crate's demo is that crate's program, with these arguments.
const ARGUMENTS: &str = "HEARDOF_TEST_DEMO";

#[test]
fn five_results_take_about_forty_lines() {
    let (code, output) = run(&folder("demo"), "demo", "");
    assert_eq!(code, Some(0), "{output}");

    assert_eq!(output.matches("$ heardof ").count(), 5, "{output}");
    for result in ["holds, checked for", "all proved, for every n", "0 mismatches", "demo: holds"] {
        assert!(output.contains(result), "{result}\n{output}");
    }
    assert!(output.lines().count() <= 46, "{output}");
    assert!(output.lines().all(|line| line.chars().count() <= 100), "{output}");

    // A search would go on to more phases.
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    for step in output.split("$ heardof ").filter(|step| step.starts_with("check")) {
        let (line, _) = step.split_once('\n').expect("a result follows the command");
        let mut program = Command::new(env!("CARGO_BIN_EXE_heardof"));
        let typed = program.args(line.split(' ')).envs(REPEATABLE).output().expect("it starts");
        let typed = String::from_utf8_lossy(&typed.stdout);

        let verdict = typed.lines().rfind(|line| line.contains("holds")).expect("it holds");
        let (verdict, _seconds) = verdict.rsplit_once(" (").expect("it ends with the time");
        assert!(words(step).contains(&words(verdict)), "{step}\n{typed}");
    }
}

#[test]
fn only_a_failure_has_its_whole_report_unless_all_are_requested() {
    if let Ok(line) = std::env::var(ARGUMENTS) {
        let demos = &["check otr_half -n 3 --shallow", "check one_third_rule -n 3 --shallow"];
        let registry = Registry::from(Catalogue { demos, ..Catalogue::default() })
            .with::<heardof_algorithms::OneThirdRule<u8>>()
            .with::<heardof_algorithms::newcomer::OtrHalf<u8>>();
        return println!("{:?}", execute(&registry, &Vec::from_iter(line.split(' '))));
    }

    for (line, tables) in [("demo", 1), ("demo --full", 2)] {
        // Only another process can read what `execute` prints.
        let mut program = Command::new(std::env::current_exe().expect("the test has a path"));
        program.args(["only_a_failure_has_its_whole_report", "--nocapture"]).env(ARGUMENTS, line);
        let output = program.output().expect("the test starts").stdout;
        let output = String::from_utf8_lossy(&output);

        for part in ["reproduce: ", "holds, checked for n = 3", "Ok(Violated)"] {
            assert!(output.contains(part), "{line}: {part}\n{output}");
        }
        assert_eq!(output.matches(" assignments").count(), tables, "{line}\n{output}");
    }
}
