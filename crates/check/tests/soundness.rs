//! No false claim holds and no true claim is refuted: the small algorithms of `testdata/soundness`,
//! with their expected verdicts.

use heardof_check::{Options, Report, check, induction};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::machine::{Interpreted, Machine, Subject};
use heardof_core::{Pid, Program, Set};
use heardof_test_support::twins;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

/// The text, what is violated (nothing: it holds), and the smallest n at which that shows.
const TEXTS: [(&str, &str, usize); 26] = [
    // Which processes may be renamed, and which initial state belongs to which process.
    ("h2_first_states", "claim", 2),
    ("first_set", "same_holders", 2),
    ("first_of_halted", "none_halts", 1),
    // What an adversary, the application or chance may do.
    ("requests", "nobody_asks", 1),
    ("asked_twice", "", 0),
    ("coin_send", "", 0),
    ("common_ground", "all_hear_all", 2),
    ("nobody_deaf", "", 0),
    ("one_deaf", "stuck", 1),
    ("sends_first", "stuck", 1),
    // What nothing can satisfy.
    ("v1_contradictory", "never_so", 1),
    ("no_inputs", "both", 1),
    ("no_goal", "", 0),
    // A halted process is silent.
    ("l1_halted_leaves_too_few", "termination", 2),
    ("halted_smallest", "all_done", 2),
    ("c1_all_halted", "", 0),
    ("halted_and_led", "termination", 1),
    ("gone_leader", "", 0),
    // How long it takes.
    ("two_good", "", 0),
    ("odd_phases", "all_done", 1),
    ("slow", "", 0),
    ("heads", "", 0),
    ("u1_endless", "claim", 2),
    ("own_phases", "few", 2),
    // How many it takes.
    ("least_room", "kept", 7),
    ("recovery", "recoverable", 7),
];

pub fn read(name: &str) -> Algorithm {
    let path = twins::file(&format!("testdata/soundness/{name}.rs")).expect("it is test data");
    let reading = heardof_reader::read(&path, &|path: &Path| std::fs::read(path), PROBLEMS);
    let mut reading = reading.unwrap_or_else(|error| panic!("{name}: {error}"));
    assert!(reading.errors.is_empty(), "{name}: {:?}", reading.errors);
    reading.algorithms.remove(0).algorithm
}

fn report(machine: &dyn Machine, options: &Options) -> Report {
    check(machine, options, &|_| {})
        .unwrap_or_else(|error| panic!("{}: {error}", machine.algorithm().name))
}

/// Every run that is shown is one: it can be replayed, and each of its rounds satisfies every
/// `#[safety]`.
pub fn runs_are_admitted(machine: &dyn Machine, report: &Report) {
    let a = machine.algorithm();
    for v in &report.violations {
        v.run
            .replay(machine)
            .unwrap_or_else(|error| panic!("{} `{}`: {error}", a.name, v.property));
        let mut kernel: Set<Pid> = Pid::all(v.run.n).collect();
        for (acts, system) in v.run.path.acts.iter().zip(&v.run.path.states) {
            assert_eq!(system.kernel, kernel);
            let halted = |p: &Pid| machine.halted(&system.now[p.index()]) == Ok(true);
            let active: Set<Pid> =
                Pid::all(v.run.n).filter(|p| !halted(p) && !system.byzantine.contains(p)).collect();
            let sets = acts.iter().map(|act| act.heard.clone()).collect();
            let heard = HeardOfData {
                coins: acts.iter().map(|act| act.coin).collect(),
                active: active.clone(),
                byzantine: system.byzantine.clone(),
                kernel_before: kernel.clone(),
                ..HeardOfData::benign(sets, system.round, system.parameters.clone())
            };
            for (k, spec) in a.specs.iter().enumerate().filter(|(_, s)| s.kind == SpecKind::Safety)
            {
                let of = if spec.speaks == Speaks::Heard {
                    Subject::Heard(&heard)
                } else {
                    Subject::StateHeard(system, &heard)
                };
                assert_eq!(
                    machine.holds(k, of),
                    Ok(true),
                    "{}: round {} of `{}`: `{}`",
                    a.name,
                    system.round,
                    v.property,
                    spec.name
                );
            }
            kernel = kernel.filter(|q| active.all(|p| acts[p.index()].heard.contains(q)));
        }
    }
}

#[test]
#[ignore = "slow"]
fn what_is_false_is_refuted_and_what_is_true_holds() {
    for (name, violated, n) in TEXTS {
        let machine = Interpreted::new(read(name));
        for reduce in [true, false] {
            let asked = (!reduce).then_some(1..=3);
            let shows =
                !violated.is_empty() && asked.as_ref().is_none_or(|sizes| sizes.contains(&n));
            let options = Options { n: asked, reduce, ..Options::default() };
            let report = report(&machine, &options);
            let found: Vec<(&str, usize)> =
                report.violations.iter().map(|v| (v.property.as_str(), v.run.n)).collect();
            let expected = if shows { vec![(violated, n)] } else { vec![] };
            assert_eq!(found, expected, "{name}, reduce: {reduce}: {:?}", report.notes);
            runs_are_admitted(&machine, &report);
        }
    }
}

/// What is asked of first states is asked of those that `init` gives each process.
#[test]
fn induction_knows_who_began_how() {
    let machine = Program::new(&read("own_first_state")).expect("its sorts fit");
    let report = induction(&machine, &Options { n: Some(1..=3), ..Options::default() }, &|_, _| ())
        .expect("it can be judged");
    assert!(report.violations.is_empty(), "{:?}", report.violations);
}
