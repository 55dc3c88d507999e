// expect: prove --timeout 3s => exit 3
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
        p.bad = vec![vec![0u8; 1_000_000]; 1_000_000] != vec![vec![0u8; 1_000_000]; 1_000_000];
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
