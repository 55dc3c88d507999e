// expect: check -n 2 => exit 1
// The product exceeds 64 bits.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = true; }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { if mailbox.len() * 4000000000 * 4000000000 * 4000000000 > 0 { Progress::GoAhead } else { Progress::Deadline } }
}

#[spec]
impl P {
    #[property]
    pub fn keeps(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| !old[i].done || new[i].done) }
}
