//! SlotVoting: LastVoting as a replicated log runs it, one instance a slot.

use heardof::prelude::*;

/// Who leads phase 0, and whether phase 0 may skip the collection of estimates, as of
/// `LastVoting`.
#[derive(Data)]
pub struct Leader {
    /// The coordinator of phase 0; phase φ is led by the φ-th process after it.
    pub first: Pid,
    /// Its coordinator proposes its own value in phase 0, and nobody sends it estimates.
    pub shortcut: bool,
}

/// LastVoting [CBS09, Algorithm 4] in which a decision carries no value, as in Multi-Paxos. Who has
/// adopted the proposal of the phase knows it; who has not is told later, as anybody who missed the
/// decision. With `shortcut` the values of a log travel once.
#[derive(State)]
#[parameters(Leader)]
pub struct SlotVoting<V> {
    /// The estimate.
    pub x: V,
    /// The phase of the last vote; `None` before the first.
    pub ts: Option<Phase>,
    /// What the coordinator proposes in this phase.
    pub vote: Option<V>,
    /// The coordinator knows that a majority adopted its vote.
    pub ready: bool,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for SlotVoting<V> {
    type Input = V;
    type Rounds = (Collect, Propose, Acknowledge, Decide);
    fn init(input: V, _ctx: &Context<Leader>) -> Self {
        Self { x: input, ts: None, vote: None, ready: false, decision: None }
    }
    fn coordinator(phase: Phase, n: usize, p: &Leader) -> Pid {
        phase.rotate_from(p.first, n)
    }
}

/// Estimates and timestamps go to the coordinator.
pub struct Collect;
/// The coordinator proposes an estimate with the largest timestamp.
pub struct Propose;
/// Who adopted the proposal says so.
pub struct Acknowledge;
/// The coordinator announces that what it proposed is decided.
pub struct Decide;

#[round]
impl<V: Value> Round<SlotVoting<V>> for Collect {
    type Message = (V, Option<Phase>);
    fn send(p: &SlotVoting<V>, ctx: &Context<Leader>) -> Outbox<Self::Message> {
        if ctx.parameters().shortcut && ctx.phase().is_first() {
            silent()
        } else {
            to(ctx.coordinator(), (p.x.clone(), p.ts))
        }
    }
    fn update(p: &mut SlotVoting<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Leader>) {
        if ctx.is_coordinator() && ctx.parameters().shortcut && ctx.phase().is_first() {
            p.vote = Some(p.x.clone());
        } else if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some((v, _)) = mailbox.max_by_key(|(_, ts)| *ts)
        {
            p.vote = Some(v.clone());
        }
    }
    fn ready(
        _p: &SlotVoting<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Leader>,
    ) -> Progress {
        let skips = ctx.parameters().shortcut && ctx.phase().is_first();
        if skips || !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<SlotVoting<V>> for Propose {
    type Message = V;
    fn send(p: &SlotVoting<V>, _ctx: &Context<Leader>) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut SlotVoting<V>, mailbox: &Mailbox<V>, ctx: &Context<Leader>) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.x = v.clone();
            p.ts = Some(ctx.phase());
        }
    }
    fn ready(_p: &SlotVoting<V>, mailbox: &Mailbox<V>, ctx: &Context<Leader>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<SlotVoting<V>> for Acknowledge {
    type Message = ();
    fn send(p: &SlotVoting<V>, ctx: &Context<Leader>) -> Outbox<()> {
        if p.ts == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut SlotVoting<V>, mailbox: &Mailbox<()>, ctx: &Context<Leader>) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            p.ready = true;
        }
    }
    fn ready(_p: &SlotVoting<V>, mailbox: &Mailbox<()>, ctx: &Context<Leader>) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<SlotVoting<V>> for Decide {
    type Message = ();
    fn send(p: &SlotVoting<V>, _ctx: &Context<Leader>) -> Outbox<()> {
        if p.ready { broadcast(()) } else { silent() }
    }
    fn update(p: &mut SlotVoting<V>, mailbox: &Mailbox<()>, ctx: &Context<Leader>) {
        if p.ts == Some(ctx.phase()) && mailbox.from(ctx.coordinator()).is_some() {
            p.decision = Some(p.x.clone());
        }
        p.vote = None;
        p.ready = false;
    }
    /// Who has not adopted the proposal has nothing to wait for.
    fn ready(p: &SlotVoting<V>, mailbox: &Mailbox<()>, ctx: &Context<Leader>) -> Progress {
        if p.ts != Some(ctx.phase()) || mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[pure]
impl<V: Value> Consensus for SlotVoting<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> SlotVoting<V> {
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
    /// Between phases nobody proposes.
    #[invariant(before(Collect))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// Nobody has voted in this phase yet.
    #[invariant(before(Collect, Propose))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts < Some(s.phase()))
    }
    /// Nobody is ready before a majority acknowledged.
    #[invariant(before(Collect, Propose, Acknowledge))]
    pub fn not_ready(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].ready)
    }
    /// Only the coordinator proposes.
    #[invariant(before(Propose, Acknowledge, Decide))]
    pub fn one_voter(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].vote.is_some(), i == s.coordinator()))
    }
    /// Who voted in this phase voted for what the coordinator proposes.
    #[invariant(before(Acknowledge, Decide))]
    pub fn adopted(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].ts <= Some(s.phase())
                && implies(s[i].ts == Some(s.phase()), s[s.coordinator()].vote.is(&s[i].x))
        })
    }
    /// Ready means: a majority voted in this phase.
    #[invariant(before(Decide))]
    pub fn acknowledged(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].ready,
                i == s.coordinator()
                    && s[i].vote.is_some()
                    && 2 * s.count(|j| s[j].ts == Some(s.phase())) > s.n(),
            )
        })
    }
    /// The coordinator hears a majority.
    #[liveness(rounds(Collect, Acknowledge))]
    pub fn coordinator_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Everybody hears the coordinator.
    #[liveness(rounds(Propose, Decide))]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// The coordinator has a proposal.
    #[progress(stage = 1, before(Propose))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some()
    }
    /// Everybody has adopted it.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn all_adopted(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some() && s.forall(|i| s[i].ts == Some(s.phase()))
    }
    /// The coordinator knows, and everybody can tell the decision from its mark.
    #[progress(stage = 1, before(Decide))]
    pub fn is_ready(s: &System<Self>) -> bool {
        s[s.coordinator()].vote.is_some()
            && s[s.coordinator()].ready
            && s.forall(|i| s[i].ts == Some(s.phase()))
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
