//! Only the coordinator of phase 0 is stored, so a later coordinator need not occur in any state. `occurs` is false.

use heardof::prelude::*;

#[derive(State)]
pub struct Leader {
    pub first: Pid,
}

#[process]
impl Process for Leader {
    type Input = ();
    type Rounds = (Idle,);
    fn init(_input: (), ctx: &Context) -> Self {
        Self { first: ctx.coordinator() }
    }
}

pub struct Idle;

#[round]
impl Round<Leader> for Idle {
    type Message = ();
    fn send(_p: &Leader, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(_p: &mut Leader, _mailbox: &Mailbox<()>, _ctx: &Context) {}
}

#[spec]
impl Leader {
    #[property]
    pub fn occurs(s: &System<Self>) -> bool {
        s.exists_value(|p: &Pid| *p == s.coordinator())
    }
}
