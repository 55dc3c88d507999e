// expect: check -n 1 => exit 0 2: Rust does not specify whether `zip` evaluates an item
// Compiled with rustc 1.95, there is no panic (std leaves this open).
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
        let v = vec![1u8];
        p.bad = (0..9).map(|i| v[i]).zip(v.iter()).count() != 1;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
