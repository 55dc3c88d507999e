//! A consensus algorithm without coordinator for which any network is safe.

use heardof::prelude::*;

/// The New Algorithm [Marić, Sprenger, Basin, DSN 2015]: consensus without coordinator, fewer than
/// n/2 benign faults, three rounds a phase. As safe as Paxos, whatever the network does, and nobody
/// needs to know a leader.
#[derive(State)]
pub struct NewAlgorithm<V> {
    /// The estimate.
    pub x: V,
    /// The phase of the last vote for it; `None` before the first.
    pub ts: Option<Phase>,
    /// What this process would vote for: the estimate voted for last among a majority.
    pub candidate: Option<V>,
    /// The vote of this phase.
    pub vote: Option<V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for NewAlgorithm<V> {
    type Input = V;
    type Rounds = (Collect, Agree, Vote);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, ts: None, candidate: None, vote: None, decision: None }
    }
}

/// Estimates and timestamps go to all; whoever hears a majority chooses the latest, and the largest
/// of these.
pub struct Collect;
/// Candidates go to all; what a majority chose is voted for.
pub struct Agree;
/// Votes go to all; a majority of them decides.
pub struct Vote;

#[round]
impl<V: Value + Ord> Round<NewAlgorithm<V>> for Collect {
    type Message = (Option<Phase>, V);
    fn send(p: &NewAlgorithm<V>, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast((p.ts, p.x.clone()))
    }
    fn update(p: &mut NewAlgorithm<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n()
            && let Some((_, v)) = mailbox.max()
        {
            p.candidate = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<NewAlgorithm<V>> for Agree {
    type Message = V;
    fn send(p: &NewAlgorithm<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.candidate)
    }
    fn update(p: &mut NewAlgorithm<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n()
        {
            p.x = v.clone();
            p.ts = Some(ctx.phase());
            p.vote = Some(v.clone());
        }
        p.candidate = None;
    }
}

#[round]
impl<V: Value + Ord> Round<NewAlgorithm<V>> for Vote {
    type Message = V;
    fn send(p: &NewAlgorithm<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut NewAlgorithm<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n()
            && let Some(v) = mailbox.pick(|_| true)
        {
            p.decision = Some(v.clone());
        }
        p.vote = None;
    }
    fn ready(_p: &NewAlgorithm<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if 2 * mailbox.len() > ctx.n() { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[pure]
impl<V: Value + Ord> Consensus for NewAlgorithm<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value + Ord> NewAlgorithm<V> {
    /// A decided value is held by a majority since some phase t, and nobody chooses or votes for
    /// another since.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_none())
            || s.exists_value(|v| {
                s.exists_phase(|t| {
                    2 * s.count(|i| s[i].ts >= Some(t)) > s.n()
                        && s.forall(|i| {
                            implies(s[i].ts >= Some(t), s[i].x == *v)
                                && implies(s[i].decision.is_some(), s[i].decision.is(v))
                                && implies(s[i].candidate.is_some(), s[i].candidate.is(v))
                        })
                })
            })
    }
    /// Estimates, candidates and decisions are inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| {
            s.exists(|j| s[i].x == s.initially(j).x)
                && implies(
                    s[i].candidate.is_some(),
                    s.exists(|j| s[i].candidate.is(&s.initially(j).x)),
                )
                && implies(
                    s[i].decision.is_some(),
                    s.exists(|j| s[i].decision.is(&s.initially(j).x)),
                )
        })
    }
    /// Candidates last for one round.
    #[invariant(before(Collect, Vote))]
    pub fn no_candidate(s: &System<Self>) -> bool {
        s.forall(|i| s[i].candidate.is_none())
    }
    /// Votes last for one round.
    #[invariant(before(Collect, Agree))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// Nobody has voted in this phase yet.
    #[invariant(before(Collect, Agree))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ts < Some(s.phase()))
    }
    /// All vote for the same, and hold it since this phase.
    #[invariant(before(Vote))]
    pub fn one_vote(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].ts <= Some(s.phase()) && (s[i].ts == Some(s.phase())) == s[i].vote.is_some()
        }) && s.forall(|i| s[i].vote.is_none() || s[i].vote.is(&s[i].x))
            && s.forall_pairs(|i, j| {
                s[i].vote.is_none() || s[j].vote.is_none() || s[i].vote == s[j].vote
            })
    }
    /// All hear the same.
    #[liveness(rounds(Collect))]
    pub fn uniform(ho: &HeardOf<Self>) -> bool {
        ho.uniform()
    }
    /// Everybody hears a majority.
    #[liveness]
    pub fn majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    /// All choose the same.
    #[progress(stage = 1, before(Agree))]
    pub fn one_candidate(s: &System<Self>) -> bool {
        s.exists_value(|v: &V| s.forall(|i| s[i].candidate.is(v)))
    }
    /// All vote for it.
    #[progress(stage = 1, before(Vote))]
    pub fn all_voted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_some())
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
