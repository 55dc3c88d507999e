//! Loops with a summary on the command line: certificates, faults, and what counts as refuted.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::fs;

const HANDLER: &str = include_str!("../../../../crates/prove/testdata/loops/handler.rs");
const LADDER: &str = include_str!("../../../../crates/prove/testdata/loops/ladder.rs");

#[test]
#[ignore = "slow"]
fn complete_certificates_include_the_steps_of_loops() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let here = folder("loop_certificates");
    fs::write(here.join("p.rs"), HANDLER).expect("the folder is writable");
    for line in ["prove p.rs --certificates .", "certify . p.rs --complete"] {
        let (code, printed) = run(&here, line, "");
        assert_eq!(code, Some(0), "{line}\n{printed}");
    }

    fs::write(here.join("p.rs"), format!("\n{HANDLER}")).expect("the folder is writable");
    let (code, printed) = run(&here, "certify . p.rs --complete", "");
    assert_eq!(code, Some(0), "the loop has moved to another line\n{printed}");

    let mut files = fs::read_dir(&here).expect("the folder exists").flatten();
    let step = files.find(|file| file.file_name().to_string_lossy().contains("loop"));
    fs::remove_file(step.expect("a step has a certificate").path()).expect("it can be removed");
    let (code, printed) = run(&here, "certify . p.rs --complete", "");
    assert!(code != Some(0) && printed.contains("loop/step@"), "{printed}");
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn only_an_execution_refutes() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let here = folder("loop_verdicts");
    // The source, a replacement in it, the exit code, and a part of the report.
    for (source, [from, to], expected, part) in [
        (LADDER, ["", ""], 0, "all proved"),
        (LADDER, ["at_most: 0", "at_most: 1"], 1, "the program takes the same step"),
        (HANDLER, ["upto.min(self.len)", "upto"], 1, "the program takes the same step"),
        (LADDER, ["p.step += 1", "p.step = (*step | p.step) + 1"], 1, "a run of the checker violates"),
        (LADDER, ["p.step += 1", "p.step = *step ^ p.step ^ p.step"], 3, "is too weak"),
        // The unknown condition is that of `Pid::new`.
        (LADDER, ["for step in", "if Pid::new(_ctx.n() % (_ctx.n() + 1)).index() == _ctx.n() { p.step += 1; } for step in"], 1, "REFUTED: a run"),
    ] {
        let (code, printed) = run(&here, "prove - --no-infer", &source.replace(from, to));
        assert!(code == Some(expected) && printed.contains(part), "{to}\n{printed}");
    }
}
