//! Chandra and Toueg's consensus with an unreliable failure detector, in rounds.

use heardof::prelude::*;

/// Consensus with a rotating coordinator and the failure detector ◇S [Chandra, Toueg, JACM 1996,
/// Figure 6], fewer than n/2 benign faults, four rounds a phase. To suspect the coordinator is not
/// to hear it; the reliable broadcast of the decision is that whoever has decided says so in every
/// phase.
#[derive(State)]
pub struct ChandraToueg<V> {
    /// The estimate.
    pub x: V,
    /// The phase in which it was adopted; `None` before the first.
    pub ts: Option<Phase>,
    /// What the coordinator proposes in this phase.
    pub vote: Option<V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for ChandraToueg<V> {
    type Input = V;
    type Rounds = (Estimate, Propose, Reply, Decide);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, ts: None, vote: None, decision: None }
    }
}

/// Estimates and timestamps go to the coordinator.
pub struct Estimate;
/// The coordinator proposes an estimate with the largest timestamp.
pub struct Propose;
/// Everybody says whether it has adopted the proposal; the coordinator decides if a majority
/// answers, and all of it yes.
pub struct Reply;
/// Whoever has decided says so.
pub struct Decide;

#[round]
impl<V: Value> Round<ChandraToueg<V>> for Estimate {
    type Message = (V, Option<Phase>);
    fn send(p: &ChandraToueg<V>, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.x.clone(), p.ts))
    }
    fn update(p: &mut ChandraToueg<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some((v, _)) = mailbox.max_by_key(|(_, ts)| *ts)
        {
            p.vote = Some(v.clone());
        }
    }
    fn ready(_p: &ChandraToueg<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ChandraToueg<V>> for Propose {
    type Message = V;
    fn send(p: &ChandraToueg<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut ChandraToueg<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.x = v.clone();
            p.ts = Some(ctx.phase());
        }
    }
    fn ready(_p: &ChandraToueg<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ChandraToueg<V>> for Reply {
    type Message = bool;
    fn send(p: &ChandraToueg<V>, ctx: &Context) -> Outbox<bool> {
        to(ctx.coordinator(), p.ts == Some(ctx.phase()))
    }
    fn update(p: &mut ChandraToueg<V>, mailbox: &Mailbox<bool>, ctx: &Context) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() && mailbox.all(|ack| *ack) {
            p.decision = p.vote.clone();
        }
        p.vote = None;
    }
    fn ready(_p: &ChandraToueg<V>, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ChandraToueg<V>> for Decide {
    type Message = V;
    fn send(p: &ChandraToueg<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.decision)
    }
    fn update(p: &mut ChandraToueg<V>, mailbox: &Mailbox<V>, _ctx: &Context) {
        if let Some(v) = mailbox.pick(|_| true) {
            p.decision = Some(v.clone());
        }
    }
    fn ready(_p: &ChandraToueg<V>, mailbox: &Mailbox<V>, _ctx: &Context) -> Progress {
        if mailbox.is_empty() { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[pure]
impl<V: Value> Consensus for ChandraToueg<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> ChandraToueg<V> {
    /// A decided value is held by a majority since some phase t, and nobody proposes another since.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_none())
            || s.exists_value(|v| {
                s.exists_phase(|t| {
                    2 * s.count(|i| s[i].ts >= Some(t)) > s.n()
                        && s.forall(|i| {
                            implies(s[i].ts >= Some(t), s[i].x == *v)
                                && implies(s[i].decision.is_some(), s[i].decision.is(v))
                                && implies(s[i].vote.is_some(), s[i].vote.is(v))
                        })
                })
            })
    }
    /// Estimates, proposals and decisions are inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| {
            s.exists(|j| s[i].x == s.initially(j).x)
                && implies(s[i].vote.is_some(), s.exists(|j| s[i].vote.is(&s.initially(j).x)))
                && implies(
                    s[i].decision.is_some(),
                    s.exists(|j| s[i].decision.is(&s.initially(j).x)),
                )
        })
    }
    /// Nobody proposes.
    #[invariant(before(Estimate, Decide))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// Nobody has adopted anything in this phase yet.
    #[invariant(before(Estimate, Propose))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts < Some(s.phase()))
    }
    /// Only the coordinator proposes.
    #[invariant(before(Propose, Reply))]
    pub fn one_voter(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].vote.is_some(), i == s.coordinator()))
    }
    /// What was adopted in this phase is what the coordinator proposes.
    #[invariant(before(Reply))]
    pub fn adopted(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].ts <= Some(s.phase())
                && implies(s[i].ts == Some(s.phase()), s[s.coordinator()].vote.is(&s[i].x))
        })
    }
    /// No timestamp is of a later phase.
    #[invariant(before(Decide))]
    pub fn not_later(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts <= Some(s.phase()))
    }
    /// The coordinator hears a majority.
    #[liveness(rounds(Estimate, Reply))]
    pub fn coordinator_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Nobody suspects the coordinator.
    #[liveness(rounds(Propose, Decide))]
    pub fn coordinator_is_trusted(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// The coordinator has a proposal.
    #[progress(stage = 1, before(Propose))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some()
    }
    /// Everybody has adopted it.
    #[progress(stage = 1, before(Reply))]
    pub fn all_adopted(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some() && s.forall(|i| s[i].ts == Some(s.phase()))
    }
    /// The coordinator has decided.
    #[progress(stage = 1, before(Decide))]
    pub fn coordinator_decided(s: &System<Self>) -> bool {
        s[s.coordinator()].decision.is_some()
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
