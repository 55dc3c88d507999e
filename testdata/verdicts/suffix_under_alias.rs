// expect: check -n 1 => exit 2: `u8` is not the built-in type here
// A suffix always means the primitive type: the sum overflows.
use heardof::prelude::*;

#[allow(non_camel_case_types)]
type u8 = u16;

#[derive(State)]
pub struct P { pub bad: bool,  }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false,  } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { let k = if mailbox.is_empty() { 200u8 } else { 201u8 }; p.bad = k + k < 1; }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
