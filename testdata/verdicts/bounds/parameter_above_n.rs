// expect: check -n 1..3 => exit 1 3
use heardof::prelude::*;

#[derive(Data)] pub struct Q { pub limit: usize }

#[derive(State)]
#[parameters(Q)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context<Q>) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context<Q>) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context<Q>) {
        p.bad = ctx.parameters().limit == 10;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
    #[resilience]
    pub fn small(n: usize, q: &Q) -> bool { q.limit <= 10 }
}
