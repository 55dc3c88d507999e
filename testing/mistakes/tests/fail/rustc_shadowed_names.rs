//! Items of the user that give the names in a body another meaning.

mod base;
use base::*;

#[allow(non_upper_case_globals)]
const limit: u64 = 3;

#[allow(non_camel_case_types)]
type u8 = u64;

#[allow(non_snake_case)]
fn Some(_: u64) -> Option<u64> {
    None
}

pub struct R;

#[round]
impl Round<X> for R {
    type Message = u64;
    fn send(p: &X, _: &Ctx) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut X, _: &Mailbox<u64>, _: &Ctx) {
        let small: u8 = match p.x {
            limit => 0,
            _ => 1,
        };
        p.decision = Some(small);
    }
}

fn main() {}
