// expect: check -n 2 => exit 2: the problem `Consensus` is a supertrait of `Strong`, and is not listed
use heardof::prelude::*;

#[pure]
impl Consensus for P { type Value = bool; fn proposal(&self) -> &bool { &self.x } fn decision(&self) -> Option<&bool> { self.d.as_ref() } }
#[problem]
pub trait Strong: Consensus { #[property] fn more(s: &System<Self>) -> bool { s.n() > 0 } }
#[pure]
impl Strong for P {}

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

#[spec(Strong)]
impl P {
}
