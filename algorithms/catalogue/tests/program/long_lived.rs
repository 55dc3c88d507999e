//! `run`, `cluster`, `replay` and `bench` of long-lived algorithms, and verdicts that follow only
//! the specification.

mod progress;
mod size_limits;

use heardof_core::trace::{Budget, Claim, NO_DIGEST, Record, Replayer, RoundRecord, Trace};
use heardof_core::{Machine, Native};
use heardof_net::reserve_addresses;
use serde_json::{Value, json};
use std::cell::Cell;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Every process counts rounds, and adds up its own requests. So the outputs differ, although a
/// property is called `agreement`.
const COUNTER: &str = "use heardof::prelude::*;
#[derive(State)]
#[requests(u8)]
pub struct Counter { pub rounds: usize, #[output] pub seen: Vec<(Pid, u8)> }
#[process]
impl Process for Counter {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_: (), _ctx: &Context<(), u8>) -> Self { Self { rounds: 0, seen: Vec::new() } }
}
pub struct Tick;
#[round]
impl Round<Counter> for Tick {
    type Message = ();
    fn send(_p: &Counter, _ctx: &Context<(), u8>) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Counter, _mailbox: &Mailbox<()>, ctx: &Context<(), u8>) {
        p.rounds += 1;
        if let Some(request) = ctx.request() { p.seen.push((ctx.id(), *request)); }
    }
}
#[spec]
impl Counter {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool { s.forall_pairs(|i, j| s[i].rounds == s[j].rounds) \
                       }
    // more
}";

/// Only the coordinator of the first phase decides, and the specification asks for no more.
const FIRST: &str = "use heardof::prelude::*;
#[derive(State)]
pub struct First { pub done: bool, #[output] pub decision: Option<Pid> }
#[process]
impl Process for First {
    type Input = ();
    type Rounds = (Once,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _ctx: &Context) -> Self { Self { done: false, decision: None } }
    fn halted(&self) -> bool { self.done }
}
pub struct Once;
#[round]
impl Round<First> for Once {
    type Message = ();
    fn send(_p: &First, _ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut First, _mailbox: &Mailbox<()>, ctx: &Context) {
        p.done = true;
        if ctx.is_coordinator() { p.decision = Some(ctx.id()); }
    }
}
#[spec]
impl First {
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
    // more
}";

/// An empty folder for the test of this name.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("long_lived").join(name);
    // It is there only if the test ran before.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("the target folder is writable");
    folder
}

fn heardof(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.args(line.split_whitespace()).current_dir(folder);
    command
}

#[track_caller]
fn expect(folder: &Path, line: &str, code: i32, text: &str) {
    let output = heardof(folder, line).output().expect("the program starts");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(
        output.status.code() == Some(code) && printed.contains(text),
        "heardof {line}: expected {code} and `{text}`\n{printed}"
    );
}

fn traces(folder: &Path, n: usize) -> Vec<Trace> {
    let read = |id| {
        Trace::parse(
            "trace",
            &fs::read_to_string(folder.join(format!("p{id}.trace"))).expect("it was kept"),
        )
    };
    (0..n).map(read).collect::<Result<_, _>>().expect("undamaged")
}

#[test]
#[ignore = "slow"]
fn a_cluster_is_judged_by_its_own_specification() {
    let small =
        "#[invariant] pub fn small(s: &System<Self>) -> bool { s.forall(|i| s[i].rounds < 3) }";
    let deaf = "#[safety] pub fn deaf(ho: &HeardOf<Self>) -> bool { ho.round() < 1 }";
    let modest = "#[property] pub fn modest(s: &System<Self>) -> bool { s.forall(|i| \
                  s[i].decision.is_none()) }";
    let (long, once) =
        ("cluster a.rs -n 2 --rounds 20 --keep kept", "cluster a.rs -n 2 --keep kept");
    let cases = [
        (COUNTER, "// more", small, long, 1, "PROBLEM: `small` is violated after round 2"),
        (
            COUNTER,
            "// more",
            deaf,
            long,
            3,
            "INCONCLUSIVE: the network did not satisfy the assumption `deaf` in round 1",
        ),
        (
            COUNTER,
            "p.seen.push((ctx.id(), *request));",
            "let _ = request;",
            long,
            3,
            "nothing was tested: no process produced an output",
        ),
        (FIRST, "", "", once, 0, "note: p1 produced no output, but `ends` holds"),
        (
            FIRST,
            "s[i].done)",
            "s[i].decision.is_some())",
            once,
            1,
            "PROBLEM: p1 produced no output: `ends` does not hold",
        ),
        (FIRST, "// more", modest, once, 1, "PROBLEM: `modest` is violated after round 0"),
        (
            FIRST,
            "",
            "",
            "cluster a.rs --rounds 5",
            2,
            "first decides once: expected neither --rounds nor --lasts",
        ),
        (
            COUNTER,
            "",
            "",
            "bench a.rs -n 1 --lasts 1s --storage disk",
            0,
            "requests read per second",
        ),
    ];
    std::thread::scope(|scope| {
        for (k, (source, old, new, line, code, text)) in cases.into_iter().enumerate() {
            scope.spawn(move || {
                let here = folder(&format!("case-{k}"));
                fs::write(here.join("a.rs"), source.replacen(old, new, 1))
                    .expect("the folder is writable");
                expect(&here, line, code, text);
            });
        }
    });
}

#[test]
fn a_process_whose_recording_ends_early_is_continued() {
    let here = folder("early");
    fs::write(here.join("a.rs"), COUNTER).expect("the folder is writable");
    expect(&here, "cluster a.rs -n 2 --rounds 20 --keep .", 0, "nothing was violated");
    let alone = |round| {
        Record::Round(RoundRecord {
            round,
            state: NO_DIGEST,
            coin: None,
            heard: vec![],
            request: None,
        })
        .line()
    };
    for (trace, (name, rounds)) in traces(&here, 2).iter().zip([("long", 9), ("short", 2)]) {
        let text = trace.header.lines_long_lived() + &(0..rounds).map(alone).collect::<String>();
        fs::write(here.join(name), text).expect("the folder is writable");
    }
    expect(
        &here,
        "replay long short a.rs",
        0,
        "states compared: 0 of 11\nheld throughout 9 rounds: agreement",
    );
    expect(&here, "replay long a.rs", 0, "held throughout 9 rounds: agreement");
    fs::write(
        here.join("a.rs"),
        COUNTER.replace("s[i].rounds == s[j].rounds", "s[i].rounds + s[j].rounds < 12"),
    )
    .expect("writable");
    expect(&here, "replay long short a.rs", 1, "VIOLATION: `agreement` is violated after round 5");
}

#[test]
fn expensive_claims_are_sampled_over_the_whole_run() {
    let here = folder("sampled");
    expect(&here, "cluster raft -n 1 --rounds 100 --keep .", 0, "nothing was violated");
    let (machine, time) =
        (Native::<heardof_algorithms::Raft<u64>>::new().expect("it has a text"), Cell::new(0));
    // Each evaluation seems to take a millisecond.
    let clock = || time.replace(time.get() + 1_000_000);
    let replayer = Replayer::new(&machine)
        .typed::<heardof_algorithms::Raft<u64>>()
        .with_claims(Budget::timed(40_000_000, &clock));
    let found =
        replayer.run(&traces(&here, 1), machine.algorithm().fingerprint()).expect("one run");
    assert_eq!(found.replay.mismatches, []);
    // The first quarter of the budget lasts for ten evaluations at most.
    let is_sampled = |claim: &Claim| {
        (11..=45).contains(&claim.evaluated)
            && claim.evaluated < claim.applicable
            && claim.violated.is_none()
    };
    assert!(found.claims.len() > 5 && found.claims.iter().all(is_sampled), "{:#?}", found.claims);
}

#[test]
#[ignore = "slow"]
fn a_process_serves_json_lines_and_keeps_its_outputs_through_a_kill() {
    let (here, addresses) = (folder("lines"), reserve_addresses(1).expect("there are free ports"));
    let file = format!(
        "cluster = \"lines\"\nrecovery = \"disk\"\n[[process]]\nid = 0\naddress = \"{}\"\n",
        addresses[0]
    );
    fs::write(here.join("cluster.toml"), file).expect("the folder is writable");
    let run =
        "run raft --cluster cluster.toml --id 0 --storage disk --new-cluster --trace p0.trace";
    let life = |input: &str, outputs: usize| {
        let mut command = heardof(&here, &format!("{run} --time-limit 60s"));
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("the program starts");
        child
            .stdin
            .take()
            .expect("it is piped")
            .write_all(input.as_bytes())
            .expect("the process reads");
        let mut lines =
            BufReader::new(child.stdout.take().expect("it is piped")).lines().map_while(Result::ok);
        let event = |line: String| serde_json::from_str::<Value>(&line).expect("a line is JSON");
        let entries = lines
            .by_ref()
            .take(outputs)
            .map(event)
            .map(|event| json!([event["index"], event["value"]["command"]]));
        let entries: Value = entries.collect();
        child.kill().and_then(|()| child.wait()).expect("the process is ours");
        entries
    };
    assert_eq!(life("7\nseven\n8\n", 2), json!([[0, 7], [1, 8]]));
    assert_eq!(life("9\n", 3), json!([[0, 7], [1, 8], [2, 9]]));
    expect(&here, &format!("{run} --rounds 1"), 0, r#""index":2"#);
    expect(&here, "replay p0.trace", 0, "0 mismatches");

    fs::write(here.join("bad"), "\n-1\n").expect("the folder is writable");
    let output = heardof(&here, &format!("{run} --time-limit 500ms"))
        .stdin(fs::File::open(here.join("bad")).expect("it exists"))
        .output();
    let output = output.expect("the program starts");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(2)
            && errors.contains("line 2: expected a number of type u64, found -1"),
        "{errors}"
    );

    fs::remove_file(here.join("disk/p0.log")).expect("it exists");
    expect(&here, &format!("{run} --rounds 1"), 2, "has been longer");
}
