//! Garbage collection: processes gossip how far each has come, and discard what lies below a bound that all are known to have reached.

use heardof::prelude::*;

#[derive(State)]
pub struct StableMinimum {
    pub applied: usize,
    pub known: Map<Pid, usize>,
    pub discarded: usize,
}

#[process]
impl Process for StableMinimum {
    type Input = ();
    type Rounds = (Gossip,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { applied: 0, known: Map::new(), discarded: 0 }
    }
}

pub struct Gossip;

#[round]
impl Round<StableMinimum> for Gossip {
    type Message = usize;
    fn send(p: &StableMinimum, _ctx: &Context) -> Outbox<usize> {
        broadcast(p.applied)
    }
    fn update(p: &mut StableMinimum, mailbox: &Mailbox<usize>, ctx: &Context) {
        if ctx.processes().all(|q| p.known.get(q).is_some_and(|applied| *applied > p.discarded)) {
            p.discarded += 1;
        }
        p.known = Map::on(&ctx.processes(), |q| mailbox.from(*q).or(p.known.get(q)).copied().unwrap_or(0));
        if ctx.coin() {
            p.applied += 1;
        }
    }
}

#[spec]
impl StableMinimum {
    #[property]
    pub fn nothing_needed_is_discarded(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].discarded <= s[j].applied)
    }
}
