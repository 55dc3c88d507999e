// expect: prove => exit 1
// A process with input false blocks for ever. The safety predicate only restates that.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false, x: input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = true; }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { if p.x { Progress::GoAhead } else { Progress::Block } }
}

#[spec]
impl P {
    #[safety]
    pub fn net(s: &System<Self>, ho: &HeardOf<Self>) -> bool { s.forall(|i| s[i].x) }
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
