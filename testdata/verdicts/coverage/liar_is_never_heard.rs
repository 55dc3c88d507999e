// expect: prove => exit 3
// The predicate is meant for good phases, and silences every Byzantine process.
use heardof::prelude::*;
#[derive(Data)]
pub struct Q {
    pub f: usize,
}
#[derive(State, Default)]
#[parameters(Q)]
pub struct N {
    bad: bool,
}
#[process]
impl Process for N {
    type Input = ();
    type Rounds = (R,);
    fn init(input: (), ctx: &Context<Q>) -> Self {
        Self::default()
    }
    fn faults(q: &Q) -> Faults {
        Faults::Byzantine { at_most: q.f }
    }
}
pub struct R;
#[round]
impl Round<N> for R {
    type Message = bool;
    fn send(p: &N, ctx: &Context<Q>) -> Outbox<bool> {
        broadcast(false)
    }
    fn update(p: &mut N, mb: &Mailbox<bool>, ctx: &Context<Q>) {
        if mb.count(|m| *m) > 0 {
            p.bad = true;
        }
    }
}
#[spec]
impl N {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[resilience]
    pub fn res(n: usize, q: &Q) -> bool {
        n > 3 * q.f
    }
    #[safety]
    pub fn net(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        s.forall(|i| ho.safe(i).len() == ho.of(i).len())
    }
}
