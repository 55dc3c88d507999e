//! A replicated log: Paxos for one entry after the other. It makes progress while a majority of the
//! processes can communicate.
//!
//! The processes are the coordinator in turn, one in each phase. A phase appends at most one
//! command.

use heardof::prelude::*;

/// A command that a process has accepted for the next entry of its log.
#[derive(Data)]
pub struct Vote<C> {
    pub phase: Phase,
    pub command: C,
}

/// How far a process is.
#[derive(Data)]
pub struct Status<C> {
    pub len: usize,
    pub vote: Option<Vote<C>>,
}

/// The state of one process.
#[derive(State)]
#[requests(C)]
pub struct ReplicatedLog<C> {
    /// The decided commands: the stream that the service reads.
    #[output]
    pub log: Vec<C>,
    /// The latest vote for the entry after `log`.
    pub vote: Option<Vote<C>>,
    /// What the coordinator proposes in this phase.
    pub proposal: Option<C>,
    /// The lengths of the shortest and the longest log that were reported in this phase.
    pub shortest: usize,
    pub longest: usize,
}

#[pure]
impl<C: Value> ReplicatedLog<C> {
    /// The phase of the vote.
    pub fn voted_in(&self) -> Option<Phase> {
        self.vote.as_ref().map(|vote| vote.phase)
    }
    /// The larger this is, the further is the process.
    pub fn rank(&self) -> (usize, Option<Phase>) {
        (self.log.len(), self.voted_in())
    }
}

#[process]
impl<C: Value> Process for ReplicatedLog<C> {
    type Input = ();
    type Rounds = (Report, CatchUp, Propose, Decide);
    fn init(_input: (), _ctx: &Context<(), C>) -> Self {
        Self { log: Vec::new(), vote: None, proposal: None, shortest: 0, longest: 0 }
    }
}

/// All report their status. The coordinator adopts the latest vote of a majority, or else takes a
/// request of its application.
pub struct Report;
/// Processes that are ahead send the entries that others lack.
pub struct CatchUp;
/// The coordinator proposes, and processes with a log of the same length vote.
pub struct Propose;
/// Voters announce their votes. A majority decides the entry.
pub struct Decide;

#[round]
impl<C: Value> Round<ReplicatedLog<C>> for Report {
    type Message = Status<C>;
    fn send(p: &ReplicatedLog<C>, _ctx: &Context<(), C>) -> Outbox<Status<C>> {
        broadcast(Status { len: p.log.len(), vote: p.vote.clone() })
    }
    fn update(p: &mut ReplicatedLog<C>, mailbox: &Mailbox<Status<C>>, ctx: &Context<(), C>) {
        p.shortest = mailbox.map(|status| Some(status.len)).min().copied().unwrap_or(p.log.len());
        let Some(furthest) =
            mailbox.max_by_key(|status| (status.len, status.vote.as_ref().map(|vote| vote.phase)))
        else {
            return;
        };
        p.longest = furthest.len;
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() && furthest.len == p.log.len() {
            p.proposal = match &furthest.vote {
                Some(vote) => Some(vote.command.clone()),
                None => ctx.request().cloned(),
            };
        }
    }
}

#[round]
impl<C: Value> Round<ReplicatedLog<C>> for CatchUp {
    type Message = (usize, Vec<C>);
    fn send(p: &ReplicatedLog<C>, _ctx: &Context<(), C>) -> Outbox<Self::Message> {
        if p.shortest < p.log.len() {
            broadcast((p.shortest, p.log[p.shortest..].to_vec()))
        } else {
            silent()
        }
    }
    fn update(p: &mut ReplicatedLog<C>, mailbox: &Mailbox<Self::Message>, _ctx: &Context<(), C>) {
        let len = p.log.len();
        if let Some((start, entries)) =
            mailbox.pick(|(start, entries)| *start <= len && len < *start + entries.len())
        {
            p.log.extend_from_slice(&entries[len - *start..]);
            (p.vote, p.proposal) = (None, None);
        }
    }
    fn ready(
        p: &ReplicatedLog<C>,
        mailbox: &Mailbox<Self::Message>,
        _ctx: &Context<(), C>,
    ) -> Progress {
        if p.longest <= p.log.len() || !mailbox.is_empty() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<C: Value> Round<ReplicatedLog<C>> for Propose {
    type Message = (usize, Option<C>);
    fn send(p: &ReplicatedLog<C>, ctx: &Context<(), C>) -> Outbox<Self::Message> {
        if ctx.is_coordinator() { broadcast((p.log.len(), p.proposal.clone())) } else { silent() }
    }
    fn update(p: &mut ReplicatedLog<C>, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), C>) {
        if let Some((len, Some(command))) = mailbox.from(ctx.coordinator())
            && *len == p.log.len()
        {
            p.vote = Some(Vote { phase: ctx.phase(), command: command.clone() });
        }
        p.proposal = None;
    }
    fn ready(
        _p: &ReplicatedLog<C>,
        mailbox: &Mailbox<Self::Message>,
        _ctx: &Context<(), C>,
    ) -> Progress {
        if mailbox.is_empty() { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[round]
impl<C: Value> Round<ReplicatedLog<C>> for Decide {
    type Message = ();
    fn send(p: &ReplicatedLog<C>, ctx: &Context<(), C>) -> Outbox<()> {
        if p.voted_in() == Some(ctx.phase()) { broadcast(()) } else { silent() }
    }
    fn update(p: &mut ReplicatedLog<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) {
        if p.voted_in() == Some(ctx.phase())
            && 2 * mailbox.len() > ctx.n()
            && let Some(vote) = p.vote.take()
        {
            p.log.push(vote.command);
        }
    }
    fn ready(p: &ReplicatedLog<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) -> Progress {
        if p.voted_in() != Some(ctx.phase()) || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[spec]
impl<C: Value> ReplicatedLog<C> {
    /// Of two logs, one is a prefix of the other.
    #[invariant(always)]
    pub fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(s[i].log.len() <= s[j].log.len(), s[j].log.starts_with(&s[i].log))
        })
    }
    /// A log only grows.
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].log.starts_with(&old[i].log))
    }
    /// Some run decides an entry everywhere. An algorithm that does nothing would satisfy all other
    /// claims.
    #[sometimes]
    pub fn all_decide(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].log.is_empty())
    }

    // The other invariants are the steps of the proof.

    /// A vote for a decided entry has its command, or a majority is further: no coordinator adopts
    /// another command.
    #[invariant(always)]
    pub fn outvoted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].log.get(s[j].log.len()).is_none_or(|decided| {
                s[j].vote.as_ref().is_none_or(|vote| vote.command == *decided)
                    || 2 * s.count(|k| s[k].rank() > s[j].rank()) > s.n()
            })
        })
    }
    /// A majority has voted for the last entry of a log, or is further.
    #[invariant(always)]
    pub fn supported(s: &System<Self>) -> bool {
        s.forall(|i| {
            2 * s.count(|k| s[k].log.len() + usize::from(s[k].vote.is_some()) >= s[i].log.len())
                > s.n()
        })
    }
    /// A process that catches up gets further, with the entries of another log.
    #[lemma(rounds(CatchUp))]
    pub fn copied(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].rank() <= new[i].rank() && old.exists(|k| old[k].log.starts_with(&new[i].log))
        })
    }
    /// All votes are from earlier phases.
    #[invariant(before(Report, CatchUp, Propose))]
    pub fn earlier_votes(s: &System<Self>) -> bool {
        s.forall(|i| s[i].voted_in() < Some(s.phase()))
    }
    /// A proposal lasts from `Report` to `Propose`.
    #[invariant(before(Report, Decide))]
    pub fn no_proposal(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposal.is_none())
    }
    /// A proposal for a decided entry repeats it.
    #[invariant(before(CatchUp, Propose))]
    pub fn safe_proposal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].proposal.is_none()
                || s[i].log.get(s[j].log.len()).is_none_or(|decided| s[j].proposal.is(decided))
        })
    }
    /// The votes of this phase are for one entry and one command, which is the decided one if there
    /// is any.
    #[invariant(before(Decide))]
    pub fn one_vote(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].vote.as_ref().is_none_or(|vote| {
                let is_same = s[i].voted_in() != Some(s.phase())
                    || (s[i].vote == s[j].vote && s[i].log.len() == s[j].log.len());
                let is_safe =
                    s[i].log.get(s[j].log.len()).is_none_or(|decided| vote.command == *decided);
                vote.phase < s.phase() || (vote.phase == s.phase() && is_same && is_safe)
            })
        })
    }
}
