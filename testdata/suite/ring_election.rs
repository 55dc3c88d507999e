//! Leader election in a ring with losses. Each process repeats the largest identifier that it
//! knows.

use heardof::prelude::*;

#[derive(State)]
pub struct RingElection {
    pub id: u64,
    pub largest: u64,
    pub leader: bool,
}

#[process]
impl Process for RingElection {
    type Input = u64;
    type Rounds = (Forward,);
    fn init(id: u64, _ctx: &Context) -> Self {
        Self { id, largest: id, leader: false }
    }
}

pub struct Forward;

#[round]
impl Round<RingElection> for Forward {
    type Message = u64;
    fn send(p: &RingElection, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.id().successor(ctx.n()), p.largest)
    }
    fn update(p: &mut RingElection, mailbox: &Mailbox<Self::Message>, _ctx: &Context) {
        if let Some(id) = mailbox.max() {
            if *id == p.id {
                p.leader = true;
            }
            p.largest = p.largest.max(*id);
        }
    }
}

#[spec]
impl RingElection {
    #[initial]
    pub fn distinct(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].id != s[j].id)
    }
    #[property]
    pub fn one_leader(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].leader || !s[j].leader)
    }
    #[sometimes]
    pub fn elected(s: &System<Self>) -> bool {
        s.n() > 2 && s.exists(|i| s[i].leader)
    }
}
