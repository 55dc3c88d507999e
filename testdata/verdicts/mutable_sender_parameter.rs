// expect: check -n 1 => exit 0
// `send` points its parameter at another state.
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
    type Message = bool;
    fn send(mut p: &P, ctx: &Context) -> Outbox<bool> { let other = P { bad: false }; let keep = p; p = keep; broadcast(p.bad) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = mailbox.any(|m| *m); }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
