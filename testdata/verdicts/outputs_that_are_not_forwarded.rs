// expect: check -n 2 => exit 1
// A property needs each process to compute its own output, so the commands do not forward outputs, and a late process waits forever.
use heardof::prelude::*;

#[derive(State)]
pub struct P { #[output] pub out: Option<Pid>, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { out: None, x: input } }
    fn halted(&self) -> bool { self.out.is_some() }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if p.x || mailbox.len() == ctx.n() { p.out = Some(ctx.id()); } }
}

#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[property]
    pub fn own(s: &System<Self>) -> bool { s.forall(|i| s[i].out.is_none_or(|out| out == i)) }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].out.is_some()) }
}
