//! Each process tells its successor its level, and halves it. `falls` holds.

use heardof::prelude::*;

#[derive(State)]
pub struct Ring {
    pub level: u8,
    pub passed: u8,
}

#[process]
impl Process for Ring {
    type Input = u8;
    type Rounds = (Pass,);
    fn init(input: u8, _ctx: &Context) -> Self {
        Self { level: input, passed: 0 }
    }
}

pub struct Pass;

#[round]
impl Round<Ring> for Pass {
    type Message = u8;
    fn send(p: &Ring, ctx: &Context) -> Outbox<u8> {
        to(ctx.id().successor(ctx.n()), p.level)
    }
    fn update(p: &mut Ring, mailbox: &Mailbox<u8>, _ctx: &Context) {
        p.level = p.level / 2;
        if let Some(level) = mailbox.max() {
            p.passed = *level;
        }
    }
}

#[spec]
impl Ring {
    #[property]
    pub fn falls(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].level <= old[i].level)
    }
}
