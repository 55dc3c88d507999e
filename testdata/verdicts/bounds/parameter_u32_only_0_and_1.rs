// expect: check -n 7 => exit 1
use heardof::prelude::*;

#[derive(Data)]
pub struct Q { pub f: u32 }

#[derive(State)]
#[parameters(Q)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context<Q>) -> Self { Self { bad: false } }
    fn faults(q: &Q) -> Faults { Faults::Byzantine { at_most: q.f as usize } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context<Q>) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context<Q>) {
        p.bad = mailbox.count(|m| !*m) >= 2;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
    #[resilience]
    pub fn enough(n: usize, q: &Q) -> bool { n > 3 * q.f as usize }
}
