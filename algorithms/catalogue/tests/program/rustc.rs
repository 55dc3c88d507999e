//! The comparison with the compiled file. All tests share the user's cache of the model library.
//!
//! A script in the place of rustc edits the file before it is compiled. That is the same as a
//! misreading, and needs no bug in the reader.
#![cfg(unix)]

use crate::files::folder;
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{REPEATABLE, not_tested};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

const SOURCE: &str = "use heardof::prelude::*;
#[derive(State)]
struct P { x: u64, y: u64, log: Vec<u8>, bad: bool }
#[process]
impl Process for P {
    type Input = u64;
    type Rounds = (A,);
    fn init(x: u64, _: &Context) -> Self { Self { x, y: 0, log: vec![], bad: false } }
}
struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, _: &Context) -> Outbox<u64> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        // BODY
    }
}
#[spec]
impl P {
    #[invariant(always)]
    fn good(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
";

const EDITOR: &str = r#"#!/bin/sh
case $1 in heardof-snapshot*) sed -i.old "$EDIT" "$1";; esac
exec "$SYSROOT/bin/rustc" "$@"
"#;

struct Project {
    directory: PathBuf,
    environment: Vec<(&'static str, String)>,
}

impl Project {
    fn new(name: &str) -> Option<Project> {
        locate(&Choice::Z3).map_err(not_tested).ok()?;
        let project = Project { directory: folder(&format!("rustc_{name}")), environment: vec![] };
        project.write("p.rs", SOURCE);
        Some(project)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.directory.join(name);
        fs::create_dir_all(path.with_file_name(""))
            .and_then(|()| fs::write(path, text))
            .expect(name);
    }

    /// Writes `p.rs` with this body of `update`. rustc sees it after the sed script `edit`.
    fn misread(&mut self, body: &str, edit: &str) {
        self.misread_file(&SOURCE.replace("// BODY", body), edit);
    }

    /// The same with the whole text of the file.
    fn misread_file(&mut self, text: &str, edit: &str) {
        // The cache does not know the script.
        self.write("p.rs", &format!("{text}// {edit}"));
        self.write("editor", EDITOR);
        let executable = fs::Permissions::from_mode(0o755);
        fs::set_permissions(self.directory.join("editor"), executable).expect("it exists");

        let sysroot = Command::new("rustc").arg("--print=sysroot").output().expect("rustc runs");
        let sysroot = String::from_utf8_lossy(&sysroot.stdout).trim().into();
        self.environment =
            vec![("RUSTC", "./editor".into()), ("EDIT", edit.into()), ("SYSROOT", sysroot)];
    }

    /// Returns the standard output.
    #[track_caller]
    fn expect(&self, line: &str, code: i32, texts: &[&str]) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
        command.envs(REPEATABLE);
        command.args(line.split(' ')).current_dir(&self.directory).envs(self.environment.clone());
        let output = command.output().expect("it starts");

        let [stdout, stderr] =
            [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        let has_texts = texts.iter().all(|text| stdout.contains(text) || stderr.contains(text));
        assert!(
            output.status.code() == Some(code) && has_texts,
            "{line}: expected {code} and {texts:?}, found {}\n{stdout}{stderr}",
            output.status
        );
        stdout.into()
    }

    /// Returns the field `rustc` of the algorithm.
    #[track_caller]
    fn status(&self, line: &str, code: i32, status: &str) -> Value {
        let printed = self.expect(&format!("{line} --json"), code, &[]);
        let field = printed.parse::<Value>().expect("it is JSON")["algorithms"][0]["rustc"].take();
        assert_eq!(field["status"], status, "{line}: {field}");
        field
    }
}

#[test]
fn without_a_toolchain_the_verdict_says_so() {
    let Some(mut project) = Project::new("missing") else { return };
    project.environment.push(("RUSTC", "./absent".into()));

    project.expect(
        "prove p.rs",
        0,
        &["no Rust toolchain", "NOT cross-checked with rustc: no comparison"],
    );
    project.expect("prove p.rs --no-rustc", 0, &["NOT cross-checked with rustc: skipped"]);
    project.expect("check p.rs -n 1 --rustc", 2, &["no Rust toolchain"]);
    project.status("prove p.rs --no-rustc", 0, "skipped");
}

#[test]
#[ignore = "slow"]
fn only_a_change_of_some_module_compiles_again() {
    let Some(project) = Project::new("cache") else { return };
    let source = SOURCE.replace("// BODY", "p.y = limit();") + "mod limits; use limits::*;";
    project.write("p.rs", &format!("\u{feff}{}", source.replace('\n', "\r\n")));

    for limit in [1, 2] {
        let helper =
            format!("use heardof::prelude::*; #[pure] pub fn limit() -> u64 {{ {limit} }}");
        let unique = fs::metadata(&project.directory).and_then(|directory| directory.modified());
        project.write("limits.rs", &format!("{helper} // {unique:?}"));

        assert_eq!(project.status("prove p.rs --certificates .", 0, "confirmed")["cached"], false);
        assert_eq!(project.status("certify . p.rs --complete", 0, "confirmed")["cached"], true);
    }
    project.expect("check p.rs -n 1 --rustc", 0, &["cross-checked with rustc"]);
}

#[test]
#[ignore = "slow"]
fn a_mismatch_is_never_proved() {
    let Some(mut project) = Project::new("mismatch") else { return };
    let clear = "s/p.log.clear();//";
    for (body, edit, subject) in [
        ("if p.x / 1000 == 77 && p.y / 3 == p.x { p.log.clear(); }", clear, "`A::update`"),
        ("if ctx.n() > 40 { p.log.clear(); }", clear, "`A::update`"),
        ("", "s/invariant(always)/property/", "the declarations"),
        ("", "s/s.forall/s.exists/", "`good`"),
    ] {
        project.misread(body, edit);
        assert_eq!(project.status("prove p.rs", 3, "mismatch")["mismatch"]["subject"], subject);
    }

    project.expect(
        "prove p.rs --certificates .",
        3,
        &["UNKNOWN: the cross-check with rustc", "NOT PROVED"],
    );
    project.status("certify . p.rs --complete", 3, "mismatch");
    project.status("check p.rs -n 1 --rustc", 3, "mismatch");
}

#[test]
#[ignore = "slow"]
fn restarts_their_limits_and_late_messages_are_compared() {
    let Some(mut project) = Project::new("restart") else { return };
    let limited = include_str!("../../../../testdata/verdicts/restart_inferred.rs");
    project.write("p.rs", limited);
    project.status("prove p.rs", 0, "confirmed");

    let hidden = SOURCE.replace("type Rounds = (A,);", "type Rounds = (A,); /* HIDDEN */");
    let restart = "s/.. HIDDEN ../fn restart(p: \\&mut Self, _: \\&Context) { p.bad = true; }/";
    for (text, edit, subject) in [
        (limited, "s/p.cache = 0;//", "`restart`"),
        (limited, "s/s.exists/s.forall/", "`some_keep`"),
        (limited, "s/bool = true/bool = false/", "the declarations"),
        (&hidden, restart, "`restart`"),
    ] {
        project.misread_file(text, edit);
        assert_eq!(project.status("prove p.rs", 3, "mismatch")["mismatch"]["subject"], subject);
    }
}

#[test]
#[ignore = "slow"]
fn the_solver_reaches_a_rare_branch_and_a_dead_one_is_named() {
    let Some(project) = Project::new("branches") else { return };
    let body = "if mailbox.any(|m| *m / 1000 == 77) { p.y = 1; }\nif p.x < p.x { p.y = 2; }";
    project.write("p.rs", &SOURCE.replace("// BODY", body));

    assert_eq!(project.status("prove p.rs", 0, "confirmed")["branches_by_solver"], 1);
    project.expect(
        "prove p.rs",
        0,
        &["true condition at 17:1, in `A::update`", "except for 1 branch"],
    );
}

#[test]
#[ignore = "slow"]
fn code_that_fails_to_compile_or_to_answer_is_not_proved() {
    let Some(mut project) = Project::new("failures") else { return };
    project.misread("let a = p.log.clone(); let _b = a; p.log = a;", "");
    project.expect(
        "prove p.rs",
        3,
        &["does not compile", "use of moved value", "p.rs:16:", "it REJECTS"],
    );

    for (code, flags, reason) in [
        ("std::process::exit(0)", "", "no answer for `A::update`"),
        ("loop { std::thread::park() }", " --timeout 1s", "did not end in time"),
    ] {
        project
            .misread("p.y = 1;", &format!("s/p.y = 1/{code}/; s/^#.round./& #[native(\"test\")]/"));
        project.expect(&format!("prove p.rs{flags}"), 3, &[reason, "NOT cross-checked"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_file_is_compiled_in_its_place_among_the_modules() {
    let Some(project) = Project::new("layouts") else { return };
    let source = SOURCE.replace("// BODY", "p.y = one();");
    let helper = "use heardof::prelude::*; #[pure] pub fn one() -> u64 { 1 }";
    project.write("in_crate/lib.rs", "mod h; mod p; mod unread; pub use unread::Thing;");

    for (directory, module, text, left_out) in [
        ("sibling", "h.rs", format!("use super::h::*; {source}"), 0),
        ("below", "p/h.rs", format!("mod h; use h::*; {source} heardof::cli!(P);"), 0),
        ("in_crate", "h.rs", format!("use crate::h::*; {source} fn main() {{ other::run() }}"), 1),
        ("root", "h.rs", format!("mod h; mod private {{ use crate::h::*; {source} }}"), 0),
    ] {
        project.write(&format!("{directory}/{module}"), helper);
        project.write(&format!("{directory}/p.rs"), &text);

        let found = project.status(&format!("prove {directory}/p.rs"), 0, "confirmed");
        assert_eq!(found["left_out"].as_array().map(Vec::len), Some(left_out), "{directory}");
    }
}

#[test]
#[ignore = "slow"]
fn a_reading_is_not_confirmed_without_an_import() {
    let Some(project) = Project::new("imports") else { return };
    project.write("p.rs", &format!("use other::Extra; {SOURCE}"));

    project.expect(
        "prove p.rs",
        0,
        &["NOT cross-checked with rustc: an import", "without p.rs:1,"],
    );
    project.status("prove p.rs --rustc", 3, "incomplete");
}

#[test]
#[ignore = "slow"]
fn items_without_an_attribute_are_confirmed() {
    let Some(project) = Project::new("unmarked") else { return };
    let module = include_str!("../../../../crates/heardof/tests/guesses/module.rs");
    project.write("p.rs", &module.replace("#[pure]", ""));
    project.status("check p.rs -n 2 --rustc", 0, "confirmed");
}

#[test]
#[ignore = "slow"]
fn a_component_of_the_catalogue_is_compiled_too() {
    let Some(project) = Project::new("catalogue") else { return };
    project.write("p.rs", heardof_algorithms::text("vector_voting"));
    project.expect("check p.rs -n 1 --rustc", 0, &["agree with the compiled file"]);
}

#[test]
#[ignore = "slow"]
fn an_object_is_compared_without_the_crates_of_its_service() {
    let Some(mut project) = Project::new("object") else { return };
    let locks = include_str!("../../../../testdata/objects/lock_service.rs");
    let state = "impl heardof_log::State for Locks { type Command = Op; }";
    let text = format!("{locks}use heardof_service::Service;\n{state}\n");
    project.write("p.rs", &text);
    project.expect("check p.rs --rustc --phases 1", 0, &["; cross-checked with rustc"]);

    for edit in [
        "s/now < lease.expires/now <= lease.expires/",
        "s/old.last_token <= new/old.last_token < new/",
    ] {
        project.misread_file(&text, edit);
        project.expect("check p.rs --rustc --phases 1", 3, &["DIFFERS"]);
    }
}
