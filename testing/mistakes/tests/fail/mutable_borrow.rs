//! A mutable reference whose place depends on a condition.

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
        let mut other = 0;
        let x = if p.ready { &mut p.x } else { &mut other };
        *x = 1;
    }
}

fn main() {}
