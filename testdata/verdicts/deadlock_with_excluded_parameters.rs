// expect: check -n 2 => exit 0
// With `quorum = 2` no round ends, and the liveness predicate excludes that value from the claim of termination.
use heardof::prelude::*;

#[derive(Data)]
pub struct Limits { pub quorum: usize }

#[derive(State)]
#[parameters(Limits)]
pub struct P { pub done: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _ctx: &Context<Limits>) -> Self { Self { done: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = ();
    fn send(_p: &P, _ctx: &Context<Limits>) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut P, _mailbox: &Mailbox<()>, _ctx: &Context<Limits>) { p.done = true; }
    fn ready(_p: &P, mailbox: &Mailbox<()>, ctx: &Context<Limits>) -> Progress {
        if mailbox.len() > ctx.parameters().quorum { Progress::GoAhead } else { Progress::Block }
    }
}

#[spec]
impl P {
    #[liveness]
    pub fn rounds_end(ho: &HeardOf<Self>) -> bool { ho.min_len() > ho.parameters().quorum }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
