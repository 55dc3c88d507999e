//! The tests replace the statement of `update`.

use heardof::prelude::*;

#[derive(State)]
pub struct Probe {
    pub bad: bool,
}

#[process]
impl Process for Probe {
    type Input = ();
    type Rounds = (Exchange,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { bad: false }
    }
    fn faults(_: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

pub struct Exchange;

#[round]
impl Round<Probe> for Exchange {
    type Message = Phase;
    fn send(_p: &Probe, ctx: &Context) -> Outbox<Phase> {
        broadcast(ctx.phase())
    }
    fn update(p: &mut Probe, mailbox: &Mailbox<Phase>, ctx: &Context) {
        p.bad = false;
    }
}

#[spec]
impl Probe {
    #[property]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
