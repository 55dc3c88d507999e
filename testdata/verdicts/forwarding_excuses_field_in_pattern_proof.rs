// expect: prove --timeout 5s => exit 1 3
// Termination reads a field that is no output, through a pattern.
use heardof::prelude::*;

#[derive(State)]
pub struct P { #[output] pub out: Option<bool>, pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { out: None, done: false, x: input } }
    fn halted(&self) -> bool { self.out.is_some() }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if p.x || mailbox.len() == ctx.n() { p.out = Some(true); p.done = true; } }
}

#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[invariant]
    pub fn halted_is_done(s: &System<Self>) -> bool { s.forall(|i| s[i].out.is_none() || s[i].done) }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool { s.forall(|i| match &s[i] { P { done, .. } => *done }) }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| match &s[i] { P { done, .. } => *done }) }
}
