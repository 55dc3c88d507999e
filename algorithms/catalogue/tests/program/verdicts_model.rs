//! The model of the rule by which the log leaves out a command that panics, and the type that
//! implements it.

#[path = "../../../../crates/log/src/deployment/panics/inquiry.rs"]
#[expect(dead_code, reason = "the model has one command, and no recovery")]
mod inquiry;

use crate::files::{folder, run};
use inquiry::{Facts, Finding, Inquiries, Verdict};
use serde_json::{Value, json};
use std::io::Write;

const MODEL: &str = include_str!("../../../../testdata/models/verdicts.rs");
const RULE: &str = "if p.suspects.is_empty() {";
/// Makes this test the program that `conform` calls. It answers in the file with that name.
const ANSWERS: &str = "HEARDOF_TEST_ANSWERS";
const CONFORM_TEST: &str = "verdicts_model::the_shipped_inquiry_conforms";
/// The number of a run is `replica * LIVES + life`.
const LIVES: u64 = 1 << 32;
/// Longer than every time-out, in milliseconds.
const WAIT: u64 = 60_000;

#[track_caller]
fn expect(name: &str, source: &str, script: &str, line: &str, code: i32, words: &str) {
    let here = folder(name);
    std::fs::write(here.join("a.rs"), source).expect("the folder is writable");
    std::fs::write(here.join("a.sh"), script).expect("the folder is writable");

    let (found, output) = run(&here, line, "");
    assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
}

#[test]
#[ignore = "slow"]
fn no_answered_command_is_left_out_unless_a_time_out_decides() {
    expect("verdicts-proved", MODEL, "", "prove a.rs --no-infer", 0, "all proved");

    // Release 0.1.5 leaves the command out if nobody objects in time.
    let timed = MODEL.replace(RULE, "if p.suspects.is_empty() || has_waited {");
    let violated = "no_answered_command_is_left_out";
    expect("verdicts-timed", &timed, "", "check a.rs -n 2 --phases 8", 1, violated);
}

#[test]
#[ignore = "slow"]
fn the_shipped_inquiry_conforms() {
    if let Ok(path) = std::env::var(ANSWERS) {
        return serve(&path);
    }

    // The test harness writes to the standard output, too.
    let program = std::env::current_exe().expect("the test has a path");
    let script = format!(
        "{ANSWERS}=/dev/fd/3 exec {program:?} {CONFORM_TEST} --exact --ignored 3>&1 >/dev/null"
    );
    expect(
        "verdicts-conform",
        MODEL,
        &script,
        "conform a.rs -n 2..3 --budget 30s -- sh a.sh",
        0,
        "pass",
    );
}

fn serve(path: &str) {
    let mut out = std::fs::File::options().append(true).open(path).expect("the script opens it");
    let mut replica = Replica::default();
    for line in std::io::stdin().lines() {
        let call: Value = serde_json::from_str(&line.expect("it is text")).expect("it is JSON");
        writeln!(out, "{}", replica.answer(&call)).expect("`conform` reads the answer");
    }
}

/// What the machine of the log does around the shipped type.
#[derive(Default)]
struct Replica {
    id: u64,
    members: usize,
    life: u64,
    aborted: Option<u64>,
    run: Run,
}

/// What a restart loses.
#[derive(Default)]
struct Run {
    inquiries: Inquiries<()>,
    applied: u64,
    now: u64,
    is_over: bool,
    said: Option<Value>,
}

fn entry(kind: &str, run: u64) -> Value {
    json!({"slot": 0, "kind": kind, "run": {"replica": run / LIVES, "life": run % LIVES}})
}

impl Replica {
    fn own(&self) -> u64 {
        self.id * LIVES + self.life
    }

    fn answer(&mut self, call: &Value) -> Value {
        let number = |key: &str| call[key].as_u64().expect("it is a number");
        let event = call["request"].as_str();
        match call["op"].as_str() {
            Some("init") if number("id") == 0 => return json!({"skip": true}),
            Some("init") => {
                let members = number("n") as usize - 1;
                *self = Replica { id: number("id"), members, ..Replica::default() };
            }
            Some("send") => {
                let command = (event == Some("Write")).then(|| entry("Command", self.own()));
                let message = command.or(self.run.said.clone());
                return json!({"messages": message.map_or(json!({}), |it| json!({"0": it}))});
            }
            Some("restart") => {
                self.life += 1;
                self.run = Run::default();
            }
            _ if self.run.is_over => {}
            _ => self.update(call["mailbox"].get("0"), event),
        }

        let Run { applied, said, .. } = &self.run;
        json!({"state": {"life": self.life, "applied": applied, "said": said}})
    }

    fn update(&mut self, entry: Option<&Value>, event: Option<&str>) {
        if event == Some("Wait") {
            self.run.now += WAIT;
        }
        if let Some(entry) = entry.filter(|entry| entry["slot"] == self.run.applied) {
            self.apply(entry, event);
        }
        if !self.run.is_over {
            self.review();
        }
    }

    fn apply(&mut self, entry: &Value, event: Option<&str>) {
        let own = self.own();
        let part = |key: &str| entry["run"][key].as_u64().expect("it is a number");
        let speaker = part("replica") * LIVES + part("life");
        let run = &mut self.run;

        run.applied += 1;
        if run.applied == 1 && event == Some("Abort") {
            self.aborted = Some(own);
            run.is_over = true;
        } else if run.applied == 1 && event == Some("Panic") {
            let innocent = self.aborted.into_iter().collect();
            run.inquiries.open((), Finding::Panicked { innocent });
        }

        match entry["kind"].as_str() {
            Some("Command") if run.inquiries.is_empty() => {}
            Some("Command") => run.inquiries.note_command(speaker),
            Some("Doubt") => {
                if !run.inquiries.contains(()) {
                    run.inquiries.open((), Finding::Final);
                }
                run.inquiries.note_doubt((), speaker);
            }
            Some("Vouch") => run.inquiries.note_vouch((), speaker),
            _ => run.is_over = true,
        }
    }

    fn review(&mut self) {
        let own = self.own();
        let members = self.members;
        let facts = Facts { own, now: self.run.now, members, answering: members };

        let mut say = |verdict| {
            self.run.said = Some(match verdict {
                Verdict::Vouch(run) => entry("Vouch", run),
                verdict => entry(&format!("{verdict:?}"), own),
            })
        };
        match self.run.inquiries.review(facts) {
            Ok(due) => due.into_iter().for_each(|(verdict, ())| say(verdict)),
            Err(_) => self.run.is_over = true,
        }
    }
}
