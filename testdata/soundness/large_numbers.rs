//! Two thirds written as 666 666 666 666 of 10¹² are a little less: with three processes two are enough, and `held` is false. The others hold.

use heardof::prelude::*;

/// One-Third Rule with thresholds in other units.
#[derive(State)]
pub struct LargeNumbers {
    /// The estimate.
    pub x: u64,
    /// The decision.
    pub d: Option<u64>,
    /// How many were heard, in thousandths.
    pub k: usize,
}
#[process]
impl Process for LargeNumbers {
    type Input = u64;
    type Rounds = (Exchange,);
    fn init(input: u64, _ctx: &Context) -> Self {
        Self { x: input, d: None, k: 1_000_001 }
    }
}
/// Everybody sends its estimate.
pub struct Exchange;
#[round]
impl Round<LargeNumbers> for Exchange {
    type Message = u64;
    fn send(p: &LargeNumbers, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut LargeNumbers, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(v) = mailbox.most_often() {
            if 1_000_000_000_000 * mailbox.count(|m| m == v) > 666_666_666_666 * ctx.n() {
                p.d = Some(*v);
            }
            p.x = *v;
        }
        p.k = mailbox.len() * 1000;
    }
}
#[spec]
impl LargeNumbers {
    /// Two thirds are heard.
    #[safety]
    pub fn most(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| 1_000_000_000_000 * ho.of(p).len() > 666_666_666_666 * ho.n())
    }
    /// So many have the value that was decided.
    #[invariant]
    pub fn held(s: &System<Self>) -> bool {
        s.forall(|i| s[i].d.is_none())
            || s.exists_value(|v| {
                1_000_000_000_000 * s.count(|i| s[i].x == *v) > 666_666_666_666 * s.n()
                    && s.forall(|i| s[i].d.is_none() || s[i].d == Some(*v))
            })
    }
    /// Whatever k is, unless the product overflows.
    #[invariant]
    pub fn least(s: &System<Self>) -> bool {
        s.forall(|i| 562_949_953_421_299 * s[i].k + 1_544_532_240_474 >= 1_000_001)
    }
    /// It follows from `held`.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].d.is_none() || s[j].d.is_none() || s[i].d == s[j].d)
    }
}

heardof::cli!(LargeNumbers);
