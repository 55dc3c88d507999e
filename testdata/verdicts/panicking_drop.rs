// expect: check -n 1 => exit 2: `Drop` for a value is outside the subset
// The assignment drops the old value, which panics.
use heardof::prelude::*;

#[derive(Data)]
pub struct W { pub a: bool }
impl Drop for W { fn drop(&mut self) { assert!(!self.a); } }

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
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.w = W { a: false }; }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
