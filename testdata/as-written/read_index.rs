//! Raft's ReadIndex reads (Ongaro's thesis, 6.4). The leader ships its whole log; an entry is its term.
//! Expected: `check` holds.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub term: u64,
    pub leader: bool,
    pub granted: bool,
    pub log: Vec<u64>,
    pub commit: usize,
    pub ack: Option<(Pid, usize)>,
    pub read: Option<usize>,
}

#[pure]
impl Node {
    fn freshness(&self) -> (u64, usize) {
        (self.log.last().copied().unwrap_or_default(), self.log.len())
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (RequestVote, Vote, Append, Acknowledge);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { term: 0, leader: false, granted: false, log: vec![], commit: 0, ack: None, read: None }
    }
}

pub struct RequestVote;
#[round]
impl Round<Node> for RequestVote {
    type Message = (u64, (u64, usize));
    fn send(p: &Node, ctx: &Context) -> Outbox<Self::Message> {
        if ctx.id() == ctx.coordinator() && !p.leader { broadcast((p.term + 1, p.freshness())) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.read = None;
        if let Some(&(term, freshness)) = mailbox.from(ctx.coordinator()) && term > p.term {
            p.term = term;
            p.leader = false;
            p.granted = freshness >= p.freshness();
        }
    }
}

pub struct Vote;
#[round]
impl Round<Node> for Vote {
    type Message = u64;
    fn send(p: &Node, ctx: &Context) -> Outbox<u64> {
        if p.granted { to(ctx.coordinator(), p.term) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Context) {
        if std::mem::take(&mut p.granted) && 2 * mailbox.count(|t| *t == p.term) > ctx.n() {
            p.leader = true;
            p.log.push(p.term);
        }
    }
}

#[derive(Data)]
pub struct Entries { pub term: u64, pub log: Vec<u64>, pub commit: usize }

pub struct Append;
#[round]
impl Round<Node> for Append {
    type Message = Entries;
    fn send(p: &Node, _ctx: &Context) -> Outbox<Entries> {
        broadcast_some(&p.leader.then(|| Entries { term: p.term, log: p.log.clone(), commit: p.commit }))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Entries>, ctx: &Context) {
        if let Some((from, m)) = mailbox.iter().max_by_key(|(_, m)| m.term) && m.term >= p.term {
            p.leader &= from == ctx.id();
            p.term = m.term;
            p.log = m.log.clone();
            p.commit = std::cmp::max(p.commit, m.commit);
            p.ack = Some((from, p.log.len()));
        }
    }
}

pub struct Acknowledge;
#[round]
impl Round<Node> for Acknowledge {
    type Message = usize;
    fn send(p: &Node, _ctx: &Context) -> Outbox<usize> {
        match p.ack { Some((leader, len)) => to(leader, len), None => silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<usize>, ctx: &Context) {
        p.ack = None;
        if !p.leader || 2 * mailbox.len() <= ctx.n() {
            return;
        }
        // The read arrived before this heartbeat, so it has the commit index of that time.
        if p.log[..p.commit].last() == Some(&p.term) {
            p.read = Some(p.commit);
        }
        let mut matched: Vec<usize> = mailbox.values().copied().collect();
        matched.sort();
        matched.reverse();
        p.commit = p.commit.max(matched[ctx.n() / 2]);
    }
}

#[spec]
impl Node {
    #[property]
    pub fn reads_are_fresh(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].read.is_none_or(|index| old.forall(|j| old[j].commit <= index)))
    }
    #[sometimes]
    pub fn a_read(s: &System<Self>) -> bool { s.exists(|i| s[i].read.is_some()) }

    // The proof.

    fn last_term(s: &System<Self>, i: Pid) -> u64 {
        s[i].freshness().0
    }
    /// No entry is from a later term, or from a term whose votes are not yet counted.
    #[invariant(always)]
    pub fn terms(s: &System<Self>) -> bool {
        s.forall(|i| s[i].log.iter().all(|t| *t < s[i].term || (*t == s[i].term && !s[i].granted)))
    }
    /// Of a leader's entries, exactly the last one is from its term.
    #[invariant(always)]
    pub fn own_entry(s: &System<Self>) -> bool {
        s.forall(|i| {
            let log = &s[i].log;
            !s[i].leader
                || (log.last() == Some(&s[i].term)
                    && (0..log.len()).all(|k| k + 1 == log.len() || log[k] < s[i].term))
        })
    }
    /// A majority has finished voting in the last term of each log.
    #[invariant(always)]
    pub fn elected(s: &System<Self>) -> bool {
        s.forall(|i| {
            let last = Self::last_term(s, i);
            2 * s.count(|q| s[q].term > last || (s[q].term == last && !s[q].granted)) > s.n()
        })
    }
    /// Logs with the same last term have the same length.
    #[invariant(always)]
    pub fn log_matching(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            Self::last_term(s, i) != Self::last_term(s, j) || s[i].log.len() == s[j].log.len()
        })
    }
    /// If a log ends before a commit index, a majority has a later last term.
    #[invariant(always)]
    pub fn outvoted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].commit <= s[j].log.len()
                || 2 * s.count(|q| Self::last_term(s, q) > Self::last_term(s, j)) > s.n()
        })
    }
    /// No voter has a later last term than the candidate.
    #[invariant(before(Vote))]
    pub fn candidacy(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].granted || Self::last_term(s, i) <= Self::last_term(s, s.coordinator()))
    }
    /// A process that acknowledges a leader has its term and its log.
    #[invariant(before(Acknowledge))]
    pub fn replicated(s: &System<Self>) -> bool {
        s.forall(|i| match s[i].ack {
            Some((to, len)) if s[to].leader => {
                s[i].term == s[to].term
                    && Self::last_term(s, i) == s[to].term
                    && len == s[to].log.len()
            }
            _ => true,
        })
    }
    #[invariant(before(RequestVote, Append, Acknowledge))]
    pub fn no_vote(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].granted)
    }
    #[invariant(before(RequestVote, Vote, Append))]
    pub fn no_ack(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ack.is_none())
    }
    #[invariant(before(Vote, Append, Acknowledge))]
    pub fn no_read(s: &System<Self>) -> bool {
        s.forall(|i| s[i].read.is_none())
    }
    #[lemma(rounds(Vote, Append))]
    pub fn last_terms_grow(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| Self::last_term(old, i) <= Self::last_term(new, i))
    }
    /// A log that ends before a commit index is a copy of one that was outvoted.
    #[lemma(rounds(Append))]
    pub fn was_outvoted(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            new[i].commit <= new[j].log.len()
                || 2 * old.count(|q| Self::last_term(old, q) > Self::last_term(new, j)) > old.n()
        })
    }
    /// A leader commits its whole log, once a majority has it and is still in its term.
    #[lemma(rounds(Acknowledge))]
    pub fn commits_with_majority(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let last = Self::last_term(old, i);
            let copies = old.count(|q| old[q].term == last && Self::last_term(old, q) == last);
            new[i].commit == old[i].commit
                || (new[i].commit == old[i].log.len() && 2 * copies > old.n())
        })
    }
}
