// expect: prove => exit 0
// A late message keeps its sender.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub bad: bool,
    #[sent(First)]
    pub sent: Set<(Pid, Pid)>,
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
    type Message = Pid;
    fn send(_: &Node, ctx: &Context) -> Outbox<Pid> {
        broadcast(ctx.id())
    }
    fn update(p: &mut Node, m: &Mailbox<Pid>, _: &Context) {
        p.bad |= m.iter().any(|(q, v)| q != *v);
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| s[i].sent.all(|e| e.1 == i))
    }
}
