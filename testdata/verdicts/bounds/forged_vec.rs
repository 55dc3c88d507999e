// expect: check => exit 1 3
//! A Byzantine process breaks the claim with four entries.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub x: u64 }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }
    fn init(_: (), ctx: &Context) -> Self { Self { x: 1 } }
}

pub struct R;
#[round]
impl Round<P> for R {
    type Message = Vec<bool>;
    fn send(p: &P, ctx: &Context) -> Outbox<Self::Message> { broadcast(vec![true]) }
    fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if mailbox.any(|m| m.len() > 3) { p.x = 0; }
    }
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| new[i].x >= old[i].x) }
}
