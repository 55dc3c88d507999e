//! Every process halts after one round, and has no outputs. A node that has forgotten the instance must not start it again.

use heardof::prelude::*;

/// The state.
#[derive(State)]
pub struct HaltsUndecided {
    /// The round is over.
    pub done: bool,
}
#[process]
impl Process for HaltsUndecided {
    type Input = ();
    type Rounds = (Only,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { done: false }
    }
    fn halted(&self) -> bool {
        self.done
    }
}
/// The round.
pub struct Only;
#[round]
impl Round<HaltsUndecided> for Only {
    type Message = ();
    fn send(_p: &HaltsUndecided, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut HaltsUndecided, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.done = true;
    }
}
#[spec]
impl HaltsUndecided {
    /// A process that has halted stays so.
    #[property]
    pub fn stays(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| !old[i].done || new[i].done)
    }
}
