// expect: check -n 1..3 --phases 2 => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool, pub log: Vec<bool> }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: input, log: vec![] } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        if mailbox.any(|m| !*m) { p.bad = mailbox.all(|m| *m && p.log.len() - 1 > 0); }
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
