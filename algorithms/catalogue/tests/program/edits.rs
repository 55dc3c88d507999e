//! Which edits of an algorithm keep its data directories and its peers.

use heardof_check::mutants::generate;
use heardof_core::ir::typed::Typed;
use heardof_net::{ReservedAddresses, behaviour, reserve_addresses};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

const NOTES: &str = "use heardof::prelude::*;
#[derive(State)]
#[requests(u8)]
pub struct Notes { pub last: u8, #[output] pub notes: Vec<u8> }
#[pure]
impl Notes {
    pub fn is_new(&self, note: u8) -> bool { note > self.last }
    pub fn quorum(&self, n: usize) -> usize { n }
    // helpers
}
#[process]
impl Process for Notes {
    type Input = ();
    type Rounds = (Take,);
    fn init(_input: (), _ctx: &Context<(), u8>) -> Self { Self { last: 0, notes: Vec::new() } }
}
pub struct Take;
#[round]
impl Round<Notes> for Take {
    type Message = u8;
    fn send(p: &Notes, _ctx: &Context<(), u8>) -> Outbox<u8> { broadcast(p.last) }
    fn update(p: &mut Notes, mailbox: &Mailbox<u8>, ctx: &Context<(), u8>) {
        let heard = mailbox.max().copied().unwrap_or(0);
        let fresh = ctx.request().copied().unwrap_or(0); let best = heard.max(fresh);
        if p.is_new(best) { p.notes.push(best); p.last = best; }
    }
    fn ready(p: &Notes, mailbox: &Mailbox<u8>, ctx: &Context<(), u8>) -> Progress {
        if mailbox.len() >= p.quorum(ctx.n()) { Progress::GoAhead } else { Progress::Deadline }
    }
}
#[spec]
impl Notes {
    #[property]
    pub fn grows(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].notes.starts_with(&old[i].notes))
    }
}";

fn digest(text: &str) -> u64 {
    let reading = heardof_reader::read("notes.rs".as_ref(), &|_| Ok(text.into()), "").unwrap();
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);
    behaviour(&Typed::new(&reading.algorithms[0].algorithm).unwrap())
}

#[test]
fn only_harmless_edits_keep_the_behaviour() {
    let blocking = &NOTES.replace("Deadline", "Block")[..];
    for (text, old, new, is_harmless) in [
        (NOTES, "fresh", "newest", true),
        (NOTES, "ctx", "context", true),
        (NOTES, "is_new", "was_unknown", true),
        (NOTES, "Take", "Gossip", true),
        (NOTES, "let heard", "let heard: u8", true),
        (NOTES, "// helpers", "pub fn a_helper(&self) -> bool { self.last > 0 }", true),
        (NOTES, ">= p.quorum(ctx.n())", "> 0", true),
        (NOTES, "{ n }", "{ n / 2 + 1 }", true),
        (blocking, "fresh", "newest", true),
        (blocking, "{ n }", "{ n / 2 + 1 }", false),
        (NOTES, "Deadline", "Block", false),
        (NOTES, "fresh", "heard", false),
        (NOTES, "push(best)", "push(heard)", false),
        (NOTES, "note > self", "note >= self", false),
        (NOTES, "last: 0", "last: 1", false),
        (NOTES, "mailbox.max()", "mailbox.min()", false),
        (NOTES, "broadcast(p.last)", "silent()", false),
        (NOTES, "u8", "u16", false),
    ] {
        assert!(text.contains(old), "{old}");
        assert_eq!(digest(text) == digest(&text.replace(old, new)), is_harmless, "{old}: {new}");
    }
}

#[test]
#[ignore = "slow"]
fn every_mutant_of_send_and_update_has_another_behaviour() {
    let registry = heardof_catalogue::registry();
    let names = ["raft", "last_voting", "ben_or", "three_phase_commit"];
    let mut count = 0;
    for entry in registry.entries().iter().filter(|entry| names.contains(&&*entry.name)) {
        let original = behaviour(&Typed::new(entry.machine.algorithm()).unwrap());
        for mutant in generate(entry.machine.algorithm()) {
            let name = &mutant.id;
            if [".send/", ".update/"].iter().any(|function| name.contains(function)) {
                assert_ne!(behaviour(&Typed::new(&mutant.algorithm).unwrap()), original, "{name}");
                count += 1;
            }
        }
    }
    assert!(count > 100, "{count} mutants");
}

/// Two processes with host names, over UDP.
struct Site {
    directory: PathBuf,
    _reserved: ReservedAddresses,
}

struct Running(Child);

impl Site {
    fn new(name: &str) -> Site {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("edits").join(name);
        // It is there only if the test ran before.
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).unwrap();

        let reserved = reserve_addresses(2).unwrap();
        let [first, second] = [0, 1].map(|id| {
            format!("[[process]]\nid = {id}\naddress = 'localhost:{}'\n", reserved[id].port())
        });
        let file = format!("cluster = 'a'\nrecovery = 'disk'\n{first}{second}");
        fs::write(directory.join("cluster.toml"), file).unwrap();
        Site { directory, _reserved: reserved }
    }

    fn start(&self, id: usize, text: &str, request: &str) -> Running {
        let requests = self.directory.join(format!("requests{id}"));
        fs::write(&requests, request).unwrap();
        fs::write(self.directory.join(format!("notes{id}.rs")), text).unwrap();

        let line = format!(
            "run notes{id}.rs --cluster cluster.toml --id {id} --storage {id} --time-limit 60s \
             --wait 60s --new-cluster"
        );
        let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
        command.args(line.split(' ')).current_dir(&self.directory);
        command.stdin(File::open(requests).unwrap()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Running(command.spawn().unwrap())
    }
}

impl Running {
    #[track_caller]
    fn outputs(&mut self, note: u8) {
        let mut lines = BufReader::new(self.0.stdout.as_mut().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().contains(&format!("\"value\":{note}"))));
    }

    #[track_caller]
    fn warns(&mut self, words: &str) {
        let mut lines = BufReader::new(self.0.stderr.as_mut().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().contains(words)));
    }

    #[track_caller]
    fn fails(mut self, words: &str) {
        self.warns(words);
        assert_eq!(self.0.wait().unwrap().code(), Some(2));
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = (self.0.kill(), self.0.wait());
    }
}

#[test]
#[ignore = "slow"]
fn an_edited_process_keeps_its_directory_and_its_peer() {
    let site = Site::new("rolling");
    let renamed = NOTES.replace("fresh", "newest");
    let mut peer = site.start(0, NOTES, "1\n");
    // A directory whose process was never accepted is bound to no text.
    site.start(1, &renamed, "").warns("runs another version");
    site.start(1, NOTES, "").outputs(1);

    // The directory of an earlier release.
    fs::remove_file(site.directory.join("1/p1.algorithm")).unwrap();
    site.start(1, &renamed, "").fails("edits are accepted after that start");

    for (note, text) in (2..).zip([NOTES, &renamed, &renamed.replace("{ n }", "{ n + 1 }"), NOTES])
    {
        let mut process = site.start(1, text, &format!("{note}\n"));
        process.outputs(1);
        peer.outputs(note);
    }
    site.start(1, &NOTES.replace("note > self", "note >= self"), "").fails("another algorithm");

    fs::remove_dir_all(site.directory.join("1")).unwrap();
    site.start(1, NOTES, "").fails("has lost its state");
    peer.warns("p1 is refused");
}
