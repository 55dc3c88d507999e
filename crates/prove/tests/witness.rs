//! Assumptions that leave no run have no witness, and unusual ones that leave a run have one.

use heardof_core::Interpreted;
use heardof_prove::witness::{Extent, Missing, Witnesses, find};
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

const SOURCE: &str = "
    use heardof::prelude::*;
    #[derive(State)]
    pub struct P { pub flag: bool, pub uid: usize, pub k: usize, pub log: Vec<bool> }
    #[process]
    impl Process for P {
        type Input = (bool, usize);
        type Rounds = (A,);
        fn init(input: (bool, usize), ctx: &Context) -> Self {
            Self { flag: input.0, uid: input.1, k: 0, log: vec![] }
        }
        METHODS
    }
    pub struct A;
    #[round]
    impl Round<P> for A {
        type Message = ();
        fn send(p: &P, ctx: &Context) -> Outbox<()> { broadcast(()) }
        fn update(p: &mut P, mailbox: &Mailbox<()>, ctx: &Context) { UPDATE }
    }
    #[spec]
    impl P { SPECS }";

/// The witnesses of a case, whose parts `KIND: BODY` are separated by ` # `.
fn witnesses(case: &str) -> Witnesses {
    let mut methods = String::new();
    let mut update = "";
    let mut specs = String::new();
    for (k, part) in case.split(" # ").enumerate() {
        let (kind, body) = part.split_once(": ").expect("a part has a kind");
        let spec = |arguments| format!("#[{kind}] pub fn f{k}({arguments}) -> bool {{ {body} }}");
        match kind {
            "update" => update = body,
            "halted" => methods += &format!("fn halted(&self) -> bool {{ {body} }}"),
            "faults" => methods += &format!("fn faults(_: &()) -> Faults {{ {body} }}"),
            "coordinator" => {
                methods += &format!("fn {kind}(phase: Phase, n: usize, _: &()) -> Pid {{ {body} }}")
            }
            "resilience" => specs += &spec("n: usize, _: &()"),
            "initial" => specs += &spec("s: &System<Self>"),
            _ => specs += &spec("s: &System<Self>, ho: &HeardOf<Self>"),
        }
        if let Some(stage) = kind.strip_prefix("liveness(stage") {
            specs += &format!("#[progress(stage{stage}] pub fn g{k}(s: &System<Self>) -> bool ");
            specs += "{ true }";
        }
    }

    let text =
        SOURCE.replace("METHODS", &methods).replace("UPDATE", update).replace("SPECS", &specs);
    let reading = heardof_reader::read(
        Path::new("p.rs"),
        &|_: &Path| Ok(text.clone().into_bytes()),
        PROBLEMS,
    );
    let mut reading = reading.unwrap_or_else(|error| panic!("{case}: {error}"));
    assert!(reading.errors.is_empty(), "{case}: {:?}", reading.errors);
    find(&Interpreted::new(reading.algorithms.remove(0).algorithm))
}

/// Each line of `witnesses.txt` is `RESULT <= CASE`. Checks those with one of these results.
fn assert_cases(results: &[&str]) {
    let lines = include_str!("../../../testdata/witnesses.txt").lines();
    let cases = lines.filter_map(|line| line.split_once(" <= "));
    let cases = Vec::from_iter(cases.filter(|(expected, _)| results.contains(expected)));
    assert!(cases.len() >= results.len());

    let mut wrong = vec![];
    for (expected, case) in cases {
        let found = witnesses(case);
        let extent = found.runs.iter().chain(&found.good_phases).map(|run| run.extent).min();
        let result = match (&found.missing, extent) {
            (Some(Missing::Element(_)), _) if found.lacks_byzantine_run => "no liar",
            (Some(Missing::RunBeyond(_)), _) => "may end",
            (None, Some(Extent::Endless)) => "endless",
            (None, Some(Extent::Halted)) => "halted",
            (None, Some(Extent::Rounds(_))) => "bounded",
            (Some(Missing::Start), _) => "no start",
            (Some(Missing::Run), _) => "no run",
            (Some(Missing::LastingRun { .. }), _) => "ends",
            (Some(Missing::GoodPhases), _) => "never good",
            (Some(Missing::LastingGoodPhases), _) => "not lasting",
            _ => "other",
        };
        wrong.extend((result != expected).then(|| format!("{expected} <= {case}\n{found:?}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn satisfiable_assumptions_have_a_witness() {
    assert_cases(&["endless", "halted"]);
}

#[test]
#[ignore = "slow"]
fn a_run_without_a_cycle_is_reported_as_bounded() {
    assert_cases(&["bounded"]);
}

#[test]
#[ignore = "slow"]
fn empty_assumptions_have_no_witness() {
    assert_cases(&[
        "no start",
        "no run",
        "no liar",
        "ends",
        "may end",
        "never good",
        "not lasting",
    ]);
}

#[test]
#[ignore = "slow"]
fn the_catalogue_has_its_witnesses() {
    for entry in heardof_catalogue::registry().right() {
        let found = find(&*entry.machine);
        assert_eq!((found.missing, found.lacks_byzantine_run), (None, false), "{}", entry.name);
    }
}
