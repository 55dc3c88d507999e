// expect: check -n 1 => exit 0
// A closure changes its own copy of a part of the message.
use heardof::prelude::*;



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
    type Message = (u8, bool);
    fn send(p: &P, ctx: &Context) -> Outbox<(u8, bool)> { broadcast((1, true)) }
    fn update(p: &mut P, mailbox: &Mailbox<(u8, bool)>, ctx: &Context) { p.bad = mailbox.any(|&(mut a, _)| { a += 1; a != 2 }); }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
