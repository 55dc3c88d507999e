//! Wrong files: each is `data/quorum.rs` with one edit. The error is at the place, and says a way
//! out.

use heardof_reader::{Diagnostic, Reading, read};
use std::io;
use std::path::Path;

const QUORUM: &str = include_str!("data/quorum.rs");
const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

fn reading(text: &str) -> Reading {
    let load = |path: &Path| match path.to_str() {
        Some("quorum.rs") => Ok(text.as_bytes().to_vec()),
        _ => Err(io::Error::from(io::ErrorKind::NotFound)),
    };
    read(Path::new("quorum.rs"), &load, PROBLEMS).expect("the file is there")
}

/// The text that an error is about.
fn marked<'a>(text: &'a str, error: &Diagnostic) -> &'a str {
    let line = text.lines().nth(error.from.line as usize - 1).unwrap_or_default();
    let byte =
        |column: u32| line.char_indices().nth(column as usize - 1).map_or(line.len(), |(k, _)| k);
    &line[byte(error.from.column)..if error.to.line == error.from.line {
        byte(error.to.column)
    } else {
        line.len()
    }]
}

/// What is written, what is written instead, the marked text of the first error, and a part of its
/// message.
#[rustfmt::skip]
const EDITS: &[(&str, &str, &str, &str)] = &[
    // Syntax.
    ("fn halted(&self) -> bool {", "fn halted(&self -> bool {", "}", "does not close the `(`"),
    ("heard: Set::new(), small: 0", "heard: Set::new(, small: 0", "}", "does not close the `(`"),
    ("p.x = v.clone();\n            p.since", "p.x = v.clone()\n            p.since", "p", "expected"),
    ("pub x: V,\n    pub since", "pub x V,\n    pub since", "V", "expected `:`"),
    ("type Input = V;", "type Input = V", "type", "expected"),
    ("if p.heard.is_empty() {", "if p.heard.is_empty() “ {", "", "cannot parse"),
    ("heardof::cli!(Quorum<u64>);", "heardof::cli!(Quorum<u64>);\n}", "}", "closes nothing"),
    // Attributes and derives.
    ("#[process]", "#[proces]", "proces", "there is no attribute `proces`"),
    ("#[round]\nimpl<V: Value + Ord> Round<Quorum<V>> for Learn", "#[rounds]\nimpl<V: Value + Ord> Round<Quorum<V>> for Learn", "rounds", "there is no attribute"),
    ("#[output]", "#[outptu]", "outptu", "there is no attribute `outptu`"),
    ("#[parameters(Thresholds)]", "#[parameter(Thresholds)]", "parameter", "there is no attribute `parameter`"),
    ("#[derive(State)]", "#[derive(Stat)]", "Stat", "there is no derive `Stat`"),
    ("#[derive(Data)]\npub enum", "#[derive(Data, Clone)]\npub enum", "Clone", "`Clone` is derived twice"),
    ("#[derive(Data)]\npub enum", "pub enum", "Message<V>", "`Message` is not a value of the language"),
    ("#[derive(State)]", "#[derive(Data)]", "#[parameters(Thresholds)]", "this belongs on the state"),
    ("#[invariant(before(Vote))]", "#[invariants(before(Vote))]", "#[invariants(before(Vote))]", "unknown mark `invariants`"),
    ("#[invariant(before(Vote))]", "#[invariant(before(Vots))]", "Vots", "`Vots` is not a round of this algorithm"),
    ("#[invariant(before(Vote))]", "#[invariant(before(Thresholds))]", "Thresholds", "`Thresholds` is not a round"),
    ("#[spec(Consensus)]", "#[spec(Consensu)]", "Consensu", "there is no type `Consensu` here"),
    ("#[spec(Consensus)]", "#[spec(Consensus, Thresholds)]", "Thresholds", "`Thresholds` is not a problem"),
    ("#[spec(Consensus)]", "#[spec(Consensus, Election)]", "Election", "the methods of `Election`"),
    ("#[spec(Consensus)]\n", "", "#[resilience]", "`resilience` is not a mark here"),
    ("#[spec(Consensus)]\n", "#[cfg(test)]\n", "Quorum<V>", "`Quorum` has no specification"),
    ("#[pure]\nimpl", "#[cfg(test)]\nimpl", "Consensus", "the methods of `Consensus`"),
    ("#[round]\nimpl<V: Value + Ord> Round<Quorum<V>> for Learn", "impl<V: Value + Ord> Round<Quorum<V>> for Learn", "Learn", "the tools cannot read `impl Round<Quorum> for Learn`"),
    ("#[process]", "#[cfg(feature = \"x\")]\n#[process]", "#[cfg(feature = \"x\")]", "only a build can evaluate"),
    // What a function is given is no value.
    ("if p.heard.is_empty() {", "if Set::new().contains(_ctx) {", "Set", "a `Context` argument can be queried"),
    ("if p.heard.is_empty() {", "if Some(_ctx).is_none() {", "Some", "argument can be queried"),
    ("if enough(mailbox.len(), ctx.parameters())", "if mailbox.max_by_key(|_| ctx).is_some()", "max_by_key", "a `Context` argument has no order"),
    // Names.
    ("use heardof::prelude::*;", "", "Thresholds", "the names of the language are not in scope"),
    ("use heardof::prelude::*;", "use heardof::prelud::*;", "prelud", "` to import"),
    ("use heardof::prelude::*;", "use heardof::prelude::*;\nuse super::paxos::Ballot;", "Ballot", "` to import"),
    ("use heardof::prelude::*;", "use heardof::prelude::*;\nmod paxos;", "paxos", "the file of the module `paxos` cannot be read"),
    ("pub x: V,", "pub x: W,", "W", "there is no type `W` here"),
    ("pub since: Phase", "pub since: Phse", "Phse", "there is no type `Phse` here"),
    ("if enough(", "if enuogh(", "enuogh", "there is no function `enuogh` here"),
    ("for Learn", "for Lern", "Learn", "`Learn` is not a round of `Quorum`"),
    ("type Rounds = (Vote, Learn);", "type Rounds = (Vote, Lern);", "Lern", "there is no type `Lern` here"),
    ("type Rounds = (Vote, Learn);", "type Rounds = Vote;", "Vote", "a tuple of one to eight"),
    ("p.x = v.clone();\n", "p.y = v.clone();\n", ".", "has no field `y`"),
    ("p.since = *since;", "p.since = *sinec;", "sinec", "`sinec` is not a variable"),
    ("Message::Nothing => None", "Message::Silence => None", "match", "is not a variant"),
    ("Self { x: input,", "Self { z: input,", "Self", "has no field `z`"),
    ("heardof::cli!(Quorum<u64>);", "heardof::cli!(Quorun<u64>);", "Quorun<u64>", "there is no type `Quorun` here"),
    ("heardof::cli!(Quorum<u64>);", "heardof::cli!(Quorum);", "Quorum", "takes 1 type"),
    ("pub struct Learn;", "pub struct Learn;\npub struct Vote;", "Vote", "`Vote` appears twice"),
    // Members.
    ("fn halted(&self)", "fn halts(&self)", "halts", "`Process` has no `halts`"),
    ("type Message = V;", "type Messages = V;", "Messages", "`Round` has no `Messages`"),
    ("type Input = V;\n", "", "Process", "this `Process` lacks `Input`"),
    ("fn proposal(&self) -> &V {\n        &self.x\n    }\n", "", "Consensus", "this `Consensus` lacks `proposal`"),
    ("pub fn led(", "pub fn small(", "small", "`small` appears twice"),
    // Heads.
    ("fn send(p: &Quorum<V>, _ctx: &Context<Thresholds>)", "fn send(p: &Quorum<V>)", "send", "`send` takes 2 parameters here, not 1"),
    ("fn send(p: &Quorum<V>, ctx", "fn send(p: Quorum<V>, ctx", "p: Quorum<V>", "takes `&Quorum` here"),
    ("mailbox: &Mailbox<V>", "mailbox: &Mailbox<u64>", "mailbox: &Mailbox<u64>", "takes `&Mailbox<V>` here"),
    ("-> Outbox<V> {", "-> Outbox<bool> {", "Outbox<bool>", "the result of `send` is `Outbox<V>`"),
    ("fn init(input: V, _ctx: &Context<Thresholds>)", "fn init(input: V, _ctx: &Context)", "Context", "this is not the context of the algorithm"),
    ("pub fn done(s: &System<Self>) -> bool", "pub fn done(s: &System<Self>) -> usize", "usize", "the result of `done` is `bool`"),
    ("pub fn done(s: &System<Self>)", "pub fn done(s: usize)", "s: usize", "these are not the arguments of `#[progress]`"),
    ("impl<V: Value + Ord> Round<Quorum<V>> for Vote", "impl<V: Value> Round<Quorum<V>> for Vote", "Quorum<V>", "`Set` needs an order"),
    ("pub struct Quorum<V: Value + Ord>", "pub struct Quorum<V>", "Set<V>", "`Set` needs an order"),
    ("pub fn led(ho: &HeardOf<Self>)", "pub fn led(ho: &HeardOf<Thresholds>)", "Thresholds", "`Thresholds` is not the state of a process"),
    ("impl<V: Value + Ord> Process", "impl<V> Process", "V", "`V` is not a value of the language"),
    ("impl<V: Value + Ord> Process", "impl<V: Valu + Ord> Process", "Valu", "there is no type `Valu` here"),
    // Types.
    ("count >= q.votes", "count >= q", ">=", "`usize` and `Thresholds` are different types"),
    ("p.since = *since;", "p.since = p.small;", "=", "`Phase` and `u8` are different types"),
    ("p.since = *since;", "p.x = p.x.clone() + 1;", "+", "different types"),
    ("p.since = *since;", "p.small = 300;", "=", "300 is out of the range of u8"),
    ("p.decision = Some(v.clone());", "p.decision = v.clone();", "=", "are different types"),
    ("if enough(mailbox.len(), ctx.parameters())", "if enough(mailbox.len())", "enough", "takes 2 arguments, not 1"),
    ("if enough(mailbox.len(), ctx.parameters())", "if enough(ctx.parameters(), mailbox.len())", "enough", "are different types"),
    ("p.heard.is_empty()", "p.heard.size()", "size", "has no `size`"),
    ("p.heard.is_empty()", "p.since.is_empty()", "is_empty", "Phase has no `is_empty`"),
    ("Self { x: input, since: Phase::new(0),", "Self { x: input,", "Self", "lacks the field `since`"),
    ("pub heard: Set<V>,", "pub heard: HashSet<V>,", "HashSet<V>", "`HashSet` is not a value of the language"),
    ("pub small: u8,", "pub small: Option<Quorum<V>>,", "Quorum<V>", "`Quorum` contains itself"),
    ("pub votes: usize,", "pub votes: Option,", "Option", "`Option` takes 1 type"),
    ("                Message::Nothing => None,\n", "", "match", "Message::Nothing"),
    // Outside the subset.
    ("p.since = *since;", "loop {}", "loop {}", "outside the subset"),
    ("p.since = *since;", "println!(\"{v:?}\");", "println!(\"{v:?}\")", "the macro `println!`"),
    ("p.since = *since;", "p.since = mailbox.len() as u8;", "=", "`Phase` and `u8` are different types"),
];

#[test]
fn the_file_itself_is_right() {
    let reading = reading(QUORUM);
    assert_eq!(reading.errors, []);
    assert_eq!(
        reading.algorithms.iter().map(|r| r.algorithm.name.as_str()).collect::<Vec<_>>(),
        ["quorum"]
    );
}

#[test]
#[ignore = "slow"]
fn every_mistake_has_a_place_and_a_way_out() {
    let mut failures = vec![];
    for (from, to, place, message) in EDITS {
        assert_eq!(QUORUM.matches(from).count().min(1), 1, "{from}");
        let text = QUORUM.replacen(from, to, 1);
        let reading = reading(&text);
        let error = reading.errors.first();
        let found = error.map(|e| (marked(&text, e), e.message.as_str(), e.help.as_str()));
        let right = found.is_some_and(|(p, m, help)| {
            (place.is_empty() || p == *place) && m.contains(message) && !help.is_empty()
        });
        if !right || !reading.algorithms.is_empty() {
            failures.push(format!(
                "{from:?} as {to:?}\n  wanted {place:?}, {message:?}\n  found  {found:?}"
            ));
        }
    }
    assert!(failures.is_empty(), "{} of {}:\n{}", failures.len(), EDITS.len(), failures.join("\n"));
}

#[test]
fn a_file_may_be_anything() {
    let nested = |open: &str, close: &str, k: usize| {
        format!("fn f() {{ {}x{} }}", open.repeat(k), close.repeat(k))
    };
    let table = [
        (String::new(), "there is no algorithm in this file"),
        ("fn main() {}".to_string(), "there is no algorithm in this file"),
        (nested("(", ")", 10_000), "nested more than"),
        (nested("!", "", 10_000), "more than 8192 parts"),
        (format!("fn f() {{ {} {{}} }}", "if a {} else ".repeat(10_000)), "more than 8192 parts"),
        (nested("Some(", ")", 127), "there is no algorithm in this file"),
        (
            QUORUM.replace("p.since = *since;", &format!("p.small = {}1;", "1 + ".repeat(1_000))),
            "nested more than",
        ),
        ("\0\0\0".to_string(), "cannot parse"),
    ];
    for (text, message) in table {
        let reading = reading(&text);
        let found: Vec<&str> = reading.errors.iter().map(|e| e.message.as_str()).collect();
        assert!(found.iter().any(|m| m.contains(message)), "{message}: {found:?}");
    }
}

#[test]
fn the_refusal_of_a_whole_state_names_its_type_and_the_cause() {
    let stored = include_str!("../../../testdata/verdicts/real_systems/restart_blank_state.rs");
    let sent = stored
        .replace("Message = ();", "Message = Node;")
        .replace("(_: &Node, _: &Ctx) -> Outbox<()>", "(p: &Node, _: &Ctx) -> Outbox<Node>")
        .replace("broadcast(())", "broadcast(p.clone())")
        .replace("Mailbox<()>", "Mailbox<Node>")
        .replace("pub blank: Node", "pub blank: bool")
        .replace("*p = ctx.parameters().blank.clone()", "p.decision = None")
        .replace("setup.blank.decision.is_none() && setup.blank.synced.is_none()", "setup.blank");

    for (text, holder, place) in [
        (stored, "the parameter type `Setup`", "Self"),
        (&sent, "the message type of `Step`", "broadcast"),
    ] {
        let errors = reading(text).errors;
        let [error] = &errors[..] else { panic!("{errors:?}") };

        assert!(error.message.contains("`decision`, which `stays_decided` reads"), "{error:?}");
        assert!(error.message.contains(holder), "{error:?}");
        assert_eq!(marked(text, error), place);
    }
}
