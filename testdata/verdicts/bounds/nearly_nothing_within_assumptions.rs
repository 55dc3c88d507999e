// expect: simulate -n 3 --seeds 2 --instances 1 --rounds 500 --faults none => exit 3
//! Only the first round of each run is within the assumption.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub rounds: usize }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), ctx: &Context) -> Self { Self { rounds: 0 } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = ();
    fn send(p: &P, ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut P, mailbox: &Mailbox<()>, ctx: &Context) { p.rounds += 1; }
}

#[spec]
impl P {
    #[safety]
    pub fn early(s: &System<Self>, ho: &HeardOf<Self>) -> bool { s.forall(|i| s[i].rounds == 0) }
    #[property]
    pub fn few(s: &System<Self>) -> bool { s.forall(|i| s[i].rounds < 5) }
}
