// expect: prove --no-infer => exit 1 3
// The field has what send returned before update.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub c: usize,
    #[sent(First)]
    pub sent: Set<(Pid, usize)>,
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
    type Message = usize;
    fn send(p: &Node, _: &Context) -> Outbox<usize> {
        broadcast(p.c)
    }
    fn update(p: &mut Node, _: &Mailbox<usize>, _: &Context) {
        p.c = 1;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| s[i].sent.all(|e| e.1 == 1))
    }
}
