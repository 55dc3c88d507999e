//! Certificates survive a change of layout, and no change of meaning.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{Sample, not_tested, twins};
use std::fs;
use std::path::Path;

/// Two subtractions in one function, with different conditions.
const JOINED: &str = "use heardof::prelude::*;
#[derive(State)]
pub struct P { pub a: bool }
#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(a: bool, _ctx: &Context) -> Self { Self { a } }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(_p: &P, _ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(_p: &mut P, _mailbox: &Mailbox<bool>, _ctx: &Context) {}
}
#[spec]
impl P {
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.n() < 4 || s.n() - 3 <= s.n() - 2 }
}";
const FILES: [&str; 2] = ["p.defined_claim_sub.cert", "p.defined_claim_sub~2.cert"];
const PROVE: &str = "prove p.rs --certificates .";
const CERTIFY: &str = "certify . p.rs";

fn has_solver() -> bool {
    locate(&Choice::Z3).map_err(not_tested).is_ok()
}

/// Runs a command with `source` in `p.rs`.
#[track_caller]
fn expect(here: &Path, source: &str, line: &str, exit: i32, part: &str) {
    fs::write(here.join("p.rs"), source).expect("the directory is writable");
    let (code, printed) = run(here, line, "");
    assert!(code == Some(exit) && printed.contains(part), "{line}: {code:?}\n{printed}");
}

/// The certificate has a function for each `Pid::new`, as those of 0.1.3 have.
#[test]
#[ignore = "slow"]
fn earlier_formulas_prove_the_same_source_and_no_other() {
    if !has_solver() {
        return;
    }
    let here = folder("earlier_formulas");
    let source = &twins::source("testdata/rewrites/parallel_commit.rs");
    let certificate = include_str!("../../../../testdata/rewrites/earlier.cert");
    fs::write(here.join("node.initial_roles.cert"), certificate).expect("it is writable");

    expect(&here, source, CERTIFY, 3, "1 accepted, 0 rejected");
    let changed = source.replace("Pid::new(1)", "Pid::new(2)");
    expect(&here, &changed, CERTIFY, 1, "0 accepted, 1 rejected");
}

#[test]
fn lines_may_be_moved_split_and_joined() {
    if !has_solver() {
        return;
    }
    let here = folder("moved_lines");
    let split = JOINED.replace(" <= ", "\n<= ");

    expect(&here, JOINED, PROVE, 0, "");
    expect(&here, &format!("\n\n{JOINED}"), CERTIFY, 0, "3 accepted");
    expect(&here, &split, CERTIFY, 0, "3 accepted");

    expect(&here, &split, PROVE, 0, "");
    expect(&here, JOINED, CERTIFY, 0, "3 accepted");
}

#[test]
fn a_certificate_counts_only_for_the_condition_that_it_proves() {
    if !has_solver() {
        return;
    }
    let here = folder("own_condition");
    expect(&here, JOINED, PROVE, 0, "");
    expect(&here, &JOINED.replace("- 3", "- 5"), CERTIFY, 1, &format!("REJECTED {}", FILES[0]));

    let missing = "no certificate: p defined/claim:sub@20#2";
    fs::remove_file(here.join(FILES[1])).expect("it was written");
    expect(&here, JOINED, CERTIFY, 3, missing);

    fs::copy(here.join(FILES[0]), here.join(FILES[1])).expect("it was written");
    expect(&here, JOINED, CERTIFY, 3, missing);
}

#[test]
fn a_success_covers_every_claim_of_every_source() {
    if !has_solver() {
        return;
    }
    let here = folder("every_claim");
    expect(&here, JOINED, PROVE, 0, "");

    let wrong = "impl P { #[property] pub fn small(s: &System<Self>) -> bool { s.n() < 2 }";
    let extended = JOINED.replace("impl P {", wrong);
    expect(&here, &extended, CERTIFY, 3, "the proof is NOT COMPLETE");

    fs::write(here.join("q.rs"), extended).expect("the directory is writable");
    expect(&here, JOINED, "certify . p.rs q.rs", 2, "two different algorithms are called `p`");
}

#[test]
fn files_with_line_numbers_are_read_and_replaced() {
    if !has_solver() {
        return;
    }
    let here = folder("line_numbers");
    expect(&here, JOINED, PROVE, 0, "");
    for (file, position) in FILES.iter().zip(["20", "20#2"]) {
        let earlier = here.join(format!("p.defined_claim_sub_{position}.cert"));
        fs::rename(here.join(file), earlier).expect("it was written");
    }

    // A partial proof removes no file that another condition needs.
    let split = format!("\n{}", JOINED.replace(" <= ", "\n<= "));
    expect(&here, &split, &format!("{PROVE} --only defined/claim:sub@22"), 0, "");
    expect(&here, &split, CERTIFY, 0, " 0 rejected");

    let changed = split.replace("- 2", "- 1");
    expect(&here, &changed, CERTIFY, 1, "REJECTED p.defined_claim_sub_20#2.cert");
    expect(&here, &changed, PROVE, 0, "");
    expect(&here, &changed, CERTIFY, 0, "3 certificates: 3 accepted");
}

#[test]
#[ignore = "slow"]
fn certificates_of_0_1_2_prove_raft_and_abd() {
    if !has_solver() {
        return;
    }
    let sample = Sample::unpack("0.1.2", "certificates");
    // The `abd` of the catalogue claims more than these certificates prove.
    let earlier = include_str!("../../../../testdata/linearizable/abd_without_problem.rs");
    std::fs::write(sample.join("abd.rs"), earlier).expect("it is writable");
    let (code, printed) = run(&sample, "certify . abd.rs --complete", "");
    assert!(code == Some(0) && printed.contains("292 accepted, 0 rejected"), "{printed}");
}

/// Those of `deadline.rs` depend on `one_third_rule`, which is its component.
#[test]
#[ignore = "slow"]
fn certificates_of_0_1_3_prove_sums_and_a_component() {
    if !has_solver() {
        return;
    }
    let sample = Sample::unpack("0.1.3", "certificates");
    for (name, count) in [("tally", 7), ("deadline", 33)] {
        let (code, printed) = run(&sample, &format!("certify {name} {name}.rs --complete"), "");
        let expected = format!(" {count} accepted, 0 rejected");
        assert!(code == Some(0) && printed.contains(&expected), "{name}: {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn certificates_of_0_1_4_prove_roles_late_messages_and_restarts() {
    if !has_solver() {
        return;
    }

    let sample = Sample::unpack("0.1.4", "certificates");
    let (code, printed) = run(&sample, "certify beacon beacon.rs --complete", "");
    assert!(code == Some(0) && printed.contains(" 7 accepted, 0 rejected"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn certificates_of_0_1_5_prove_an_inferred_invariant_about_sent_messages() {
    if !has_solver() {
        return;
    }

    let sample = Sample::unpack("0.1.5", "certificates");
    let (code, printed) = run(&sample, "certify tide tide.rs --complete", "");
    assert!(code == Some(0) && printed.contains(" 9 accepted, 0 rejected"), "{printed}");
}

/// They depend on the sources of `Replicated` and `stable_log`.
#[test]
#[ignore = "slow"]
fn certificates_of_0_1_7_prove_an_object_on_replicated() {
    if !has_solver() {
        return;
    }

    let sample = Sample::unpack("0.1.7", "certificates");
    let (code, printed) = run(&sample, "certify turnstile turnstile.rs --complete", "");
    assert!(code == Some(0) && printed.contains(" accepted, 0 rejected"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn certificates_of_0_2_0_prove_the_claims_of_an_object_and_a_rank() {
    if !has_solver() {
        return;
    }

    let sample = Sample::unpack("0.2.0", "certificates");
    for (name, count) in [("cloakroom", 7), ("countdown", 3)] {
        let (code, printed) = run(&sample, &format!("certify {name} {name}.rs --complete"), "");
        let expected = format!(" {count} accepted, 0 rejected");
        assert!(code == Some(0) && printed.contains(&expected), "{name}: {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn certificates_of_partly_covered_algorithms_stay_valid() {
    if !has_solver() {
        return;
    }
    let sample = Sample::unpack("0.1.2", "partial-certificates");
    let line = "certify . matchmaker.rs percolator.rs streamlet.rs swim.rs weighted.rs";
    let (code, printed) = run(&sample, line, "");
    assert!(code == Some(3) && printed.contains("21 accepted, 0 rejected"), "{printed}");
    assert!(printed.contains("superseded: swim.defined_init_pid_35.cert"), "{printed}");
    assert!(printed.contains("no certificate: weighted property/Propose/agreement"));

    let path = sample.join("weighted.property_Propose_irrevocability.1.cert");
    let text = fs::read_to_string(&path).expect("it is in the archive");
    let weakened = text.lines().filter(|line| !line.starts_with("(instance"));
    fs::write(&path, Vec::from_iter(weakened).join("\n")).expect("it is writable");
    let (code, printed) = run(&sample, line, "");
    assert!(code == Some(1) && printed.contains("20 accepted, 1 rejected"), "{printed}");
}
