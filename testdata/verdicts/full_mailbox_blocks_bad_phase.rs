// expect: check -n 2 => exit 3
// After a bad first round, a process blocks once it hears the one that has lost a message.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub has_heard_all: bool,
    pub done: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Greet, Report);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Greet;

#[round]
impl Round<Node> for Greet {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.has_heard_all = mailbox.len() == ctx.n();
    }
}

pub struct Report;

#[round]
impl Round<Node> for Report {
    type Message = bool;
    fn send(p: &Node, _: &Context) -> Outbox<bool> {
        broadcast(p.has_heard_all)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.done |= mailbox.len() == ctx.n();
    }
    fn ready(_: &Node, mailbox: &Mailbox<bool>, _: &Context) -> Progress {
        if mailbox.any(|has_heard_all| !*has_heard_all) { Progress::Block } else { Progress::Deadline }
    }
}

#[spec]
impl Node {
    #[liveness]
    pub fn all_are_heard(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[termination]
    pub fn terminates(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
}
