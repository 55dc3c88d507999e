//! PreVote and CheckQuorum, first draft.
use heardof::prelude::*;
#[derive(Data)]
pub enum Role {
    Follower,
    Leader,
}
use Role::*;
#[derive(State)]
pub struct Node {
    pub role: Role,
    pub quiet: u8,
    pub served: bool,
}
#[pure]
impl Node {
    const TIMEOUT: u8 = 1;
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Heartbeat, Reply);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { role: Follower, quiet: 0, served: false }
    }
}
pub struct Heartbeat;
pub struct Reply;
#[round]
impl Round<Node> for Heartbeat {
    type Message = ();
    fn send(p: &Node, _ctx: &Context) -> Outbox<()> {
        if matches!(p.role, Leader) { broadcast(()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _ctx: &Context) {
        p.quiet = if mailbox.is_empty() { p.quiet.saturating_add(1) } else { 0 };
    }
}
#[round]
impl Round<Node> for Reply {
    type Message = bool;
    fn send(p: &Node, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.quiet >= Node::TIMEOUT)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Context) {
        let quorum = |k: usize| k > ctx.n() / 2;
        match p.role {
            Leader => {
                let ok = quorum(mailbox.count(|&free| !free));
                p.served |= ok;
                if !ok {
                    p.role = Follower;
                }
            }
            Follower if ctx.is_coordinator() && quorum(mailbox.count(|&free| free)) => {
                p.role = Leader
            }
            _ => (),
        }
    }
}
#[spec]
impl Node {
    #[liveness]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.uniform() && ho.min_len() > ho.n() / 2
    }
    #[termination]
    pub fn serves(s: &System<Self>) -> bool {
        s.exists(|i| s[i].served)
    }
}
