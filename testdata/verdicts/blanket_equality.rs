// expect: check -n 1 => exit 2: `PartialEq` is implemented twice for `W`: its derive has it
// `==` with a reference calls the hand-written `eq`.
use heardof::prelude::*;

#[derive(Data)]
pub struct W { pub a: bool }
pub trait Other {}
impl Other for &W {}
impl<T: Other> PartialEq<T> for W { fn eq(&self, _: &T) -> bool { false } }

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
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = p.w != &p.w; }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
