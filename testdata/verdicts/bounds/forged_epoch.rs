// expect: check => exit 1
//! A Byzantine leader breaks the claim by sending the current epoch, from epoch 2 on.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub epoch: u64, pub x: u64 }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }
    fn init(_: (), ctx: &Context) -> Self { Self { epoch: 2, x: 1 } }
}

pub struct R;
#[round]
impl Round<P> for R {
    type Message = (u64, bool);
    fn send(p: &P, ctx: &Context) -> Outbox<Self::Message> { if ctx.is_coordinator() { broadcast((p.epoch, false)) } else { silent() } }
    fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if mailbox.from(ctx.coordinator()) == Some(&(p.epoch, true)) { p.x = 0; }
        p.epoch += 1;
    }
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| new[i].x >= old[i].x) }
}
