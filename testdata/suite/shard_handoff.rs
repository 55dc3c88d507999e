//! Peers pass a shard directly to each other. The owner stops serving before it
//! offers the next epoch to one peer, and a peer accepts only an epoch above its
//! own, so a repeated offer cannot create a second owner.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Status {
    Absent,
    Serving,
    Moved { target: Pid },
}

#[derive(Data, Copy)]
pub struct Snapshot {
    pub epoch: u64,
    pub rows: usize,
}

#[derive(State)]
pub struct Node {
    pub status: Status,
    pub shard: Snapshot,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Transfer,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Context) -> Self {
        let status = if ctx.id().index() == 0 { Status::Serving } else { Status::Absent };
        Node { status, shard: Snapshot { epoch: 0, rows: 0 } }
    }
}

pub struct Transfer;
#[round]
impl Round<Node> for Transfer {
    type Message = Snapshot;
    fn send(p: &Node, _: &Context) -> Outbox<Snapshot> {
        match p.status {
            Status::Moved { target } => {
                to(target, Snapshot { epoch: p.shard.epoch + 1, ..p.shard })
            }
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Snapshot>, ctx: &Context) {
        if p.status == Status::Serving {
            match ctx.choose_from(&ctx.processes()) {
                Some(target) if target != ctx.id() => p.status = Status::Moved { target },
                _ => p.shard.rows += 1,
            }
        } else if let Some(offer) = mailbox.max_by_key(|m| m.epoch)
            && offer.epoch > p.shard.epoch
        {
            p.shard = *offer;
            p.status = Status::Serving;
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn one_owner(s: &System<Self>) -> bool {
        s.forall_pairs(|a, b| {
            a == b || s[a].status != Status::Serving || s[b].status != Status::Serving
        })
    }
    #[property]
    pub fn owner_has_all_rows(s: &System<Self>) -> bool {
        s.forall_pairs(|a, b| {
            implies(s[a].status == Status::Serving, s[a].shard.rows >= s[b].shard.rows)
        })
    }
    #[sometimes]
    pub fn moved_twice(s: &System<Self>) -> bool {
        s.exists(|i| s[i].shard.epoch == 2)
    }
}
