//! UniformVoting with a coordinator that all agree on.

use heardof::prelude::*;

/// Simplified coordinated UniformVoting [CBS09, Section 5.2]: where all know the same coordinator,
/// its value can be voted for at once, two rounds a phase.
#[derive(State)]
pub struct SimpleCoordinatedVoting<V> {
    /// The estimate.
    pub x: V,
    /// The vote of this phase: the coordinator's estimate, if it was heard.
    pub vote: Option<V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for SimpleCoordinatedVoting<V> {
    type Input = V;
    type Rounds = (Lead, Vote);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, vote: None, decision: None }
    }
}

/// Whoever hears the coordinator votes for its estimate. The others speak as well, so that waiting
/// for a majority works here, too.
pub struct Lead;
/// Votes go to all; whoever hears one adopts it, and whoever hears nothing else decides.
pub struct Vote;

#[round]
impl<V: Value> Round<SimpleCoordinatedVoting<V>> for Lead {
    type Message = V;
    fn send(p: &SimpleCoordinatedVoting<V>, _ctx: &Context) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut SimpleCoordinatedVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        p.vote = mailbox.from(ctx.coordinator()).cloned();
    }
    fn ready(_p: &SimpleCoordinatedVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if 2 * mailbox.len() <= ctx.n() {
            Progress::Block
        } else if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<SimpleCoordinatedVoting<V>> for Vote {
    type Message = Option<V>;
    fn send(p: &SimpleCoordinatedVoting<V>, _ctx: &Context) -> Outbox<Option<V>> {
        broadcast(p.vote.clone())
    }
    fn update(p: &mut SimpleCoordinatedVoting<V>, mailbox: &Mailbox<Option<V>>, _ctx: &Context) {
        if let Some(Some(v)) = mailbox.pick(|vote| vote.is_some()) {
            p.x = v.clone();
            if mailbox.all(|vote| vote.is_some()) {
                p.decision = Some(v.clone());
            }
        }
        p.vote = None;
    }
    fn ready(
        _p: &SimpleCoordinatedVoting<V>,
        mailbox: &Mailbox<Option<V>>,
        ctx: &Context,
    ) -> Progress {
        if 2 * mailbox.len() > ctx.n() { Progress::GoAhead } else { Progress::Block }
    }
}

#[pure]
impl<V: Value> Consensus for SimpleCoordinatedVoting<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> SimpleCoordinatedVoting<V> {
    /// No split: any two processes hear a common one. Majorities meet, so waiting for one is
    /// enough.
    #[safety]
    pub fn no_split(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| !ho.of(p).intersection(ho.of(q)).is_empty())
    }
    /// Once anybody decided, all hold the decision.
    #[invariant(always)]
    pub fn locked(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].decision.is_none() || s[i].decision.is(&s[j].x))
    }
    /// Estimates are inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].x == s.initially(j).x))
    }
    /// Votes last for one round.
    #[invariant(before(Lead))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// Every vote is for the coordinator's estimate.
    #[invariant(before(Vote))]
    pub fn one_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none() || s[i].vote.is(&s[s.coordinator()].x))
    }
    /// Every process hears the majority that `ready` waits for.
    #[liveness]
    pub fn rounds_end(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    /// Everybody hears the coordinator.
    #[liveness(rounds(Lead))]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// All vote.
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
