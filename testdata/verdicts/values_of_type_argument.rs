// expect: check -n 1 => exit 2: the integer type behind `T` is not visible here
// The quantifier ranges over `u8`.
use heardof::prelude::*;

#[pure]
fn absent<T: Value>(s: &System<P>, w: &T) -> bool { s.forall_value(|v: &T| v != w) }

#[derive(State)]
pub struct P { pub bad: bool, pub x: u8 }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: 3 } }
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
    pub fn claim(s: &System<Self>) -> bool { absent::<u8>(s, &3) }
}
