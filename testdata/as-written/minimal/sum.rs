//! A sum of messages.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub x: u64 }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), ctx: &Context) -> Self { Self { x: 1 } }
}

pub struct R;
#[round]
impl Round<P> for R {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<Self::Message> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.x += mailbox.values().sum::<u64>();
    }
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| new[i].x >= old[i].x) }
}
