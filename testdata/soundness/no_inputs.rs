//! No inputs satisfy `both`, so that nothing is said by `claim`: the specification is vacuous.

use heardof::prelude::*;

/// The state.
#[derive(State)]
pub struct NoInputs {
    /// The value.
    pub x: bool,
}

#[process]
impl Process for NoInputs {
    type Input = bool;
    type Rounds = (Exchange,);
    fn init(input: bool, _ctx: &Context) -> Self {
        Self { x: input }
    }
}

/// The only round.
pub struct Exchange;

#[round]
impl Round<NoInputs> for Exchange {
    type Message = ();
    fn send(_p: &NoInputs, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut NoInputs, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.x = !p.x;
    }
}

#[spec]
impl NoInputs {
    /// Everybody begins with both values.
    #[initial]
    pub fn both(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x) && s.forall(|i| !s[i].x)
    }
    /// Nobody has `true`.
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].x)
    }
}
