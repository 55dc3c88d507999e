use super::{Outline, Reason};
use crate::scenario::shrink::without_needless_faults;
use heardof_check::{Options, Violation};
use heardof_core::machine::Interpreted;
use std::path::Path;

/// A process logs 7 once it has heard all, and then the number of its rounds.
const DESIGN: &str = "
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node { pub log: Vec<u64>, pub ticks: u64, pub vote: Option<Pid> }

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self::default() }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.ticks += 1;
        if p.log.is_empty() && mailbox.len() == ctx.n() {
            p.log.push(7);
        } else if p.log.len() == 1 {
            p.log.push(p.ticks);
            p.vote = Some(ctx.id());
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool { CLAIM }
}";

fn violated(claim: &str) -> (Interpreted, Violation) {
    let source = DESIGN.replace("CLAIM", claim);
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let mut reading = heardof_reader::read(Path::new("a.rs"), &load, "").expect("it is read");
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);

    let machine = Interpreted::new(reading.algorithms.remove(0).algorithm);
    let options = Options { n: Some(2..=2), phases: Some(3), ..Options::default() };
    let mut report = heardof_check::check(&machine, &options, &|_| {}).expect("it is checked");
    (machine, report.violations.remove(0))
}

fn why(claim: &str) -> String {
    let (machine, violation) = violated(claim);
    Reason::of_violation(&machine, &violation).expect("the claim has a text").lines().join("\n")
}

#[test]
fn a_reason_names_the_processes_and_the_index_that_differs() {
    let why = why(
        "s.forall(|i| s.forall(|j| s[i].log.len() < 2 || s[j].log.len() < 2 || s[i].log == s[j].log))",
    );
    assert!(why.starts_with("i = p0, j = p1\n"), "{why}");
    assert!(why.contains("`p0.log == p1.log` is false: [7, "), "{why}");
    assert!(why.contains("differ at index 1: "), "{why}");
}

#[test]
fn a_reason_has_only_the_conjunct_that_is_false() {
    let why = why("s.forall(|i| s[i].ticks < 9 && s[i].log.len() < 2)");
    assert!(why.contains(".log.len() < 2` is false: 2 == 2") && !why.contains("ticks"), "{why}");
}

#[test]
fn an_outline_has_only_the_steps_of_the_process_that_violates_the_claim() {
    let (machine, violation) = violated("s.forall(|i| s[i].vote.is_none())");
    let violation = without_needless_faults(&machine, &violation, &|| true);
    let reason = Reason::of_violation(&machine, &violation);
    let count = |outline: &Outline| outline.steps.iter().flatten().flatten().count();

    let whole = Outline::of_run(&machine, &violation.run).expect("the run replays");
    let slice = Outline::of_violation(&machine, &violation, reason.as_ref()).expect("it replays");
    assert_eq!((count(&whole), whole.left_out), (4, None));
    assert_eq!((count(&slice), slice.left_out), (2, Some(2)));
}
