// expect: check -n 1 => exit 2: the integer type behind `Message` is not visible here
// The value 3 occurs as a `u8`.
use heardof::prelude::*;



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
    type Message = u8;
    fn send(p: &P, ctx: &Context) -> Outbox<u8> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<u8>, ctx: &Context) {  }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.exists_value(|v: &<A as Round<P>>::Message| *v == 3) }
}
