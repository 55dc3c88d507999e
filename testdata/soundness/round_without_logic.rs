//! A round that the prover has no formula for. Both properties of a step hold, and none is covered.

use heardof::prelude::*;

/// State.
#[derive(State)]
pub struct RoundWithoutLogic {
    /// Whether it happened: once it did, it stays.
    pub a: bool,
}
#[process]
impl Process for RoundWithoutLogic {
    type Input = bool;
    type Rounds = (Exchange,);
    fn init(input: bool, _ctx: &Context) -> Self {
        Self { a: input }
    }
}
/// One round.
pub struct Exchange;
#[round]
impl Round<RoundWithoutLogic> for Exchange {
    type Message = bool;
    fn send(p: &RoundWithoutLogic, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.a)
    }
    fn update(p: &mut RoundWithoutLogic, _mailbox: &Mailbox<bool>, ctx: &Context) {
        p.a = p.a || !ctx.n() == 1;
    }
}
#[spec]
impl RoundWithoutLogic {
    /// It stays.
    #[property]
    pub fn stays(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| !old[i].a || new[i].a)
    }
    /// The same of all together.
    #[property]
    pub fn all_stay(old: &System<Self>, new: &System<Self>) -> bool {
        !old.forall(|i| old[i].a) || new.forall(|i| new[i].a)
    }
}

heardof::cli!(RoundWithoutLogic);
