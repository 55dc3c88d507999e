//! Methods that rustc would call instead of those that the text knows.

mod base;
use base::*;

macro_rules! ready {
    () => {
        fn ready(_: &X, _: &Mailbox<u64>, _: &Ctx) -> Progress {
            Progress::Block
        }
    };
}

pub struct R;

#[round]
impl Round<X> for R {
    type Message = u64;
    fn send(p: &X, _: &Ctx) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(_: &mut X, _: &Mailbox<u64>, _: &Ctx) {}
    ready!();
}

#[pure]
impl AtomicCommit for X {
    fn vote(&self) -> bool {
        self.ready
    }
    fn decision(&self) -> Option<bool> {
        None
    }
}

impl X {
    fn vote(&self) -> bool {
        true
    }
}

#[spec(AtomicCommit)]
impl X {
    #[property]
    fn all_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote())
    }
}

fn main() {}
