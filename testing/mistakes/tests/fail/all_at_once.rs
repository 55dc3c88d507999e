//! Every mistake of an item is reported, each once.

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
        while p.x > 3 {
            p.x -= 1;
        }
        println!("{}", p.x);
        p.ready = 0.5 < 1.0;
    }
}

fn main() {}
