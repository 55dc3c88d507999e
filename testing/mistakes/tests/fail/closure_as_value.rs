//! A closure inside a value.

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
        let tests = Some(|m: &u64| *m > 3);
        p.ready = tests.is_some();
    }
}

fn main() {}
