//! Each process notes what has happened to it. The cases add assumptions that exclude it.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct Node {
    pub has_sent: bool,
    pub was_asked: bool,
    pub heard_old: bool,
    pub has_lost: bool,
}

type Ctx = Context<(), bool>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Tell,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.has_lost |= p.was_asked;
    }
}

pub struct Tell;
#[round]
impl Round<Node> for Tell {
    type Message = bool;
    fn send(p: &Node, _: &Ctx) -> Outbox<bool> {
        broadcast(p.has_sent)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Ctx) {
        p.heard_old |= mailbox.any(|m| *m != p.has_sent);
        p.was_asked |= ctx.request().is_some();
        p.has_sent = true;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].has_lost, s[i].was_asked))
    }
}
