//! A set of sets.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub x: Set<Set<Pid>> }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), ctx: &Context) -> Self { Self { x: Set::new() } }
}

pub struct R;
#[round]
impl Round<P> for R {
    type Message = ();
    fn send(p: &P, ctx: &Context) -> Outbox<Self::Message> { broadcast(()) }
    fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.x.insert(mailbox.senders());
    }
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| old[i].x.is_subset(&new[i].x)) }
}
