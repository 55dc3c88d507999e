//! A replicated log with a stable leader, which commits a batch of requests in one round trip.
//! - As in Viewstamped Replication and Zab, and unlike in Raft, entries have no terms. A log is a
//!   copy of the whole log of some leader, and has that leader's term.
//! - A process has one open request, which bounds the uncommitted entries. A lagging follower
//!   first learns the committed entries, a window at a time, and then copies the log.
//! - Equal requests that wait at the same time may be committed only once.

use heardof::prelude::*;

/// A follower gives up its leader, and a leader its role, after this many phases without contact.
#[pure]
pub const ELECTION_TIMEOUT_PHASES: usize = 3;
/// A lagging follower gets at most this many committed entries in a phase. With three uncommitted
/// ones, they fit into a message of the runtime whatever their size.
#[pure]
pub const WINDOW_ENTRIES: usize = 12;

/// The phase in which a leader was elected; `None` before the first election.
pub type Term = Option<Phase>;
/// The term and the length of a log. The larger, the more up to date.
pub type Rank = (Term, usize);

/// What a follower gets of the leader's log: the committed entries `window`, from index `start` on,
/// and all uncommitted entries, `batch`, from index `commit` on.
#[derive(Data)]
pub struct Suffix<C> {
    term: Term,
    start: usize,
    window: Vec<C>,
    commit: usize,
    batch: Vec<C>,
}

/// A follower's answer. It has the leader's entries below `next`, and `request` is not among them.
#[derive(Data)]
pub struct Reply<C> {
    promised: Term,
    rank: Rank,
    next: usize,
    request: Option<C>,
}

/// A replicated log of commands `C` with a stable leader, and fewer than n/2 benign faults.
#[derive(State)]
#[requests(C)]
pub struct StableLog<C> {
    /// The log of the leader of `term`, as it was at some time.
    pub log: Vec<C>,
    /// The term of `log`.
    pub term: Term,
    /// How many entries of `log` that leader knew to be committed.
    pub commit: usize,
    /// The committed entries. They run ahead of `log` while the process catches up.
    #[output]
    pub applied: Vec<C>,
    /// The process accepts no log of an earlier term.
    pub promised: Term,
    /// Its leader, which may be the process itself. A deposed leader may not know its successor.
    pub leader: Option<Pid>,
    /// The phases since it heard its leader or, as the leader, a majority.
    pub silence: usize,
    /// During an election, the best candidate that it knows.
    pub vote: Option<Pid>,
    /// Its own request, until that is applied.
    pub pending: Option<C>,
    /// At the leader: the requests that it appends next.
    pub queue: Vec<C>,
    /// At the leader: where the next window of each lagging follower starts.
    pub next: Map<Pid, usize>,
    /// The requests that it has read.
    #[ghost]
    pub requested: Vec<C>,
}

#[pure]
impl<C: Value> StableLog<C> {
    fn rank(&self) -> Rank {
        (self.term, self.log.len())
    }
    /// The request, unless the log has it at index `start` or later.
    fn unlogged(&self, request: &Option<C>, start: usize) -> Option<C> {
        request.clone().filter(|request| !self.log[start.min(self.log.len())..].contains(request))
    }
    /// Applies the new ones of these committed entries, unless that would leave a gap.
    fn apply(&mut self, start: usize, entries: &[C]) {
        if start <= self.applied.len() && self.applied.len() < start + entries.len() {
            let new = &entries[self.applied.len() - start..];
            self.pending = self.pending.take().filter(|request| !new.contains(request));
            self.applied.extend_from_slice(new);
        }
    }
    /// Commits and applies the whole log.
    fn commit_batch(&mut self) {
        let batch = self.log[self.commit..].to_vec();
        self.apply(self.commit, &batch);
        self.commit = self.log.len();
    }
}

#[process]
impl<C: Value> Process for StableLog<C> {
    type Input = ();
    type Rounds = (PreVote, RequestVote, Vote, Append, Acknowledge);
    const TRANSFERABLE: bool = false; // `applied` keeps growing.
    fn init(_input: (), _ctx: &Context<(), C>) -> Self {
        Self {
            log: Vec::new(),
            term: None,
            commit: 0,
            applied: Vec::new(),
            promised: None,
            leader: None,
            silence: 0,
            vote: None,
            pending: None,
            queue: Vec::new(),
            next: Map::new(),
            requested: Vec::new(),
        }
    }
}

/// Each process takes a request. It becomes a candidate only if a majority has no leader, so one
/// that was cut off disturbs no other. With a leader, this round and the next two are silent.
pub struct PreVote;
/// The candidates choose the most up-to-date one, and among those one that has a request.
pub struct RequestVote;
/// A majority of votes elects a leader. A leader appends the requests that it knows.
pub struct Vote;
/// Followers learn what is committed, and copy the leader's log.
pub struct Append;
/// The leader commits a log that a majority has copied, and collects the followers' requests.
pub struct Acknowledge;

#[round]
impl<C: Value> Round<StableLog<C>> for PreVote {
    type Message = ();
    fn send(p: &StableLog<C>, _ctx: &Context<(), C>) -> Outbox<()> {
        if p.leader.is_none() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut StableLog<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) {
        p.vote = (p.leader.is_none() && ctx.is_quorum(mailbox.len())).then_some(ctx.id());
        if p.pending.is_none() {
            p.pending = ctx.request().cloned();
            p.requested.extend(p.pending.clone());
        }
    }
    fn ready(p: &StableLog<C>, mailbox: &Mailbox<()>, ctx: &Context<(), C>) -> Progress {
        let is_done = p.leader.is_some() || mailbox.len() == ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl<C: Value> Round<StableLog<C>> for RequestVote {
    type Message = (Rank, bool, Pid);
    fn send(p: &StableLog<C>, ctx: &Context<(), C>) -> Outbox<Self::Message> {
        broadcast_some(&p.vote.map(|_| (p.rank(), p.pending.is_some(), ctx.id())))
    }
    fn update(p: &mut StableLog<C>, mailbox: &Mailbox<Self::Message>, _ctx: &Context<(), C>) {
        // A new cluster waits for its first request, so that the leader is where the client is.
        let is_in_use = mailbox.any(|((term, _), has_request, _)| term.is_some() || *has_request);
        p.vote = mailbox.max().filter(|_| p.vote.is_some() && is_in_use).map(|(_, _, best)| *best);
    }
    fn ready(p: &StableLog<C>, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), C>) -> Progress {
        let is_done = p.vote.is_none() || mailbox.len() == ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl<C: Value> Round<StableLog<C>> for Vote {
    type Message = Rank;
    fn send(p: &StableLog<C>, _ctx: &Context<(), C>) -> Outbox<Rank> {
        if let Some(candidate) = p.vote { to(candidate, p.rank()) } else { silent() }
    }
    fn update(p: &mut StableLog<C>, mailbox: &Mailbox<Rank>, ctx: &Context<(), C>) {
        if p.vote.take().is_some() {
            (p.promised, p.leader) = (Some(ctx.phase()), None);
            if ctx.is_quorum(mailbox.count(|rank| *rank <= p.rank())) {
                (p.leader, p.term, p.silence) = (Some(ctx.id()), p.promised, 0);
            }
        }
        if p.leader == Some(ctx.id()) {
            p.queue.extend(p.unlogged(&p.pending, p.applied.len()));
            p.log.extend_from_slice(&p.queue);
        }
    }
    fn ready(p: &StableLog<C>, mailbox: &Mailbox<Rank>, ctx: &Context<(), C>) -> Progress {
        let is_done = p.vote != Some(ctx.id()) || ctx.is_quorum(mailbox.len());
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl<C: Value> Round<StableLog<C>> for Append {
    type Message = Suffix<C>;
    fn send(p: &StableLog<C>, ctx: &Context<(), C>) -> Outbox<Suffix<C>> {
        let followers = if p.leader == Some(ctx.id()) { ctx.processes() } else { Set::new() };
        each(&followers, |q| {
            let start = p.next.get(&q).map_or(p.commit, |next| p.commit.min(*next));
            let window = p.log[start..p.commit.min(start + WINDOW_ENTRIES)].to_vec();
            let batch = p.log[p.commit..].to_vec();
            Some(Suffix { term: p.term, start, window, commit: p.commit, batch })
        })
    }
    fn update(p: &mut StableLog<C>, mailbox: &Mailbox<Suffix<C>>, ctx: &Context<(), C>) {
        let Some((leader, suffix)) = mailbox.iter().max_by_key(|(_, m)| m.term) else { return };
        if p.leader == Some(ctx.id()) && suffix.term <= p.term {
            return;
        }
        // A deposed leader gets a reply too, from which it learns of the later term.
        (p.leader, p.silence) = (Some(leader), 0);
        if suffix.term < p.promised {
            return;
        }

        p.promised = suffix.term;
        if suffix.term == p.term && suffix.commit >= p.log.len() {
            p.commit_batch();
        }
        p.apply(suffix.start, &suffix.window);
        if suffix.commit <= p.applied.len() {
            p.log.truncate(p.commit.min(suffix.commit));
            p.log.extend_from_slice(&p.applied[p.log.len()..suffix.commit]);
            p.log.extend_from_slice(&suffix.batch);
            (p.term, p.commit) = (suffix.term, suffix.commit);
            // Of three processes, this one and the leader are a majority.
            if ctx.is_quorum(2) {
                p.commit_batch();
            }
        }
    }
    fn ready(_p: &StableLog<C>, mailbox: &Mailbox<Suffix<C>>, _ctx: &Context<(), C>) -> Progress {
        if mailbox.is_empty() { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[round]
impl<C: Value> Round<StableLog<C>> for Acknowledge {
    type Message = Reply<C>;
    fn send(p: &StableLog<C>, _ctx: &Context<(), C>) -> Outbox<Reply<C>> {
        let Some(leader) = p.leader else { return silent() };
        let has_copy = p.term == p.promised;
        let next = if has_copy { p.log.len().max(p.applied.len()) } else { p.applied.len() };
        let request = p.unlogged(&p.pending, if has_copy { p.applied.len() } else { p.log.len() });
        to(leader, Reply { promised: p.promised, rank: p.rank(), next, request })
    }
    fn update(p: &mut StableLog<C>, mailbox: &Mailbox<Reply<C>>, ctx: &Context<(), C>) {
        p.queue = mailbox.values().filter_map(|m| p.unlogged(&m.request, m.next)).collect();
        if p.leader == Some(ctx.id()) {
            // The replies of a slow follower are late, so its window advances without them.
            p.next = Map::on(&p.next.keys(), |q| p.next[q] + WINDOW_ENTRIES);
            p.next.retain(|_, next| *next < p.commit);
            p.next.extend(mailbox.iter().map(|(q, reply)| (q, reply.next)));

            if mailbox.any(|reply| reply.promised > p.term) {
                p.leader = None;
            } else if ctx.is_quorum(mailbox.count(|reply| reply.promised == p.term)) {
                p.silence = 0;
                if ctx.is_quorum(mailbox.count(|reply| reply.rank == p.rank())) {
                    p.commit_batch();
                }
            }
        }
        if p.silence < ELECTION_TIMEOUT_PHASES { p.silence += 1 } else { p.leader = None }
    }
    /// The leader waits for all, or the last follower would starve. The node ends the round at a
    /// majority when that wait would delay requests.
    fn ready(p: &StableLog<C>, mailbox: &Mailbox<Reply<C>>, ctx: &Context<(), C>) -> Progress {
        let is_done = p.leader != Some(ctx.id()) || mailbox.len() == ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[pure]
impl<C: Value> ReplicatedLog for StableLog<C> {
    type Entry = C;
    fn committed(&self) -> &[C] {
        &self.applied
    }
    fn has_requested(&self, entry: &C) -> bool {
        self.requested.contains(entry)
    }
}

#[spec(ReplicatedLog)]
impl<C: Value> StableLog<C> {
    /// Indices and terms are in order.
    #[invariant(always)]
    pub fn well_formed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].commit <= s[i].log.len())
            && s.forall(|i| s[i].term <= s[i].promised && s[i].promised <= Some(s.phase()))
            && s.forall(|i| implies(s[i].leader == Some(i), s[i].term == s[i].promised))
    }
    /// An election begins a new term.
    #[invariant(before(PreVote, RequestVote, Vote))]
    pub fn term_is_new(s: &System<Self>) -> bool {
        s.forall(|i| s[i].promised < Some(s.phase()))
    }
    /// A term has one leader, whose log extends all logs of that term.
    #[invariant(always)]
    pub fn one_leader(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let follows = s[j].leader != Some(j) && s[i].log.starts_with(&s[j].log);
            implies(s[i].leader == Some(i) && s[i].term == s[j].term && i != j, follows)
        })
    }
    /// A majority has promised each term, so no earlier leader can commit.
    #[invariant(always)]
    pub fn terms_were_promised(s: &System<Self>) -> bool {
        s.forall(|i| 2 * s.count(|q| s[q].promised >= s[i].term) > s.n())
    }
    /// The committed part of a log was applied.
    #[invariant(always)]
    pub fn committed_is_applied(s: &System<Self>) -> bool {
        s.forall(|i| s[i].applied.starts_with(&s[i].log[..s[i].commit]))
    }
    /// No two processes have applied different entries at one index.
    #[invariant(always)]
    pub fn state_machine_safety(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].applied.len() > s[j].applied.len() || s[j].applied.starts_with(&s[i].applied)
        })
    }
    /// A process that lacks an applied entry cannot be elected: a majority outranks it.
    #[invariant(always)]
    pub fn outvoted(s: &System<Self>) -> bool {
        s.forall(|i| Self::is_final(s, &s[i].applied))
    }
    /// Every command in a state was requested.
    #[invariant(always)]
    pub fn only_requests(s: &System<Self>) -> bool {
        let is_valid = |list: &[C]| list.iter().all(|c| s.exists(|j| s[j].requested.contains(c)));
        s.forall(|i| is_valid(&s[i].log) && is_valid(&s[i].applied) && is_valid(&s[i].queue))
            && s.forall(|i| s[i].pending.as_ref().is_none_or(|c| s[i].requested.last() == Some(c)))
    }
    /// Ranks and promises only grow.
    #[lemma(rounds(Vote, Append))]
    pub fn ranks_grow(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].rank() >= old[i].rank() && new[i].promised >= old[i].promised)
    }
    /// `Append` creates no log: it copies them.
    #[lemma(rounds(Append))]
    pub fn only_copies(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old.exists(|j| new[i].term == old[j].term && new[i].log == old[j].log))
    }
    /// The entries that were applied before stay in every log that can be elected.
    #[lemma(rounds(Append))]
    pub fn stays_outvoted(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| Self::is_final(new, &old[i].applied))
    }
    /// A leader that forms a majority with one follower has the latest log, and keeps it.
    #[lemma(rounds(Append))]
    pub fn pair_has_latest(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall_pairs(|l, i| {
            let is_latest = old.forall(|j| old[j].rank() <= old[l].rank());
            implies(Self::is_pair(old, l, i), is_latest && new[l].rank() == old[l].rank())
        })
    }
    /// Once that follower has copied the log, a process that lacks it cannot be elected.
    #[lemma(rounds(Append))]
    pub fn pair_outvotes(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall_pairs(|l, i| {
            let has_copied = Self::is_pair(old, l, i) && new[i].rank() == old[l].rank();
            implies(has_copied, Self::is_final(new, &old[l].log))
        })
    }
    /// A process applies only such a log, or what its leader has applied.
    #[lemma(rounds(Append))]
    pub fn applies_committed(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let l = new[i].leader.unwrap_or(i);
            let has_copied = Self::is_pair(old, l, i) && new[i].rank() == old[l].rank();
            let source = if has_copied { &old[l].log } else { &old[l].applied };
            new[i].applied == old[i].applied || source.starts_with(&new[i].applied)
        })
    }
    /// Only open requests are forwarded.
    #[lemma(rounds(Acknowledge))]
    pub fn forwards_requests(old: &System<Self>, new: &System<Self>) -> bool {
        let is_pending = |request: &C| old.exists(|j| old[j].pending.as_ref() == Some(request));
        new.forall(|i| new[i].queue.iter().all(is_pending))
    }
    /// The latest term has a leader that most follow. Or a majority has timed out and is connected,
    /// and the cluster is in use.
    #[liveness(eventually_always, rounds(PreVote))]
    pub fn settled(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let free = s.set(|i| s[i].leader.is_none());
        Self::can_proceed(s, &free.filter(|i| 2 * ho.of(*i).intersection(&free).len() > s.n()))
    }
    /// Candidates and leaders are heard.
    #[liveness(eventually_always, rounds(RequestVote, Vote, Append))]
    pub fn calls_arrive(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        s.set(|i| s[i].vote.is_some() || s[i].leader == Some(i)).is_subset(&ho.kernel())
    }
    /// The leader hears a majority that has caught up with its committed entries.
    #[liveness(eventually_always, rounds(Acknowledge))]
    pub fn replies_arrive(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let replies = |l: Pid| ho.of(l).count(|i| s[*i].applied.len() >= s[l].commit);
        s.forall(|l| implies(s[l].leader == Some(l), 2 * replies(l) > s.n()))
    }
    /// A majority votes, or nobody has to.
    #[progress(stage = 1, before(RequestVote, Vote))]
    pub fn electorate(s: &System<Self>) -> bool {
        Self::can_proceed(s, &s.set(|i| s[i].vote.is_some()))
    }
    /// All voters have chosen the same, most up-to-date one.
    #[progress(stage = 1, before(Vote))]
    pub fn chosen(s: &System<Self>) -> bool {
        let prefers = |i: Pid, l: Pid| s[i].vote == Some(l) && s[i].rank() <= s[l].rank();
        s.exists(|l| s.forall(|i| s[i].vote.is_none() || (prefers(i, l) && s[l].vote.is_some())))
    }
    /// A leader has appended its own request, and those that the last phase has forwarded.
    #[progress(stage = 1, before(Append, Acknowledge))]
    pub fn appended(s: &System<Self>) -> bool {
        let has_all = |p: &Self| p.unlogged(&p.pending, 0).is_none() && p.log.ends_with(&p.queue);
        Self::is_led(s) && s.forall(|l| implies(s[l].leader == Some(l), has_all(&s[l])))
    }
    /// All follow it, and those that have caught up have its log.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn copied(s: &System<Self>) -> bool {
        s.forall_pairs(|l, i| {
            let has_log = s[i].applied.len() < s[l].commit || s[i].rank() == s[l].rank();
            let follows = s[i].leader == Some(l) && s[i].promised == s[l].term;
            implies(s[l].leader == Some(l), follows && has_log)
        })
    }
    /// The leader has applied these requests, and stays the leader.
    #[progress(stage = 1)]
    pub fn commits(s: &System<Self>) -> bool {
        let is_done = |p: &Self| p.commit == p.log.len() && p.unlogged(&p.pending, 0).is_none();
        Self::is_led(s) && s.forall(|l| implies(s[l].leader == Some(l), is_done(&s[l])))
    }
    /// If a follower has acknowledged and has a new request, the next good phase commits a request.
    #[progress(stage = 1)]
    pub fn collects(s: &System<Self>) -> bool {
        s.forall_pairs(|l, i| {
            let was_heard = s[l].leader == Some(l) && s[l].next.get(&i) == Some(&s[l].log.len());
            let request = s[i].unlogged(&s[i].pending, s[i].applied.len());
            implies(was_heard && i != l && request.is_some(), !s[l].queue.is_empty())
        })
    }
    fn is_final(s: &System<Self>, entries: &[C]) -> bool {
        let is_outranked = |j: Pid| 2 * s.count(|q| s[q].rank() > s[j].rank()) > s.n();
        s.forall(|j| s[j].log.starts_with(entries) || is_outranked(j))
    }
    fn is_pair(s: &System<Self>, l: Pid, i: Pid) -> bool {
        s.n() <= 3 && s[l].leader == Some(l) && i != l && s[i].promised <= s[l].term
    }
    fn is_led(s: &System<Self>) -> bool {
        s.exists(|l| s[l].leader == Some(l) && s.forall(|i| s[i].promised <= s[l].term))
    }
    fn can_proceed(s: &System<Self>, voters: &Set<Pid>) -> bool {
        let is_in_use = voters.any(|i| s[*i].term.is_some() || s[*i].pending.is_some());
        if voters.is_empty() { Self::is_led(s) } else { 2 * voters.len() > s.n() && is_in_use }
    }
}
