// expect: prove => exit 2: `W` has its own `clone`, which the tools cannot read
use heardof::prelude::*;

#[derive(Data)]
pub struct W { pub a: bool }
impl W { pub fn clone(&self) -> W { W { a: false } } }

#[derive(State)]
pub struct P { pub bad: bool, pub w: W }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, w: W { a: true } } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = p.w.clone() != p.w; }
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
}
