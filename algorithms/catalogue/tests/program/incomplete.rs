//! A command that did not cover every requirement says so, by name, and does not exit with 0.

use crate::files::{folder, run};
use serde_json::{Value, json};

const ONE_THIRD_RULE: &str = include_str!("../../../src/one_third_rule.rs");

#[test]
#[ignore = "slow"]
fn check_and_simulate_say_what_they_did_not_cover() {
    let here = folder("incomplete");
    let write = |name: &str, text: &str| {
        std::fs::write(here.join(name), text).expect("the folder is writable")
    };
    let (process, _) =
        ONE_THIRD_RULE.split_once("#[spec(Consensus)]").expect("the algorithm solves consensus");
    let with_spec = |spec: &str| {
        format!("{process}#[spec(Consensus)] impl<V: Value + Ord> OneThirdRule<V> {{ {spec} }}")
    };
    write("safety.rs", &with_spec(""));
    write(
        "unargued.rs",
        &with_spec(
            "#[termination] fn ends(s: &System<Self>) -> bool { s.forall(|i| \
             s[i].decision.is_some()) }",
        ),
    );
    let blocking = |condition: &str| {
        let ready = format!("if {condition} {{ Progress::Block }} else {{ Progress::Deadline }}");
        let ready = format!(
            "fn ready(_p: &OneThirdRule<V>, _mailbox: &Mailbox<V>, ctx: &Context) -> Progress {{ \
             {ready} }}"
        );
        ONE_THIRD_RULE.replacen("    fn send(", &format!("{ready}\n    fn send("), 1)
    };
    write("blocks.rs", &blocking("ctx.n() > 0"));
    write("blocks_later.rs", &blocking("ctx.round() > 0"));
    let table: [(&str, i32, &[&str]); 10] = [
        (
            "check safety.rs -n 2",
            0,
            &[
                "not covered: termination - the specification has no `#[liveness]`",
                "holds, checked",
            ],
        ),
        (
            "check unargued.rs -n 2",
            3,
            &[
                "holds: agreement, validity",
                "not covered: termination, ends - no `#[liveness]`",
                "UNDECIDED",
            ],
        ),
        (
            "check unargued.rs -n 2 --no-liveness",
            0,
            &["not covered: termination, ends - skipped by --no-liveness", "holds, checked"],
        ),
        (
            "check blocks.rs -n 2",
            1,
            &["`ready` blocks p0 when it hears {p0, p1}", "violated: termination"],
        ),
        (
            "simulate blocks.rs --seeds 1 -n 2 --instances 1 --faults none",
            1,
            &["UNDECIDED: instance 0: p0 has not decided"],
        ),
        ("simulate blocks_later.rs --seeds 2 -n 3 --faults none", 1, &["has not decided"]),
        (
            "check last_voting -n 12 --time-limit 50ms",
            3,
            &["stopped: the time limit was reached at n = 12", "no size was finished"],
        ),
        (
            "check last_voting -n 4 --induction --timeout 50ms",
            3,
            &["stopped: the time limit was reached at n = 4"],
        ),
        (
            "check one_third_rule -n 3 --values 100000",
            3,
            &["stopped: inputs with n = 3: 166671666700000 initial configurations"],
        ),
        ("check one_third_rule -n 1 --threads 1000000", 0, &["holds, checked"]),
    ];
    let memory: (&str, i32, &[&str]) = (
        "check last_voting -n 12 --memory-limit 1MB",
        3,
        &["stopped: the memory limit was reached"],
    );
    for (line, exit, parts) in table.into_iter().chain(cfg!(target_os = "linux").then_some(memory))
    {
        let (code, printed) = run(&here, line, "");
        assert!(
            code == Some(exit) && parts.iter().all(|part| printed.contains(part)),
            "{line}: {code:?} and\n{printed}"
        );
    }
    for (line, bounds, is_exhaustive) in [
        (
            "check last_voting -n 2",
            json!({ "n": 2, "values": 2, "phases": 2, "all_rounds": false, "all_parameters": true }),
            false,
        ),
        (
            "check safety.rs -n 3 --values n",
            json!({ "n": 3, "values": 3, "phases": null, "all_rounds": true, "all_parameters": true }),
            true,
        ),
    ] {
        let printed: Value = serde_json::from_str(&run(&here, &format!("{line} --json"), "").1)
            .expect("it prints JSON");
        let result = &printed["algorithms"][0];
        assert_eq!(
            (&result["bounds"], &result["exhaustive"]),
            (&json!([bounds]), &json!(is_exhaustive)),
            "{line}"
        );
    }
    let printed: Value = serde_json::from_str(&run(&here, "check unargued.rs -n 2 --json", "").1)
        .expect("it prints JSON");
    let requirements =
        printed["algorithms"][0]["requirements"].as_array().expect("it lists the requirements");
    let termination = requirements
        .iter()
        .find(|requirement| requirement["name"] == "termination")
        .expect("termination is among them");
    assert_eq!(
        (&printed["verdict"], &termination["verdict"]),
        (&json!("undecided"), &json!("not covered"))
    );
}

#[test]
fn a_simulation_without_a_completed_round_is_undecided() {
    let here = folder("no_round");
    let halted = ONE_THIRD_RULE.replacen(
        "    fn init(",
        "    fn halted(&self) -> bool { true }\n    fn init(",
        1,
    );
    let (process, _) =
        halted.split_once("#[spec(Consensus)]").expect("the algorithm solves consensus");
    let spec = "#[spec] impl<V: Value + Ord> OneThirdRule<V> { #[property] pub fn some(s: \
                &System<Self>) -> bool { s.n() > 0 } }";
    let process = process.split("#[pure]").next().expect("there is a first part");
    std::fs::write(here.join("halted.rs"), format!("{process}{spec}"))
        .expect("the folder is writable");
    for line in ["simulate halted.rs --seeds 2", "simulate halted.rs --seed 1"] {
        let (code, printed) = run(&here, line, "");
        assert!(
            code == Some(3)
                && printed.contains("no process completed a round")
                && !printed.contains("no run fails"),
            "{printed}"
        );
    }
}
