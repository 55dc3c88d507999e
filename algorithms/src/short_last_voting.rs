//! ShortLastVoting: LastVoting in which everybody counts acknowledgements.

use heardof::prelude::*;

/// LastVoting with three rounds a phase instead of four: acknowledgements go to all, and whoever
/// hears a majority of them decides. More messages, and one delay less [after Paxos with learners:
/// Lamport, Paxos made simple, 2001, Section 2.3].
#[derive(State)]
pub struct ShortLastVoting<V> {
    /// The estimate.
    pub x: V,
    /// The phase of the last vote; `None` before the first.
    pub ts: Option<Phase>,
    /// What the coordinator proposes in this phase.
    pub vote: Option<V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for ShortLastVoting<V> {
    type Input = V;
    type Rounds = (Collect, Propose, Acknowledge);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, ts: None, vote: None, decision: None }
    }
}

/// Estimates and timestamps go to the coordinator.
pub struct Collect;
/// The coordinator proposes an estimate with the largest timestamp.
pub struct Propose;
/// Who adopted the proposal tells everybody.
pub struct Acknowledge;

#[round]
impl<V: Value> Round<ShortLastVoting<V>> for Collect {
    type Message = (V, Option<Phase>);
    fn send(p: &ShortLastVoting<V>, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.x.clone(), p.ts))
    }
    fn update(p: &mut ShortLastVoting<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some((v, _)) = mailbox.max_by_key(|(_, ts)| *ts)
        {
            p.vote = Some(v.clone());
        }
    }
    fn ready(_p: &ShortLastVoting<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ShortLastVoting<V>> for Propose {
    type Message = V;
    fn send(p: &ShortLastVoting<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut ShortLastVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.x = v.clone();
            p.ts = Some(ctx.phase());
        }
        p.vote = None;
    }
    fn ready(_p: &ShortLastVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ShortLastVoting<V>> for Acknowledge {
    type Message = V;
    fn send(p: &ShortLastVoting<V>, ctx: &Context) -> Outbox<V> {
        if p.ts == Some(ctx.phase()) { broadcast(p.x.clone()) } else { silent() }
    }
    fn update(p: &mut ShortLastVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n()
            && let Some(v) = mailbox.pick(|_| true)
        {
            p.decision = Some(v.clone());
        }
    }
    fn ready(_p: &ShortLastVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if 2 * mailbox.len() > ctx.n() { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[pure]
impl<V: Value> Consensus for ShortLastVoting<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> ShortLastVoting<V> {
    /// A decided value is held by a majority since some phase t, and nobody votes for another
    /// since.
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
    /// Estimates, votes and decisions are inputs.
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
    /// Proposals last for one round.
    #[invariant(before(Collect, Acknowledge))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// Nobody has voted in this phase yet.
    #[invariant(before(Collect, Propose))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts < Some(s.phase()))
    }
    /// Only the coordinator proposes.
    #[invariant(before(Propose))]
    pub fn one_voter(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].vote.is_some(), i == s.coordinator()))
    }
    /// All that voted in this phase voted for the same.
    #[invariant(before(Acknowledge))]
    pub fn one_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts <= Some(s.phase()))
            && s.forall_pairs(|i, j| {
                implies(s[i].ts == Some(s.phase()) && s[j].ts == Some(s.phase()), s[i].x == s[j].x)
            })
    }
    /// The coordinator hears a majority.
    #[liveness(rounds(Collect))]
    pub fn coordinator_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Everybody hears the coordinator.
    #[liveness(rounds(Propose))]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// Everybody hears a majority.
    #[liveness(rounds(Acknowledge))]
    pub fn majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    /// The coordinator has a proposal.
    #[progress(stage = 1, before(Propose))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some()
    }
    /// Everybody has adopted it.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn all_adopted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts == Some(s.phase()))
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
