//! A property that has no result after the first round: it does not hold, and no tool panics.

use heardof::prelude::*;

/// The state.
#[derive(State)]
pub struct UndefinedClaim {
    /// The round is over.
    pub done: bool,
}
#[process]
impl Process for UndefinedClaim {
    type Input = ();
    type Rounds = (Only,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { done: false }
    }
}
/// The round.
pub struct Only;
#[round]
impl Round<UndefinedClaim> for Only {
    type Message = ();
    fn send(_p: &UndefinedClaim, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut UndefinedClaim, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.done = true;
    }
}
#[spec]
impl UndefinedClaim {
    /// It subtracts below zero.
    #[property]
    pub fn undefined(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].done || s.n() - 100 > 1)
    }
}
