//! An option of a mutable reference in a variable.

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
        let decision = p.decision.as_mut();
        if let Some(v) = decision {
            *v = 1;
        }
    }
}

fn main() {}
