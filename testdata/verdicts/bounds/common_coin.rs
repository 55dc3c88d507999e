// expect: simulate --seeds 30 => exit 3
//! The processes of a simulation have their own coins, so few rounds are within the assumptions.
//!
//! Binary consensus with a common coin. A value that a majority reports is kept, and decided if
//! the coin shows it; any other process adopts the coin. Safety needs the coin to be common.
use heardof::prelude::*;

#[derive(State)]
pub struct Voter {
    pub estimate: bool,
    #[output]
    pub decision: Option<bool>,
}

#[process]
impl Process for Voter {
    type Input = bool;
    type Rounds = (Exchange,);
    fn init(estimate: bool, _: &Context) -> Self {
        Self { estimate, decision: None }
    }
}

pub struct Exchange;

#[round]
impl Round<Voter> for Exchange {
    type Message = bool;
    fn send(p: &Voter, _: &Context) -> Outbox<bool> {
        broadcast(p.estimate)
    }
    fn update(p: &mut Voter, mailbox: &Mailbox<bool>, ctx: &Context) {
        let coin = ctx.coin();
        let popular = [false, true].into_iter().find(|v| 2 * mailbox.count(|m| m == v) > ctx.n());
        p.estimate = popular.unwrap_or(coin);
        if popular == Some(coin) {
            p.decision.get_or_insert(coin);
        }
    }
}

impl Consensus for Voter {
    type Value = bool;
    fn proposal(&self) -> &bool {
        &self.estimate
    }
    fn decision(&self) -> Option<&bool> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl Voter {
    #[safety]
    pub fn majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    #[safety]
    pub fn coin_is_common(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.coin(p) == ho.coin(q))
    }
    #[liveness]
    pub fn lucky(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| 2 * s.count(|q| s[q].estimate == ho.coin(p)) >= s.n())
    }
    #[progress(stage = 1)]
    pub fn same(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].estimate == s[j].estimate)
    }
    #[progress(stage = 2)]
    pub fn decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
