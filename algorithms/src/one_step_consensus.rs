//! A fast path of one round before a full consensus.

use heardof::components::*;
use heardof::prelude::*;
use heardof_algorithms::ShortLastVoting;

/// Consensus in one communication step [after Brasileiro, Greve, Mostefaoui, Raynal, PaCT 2001]:
/// a process that hears one value from more than 2n/3 decides at once. Then that value is the most
/// frequent one at every process, so the fallback gets no other input.
#[derive(State)]
pub struct OneStepConsensus<V> {
    /// The input, and after the first round that of the fallback.
    pub x: V,
    /// The full consensus, once it has started.
    pub fallback: Option<ShortLastVoting<V>>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for OneStepConsensus<V> {
    type Input = V;
    type Rounds = Chain<(Fast,), RoundsOf<Fallback>>;
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, fallback: None, decision: None }
    }
}

/// In the first phase, inputs go to all.
pub struct Fast;
/// The rounds of the full consensus.
pub struct Fallback;

#[round]
impl<V: Value + Ord> Round<OneStepConsensus<V>> for Fast {
    type Message = V;
    fn send(p: &OneStepConsensus<V>, ctx: &Context) -> Outbox<V> {
        if ctx.round() == 0 { broadcast(p.x.clone()) } else { silent() }
    }
    fn update(p: &mut OneStepConsensus<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if let Some(v) = mailbox.most_often() {
            if 3 * mailbox.count(|m| m == v) > 2 * ctx.n() {
                p.decision = Some(v.clone());
            }
            p.x = v.clone();
        }
    }
    fn ready(_p: &OneStepConsensus<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        let is_done = ctx.round() > 0 || 3 * mailbox.len() > 2 * ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Block }
    }
}

#[round]
impl<V: Value + Ord> Component<OneStepConsensus<V>> for Fallback {
    type Algorithm = ShortLastVoting<V>;
    fn state(p: &OneStepConsensus<V>) -> &Option<Self::Algorithm> {
        &p.fallback
    }
    fn state_mut(p: &mut OneStepConsensus<V>) -> &mut Option<Self::Algorithm> {
        &mut p.fallback
    }
    fn input(p: &OneStepConsensus<V>) -> V {
        p.x.clone()
    }
    fn update(p: &mut OneStepConsensus<V>, _ctx: &Context) {
        if p.decision.is_none() {
            p.decision = agreed(p);
        }
    }
}

/// The output of the fallback.
#[pure]
fn agreed<V: Value>(p: &OneStepConsensus<V>) -> Option<V> {
    p.fallback.as_ref().and_then(|fallback| fallback.decision.clone())
}

#[pure]
impl<V: Value + Ord> Consensus for OneStepConsensus<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value + Ord> OneStepConsensus<V> {
    /// In the first round, every process hears more than 2n/3.
    #[safety]
    pub fn fast_quorum(ho: &HeardOf<Self>) -> bool {
        ho.round() > 0 || 3 * ho.min_len() > 2 * ho.n()
    }
    /// No process decides before the first round.
    #[invariant]
    pub fn undecided(s: &System<Self>) -> bool {
        s.round() > 0 || s.forall(|i| s[i].decision.is_none())
    }
    /// A decision is the output of the fallback, or the input of the fallback at every process.
    #[invariant(always)]
    pub fn justified(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].decision == agreed(&s[i]) || s[i].decision.is(&s[j].x))
    }
    /// The fallback gets only inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].x == s.initially(j).x))
    }
    /// Every process hears the coordinator and a majority.
    #[liveness(rounds(Fallback))]
    pub fn good_round(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator()) && 2 * ho.min_len() > ho.n()
    }
}
