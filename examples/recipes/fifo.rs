//! Recipe: a FIFO channel. It delivers each item once and in order, although messages are lost,
//! late and repeated.
//!
//! `heardof check fifo.rs -n 2 --phases 4`

use heardof::prelude::*;

#[pure]
const SENDER: Pid = Pid::new(0);
#[pure]
const RECEIVER: Pid = Pid::new(1);

/// For a channel between every two processes, keep both fields in a `BTreeMap<Pid, _>`.
#[derive(State, Default)]
#[requests(u8)]
pub struct Node {
    pub sent: Vec<u8>,
    pub delivered: Vec<u8>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Transmit,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context<(), u8>) -> Self {
        Self::default()
    }
}

pub struct Transmit;

#[round]
impl Round<Node> for Transmit {
    type Message = Vec<u8>;
    fn send(p: &Node, ctx: &Context<(), u8>) -> Outbox<Vec<u8>> {
        if ctx.id() == SENDER { to(RECEIVER, p.sent.clone()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Vec<u8>>, ctx: &Context<(), u8>) {
        if let Some(sent) = mailbox.get(SENDER)
            && let Some(item) = sent.get(p.delivered.len())
        {
            p.delivered.push(*item);
        }

        if ctx.id() == SENDER
            && let Some(item) = ctx.request()
        {
            p.sent.push(*item);
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn two(n: usize, _: &()) -> bool {
        n == 2
    }
    #[property]
    pub fn in_order(s: &System<Self>) -> bool {
        s[SENDER].sent.starts_with(&s[RECEIVER].delivered)
    }
    #[sometimes]
    pub fn delivers_two(s: &System<Self>) -> bool {
        s[RECEIVER].delivered.len() == 2
    }
}
