// expect: check -n 1 => exit 0 2: `return`, `?`, `break` and `continue` are outside the subset in the message of a panic
// Compiled, the function returns first.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        assert!(!mailbox.is_empty(), "{}", { if mailbox.is_empty() { return; } 1 });
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
