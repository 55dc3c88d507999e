//! A vote among Byzantine processes that hold less than a third of the stake, as in Tendermint.

use heardof::prelude::*;

#[derive(Data)]
pub struct Stakes {
    pub of: Vec<u64>,
    pub faulty: usize,
}

#[pure]
impl Stakes {
    fn is_quorum(&self, who: &Set<Pid>) -> bool {
        let total: u64 = self.of.iter().sum();
        3 * who.iter().map(|q| self.of[q.index()]).sum::<u64>() > 2 * total
    }
}

#[derive(State)]
#[parameters(Stakes)]
pub struct TwoThirds {
    pub vote: bool,
    pub decision: Option<bool>,
}

#[process]
impl Process for TwoThirds {
    type Input = bool;
    type Rounds = (Vote,);
    fn init(vote: bool, _ctx: &Context<Stakes>) -> Self {
        Self { vote, decision: None }
    }
    fn faults(stakes: &Stakes) -> Faults {
        Faults::Byzantine { at_most: stakes.faulty }
    }
}

pub struct Vote;

#[round]
impl Round<TwoThirds> for Vote {
    type Message = bool;
    fn send(p: &TwoThirds, _ctx: &Context<Stakes>) -> Outbox<bool> {
        broadcast(p.vote)
    }
    fn update(p: &mut TwoThirds, mailbox: &Mailbox<bool>, ctx: &Context<Stakes>) {
        for value in [false, true] {
            if ctx.parameters().is_quorum(&mailbox.filter(|m| *m == value).senders()) {
                p.decision = Some(value);
            }
        }
    }
}

#[spec]
impl TwoThirds {
    #[resilience]
    pub fn one_stake_each(n: usize, stakes: &Stakes) -> bool {
        stakes.of.len() == n && stakes.faulty < n
    }
    /// `s.set` ranges over the correct processes.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        !s.parameters().is_quorum(&s.set(|_| true))
            || s.forall_pairs(|i, j| s[i].decision != Some(true) || s[j].decision != Some(false))
    }
    /// Less than a third of the stake is correct and votes against a decision.
    #[invariant]
    pub fn supported(s: &System<Self>) -> bool {
        let of = &s.parameters().of;
        s.forall(|i| {
            s[i].decision.is_none_or(|value| {
                let against: u64 =
                    s.set(|j| s[j].vote != value).iter().map(|j| of[j.index()]).sum();
                3 * against < of.iter().sum::<u64>()
            })
        })
    }
}
