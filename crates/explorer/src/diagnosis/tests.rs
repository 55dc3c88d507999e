use super::{Causes, Diagnosis, Message, Outline};
use heardof_check::Options;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::{Datum, Pid};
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

fn violated(source: &str, n: usize) -> (Interpreted, Diagnosis) {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let mut reading = heardof_reader::read(Path::new("a.rs"), &load, "").expect("it is read");
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);

    let machine = Interpreted::new(reading.algorithms.remove(0).algorithm);
    let options = Options { n: Some(n..=n), phases: Some(3), ..Options::default() };
    let report = heardof_check::check(&machine, &options, &|_| {}).expect("it is checked");
    let diagnosis = Diagnosis::new(machine.algorithm(), &machine, &report.violations[0], &|| true);
    (machine, diagnosis)
}

fn why(claim: &str) -> String {
    violated(&DESIGN.replace("CLAIM", claim), 2).1.remarks().join("\n")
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
    let (machine, found) =
        violated(&DESIGN.replace("CLAIM", "s.forall(|i| s[i].vote.is_none())"), 2);
    let count = |outline: &Outline| outline.steps.iter().flatten().flatten().count();

    let whole = Outline::of_run(&machine, &found.violation.run).expect("the run replays");
    let slice = found.outline.expect("it replays");
    assert_eq!((count(&whole), whole.left_out), (4, None));
    assert_eq!((count(&slice), slice.left_out), (2, Some(2)));
}

/// Only p0 executes `UPDATE`. The processes send false, true and true.
const ONE_STEP: &str = "
use heardof::prelude::*;

#[derive(State)]
pub struct Node { pub x: bool, pub done: bool }

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), ctx: &Context) -> Self { Node { x: ctx.id().index() > 0, done: false } }
    FAULTS
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = bool;
    fn send(p: &Node, _: &Context) -> Outbox<bool> { broadcast(p.x) }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Context) {
        if ctx.id().index() == 0 { UPDATE }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn never(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }
}";

/// The causes of the step of p0, if it hears these senders and these forged messages.
fn causes(faults: &str, update: &str, heard: &[usize], forged: &[(usize, bool)]) -> Causes {
    let (machine, found) =
        violated(&ONE_STEP.replace("FAULTS", faults).replace("UPDATE", update), 3);
    let mut run = found.violation.run;
    let [start, next] = &mut run.path.states[..] else { panic!("it has one round") };
    let acts = &mut run.path.acts[0];
    acts[0].heard = heard.iter().copied().map(Pid::new).collect();
    acts[0].forged = forged.iter().map(|(q, it)| (Pid::new(*q), Datum::Bool(*it))).collect();

    let round = heardof_core::round::Round::after(&machine, start).expect("it has a coordinator");
    next.now = round.execute(acts, &Pid::all(3).collect()).expect("nothing panics");
    let outline = Outline::of_run(&machine, &run).expect("the run replays");
    outline.steps[0][0].clone().expect("it has a change or a cause").causes
}

#[test]
fn causes_are_what_another_result_would_lack() {
    // The senders that p0 hears, then its causes, lost messages, coin and choice.
    type Case<'a> = (&'a str, &'a [usize], (&'a [usize], &'a [usize], Option<bool>, bool));
    let table: [Case<'_>; 9] = [
        ("p.done = true;", &[0, 1, 2], (&[], &[], None, false)),
        ("p.done = mailbox.any(|m| *m);", &[0, 1, 2], (&[1], &[], None, false)),
        ("p.done = mailbox.count(|m| *m) == 2;", &[0, 1, 2], (&[1, 2], &[], None, false)),
        ("p.done = mailbox.all(|m| *m);", &[1], (&[], &[0], None, false)),
        // No single lost message makes a difference.
        ("p.done = mailbox.len() < 3;", &[0], (&[], &[1, 2], None, false)),
        // The empty mailbox has the same result, but each of the two messages matters.
        ("p.done = mailbox.len() != 1;", &[0, 1], (&[0, 1], &[], None, false)),
        ("p.done = ctx.coin() && !mailbox.is_empty();", &[1, 2], (&[1], &[], Some(true), false)),
        ("p.done = mailbox.pick(|_| true) == Some(&false);", &[0, 1], (&[0, 1], &[], None, true)),
        // A message keeps the state as it is.
        ("p.done = mailbox.is_empty();", &[1], (&[1], &[], None, false)),
    ];
    for (update, heard, expected) in table {
        let Causes { messages, lost, coin, has_choice, .. } = causes("", update, heard, &[]);
        let senders = |all: &[Message]| Vec::from_iter(all.iter().map(|it| it.from.index()));
        assert_eq!(
            (&*senders(&messages), &*senders(&lost), coin, has_choice),
            expected,
            "{update}"
        );
    }
}

#[test]
fn a_forged_message_is_a_cause_even_if_the_state_stays() {
    let faults = "fn faults(_: &()) -> Faults { Faults::Value { at_most: 1 } }";
    let causes = causes(faults, "p.done = mailbox.any(|m| *m);", &[1], &[(1, false)]);
    let found = Vec::from_iter(causes.messages.iter().map(|it| (&it.value, it.is_forged)));
    assert_eq!(found, [(&Datum::Bool(false), true)]);
}
