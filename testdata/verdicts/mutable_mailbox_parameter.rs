// expect: check -n 1 => exit 0
// A helper points its parameter at another mailbox.
use heardof::prelude::*;

#[pure]
fn size<'a>(mut a: &'a Mailbox<bool>, b: &'a Mailbox<bool>) -> usize { if a.is_empty() { a = b; } a.len() }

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
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = size(mailbox, &mailbox.map(|m| Some(*m))) > 1; }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
