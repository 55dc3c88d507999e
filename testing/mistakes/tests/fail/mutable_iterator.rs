//! An iterator over mutable references outside a loop.

mod base;
use base::*;

pub struct R;

#[round]
impl Round<X> for R {
    type Message = u64;
    fn send(p: &X, _: &Ctx) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut X, _: &Mailbox<u64>, _: &Ctx) {
        let mut pairs = [(p.x, 2)];
        p.x = pairs.iter_mut().map(|pair| pair.0).sum();
    }
}

fn main() {}
