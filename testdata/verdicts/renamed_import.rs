// expect: prove => exit 2: `g` is another name for `f`, which the tools cannot follow
use heardof::prelude::*;

mod a { use heardof::prelude::*; #[pure] pub fn f(b: bool) -> bool { b } #[pure] pub fn g(b: bool) -> bool { !b } }
use a::f as g;

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = g(true) && !a::g(true); }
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
