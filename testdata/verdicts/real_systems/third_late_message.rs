// expect: check -n 2 --phases 3 --late 2 => exit 0
// The assertion fails only with a third late message, which `--late 2` excludes.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub tick: u64,
    pub stale: usize,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Step;
#[round]
impl Round<Node> for Step {
    type Message = u64;
    fn send(p: &Node, _: &Context) -> Outbox<u64> {
        broadcast(p.tick)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Context) {
        p.stale += mailbox.count(|tick| *tick < p.tick);
        assert!(p.stale <= 2);
        p.tick += 1;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn within_budget(s: &System<Self>) -> bool {
        s.forall(|i| s[i].stale <= 2)
    }
}
