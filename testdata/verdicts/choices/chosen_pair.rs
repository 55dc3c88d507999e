// expect: prove => exit 0
//! A process removes an arbitrary pair from a map, and does not record which.

use heardof::prelude::*;

#[derive(State)]
pub struct Taker {
    pub table: Map<(u64, u64), u64>,
    pub taken: Option<u64>,
}

#[process]
impl Process for Taker {
    type Input = Map<(u64, u64), u64>;
    type Rounds = (Take,);
    fn init(given: Map<(u64, u64), u64>, _ctx: &Context) -> Self {
        Self { table: Map::on(&given.keys(), |_| 0), taken: None }
    }
}

pub struct Take;

#[round]
impl Round<Taker> for Take {
    type Message = u64;
    fn send(p: &Taker, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast_some(&p.taken)
    }
    fn update(p: &mut Taker, _mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if let Some(key) = ctx.choose_from(&p.table.keys()) {
            p.table.remove(&key);
        }
    }
}

#[spec]
impl Taker {
    #[invariant]
    pub fn zero(s: &System<Self>) -> bool {
        s.forall(|i| s[i].table.iter().all(|(_, value)| *value == 0))
    }
}
