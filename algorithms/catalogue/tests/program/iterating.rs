//! What `prove` does for a user who edits a file: reuse, progress, hints and readable formulas.

use crate::files::{folder, without_rustc};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};

const SOURCE: &str = "use heardof::prelude::*;
    #[derive(Data)] pub enum Role { Follower, Leader }
    #[derive(Data)] pub struct Entry { pub role: Role }
    #[derive(State)]
    pub struct P { pub a: bool, pub b: bool, pub role: Role, pub since: Option<Phase>,
        pub log: Vec<Entry>, pub seen: Map<Pid, Option<bool>> }
    #[process]
    impl Process for P {
        type Input = ();
        type Rounds = (Step,);
        fn init(_input: (), _ctx: &Context) -> Self {
            Self { a: false, b: false, role: Role::Follower, since: None, log: Vec::new(),
                seen: Map::new() }
        }
    }
    pub struct Step;
    #[round]
    impl Round<P> for Step {
        type Message = bool;
        fn send(p: &P, _ctx: &Context) -> Outbox<bool> { broadcast(p.a) }
        fn update(p: &mut P, mailbox: &Mailbox<bool>, _ctx: &Context) { p.b = mailbox.any(|a| *a); }
    }";
const NO_A: &str = "s.forall(|i| !s[i].a)";
/// Inductive only together with [`NO_A`].
const NO_B: &str = "s.forall(|i| !s[i].b)";
const NO_LEADER: &str = "s.forall(|i| s[i].role != Role::Leader)";

/// A directory with the file `p.rs` and a cache of its own.
struct Project(PathBuf);

impl Project {
    /// `None` if there is no solver.
    fn new(name: &str) -> Option<Project> {
        locate(&Choice::Z3).map_err(not_tested).ok().map(|_| Project(folder(name)))
    }

    fn write(&self, source: &str, invariants: &[&str]) {
        let mut text = format!("{source} #[spec] impl P {{");
        for (k, body) in invariants.iter().enumerate() {
            text += &format!("#[invariant] pub fn i{k}(s: &System<Self>) -> bool {{ {body} }}");
        }
        fs::write(self.0.join("p.rs"), text + "}").unwrap();
    }

    fn command(&self, options: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
        command
            .args(without_rustc(&format!("prove p.rs --details {options}")))
            .current_dir(&self.0);
        command.env_clear().env("XDG_CACHE_HOME", self.0.join("cache"));
        // The solver may be in the user's cache.
        match locate(&Choice::Z3) {
            Ok(Choice::At(solver)) => command.env("PATH", solver.with_file_name("")),
            _ => command.env("PATH", std::env::var_os("PATH").unwrap()),
        };
        command
    }

    #[track_caller]
    fn output(&self, options: &str, code: i32) -> String {
        let output = self.command(options).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{options}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// How many proofs are reused.
    #[track_caller]
    fn reused(&self, options: &str, code: i32) -> usize {
        let report: Value = self.output(&format!("{options} --json"), code).parse().unwrap();
        let conditions = report["algorithms"][0]["conditions"].as_array().unwrap();
        conditions.iter().filter(|condition| condition["reused"] == true).count()
    }
}

#[test]
#[ignore = "slow"]
fn a_proof_is_reused_while_its_goal_and_its_hypotheses_remain() {
    let Some(project) = Project::new("reuse") else { return };
    project.write(SOURCE, &[NO_A, NO_B]);
    assert_eq!(project.reused("", 0), 0);

    project.write(SOURCE, &[NO_LEADER, NO_B, NO_A]);
    assert!(project.output("", 0).contains("reused: 4 of 6 proofs"));

    project.write(SOURCE, &[NO_B]);
    assert_eq!(project.reused("", 1), 1, "a hypothesis is gone");

    project.write(&SOURCE.replace("|a| *a", "|a| !*a"), &[NO_A, NO_B]);
    assert_eq!(project.reused("--only Step/i1", 1), 0, "the round has changed");

    project.write(SOURCE, &[NO_A, NO_B, "s.exists(|i| s[i].a)"]);
    assert!(project.output("--only Step/i1", 1).contains("VACUOUS"));
}

#[test]
#[ignore = "slow"]
fn options_and_an_unusable_cache_prevent_reuse() {
    let Some(project) = Project::new("no_reuse") else { return };
    let cache = project.0.join("cache");
    project.write(SOURCE, &[NO_A]);
    project.output("--no-reuse", 0);
    assert!(!cache.exists());

    for options in ["", "--no-reuse", "--solver-seed 1", "--certificates proofs"] {
        assert_eq!(project.reused(options, 0), 0, "{options}");
    }
    assert_eq!(fs::read_dir(project.0.join("proofs")).unwrap().count(), 2);
    assert_eq!(project.reused("", 0), 2);

    fs::remove_dir_all(&cache).unwrap();
    fs::write(&cache, "not a directory").unwrap();
    assert_eq!(project.reused("", 0), 0);
}

#[test]
#[ignore = "slow"]
fn results_reach_a_pipe_before_the_search_ends_and_outlast_it() {
    let Some(project) = Project::new("progress") else { return };
    fs::write(project.0.join("p.rs"), include_str!("../../../src/raft.rs")).unwrap();
    let mut child = project.command("--threads 1").stdout(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let line = lines.map(Result::unwrap).find(|line| line.contains(" is valid"));
    // The next result goes to a closed pipe, which ends the program.
    assert_eq!(child.wait().unwrap().code(), Some(141));

    let line = line.unwrap();
    let condition = line.split(' ').nth(2).unwrap();
    assert!(project.reused(&format!("--only {condition}"), 0) > 0, "{line}");
    let is_late = project.reused("--only liveness/1/Acknowledge/committed", 0) > 0;
    assert!(!is_late, "the search had ended");
}

#[test]
#[ignore = "slow"]
fn an_unknown_has_a_size_a_case_and_a_lemma_that_proves_it() {
    let Some(project) = Project::new("hint") else { return };
    let source = include_str!("../../../src/k_set_smallest.rs").replace("#[lemma]", "#[property]");
    fs::write(project.0.join("p.rs"), &source).unwrap();
    let options = "--only inductive/Exchange/few --timeout 1ms";
    assert!(!project.output(&format!("{options} --no-hints"), 3).contains("what to do"));

    let printed = project.output(options, 3);
    for part in [
        "open goal: (∀i. ¬settled′(i)) ∨ |{v | ∃i. x′(i) = v}| ≤ k",
        "no counterexample found: n ≤ ",
        "#[lemma(rounds(Exchange))]",
        "proved except where: k < |{v | ∃i. v = x(i)}|",
        "- |{v | ∃i. v = x(i)}| ≤ k ∨ (∀i. ¬settled′(i))",
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }

    let lemma = "#[lemma] pub fn hinted(old: &System<Self>, new: &System<Self>) -> bool {
        old.image(|i| Some(old[i].x.clone())).len() <= old.parameters().k
            || new.forall(|i| !new[i].settled) } #[liveness]";
    fs::write(project.0.join("p.rs"), source.replacen("#[liveness]", lemma, 1)).unwrap();
    project.output("--only inductive/Exchange/few --timeout 5s", 0);
}

#[test]
#[ignore = "slow"]
fn a_hint_tells_a_false_condition_from_a_slow_one_and_changes_no_verdict() {
    let Some(project) = Project::new("hint_sizes") else { return };
    for (claim, step) in [
        ("s.n() < 3 || s.forall(|i| !s[i].b)", "a counterexample with n = 3"),
        ("s.forall(|i| !s[i].a) && 2 * s.count(|i| s[i].b) < s.n()", "has found a proof"),
    ] {
        project.write(SOURCE, &[claim]);
        let printed = project.output("--only inductive --timeout 1ms", 3);
        assert!(printed.contains(step), "{claim}: {printed}");
    }
}

/// The hypotheses say that a set can be inserted into for ever, so no finite universe satisfies
/// them. One process with one wrong read violates the property.
#[test]
#[ignore = "slow"]
fn a_hint_counts_no_size_whose_universe_lacks_a_model_of_the_hypotheses() {
    let Some(project) = Project::new("hint_empty") else { return };
    let source = include_str!("../../../../testdata/soundness/craq_weak_invariant.rs");
    fs::write(project.0.join("p.rs"), source).unwrap();

    let printed = project.output("--only property/Step/linearizable --timeout 1s --json", 3);
    let report: Value = printed.parse().unwrap();
    let hint = &report["algorithms"][0]["conditions"][0]["hint"];
    assert_eq!(hint["true_up_to"], 0, "{hint}");
}

#[test]
#[ignore = "slow"]
fn a_slow_stage_shows_in_a_pipe_unless_progress_is_off() {
    let Some(project) = Project::new("stages") else { return };
    let slow = "vec![vec![0u8; 1_000_000]; 1_000_000]";
    project.write(&SOURCE.replace("mailbox.any(|a| *a)", &format!("{slow} != {slow}")), &[NO_A]);

    let line = "p: cross-checking the formulas (2 s)";
    for (options, is_shown) in [("", true), ("--no-progress", false), ("--json", false)] {
        let printed = project.output(&format!("--timeout 1s {options}"), 3);
        assert_eq!(printed.contains(line), is_shown, "{options}: {printed}");
    }
}

#[test]
fn a_constant_process_has_its_name() {
    let Some(project) = Project::new("constants") else { return };
    let constants = "const SECOND: usize = 1; const BROKER: Pid = Pid::new(SECOND);";
    let source = SOURCE.replace("mailbox.any(|a| *a)", "mailbox.get(BROKER).is_some()") + constants;
    let unnamed = |printed: &str| printed.contains("pid_") || printed.contains("pid1");

    project.write(&source, &["s[BROKER].b == s[Pid::new(0)].b"]);
    let printed = project.output("--show --only inductive", 0);
    assert!(printed.contains("b′(BROKER)") && printed.contains("b′(Pid::new(0))"), "{printed}");
    assert!(!unnamed(&printed), "{printed}");

    let printed = project.output("--only inductive", 1);
    assert_eq!(printed.matches("BROKER = p").count(), 1, "{printed}");
    assert!(!unnamed(&printed), "{printed}");

    project.write(SOURCE, &["!s[Pid::new(s.n() - 1)].a"]);
    let printed = project.output("--show --only inductive", 0);
    assert!(printed.contains("a′(Pid::new(") && !unnamed(&printed), "{printed}");

    project.write(&source, &["!s[BROKER].a"]);
    let printed = project.output("--only initial --explain", 0);
    assert!(printed.contains("a(BROKER)") && !unnamed(&printed), "{printed}");
}

#[test]
fn formulas_have_the_names_of_the_source() {
    let Some(project) = Project::new("names") else { return };
    for (claim, shown) in [
        ("s[p].role != Role::Leader", "goal: ∀p. role′(p) ≠ Role::Leader"),
        ("s[p].since.is_none()", "goal: ∀p. since′(p).is_none()"),
        ("implies(s[p].a, s[p].log.len() < 1)", "goal: ∀p. a′(p) ⇒ log′(p).len() < 1"),
        ("s[p].log[0].role == Role::Follower", "log′(p)[0].role = Role::Follower"),
        ("s[p].seen.contains_key(&p)", "goal: ∀p. seen′(p).contains_key(p)"),
        ("s[p].seen.values().all(|v| v.is_some())", "seen′(p)[q].is_some()"),
        ("s[p].a || s.exists(|p| s[p].b)", "goal: ∀p. a′(p) ∨ (∃p2. b′(p2))"),
    ] {
        project.write(SOURCE, &[&format!("s.forall(|p| {claim})")]);
        let printed = project.output("--show --only inductive", 0);
        assert!(printed.contains(shown), "{claim}: {printed}");
    }
}
