// expect: check -n 1 => exit 2: `same` would receive a mutable reference to the state
// The helper returns the `&mut P`.
use heardof::prelude::*;

#[pure]
fn same<T>(x: T) -> T { x }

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
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { match p { q => { let mut r = same(q); r.bad = true; } } }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
