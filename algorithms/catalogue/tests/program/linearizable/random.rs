//! Random replicated registers, which claim `AtomicRegister`, against their explicit histories.

use super::histories::{Kind, compare, filled, varied};
use heardof_sim::Chance;
use heardof_test_support::by_tier;
use std::collections::{BTreeMap, BTreeSet};

const TEMPLATE: &str = "
use heardof::prelude::*;
type Entry = ((u64, Pid, u64), bool);
type Ctx = Context<(), Option<bool>>;
#[derive(State)]
#[requests(Option<bool>)]
pub struct P {
    pub stored: Entry, pub op: Option<Option<bool>>, pub seen: Option<Entry>,
    pub result: Option<bool>, pub last: Option<(u64, Pid, u64)>, pub log: Map<u64, bool>,
    pub is_joined: bool,
}
fn repeats(p: &P, ctx: &Ctx) -> bool { p.op.is_some() && ctx.request().copied() == p.op }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _: &Ctx) -> Self {
        let stored = ((0, Pid::new(0), 0), false);
        let log = Map::new();
        Self { stored, op: None, seen: None, result: None, last: None, log, is_joined: false }
    }
}
pub struct R;
#[round]
impl Round<P> for R {
    type Message = Entry;
    fn send(p: &P, ctx: &Ctx) -> Outbox<Entry> {
        if «false¦repeats(p, ctx)» { silent() } else { broadcast(p.stored) }
    }
    fn update(p: &mut P, mailbox: &Mailbox<Entry>, ctx: &Ctx) {
        let first = ctx.id().index() == 0;
        let peer = mailbox.get(Pid::new(1 - ctx.id().index())).copied();
        if let Some(new) = peer && «new > p.stored¦true¦new > p.stored && first¦new.1» {
            p.stored = new;
        }
        p.result = None;
        if let Some(seen) = p.seen {
            if «true¦peer.is_some()¦peer >= Some(seen)¦p.op == Some(None) || first» {
                let entry = «seen¦seen¦if p.op == Some(None) { p.stored } else { seen }¦p.stored»;
                p.result = Some(entry.1);
                p.last = «Some(entry.0)¦Some(p.stored.0)¦p.last.or(Some(entry.0))»;
            }
            if p.result.is_some() || «true¦false¦first» { p.op = None; p.seen = None; }
        }
        if let Some(&op) = ctx.request()
            && «(p.op.is_none() && p.result.is_none())¦p.op.is_none()¦(p.op != Some(op))»
            && «peer.is_some()¦(peer.is_some() || op.is_none())¦(peer.is_some() || op.is_some())»
            && «(first || op != Some(true))¦(first == op.is_some())¦(op != Some(first))»
        {
            p.op = Some(op);
            p.seen = Some(p.stored);
            if let Some(value) = op {
                let position = «p.stored.0.0 + 1¦p.log.len() as u64 + 1¦p.stored.0.0.max(1)»;
                let entry = ((position, ctx.id(), position), value);
                p.log.insert(position, value);
                p.seen = Some(entry);
                p.stored = «entry¦p.stored.max(entry)¦if first { entry } else { p.stored }»;
            }
        } else if repeats(p, ctx) {
            «p.seen = p.seen¦p.is_joined = true¦p.is_joined = first¦p.seen = p.seen.max(peer)»;
        }
    }
}
#[pure]
impl Linearizable for P {
    type Object = bool;
    type Answer = bool;
    fn initial_object() -> bool { false }
    fn execute(old: &bool, op: &Option<bool>) -> (bool, bool) {
        (op.map_or(*old, |value| value != (TOGGLES && *old)), op.unwrap_or(*old))
    }
    fn pending(&self) -> Option<Option<bool>> { self.op }
    fn answer(&self, next: &Self) -> Option<bool> { next.result }
}
#[pure]
impl AtomicRegister for P {
    fn write_of(value: &bool) -> Option<bool> { Some(*value) }
    fn writes(&self) -> &Map<u64, bool> { &self.log }
    fn writing(&self) -> Option<u64> { self.seen.filter(|_| self.op != Some(None)).map(|e| e.0.2) }
    fn position_of(_: &System<Self>, _: Pid, number: u64) -> Option<u64> { Some(number) }
    fn version_of(s: &System<Self>, i: Pid) -> Option<(u64, Pid, u64)> {
        s[i].seen.map(|e| e.0).filter(|_| «true¦false»)
    }
    fn returned_to(s: &System<Self>, i: Pid) -> Option<(u64, Pid, u64)> { s[i].last }
}
#[spec(Linearizable, AtomicRegister)]
impl P {}
";

/// The source with these choices, and otherwise the first ones.
fn with_choices(wanted: &[&str]) -> String {
    let source = filled(TEMPLATE, |options| {
        options.iter().find(|option| wanted.contains(option)).unwrap_or(&options[0])
    });
    source.replace("TOGGLES", "false")
}

#[test]
#[ignore = "slow"]
fn a_write_that_replaces_an_equal_one_is_a_second_call() {
    let source = with_choices(&[
        "peer >= Some(seen)",
        "if p.op == Some(None) { p.stored } else { seen }",
        "p.op.is_none()",
        "(op != Some(first))",
    ]);

    let (is_linearizable, _) = compare(&source, Kind::Register);
    assert!(is_linearizable);
}

#[test]
#[ignore = "slow"]
fn check_agrees_with_explicit_histories_and_the_premises_imply_them() {
    let mut chance = Chance::of(1, 0);
    let mut seen = BTreeSet::new();
    let mut verdicts = BTreeMap::new();

    while seen.len() < by_tier(30, 2000) {
        let toggles = chance.permille(100);
        let kind = if toggles { Kind::Toggle } else { Kind::Register };
        let source = varied(TEMPLATE, 500, &mut chance).replace("TOGGLES", &toggles.to_string());
        if seen.insert(source.clone()) {
            *verdicts.entry(compare(&source, kind)).or_insert(0) += 1;
        }
    }

    println!("(linearizable, ordered): {verdicts:?}");
    // A few objects are ordered but not linearizable. `compare` has shown that the prover's other
    // premises exclude their runs.
    assert!(verdicts.len() >= 3, "{verdicts:?}");
}
