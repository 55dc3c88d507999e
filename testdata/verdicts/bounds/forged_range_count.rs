// expect: prove => exit 1 3
use heardof::prelude::*;

#[derive(Data)]
pub struct Q { pub f: usize }

#[derive(State)]
#[parameters(Q)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context<Q>) -> Self { Self { bad: false } }
    fn faults(q: &Q) -> Faults { Faults::Byzantine { at_most: q.f } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = usize;
    fn send(p: &P, ctx: &Context<Q>) -> Outbox<usize> { broadcast(1) }
    fn update(p: &mut P, mailbox: &Mailbox<usize>, ctx: &Context<Q>) {
        if let Some(m) = mailbox.max() { p.bad = (0..=*m).count() == 0; }
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
    #[resilience]
    pub fn enough(n: usize, q: &Q) -> bool { n > 3 * q.f }
}
