//! A call of `Ord::max`.

use heardof::prelude::*;

#[derive(Data, Copy)]
pub struct Ballot {
    pub number: u8,
}

#[derive(State)]
pub struct Node {
    pub promised: Ballot,
}

#[process]
impl Process for Node {
    type Input = u8;
    type Rounds = (First,);
    fn init(input: u8, ctx: &Context) -> Self {
        Self { promised: Ballot { number: input } }
    }
}

pub struct First;
#[round]
impl Round<Node> for First {
    type Message = Ballot;
    fn send(p: &Node, ctx: &Context) -> Outbox<Ballot> {
        broadcast(p.promised)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Ballot>, ctx: &Context) {
        if let Some(m) = mailbox.max() {
            p.promised = p.promised.max(*m);
        }
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool {
        true
    }
    #[property]
    pub fn wanted(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| new[i].promised.number >= old[i].promised.number)
    }
}
