//! Recipe: loops and collections. A process queues the sequence numbers of each sender, handles
//! them one at a time, and advances a checkpoint over those that leave no gap.
//!
//! `heardof check collections.rs -n 1 --phases 5`

use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

#[derive(State, Default)]
#[requests(u64)]
pub struct Node {
    pub outgoing: Option<u64>,
    /// In place of `HashMap<Pid, VecDeque<u64>>`.
    pub queues: BTreeMap<Pid, Vec<u64>>,
    /// In place of `HashSet<u64>`.
    pub done: BTreeSet<u64>,
    /// The first number that is not done.
    pub checkpoint: u64,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Work,);
    fn init(_: (), _: &Context<(), u64>) -> Self {
        Self::default()
    }
}

pub struct Work;

#[round]
impl Round<Node> for Work {
    type Message = u64;
    fn send(p: &Node, _: &Context<(), u64>) -> Outbox<u64> {
        broadcast_some(&p.outgoing)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Context<(), u64>) {
        p.outgoing = ctx.request().copied();
        for (sender, number) in mailbox.iter() {
            p.queues.entry(sender).or_default().push(*number);
        }

        // In place of `p.queues.get_mut(&sender).and_then(|queue| queue.pop_front())`.
        if let Some(sender) = ctx.choose_from(&ctx.processes())
            && let Some(queue) = p.queues.get_mut(&sender)
            && !queue.is_empty()
        {
            p.done.insert(queue.remove(0));
        }

        // In place of `while p.done.contains(&p.checkpoint)`.
        for _ in 0..p.done.len() {
            if !p.done.contains(&p.checkpoint) {
                break;
            }
            p.checkpoint += 1;
        }
    }
}

#[spec]
impl Node {
    /// The bound of the loop is large enough.
    #[property]
    pub fn stops_at_a_gap(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].done.contains(&s[i].checkpoint))
    }
}
