//! An invariant that the prover has no formula for excludes the states in which `claim` is false. `claim` holds, and is not covered.

use heardof::prelude::*;

/// State.
#[derive(State)]
pub struct InvariantWithoutLogic {
    /// Whether it happened: never.
    pub a: bool,
}
#[process]
impl Process for InvariantWithoutLogic {
    type Input = ();
    type Rounds = (Exchange,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { a: false }
    }
}
/// One round.
pub struct Exchange;
#[round]
impl Round<InvariantWithoutLogic> for Exchange {
    type Message = bool;
    fn send(p: &InvariantWithoutLogic, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.a)
    }
    fn update(p: &mut InvariantWithoutLogic, mailbox: &Mailbox<bool>, _ctx: &Context) {
        p.a = mailbox.any(|a| *a);
    }
}
#[spec]
impl InvariantWithoutLogic {
    /// The complement of a `usize` has no formula.
    #[invariant]
    pub fn never(s: &System<Self>) -> bool {
        s.forall(|i| !s.n() != 2 && !s[i].a)
    }
    /// It follows from `never`.
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].a)
    }
    /// It does not need `never`.
    #[property]
    pub fn somebody(s: &System<Self>) -> bool {
        s.exists(|i| s[i].a || !s[i].a)
    }
}

heardof::cli!(InvariantWithoutLogic);
