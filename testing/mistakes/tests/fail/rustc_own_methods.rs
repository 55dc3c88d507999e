//! A method that rustc would call instead of the one that the text knows.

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

fn main() {}
