// expect: prove --timeout 5s => exit 1
// The source halts after hearing itself, and no later phase is good.
use heardof::prelude::*;
#[derive(Data)]
pub struct Q {
    pub p: Pid,
}
#[derive(State)]
#[parameters(Q)]
pub struct P {
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context<Q, ()>) -> Self {
        Self { done: false }
    }
    fn halted(&self) -> bool {
        self.done
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context<Q, ()>) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context<Q, ()>) {
        if mailbox.from(ctx.parameters().p).is_some() {
            p.done = true;
        }
    }
}
#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[liveness]
    pub fn assumed(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.parameters().p)
    }
}
