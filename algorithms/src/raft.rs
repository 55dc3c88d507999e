//! Raft [Ongaro, Ousterhout 2014]: election, replication of a log, and the commit rule. It differs
//! from the paper:
//! - A term is a phase, and its only candidate is the coordinator. Rounds drop late messages, so no
//!   message carries a term.
//! - A leader appends at most one command, and sends one suffix to all. Nothing is retried within a
//!   term.
//! - The suffix starts at the smallest commit index among the voters, in place of `nextIndex`, and
//!   runs to the end of the log.
//! - There are no membership changes, snapshots or client sessions. A request counts only in the
//!   candidate's first round.

use heardof::prelude::*;

/// An entry of the log.
#[derive(Data)]
pub struct Entry<C> {
    /// The term in which a leader appended it.
    pub term: Phase,
    /// The command for the state machine.
    pub command: C,
}

/// The end of the leader's log.
#[derive(Data)]
pub struct Suffix<C> {
    /// How many entries precede it: `prevLogIndex`.
    pub start: usize,
    /// The term of the last of those: `prevLogTerm`.
    pub previous_term: Option<Phase>,
    /// The entries from `start` on.
    pub entries: Vec<Entry<C>>,
}

/// Raft: a replicated log of commands `C`, with fewer than n/2 benign faults, five rounds a term.
#[derive(State)]
#[requests(C)]
pub struct Raft<C> {
    /// The log.
    pub log: Vec<Entry<C>>,
    /// How many entries this process knows to be committed.
    pub commit: usize,
    /// The committed entries, as the application gets them at the end of a term.
    #[output]
    pub applied: Vec<Entry<C>>,
    /// The command that the candidate appends if it is elected.
    pub pending: Option<C>,
    /// It has voted for the candidate of this term.
    pub voted: bool,
    /// It leads this term, and sends the entries from this index on.
    pub next: Option<usize>,
    /// Its log starts with the log of this term's leader.
    pub matched: bool,
}

#[pure]
impl<C: Value> Raft<C> {
    /// The term of the last of the first `len` entries.
    pub fn term_at(&self, len: usize) -> Option<Phase> {
        self.log[..len].last().map(|entry| entry.term)
    }
    /// The term of the last entry.
    pub fn last_term(&self) -> Option<Phase> {
        self.log.last().map(|entry| entry.term)
    }
    /// The larger this is, the more up to date is the log (Section 5.4.1).
    pub fn rank(&self) -> (Option<Phase>, usize) {
        (self.last_term(), self.log.len())
    }
    /// Whether the log has the last entry that `other` has committed, and by Log Matching all
    /// before it.
    pub fn has_committed_of(&self, other: &Self) -> bool {
        other.commit <= self.log.len() && self.term_at(other.commit) == other.term_at(other.commit)
    }
}

#[process]
impl<C: Value> Process for Raft<C> {
    type Input = ();
    type Rounds = (RequestVote, Vote, Append, Acknowledge, Commit);
    const TRANSFERABLE: bool = false; // `applied` keeps growing.
    fn init(_input: (), _ctx: &Context<(), C>) -> Self {
        Self {
            log: Vec::new(),
            commit: 0,
            applied: Vec::new(),
            pending: None,
            voted: false,
            next: None,
            matched: false,
        }
    }
}

/// The candidate asks for votes, and gets those of processes whose logs are not more up to date.
pub struct RequestVote;
/// A majority of votes makes it the leader, which appends its pending command.
pub struct Vote;
/// A follower accepts a suffix of the leader's log if it has the entry before it. It deletes
/// entries only after a conflict.
pub struct Append;
/// The leader commits an entry of its own term that a majority has, and with it all earlier
/// entries.
pub struct Acknowledge;
/// Followers learn what is committed, all apply it, and the term ends.
pub struct Commit;

#[round]
impl<C: Value> Round<Raft<C>> for RequestVote {
    type Message = (Option<Phase>, usize);
    fn send(p: &Raft<C>, ctx: &Context<(), C>) -> Outbox<Self::Message> {
        if ctx.is_coordinator() { broadcast(p.rank()) } else { silent() }
    }
    fn update(p: &mut Raft<C>, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), C>) {
        p.voted = mailbox.from(ctx.coordinator()).is_some_and(|rank| *rank >= p.rank());
        p.pending = if ctx.is_coordinator() { ctx.request().cloned() } else { None };
    }
    fn ready(_p: &Raft<C>, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), C>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<C: Value> Round<Raft<C>> for Vote {
    type Message = usize;
    fn send(p: &Raft<C>, ctx: &Context<(), C>) -> Outbox<usize> {
        if p.voted { to(ctx.coordinator(), p.commit) } else { silent() }
    }
    fn update(p: &mut Raft<C>, mailbox: &Mailbox<usize>, ctx: &Context<(), C>) {
        p.next = if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            mailbox.min().copied()
        } else {
            None
        };
        if let (Some(_), Some(command)) = (p.next, p.pending.clone()) {
            p.log.push(Entry { term: ctx.phase(), command });
        }
    }
    /// The candidate waits for more than a majority, so that its suffix starts early enough for a
    /// follower that lags.
    fn ready(_p: &Raft<C>, mailbox: &Mailbox<usize>, ctx: &Context<(), C>) -> Progress {
        if !ctx.is_coordinator() || mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<C: Value> Round<Raft<C>> for Append {
    type Message = Suffix<C>;
    fn send(p: &Raft<C>, _ctx: &Context<(), C>) -> Outbox<Suffix<C>> {
        let Some(start) = p.next else { return silent() };
        broadcast(Suffix {
            start,
            previous_term: p.term_at(start),
            entries: p.log[start..].to_vec(),
        })
    }
    fn update(p: &mut Raft<C>, mailbox: &Mailbox<Suffix<C>>, ctx: &Context<(), C>) {
        let Some(suffix) = mailbox.from(ctx.coordinator()) else { return };
        p.matched = suffix.start <= p.log.len() && p.term_at(suffix.start) == suffix.previous_term;
        if p.matched && !p.log[suffix.start..].starts_with(&suffix.entries) {
            p.log.truncate(suffix.start);
            p.log.extend_from_slice(&suffix.entries);
        }
    }
    fn ready(p: &Raft<C>, mailbox: &Mailbox<Suffix<C>>, ctx: &Context<(), C>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() || !p.voted || ctx.is_coordinator() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<C: Value> Round<Raft<C>> for Acknowledge {
    type Message = ();
    fn send(p: &Raft<C>, ctx: &Context<(), C>) -> Outbox<()> {
        if p.matched { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut Raft<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) {
        if p.next.is_some() && 2 * mailbox.len() > ctx.n() && p.last_term() == Some(ctx.phase()) {
            p.commit = p.log.len();
        }
    }
    fn ready(p: &Raft<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) -> Progress {
        if p.next.is_none() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<C: Value> Round<Raft<C>> for Commit {
    type Message = usize;
    fn send(p: &Raft<C>, _ctx: &Context<(), C>) -> Outbox<usize> {
        if p.next.is_some() { broadcast(p.commit) } else { silent() }
    }
    fn update(p: &mut Raft<C>, mailbox: &Mailbox<usize>, ctx: &Context<(), C>) {
        if let Some(commit) = mailbox.from(ctx.coordinator()).filter(|_| p.matched) {
            p.commit = p.commit.max(*commit);
        }
        p.applied.extend_from_slice(&p.log[p.applied.len()..p.commit]);
        (p.pending, p.voted, p.next, p.matched) = (None, false, None, false);
    }
    fn ready(p: &Raft<C>, mailbox: &Mailbox<usize>, ctx: &Context<(), C>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() || !p.matched || ctx.is_coordinator() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[spec]
impl<C: Value> Raft<C> {
    /// Of the entries that two processes have applied, one sequence is a prefix of the other.
    #[property]
    pub fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].applied.starts_with(&s[j].applied) || s[j].applied.starts_with(&s[i].applied)
        })
    }
    /// The applied entries only grow.
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].applied.starts_with(&old[i].applied))
    }
    /// Only committed entries are applied.
    #[invariant(always)]
    pub fn applied_is_committed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].applied.len() <= s[i].commit && s[i].log.starts_with(&s[i].applied))
    }
    /// Indices are within the log, and only the candidate leads.
    #[invariant(always)]
    pub fn well_formed(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].commit <= s[i].log.len()
                && s[i].next.is_none_or(|next| next <= s[i].log.len() && i == s.coordinator())
        })
    }
    /// State Machine Safety: no two processes have committed different entries at one index.
    #[invariant(always)]
    pub fn state_machine_safety(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(s[i].commit <= s[j].commit, s[j].log.starts_with(&s[i].log[..s[i].commit]))
        })
    }
    /// No process loses or changes an entry that it has committed.
    #[property]
    pub fn committed_entries_stay(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].commit <= new[i].commit && new[i].log.starts_with(&old[i].log[..old[i].commit])
        })
    }
    /// Log Matching: two logs with the same term at an index are equal up to that index.
    #[invariant(always)]
    pub fn log_matching(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let (a, b) = (&s[i].log, &s[j].log);
            (0..a.len().min(b.len())).all(|k| a[k].term != b[k].term || a[..=k] == b[..=k])
        })
    }
    /// A process that lacks a committed entry cannot be elected: a majority has a later last term.
    #[invariant(always)]
    pub fn outvoted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].has_committed_of(&s[i])
                || 2 * s.count(|q| s[q].last_term() > s[j].last_term()) > s.n()
        })
    }
    /// Leader Completeness: a process that lacks a committed entry has an earlier last term than
    /// the leader, which thus lacks none.
    #[invariant(always)]
    pub fn leader_completeness(s: &System<Self>) -> bool {
        let leader = &s[s.coordinator()];
        leader.next.is_none()
            || s.forall_pairs(|i, j| {
                s[j].has_committed_of(&s[i]) || leader.last_term() > s[j].last_term()
            })
    }
    /// Nobody leads before the votes are counted, and no voter has a later last term than the
    /// candidate.
    #[invariant(before(RequestVote, Vote))]
    pub fn candidacy(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].next.is_none()
                && implies(s[i].voted, s[i].last_term() <= s[s.coordinator()].last_term())
        })
    }
    /// An entry is from an earlier term, or from this term and in a copy of the leader's log.
    #[invariant(always)]
    pub fn terms(s: &System<Self>) -> bool {
        let (leader, now) = (&s[s.coordinator()], s.phase());
        s.forall(|i| {
            s[i].log.iter().all(|e| {
                e.term < now || (e.term == now && leader.next.is_some() && s[i].log == leader.log)
            })
        })
    }
    /// A process that accepted the suffix has the leader's whole log.
    #[invariant(always)]
    pub fn replicated(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].matched,
                s[s.coordinator()].next.is_some() && s[i].log.starts_with(&s[s.coordinator()].log),
            )
        })
    }
    /// A process that lacks a committed entry lacked it before, keeps its last term, and stays
    /// behind those that were ahead of it.
    #[lemma(rounds(Vote, Append))]
    pub fn still_behind(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            let last = old[j].last_term();
            let behind = new[j].last_term() == last
                && new.forall(|q| implies(old[q].last_term() > last, new[q].last_term() > last));
            new[j].has_committed_of(&new[i]) || (!old[j].has_committed_of(&old[i]) && behind)
        })
    }
    /// The candidate is heard by a majority whose logs are not more up to date.
    #[liveness(rounds(RequestVote))]
    pub fn electable(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        2 * ho.count(|i| {
            ho.of(i).contains(&ho.coordinator()) && s[i].rank() <= s[ho.coordinator()].rank()
        }) > ho.n()
    }
    /// The candidate has a command, and it and its voters hear each other.
    #[liveness(rounds(Vote, Append, Acknowledge))]
    pub fn connected(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let c = ho.coordinator();
        s[c].pending.is_some()
            && ho.forall(|i| implies(s[i].voted, ho.of(i).contains(&c) && ho.of(c).contains(&i)))
    }
    /// The leader has appended the command, and sends what its voters have not committed.
    #[progress(stage = 1, before(Append))]
    pub fn elected(s: &System<Self>) -> bool {
        let leader = &s[s.coordinator()];
        leader.last_term() == Some(s.phase())
            && 2 * s.count(|i| s[i].voted && leader.next <= Some(s[i].commit)) > s.n()
    }
    /// A majority has accepted it.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn accepted(s: &System<Self>) -> bool {
        s[s.coordinator()].last_term() == Some(s.phase())
            && 2 * s.count(|i| s[i].voted && s[i].matched) > s.n()
    }
    /// Every good phase commits its command, and all entries before it.
    #[progress(stage = 1, before(Commit))]
    pub fn committed(s: &System<Self>) -> bool {
        s[s.coordinator()].last_term() == Some(s.phase())
            && s[s.coordinator()].commit == s[s.coordinator()].log.len()
    }
}
