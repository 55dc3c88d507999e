//! Which atoms an algorithm gets in each pass.

use super::System as Formulas;
use crate::atoms::Span;
use crate::budget::Budget;
use crate::finite::Size;
use crate::pass::{self, Pass, Scope};
use crate::written;
use heardof::prelude::*;
use heardof_core::describe::describe;
use std::time::Duration;

#[pure]
const HUB: Pid = Pid::new(0);

#[derive(State)]
struct Probe<V: Value + Ord> {
    value: V,
    seen: Set<V>,
    term: u64,
    depth: Option<u64>,
    leader: Pid,
    voters: Set<Pid>,
}

#[process]
impl<V: Value + Ord> Process for Probe<V> {
    type Input = V;
    type Rounds = (Call,);
    fn init(value: V, ctx: &Context) -> Self {
        let depth = if ctx.id() == HUB { Some(7) } else { None };
        Self { value, seen: Set::new(), term: 0, depth, leader: HUB, voters: Set::new() }
    }
}

struct Call;

#[round]
impl<V: Value + Ord> Round<Probe<V>> for Call {
    type Message = u64;
    fn send(p: &Probe<V>, _: &Context) -> Outbox<u64> {
        to(p.leader, p.term)
    }
    fn update(p: &mut Probe<V>, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.seen.insert(p.value.clone());
        if 2 * mailbox.len() > ctx.n()
            && let Some(term) = mailbox.max()
        {
            p.term = *term + 1;
            p.voters = mailbox.senders();
        }
    }
}

#[spec]
impl<V: Value + Ord> Probe<V> {
    #[property]
    fn follows(t: &System<Self>) -> bool {
        t.forall(|i| t[i].term <= t[HUB].term)
    }
}

fn formulas(pass: &'static Pass) -> Formulas {
    let algorithm = describe::<Probe<u64>>().expect("the probe has a description");
    let properties = written::properties(&algorithm, &[include_str!("tests.rs")]);
    let scope = Scope { span: Span::State, pass, properties: &properties };
    let budget = Budget::start(Duration::MAX, &|_| {}, &|| false);

    Formulas::new(&algorithm, scope, &budget).expect("the probe has formulas")
}

fn assert_has(pass: &'static Pass, present: &[&str], absent: &[&str]) {
    let atoms = formulas(pass).atoms.into_iter();
    let atoms: Vec<String> = atoms.map(|atom| atom.term.to_string().replace(' ', "")).collect();
    for (texts, is_expected) in [(present, true), (absent, false)] {
        for text in texts {
            assert_eq!(atoms.contains(&text.replace(' ', "")), is_expected, "{text}: {atoms:#?}");
        }
    }
}

#[test]
fn the_first_pass_has_named_processes_collections_and_properties() {
    let present = [
        "i == HUB",
        "s[i].term < s[HUB].term",
        "s[j].seen.contains(&s[i].value)",
        "s[i].voters.is_disjoint(&s[j].voters)",
        "{ s.forall(|i_| s[i_].term <= s[HUB].term) }",
    ];
    // `V` is `u64` in the typed program, but rustc would refuse these.
    let ill_typed = [
        "s[i].seen.contains(&s[i].term)",
        "s[i].value == 0",
        "s.initially(i).depth.is(&s[i].value)",
        "s[i].value == s[i].term",
    ];
    assert_has(&pass::TYPES, &present, &ill_typed);
}

#[test]
fn a_small_system_has_room_for_the_numerals_of_its_first_state() {
    let system = formulas(&pass::TYPES);
    let mut instance = system.instance(Size { n: 2, longest: 1 }, &[]).expect("it is small");
    assert!(instance.admits(system.open.correct));
}

#[test]
#[ignore = "slow"]
fn later_passes_have_expressions_stored_ids_and_a_third_process() {
    let present = [
        "s[i].term + 1 == s[j].term",
        "s[i].term < s[s[i].leader].term",
        "2 * s.count(|q| s[i].term <= s[q].term && s[q].leader == i) > s.n()",
    ];
    assert_has(&pass::PROGRAM, &present, &["s[i].leader == m"]);
    assert_has(&pass::TRIPLES, &["s[i].leader == m", "s[m].voters.contains(&j)"], &[]);
}
