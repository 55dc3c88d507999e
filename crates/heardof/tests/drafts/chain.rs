//! Chain replication, first draft.
use heardof::prelude::*;
#[derive(State)]
#[requests(u64)]
pub struct Chain {
    pub history: Vec<u64>,
}
#[process]
impl Process for Chain {
    type Input = ();
    type Rounds = (Forward,);
    fn init(_: (), _ctx: &Context<(), u64>) -> Self {
        Self { history: Vec::new() }
    }
}
pub struct Forward;
#[round]
impl Round<Chain> for Forward {
    type Message = Vec<u64>;
    fn send(p: &Chain, ctx: &Context<(), u64>) -> Outbox<Vec<u64>> {
        let next = ctx.id().index() + 1;
        if next < ctx.n() { to(Pid::new(next), p.history.clone()) } else { silent() }
    }
    fn update(p: &mut Chain, mailbox: &Mailbox<Vec<u64>>, ctx: &Context<(), u64>) {
        match ctx.id().index().checked_sub(1) {
            None => p.history.extend(ctx.request()),
            Some(k) => {
                if let Some(h) = mailbox.from(Pid::new(k))
                    && let Some(v) = h.get(p.history.len())
                {
                    p.history.push(*v)
                }
            }
        }
    }
}
#[spec]
impl Chain {
    #[property]
    pub fn propagation(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i > j || s[i].history.starts_with(&s[j].history))
    }
}
