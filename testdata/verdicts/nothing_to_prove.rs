// expect: prove => exit 3
use heardof::prelude::*;

#[pure]
impl Consensus for P { type Value = bool; fn proposal(&self) -> &bool { &self.x } fn decision(&self) -> Option<&bool> { self.d.as_ref() } }

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool, #[output] pub d: Option<bool> }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: input, d: None } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.d = Some(p.x); }
}

#[spec]
impl P {
}
