// expect: check -n 1 => exit 1
// The quantifier ranges over `(u8, bool)`.
use heardof::prelude::*;

type Byte = u8;

#[derive(State)]
pub struct P { pub bad: bool, pub x: (u8, bool) }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: (3, true) } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {  }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall_value(|&(a, _): &(Byte, bool)| a != 3) }
}
