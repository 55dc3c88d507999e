//! All count rounds, so `same_count` is proved. The last state of a crashed process has a lower count.

use heardof::prelude::*;

#[derive(State)]
pub struct Counter {
    pub count: usize,
}

#[process]
impl Process for Counter {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { count: 0 }
    }
}

pub struct Tick;

#[round]
impl Round<Counter> for Tick {
    type Message = ();
    fn send(_p: &Counter, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Counter, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.count += 1;
    }
}

#[spec]
impl Counter {
    #[invariant(always)]
    pub fn same_count(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].count == s[j].count)
    }
}
