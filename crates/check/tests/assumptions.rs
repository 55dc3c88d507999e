//! Who is said to guarantee each assumption of a proof.

use crate::trial::read;
use heardof_core::assumptions::{Guarantee, Kind, of_typed};
use heardof_core::typed::Typed;

const SOURCE: &str = "
use heardof::prelude::*;

#[derive(State)]
pub struct P { x: bool }

#[process]
impl Process for P {
    type Rounds = (Step,);
    type Input = (); fn init(_input: (), _ctx: &Context) -> Self { Self { x: false } }
    fn faults(_parameters: &()) -> Faults { Faults::Benign }
}

pub struct Step;

#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_p: &P, _ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(_p: &mut P, _mailbox: &Mailbox<()>, _ctx: &Context) {}
    fn ready(_p: &P, mailbox: &Mailbox<()>, ctx: &Context) -> Progress {
        if mailbox.len() < ctx.n() { Progress::Block } else { Progress::GoAhead }
    }
}

#[spec]
impl P {
    #[initial]
    fn unset(s: &System<Self>) -> bool { s.exists(|i| !s[i].x) }
    #[safety]
    fn all_heard(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
}
";

fn guarantee(source: &str, kind: Kind) -> Guarantee {
    let assumptions = of_typed(&Typed::new(&read(source)).expect("it has sorts"));
    assumptions.iter().find(|found| found.kind == kind).expect("it is listed").guarantee
}

#[test]
fn only_what_a_member_can_know_or_wait_for_is_guaranteed() {
    assert_eq!(guarantee(SOURCE, Kind::Rounds), Guarantee::Enforced);
    assert_eq!(guarantee(SOURCE, Kind::Safety), Guarantee::Enforced);
    assert_eq!(guarantee(SOURCE, Kind::Initial), Guarantee::Checked);

    for (old, new, kind) in [
        ("(); fn init(_input: ()", "bool; fn init(_input: bool", Kind::Initial),
        ("Faults::Benign", "Faults::Byzantine { at_most: 1 }", Kind::Initial),
        ("mailbox.len() < ctx.n()", "mailbox.len() > ctx.n()", Kind::Safety),
        ("Progress::Block", "Progress::Deadline", Kind::Safety),
    ] {
        let edited = SOURCE.replace(old, new);
        assert_eq!(guarantee(&edited, kind), Guarantee::NotGuaranteed, "{new}");
    }
}
