//! A method with a closure that the language does not know.

mod base;
use base::*;

pub struct R;

#[round]
impl Round<X> for R {
    type Message = u64;
    fn send(p: &X, _: &Ctx) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut X, mailbox: &Mailbox<u64>, _: &Ctx) {
        p.ready = mailbox.values().scan(0, |_, m| Some(*m)).count() > 1;
    }
}

fn main() {}
