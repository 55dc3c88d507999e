//! `prove` and `certify` on small generated algorithms: every requirement gets a verdict, limits
//! hold, and nothing vacuous is a proof.

use heardof_test_support::{REPEATABLE, not_tested};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The parts of an algorithm with one round. Its state has a flag `bad` and a count `k`.
#[derive(Clone, Default)]
struct Source {
    items: String,
    update: String,
    ready: Option<&'static str>,
    spec: String,
}

impl Source {
    fn new(update: &str, spec: &[&str]) -> Source {
        Source { update: update.into(), spec: spec.join("\n"), ..Source::default() }
    }
    fn ready(self, ready: &'static str) -> Source {
        Source { ready: Some(ready), ..self }
    }
    fn items(self, items: &str) -> Source {
        Source { items: items.into(), ..self }
    }
    fn text(&self) -> String {
        let Source { items, update, ready, spec } = self;
        let ready = ready.map_or(String::new(), |body| {
            format!(
                "fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {{ {body} }}"
            )
        });
        format!(
            "use heardof::prelude::*;
            {items}
            #[derive(State)]
            pub struct P {{ pub bad: bool, pub k: usize }}
            #[process]
            impl Process for P {{
                type Input = ();
                type Rounds = (A,);
                fn init(input: (), ctx: &Context) -> Self {{ Self {{ bad: false, k: 0 }} }}
            }}
            pub struct A;
            #[round]
            impl Round<P> for A {{
                type Message = bool;
                fn send(p: &P, ctx: &Context) -> Outbox<bool> {{ broadcast(true) }}
                fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {{ {update} }}
                {ready}
            }}
            #[spec]
            impl P {{ {spec} }}"
        )
    }
}

const NEVER_BAD: &str =
    "#[invariant(always)] pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }";
const CLAIM: &str =
    "#[property] pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }";
const TRIVIAL: &str = "#[property] pub fn trivial(s: &System<Self>) -> bool { true }";
const MAJORITY: &str =
    "#[safety] pub fn net(ho: &HeardOf<Self>) -> bool { 2 * ho.min_len() > ho.n() }";
const IMPOSSIBLE: &str =
    "#[safety] pub fn net(ho: &HeardOf<Self>) -> bool { ho.min_len() > ho.n() }";
const LADDER: &str = "#[progress(stage = 1)] pub fn reached(s: &System<Self>) -> bool { \
                      s.forall(|i| s[i].bad) }
    #[termination] pub fn done(s: &System<Self>) -> bool { s.forall(|i| s[i].bad) }";
const GOOD_ALL: &str =
    "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }";
const GOOD_MAJORITY: &str =
    "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { 2 * ho.min_len() > ho.n() }";

/// A new directory that contains `p.rs`.
struct Project(PathBuf);

impl Project {
    /// None if there is no solver.
    fn new(name: &str, text: &str) -> Option<Project> {
        if let Err(error) = heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3) {
            not_tested(error);
            return None;
        }
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("prover_verdicts").join(name);
        // It exists only after an earlier run.
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).expect("the target directory is writable");
        fs::write(directory.join("p.rs"), text).expect("the directory is writable");
        Some(Project(directory))
    }
    /// The exit code and the output of `heardof LINE`.
    fn run(&self, line: &str) -> (Option<i32>, String) {
        let output = Command::new(env!("CARGO_BIN_EXE_heardof"))
            .envs(REPEATABLE)
            .args(crate::files::without_rustc(line))
            .current_dir(&self.0)
            .output()
            .expect("it starts");
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{line} in {}", self.0.display());
        (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
    }
    /// Checks the exit code and the verdicts, written as `name: verdict, ..`. Returns the
    /// algorithm's object.
    fn expect(&self, line: &str, code: i32, verdicts: &str) -> Value {
        let (found, printed) = self.run(&format!("{line} --json"));
        let algorithm =
            serde_json::from_str::<Value>(&printed).expect("it prints JSON")["algorithms"][0]
                .take();
        let requirements = algorithm["requirements"].as_array().expect("a list").iter();
        let listed: Vec<String> = requirements
            .map(|r| format!("{}: {}", r["name"], r["verdict"]).replace('"', ""))
            .collect();
        assert_eq!(
            (found, listed.join(", ").as_str()),
            (Some(code), verdicts),
            "{line} in {}: {printed}",
            self.0.display()
        );
        algorithm
    }
}

fn expect_all(line: &str, cases: &[(&str, Source, i32, &str)]) {
    for (name, source, code, verdicts) in cases {
        let Some(project) = Project::new(name, &source.text()) else { return };
        project.expect(line, *code, verdicts);
    }
}

#[test]
fn a_requirement_is_proved_only_if_what_it_assumes_is() {
    let all = [NEVER_BAD, CLAIM, TRIVIAL];
    expect_all(
        "prove p.rs",
        &[
            (
                "right",
                Source::new("", &all),
                0,
                "never_bad: proved, claim: proved, trivial: proved",
            ),
            (
                "wrong",
                Source::new("p.bad = true;", &all[..2]),
                1,
                "never_bad: refuted, claim: unknown",
            ),
            (
                "undefined",
                Source::new("p.k = p.k - 1;", &all[..2]),
                1,
                "never_bad: unknown, claim: unknown",
            ),
            (
                "too_large",
                Source::new("p.k = !p.k;", &all[..2]),
                3,
                "never_bad: not covered, claim: not covered",
            ),
            (
                "vacuous",
                Source::new("p.bad = true;", &[NEVER_BAD, IMPOSSIBLE]),
                1,
                "never_bad: unknown, net: assumed",
            ),
        ],
    );
}

#[test]
fn a_specification_without_a_claim_is_no_proof() {
    let Some(project) =
        Project::new("no_claim", &Source::new("p.k = ctx.n() - 1;", &[MAJORITY]).text())
    else {
        return;
    };
    assert_eq!(
        project.expect("prove p.rs --certificates proofs", 3, "net: assumed")["nothing_to_prove"],
        true
    );
    project.expect("prove p.rs --infer", 3, "net: assumed");
    project.expect("certify proofs p.rs", 3, "net: assumed");
    let (_, printed) = project.run("prove p.rs");
    assert!(printed.contains("NOTHING TO PROVE") && !printed.contains("all proved"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_ready_that_blocks_in_a_good_round_defeats_termination() {
    const LIVE: &str = "reached: proved, done: proved, good: assumed";
    const STUCK: &str = "reached: refuted, done: refuted, good: assumed";
    const WAITS_FOR_ALL: &str =
        "if mailbox.len() == ctx.n() { Progress::GoAhead } else { Progress::Block }";
    let with = |good, ready| Source::new("p.bad = true;", &[LADDER, good]).ready(ready);
    let done_by_one =
        Source::new("p.bad = true;", &[&LADDER.replace("forall", "exists"), GOOD_ALL]);
    let enforcing =
        |ready| Source::new("p.bad = true;", &[LADDER, GOOD_ALL, MAJORITY]).ready(ready);
    expect_all(
        "prove p.rs",
        &[
            ("all_for_all", with(GOOD_ALL, WAITS_FOR_ALL), 0, LIVE),
            ("majority_for_all", with(GOOD_MAJORITY, WAITS_FOR_ALL), 1, STUCK),
            ("sync_all", with(GOOD_ALL, "Progress::Sync(ctx.n())"), 0, LIVE),
            ("sync_majority", with(GOOD_MAJORITY, "Progress::Sync(ctx.n())"), 1, STUCK),
            (
                "by_state",
                with(GOOD_ALL, "if p.bad { Progress::GoAhead } else { Progress::Block }"),
                1,
                STUCK,
            ),
            (
                "when_done",
                done_by_one.ready("if p.bad { Progress::Block } else { Progress::Deadline }"),
                0,
                LIVE,
            ),
            ("enforcing", enforcing(WAITS_FOR_ALL), 0, &format!("{LIVE}, net: proved")),
            ("enforcing_never", enforcing("Progress::Block"), 1, &format!("{STUCK}, net: unknown")),
        ],
    );
}

#[test]
fn blocking_is_seen_through_helpers_and_variables() {
    let helper = "#[pure] pub fn wait_unless(enough: bool) -> Progress { if enough { \
                  Progress::GoAhead } else { Progress::Block } }";
    let with = |ready| Source::new("", &[TRIVIAL, MAJORITY]).items(helper).ready(ready);
    expect_all(
        "prove p.rs",
        &[
            (
                "helper_enough",
                with("wait_unless(2 * mailbox.len() > ctx.n())"),
                0,
                "trivial: proved, net: proved",
            ),
            (
                "helper_too_few",
                with("let verdict = wait_unless(!mailbox.is_empty()); verdict"),
                1,
                "trivial: proved, net: refuted",
            ),
            (
                "never_taken",
                with("let unused = Progress::Block; wait_unless(true)"),
                0,
                "trivial: proved, net: assumed",
            ),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn inference_owes_every_condition() {
    let few =
        "#[property] pub fn few(old: &System<Self>, new: &System<Self>) -> bool { new.n() < 3 }";
    let no_count = "#[invariant(always)] pub fn no_count(s: &System<Self>) -> bool { s.forall(|i| \
                    s[i].k == 0) }";
    let too_few = "if mailbox.is_empty() { Progress::Block } else { Progress::Deadline }";
    expect_all(
        "prove p.rs --infer",
        &[
            ("infer_undefined", Source::new("p.k = 2 - ctx.n();", &[few]), 1, "few: unknown"),
            ("infer_vacuous", Source::new("", &[few, IMPOSSIBLE]), 1, "few: unknown, net: assumed"),
            ("infer_invariant", Source::new("p.k = 1;", &[no_count]), 1, "no_count: refuted"),
            (
                "infer_enforced",
                Source::new("", &[TRIVIAL, MAJORITY]).ready(too_few),
                1,
                "trivial: proved, net: refuted",
            ),
            (
                "infer_liveness",
                Source::new("", &[LADDER, GOOD_ALL]),
                1,
                "reached: refuted, done: unknown, good: assumed",
            ),
        ],
    );
}

#[test]
fn inference_strengthens_a_written_invariant() {
    let source = Source::new("if p.k { p.bad = true; }", &[NEVER_BAD])
        .text()
        .replace("k: usize", "k: bool")
        .replace("k: 0", "k: false");
    let Some(project) = Project::new("infer_stronger", &source) else { return };
    project.expect("prove p.rs", 1, "never_bad: refuted");
    project.expect("prove p.rs --infer", 0, "never_bad: proved, not_k: proved");
}

#[test]
fn what_is_too_large_is_not_covered() {
    let chain = |calls: &str, length: usize| -> String {
        let helper = |k: usize| {
            format!(
                "#[pure] pub fn f{k}(x: bool) -> bool {{ {} }}\n",
                calls.replace('F', &format!("f{}", k - 1))
            )
        };
        (1..=length)
            .map(helper)
            .chain(["#[pure] pub fn f0(x: bool) -> bool { x }".into()])
            .collect()
    };
    let repeated = |statement: &str, times| {
        format!("let k = mailbox.len(); {} p.bad = k == k;", statement.repeat(times))
    };
    let cases = [
        (
            "choices",
            repeated("let k = if k > 1 { k - 1 } else { k + 1 };", 30),
            String::new(),
            "the formula has more than",
        ),
        ("sums", repeated("let k = k + k;", 40), String::new(), "the formula has more than"),
        (
            "depth",
            "let heads = ctx.coin();".to_owned()
                + &repeated("let k = if heads { k + 1 } else { 0 };", 300),
            String::new(),
            "the formula is nested more than",
        ),
        ("calls", "p.bad = f40(p.bad);".into(), chain("F(F(x))", 40), "with its helpers inlined"),
    ];
    for (name, update, items, reason) in cases {
        let Some(project) =
            Project::new(name, &Source::new(&update, &[NEVER_BAD]).items(&items).text())
        else {
            return;
        };
        let algorithm = project.expect("prove p.rs", 3, "never_bad: not covered");
        assert!(
            algorithm["requirements"][0]["reason"].to_string().contains(reason),
            "{name}: {algorithm}"
        );
        assert_eq!(
            algorithm["conditions"][0]["verdict"], "proved",
            "{name}: the initial states do not depend on the round"
        );
    }
}

#[test]
fn vacuous_certificates_are_not_a_complete_proof() {
    let Some(project) = Project::new(
        "vacuous_proof",
        &Source::new("p.bad = true;", &[NEVER_BAD, IMPOSSIBLE]).text(),
    ) else {
        return;
    };
    project.run("prove p.rs --certificates proofs");
    let algorithm =
        project.expect("certify proofs p.rs --complete", 1, "never_bad: unknown, net: assumed");
    assert_eq!(algorithm["vacuous"][0], "inductive/A/never_bad");
}

#[test]
#[ignore = "slow"]
fn fields_may_have_the_names_of_words_of_certificates() {
    let two_majorities = "#[property] pub fn meet(s: &System<Self>) -> bool {
        2 * s.count(|i| s[i].bad) <= s.n() || 2 * s.count(|i| s[i].k > 0) <= s.n() || s.exists(|i| \
                          s[i].bad && s[i].k > 0) }";
    for name in ["any", "set", "sk0", "v1"] {
        let Some(project) =
            Project::new(name, &Source::new("", &[two_majorities]).text().replace("bad", name))
        else {
            return;
        };
        project.expect("prove p.rs --certificates proofs", 0, "meet: proved");
        project.expect("certify proofs p.rs --complete", 0, "meet: proved");
    }
}

#[test]
#[ignore = "slow"]
fn an_election_with_fields_that_hold_processes_has_complete_certificates() {
    let Some(project) =
        Project::new("election", include_str!("../../../../testdata/protocols/raft_election.rs"))
    else {
        return;
    };
    assert_eq!(
        project.run("prove p.rs --only inductive/Timeout/present --certificates proofs").0,
        Some(0)
    );
    let (code, printed) = project.run("certify proofs p.rs");
    assert!(code == Some(3) && printed.contains("5 certificates: 5 accepted"), "{printed}");
}

#[test]
fn conditions_with_similar_names_have_separate_certificates() {
    let rounds = "pub struct A_x; #[round] impl Round<P> for A_x {
        type Message = bool;
        fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
        fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {}
    }";
    let spec = [TRIVIAL.replace("trivial", "x_y"), TRIVIAL.replace("trivial", "y")];
    let source =
        Source::new("", &[&spec[0], &spec[1]]).items(rounds).text().replace("(A,)", "(A, A_x)");
    let Some(project) = Project::new("similar_names", &source) else { return };
    project.expect("prove p.rs --certificates proofs", 0, "x_y: proved, y: proved");
    assert_eq!(fs::read_dir(project.0.join("proofs")).expect("it was created").count(), 4);
    project.expect("certify proofs p.rs --complete", 0, "x_y: proved, y: proved");
}

/// `Source` with the count as the input.
fn with_input(source: &Source) -> String {
    let text = source.text().replace("Input = ()", "Input = usize");
    text.replace("input: ()", "k: usize").replace("k: 0", "k")
}

#[test]
#[ignore = "slow"]
fn nested_choices_and_copied_binders_are_proved_and_certified() {
    let top = "let top = s.set(|i| s.forall(|j| s[j].k <= s[i].k));";
    let chosen = "top.contains(&if top.contains(&p) { p } else { q })";
    let rank = "if s.exists(|i| (if s.exists(|j| s[j].k < s[i].k) { s[i].k } else { 0 }) > 0) \
                { s.n() } else { 0 }";
    for (name, claim, code) in [
        ("copied", format!("{top} s.forall_pairs(|p, q| !top.contains(&q) || {chosen})"), 0),
        ("copied_wrong", format!("{top} s.forall_pairs(|p, q| {chosen})"), 1),
        ("nested", format!("({rank}) > 0 || s.forall_pairs(|i, j| s[i].k == s[j].k)"), 0),
        ("nested_wrong", format!("({rank}) == 0"), 1),
    ] {
        let claim = format!("#[property] pub fn claim(s: &System<Self>) -> bool {{ {claim} }}");
        let text = with_input(&Source::new("", &[NEVER_BAD, &claim]));
        let Some(project) = Project::new(name, &text) else { return };

        let (found, printed) = project.run("prove p.rs --certificates proofs");
        assert_eq!(found, Some(code), "{printed}");
        let (found, printed) = project.run("certify --complete proofs p.rs");
        assert_eq!(found == Some(0), code == 0, "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn no_invariant_is_advised_against_an_initial_state() {
    let small = "#[initial] pub fn small(s: &System<Self>) -> bool { s.forall(|i| s[i].k < 9) }";
    for (assumption, advice) in [("", "exclude an initial state"), (small, "strengthen the")] {
        let source = Source::new("p.bad = 7 * p.k == 700;", &[NEVER_BAD, assumption]);
        let Some(project) = Project::new("initial_state", &with_input(&source)) else { return };
        let (code, printed) = project.run("prove p.rs");
        assert!(code == Some(1) && printed.contains(advice), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_proof_names_the_runs_that_it_may_not_cover() {
    let first = "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.phase().is_first() }";
    let alone = "#[initial] pub fn alone(s: &System<Self>) -> bool { s.n() == 1 }";
    let faults = "fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 0 } } fn init";
    let cases = [
        (Source::new("p.bad = true;", &[first, LADDER]).text(), "or the history (`good`)"),
        (Source::new("", &[NEVER_BAD, alone]).text(), "NO run found with several"),
        (Source::new("", &[NEVER_BAD]).text().replace("fn init", faults), "NO run with a Byz"),
    ];
    for (text, expected) in &cases {
        let Some(project) = Project::new("reservations", text) else { return };
        let (code, printed) = project.run("prove p.rs");
        let named = cases.iter().map(|case| case.1).filter(|words| printed.contains(words));
        assert_eq!((code, named.collect()), (Some(0), vec![*expected]), "{printed}");
    }
}
