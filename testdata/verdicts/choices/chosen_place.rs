// expect: prove => exit 0
//! A process overwrites the entry at an arbitrary place of a sequence.

use heardof::prelude::*;

#[derive(State)]
pub struct Taker {
    pub table: Vec<u64>,
    pub taken: Option<u64>,
}

#[process]
impl Process for Taker {
    type Input = ();
    type Rounds = (Take,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { table: vec![0; 3], taken: None }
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
        if let Some(place) = ctx.choose_from(&(0..p.table.len()).collect::<Set<usize>>()) {
            p.table[place] = 0;
        }
    }
}

#[spec]
impl Taker {
    #[invariant]
    pub fn zero(s: &System<Self>) -> bool {
        s.forall(|i| s[i].table.iter().all(|value| *value == 0))
    }
}
