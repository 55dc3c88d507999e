// expect: check -n 1 => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = p.x && mailbox.is_empty(); p.x = true; }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[safety]
    pub fn net(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let t = s; t.forall(|i| !t[i].x) || t.kernel().is_subset(&ho.kernel())
    }
}
