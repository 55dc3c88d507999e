//! UniformVoting whose votes are not reset at the end of a phase: a process that hears two values
//! in the next phase repeats its old vote.

use heardof::prelude::*;

/// What is wrong.
pub const WHY: &str = "the vote of the last phase is not reset";

/// UniformVoting; votes stay.
#[derive(State)]
pub struct UniformVotingKeepsVote<V> {
    /// The estimate.
    pub x: V,
    /// The vote of this phase, or of an earlier one.
    pub vote: Option<V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for UniformVotingKeepsVote<V> {
    type Input = V;
    type Rounds = (Agree, Vote);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, vote: None, decision: None }
    }
}

/// Estimates go to all. A process that hears only one value votes for it.
pub struct Agree;
/// Estimates and votes go to all. A process that hears only votes decides.
pub struct Vote;

#[round]
impl<V: Value + Ord> Round<UniformVotingKeepsVote<V>> for Agree {
    type Message = V;
    fn send(p: &UniformVotingKeepsVote<V>, _ctx: &Context) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut UniformVotingKeepsVote<V>, mailbox: &Mailbox<V>, _ctx: &Context) {
        if let Some(v) = mailbox.min() {
            p.x = v.clone();
            if mailbox.all(|m| m == v) {
                p.vote = Some(v.clone());
            }
        }
    }
    fn ready(_p: &UniformVotingKeepsVote<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else if 2 * mailbox.len() > ctx.n() {
            Progress::Deadline
        } else {
            Progress::Block
        }
    }
}

#[round]
impl<V: Value + Ord> Round<UniformVotingKeepsVote<V>> for Vote {
    type Message = (V, Option<V>);
    fn send(p: &UniformVotingKeepsVote<V>, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast((p.x.clone(), p.vote.clone()))
    }
    fn update(p: &mut UniformVotingKeepsVote<V>, mailbox: &Mailbox<Self::Message>, _ctx: &Context) {
        if let Some((_, Some(v))) = mailbox.pick(|(_, vote)| vote.is_some()) {
            p.x = v.clone();
            if mailbox.all(|(_, vote)| vote.is(v)) {
                p.decision = Some(v.clone());
            }
        } else if let Some((v, _)) = mailbox.min() {
            p.x = v.clone();
        }
    }
    fn ready(
        _p: &UniformVotingKeepsVote<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context,
    ) -> Progress {
        if mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else if 2 * mailbox.len() > ctx.n() {
            Progress::Deadline
        } else {
            Progress::Block
        }
    }
}

#[pure]
impl<V: Value + Ord> Consensus for UniformVotingKeepsVote<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value + Ord> UniformVotingKeepsVote<V> {
    /// Any two processes hear a common one.
    #[safety]
    pub fn no_split(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| !ho.of(p).intersection(ho.of(q)).is_empty())
    }
    /// In the first round of a phase all hear the same processes.
    #[liveness(rounds(Agree))]
    pub fn uniform(ho: &HeardOf<Self>) -> bool {
        ho.uniform()
    }
}
