// expect: check -n 2 --phases 3 => exit 3
// A late message blocks a process for ever, so no good phase follows.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub done: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = bool;
    fn send(_: &Node, ctx: &Context) -> Outbox<bool> {
        broadcast(ctx.phase().is_first())
    }
    fn update(p: &mut Node, m: &Mailbox<bool>, ctx: &Context) {
        p.done |= m.len() == ctx.n();
    }
    fn ready(_: &Node, m: &Mailbox<bool>, ctx: &Context) -> Progress {
        let has_late = !ctx.phase().is_first() && m.any(|is_first| *is_first);
        if has_late { Progress::Block } else { Progress::Deadline }
    }
}

#[spec]
impl Node {
    #[liveness]
    pub fn all_are_heard(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn reaches(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[termination]
    pub fn terminates(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
}
