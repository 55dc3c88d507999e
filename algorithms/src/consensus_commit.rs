//! Atomic commit as a layer above consensus.

use heardof::components::*;
use heardof::prelude::*;
use heardof_algorithms::ShortLastVoting;

/// The consensus that decides between commit and abort.
pub type Underlying = ShortLastVoting<bool>;

/// Non-blocking atomic commit [Guerraoui, WDAG 1995]: the processes exchange their votes, and then
/// agree on the outcome. A process proposes to commit only if it has heard yes from all.
#[derive(State)]
pub struct ConsensusCommit {
    /// Whether this process is ready to commit.
    pub vote: bool,
    /// Whether it has heard yes from all processes.
    pub proposal: bool,
    /// The consensus, once it has started.
    pub consensus: Option<Underlying>,
    /// Commit (`true`) or abort.
    #[output]
    pub decision: Option<bool>,
}

#[process]
impl Process for ConsensusCommit {
    type Input = bool;
    type Rounds = Chain<(Votes,), RoundsOf<Agree>>;
    fn init(vote: bool, _ctx: &Context) -> Self {
        Self { vote, proposal: false, consensus: None, decision: None }
    }
}

/// In the first phase, votes go to all.
pub struct Votes;
/// The rounds of the consensus.
pub struct Agree;

#[round]
impl Round<ConsensusCommit> for Votes {
    type Message = bool;
    fn send(p: &ConsensusCommit, _ctx: &Context) -> Outbox<bool> {
        if p.consensus.is_none() { broadcast(p.vote) } else { silent() }
    }
    fn update(p: &mut ConsensusCommit, mailbox: &Mailbox<bool>, ctx: &Context) {
        if p.consensus.is_none() {
            p.proposal = mailbox.count(|yes| *yes) == ctx.n();
        }
    }
    fn ready(p: &ConsensusCommit, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        let is_done = p.consensus.is_some() || mailbox.len() == ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl Component<ConsensusCommit> for Agree {
    type Algorithm = Underlying;
    fn state(p: &ConsensusCommit) -> &Option<Underlying> {
        &p.consensus
    }
    fn state_mut(p: &mut ConsensusCommit) -> &mut Option<Underlying> {
        &mut p.consensus
    }
    fn input(p: &ConsensusCommit) -> bool {
        p.proposal
    }
    fn update(p: &mut ConsensusCommit, _ctx: &Context) {
        p.decision = agreed(p);
    }
}

/// The output of the consensus.
#[pure]
fn agreed(p: &ConsensusCommit) -> Option<bool> {
    p.consensus.as_ref().and_then(|consensus| consensus.decision)
}

#[pure]
impl AtomicCommit for ConsensusCommit {
    fn vote(&self) -> bool {
        self.vote
    }
    fn decision(&self) -> Option<bool> {
        self.decision
    }
}

#[spec(AtomicCommit)]
impl ConsensusCommit {
    /// The outcome is the output of the consensus.
    #[invariant(always)]
    pub fn follows(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision == agreed(&s[i]))
    }
    /// Votes never change, and a proposal to commit means that all are yes.
    #[invariant(always)]
    pub fn justified(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote == s.initially(i).vote)
            && s.forall_pairs(|i, j| implies(s[i].proposal, s[j].vote))
    }
    /// Every process hears the coordinator and a majority.
    #[liveness(rounds(Agree))]
    pub fn good_round(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator()) && 2 * ho.min_len() > ho.n()
    }
}
