//! MongoDB's pull-based replication with handlers: secondaries fetch from any member that is ahead. Indices count from 1.
//! Expected: holds.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Event {
    /// The election timer of a secondary or a candidate.
    Timeout,
    /// A member announces its last entry and its commit point.
    Heartbeat,
    /// The journal is flushed to disk.
    Flush,
    /// A client calls the primary, with write concern "majority".
    Write,
}

#[derive(Data, Copy)]
pub enum Role {
    Secondary,
    Candidate,
    Primary,
}

/// Identifies an entry. Optimes are ordered by term, then by index.
#[derive(Data, Copy)]
pub struct OpTime {
    pub term: u64,
    pub index: usize,
}

#[derive(Data)]
pub enum Rpc {
    AskVote { term: u64, last: OpTime },
    Vote { term: u64 },
    Heartbeat { term: u64, last: OpTime, commit: OpTime },
    /// Asks the sync source for the entries that follow `after`.
    Fetch { after: OpTime },
    Batch { term: u64, after: OpTime, entries: Vec<u64>, commit: usize },
    /// The sync source lacks the requested entry. Its log determines the common point of a rollback.
    Diverged { term: u64, log: Vec<u64> },
    /// The progress of `member`, forwarded along the chain of sync sources.
    Position { term: u64, member: Pid, position: OpTime },
}

#[derive(State)]
#[requests(Event)]
pub struct Member {
    pub term: u64,
    pub vote: Option<Pid>,
    pub votes: Set<Pid>,
    pub role: Role,
    /// The term of each entry.
    pub log: Vec<u64>,
    /// The number of entries that survive a restart.
    pub durable: usize,
    /// The number of entries that a read with read concern "majority" returns.
    pub commit: usize,
    pub source: Option<Pid>,
    /// On the primary: the highest position that each other member has reported.
    pub positions: Map<Pid, OpTime>,
    /// The writes whose clients wait for an answer.
    pub waiting: Set<OpTime>,
    pub outbox: Map<Pid, Vec<Rpc>>,
    /// The writes whose clients were told that they succeeded.
    #[ghost]
    pub acknowledged: Set<OpTime>,
    #[restarts]
    pub restarts: usize,
}

type Ctx = Context<(), Event>;

impl Member {
    fn tell(&mut self, to: Pid, rpc: Rpc) {
        let mut queue = self.outbox.get(&to).cloned().unwrap_or_default();
        queue.push(rpc);
        self.outbox.insert(to, queue);
    }

    fn tell_others(&mut self, rpc: Rpc, ctx: &Ctx) {
        for &q in ctx.processes().iter() {
            if q != ctx.id() {
                self.tell(q, rpc.clone());
            }
        }
    }

    fn tell_source(&mut self, rpc: Rpc) {
        if let Some(source) = self.source {
            self.tell(source, rpc);
        }
    }

    fn optime(&self, index: usize) -> OpTime {
        OpTime { term: self.log[index - 1], index }
    }

    fn last(&self) -> OpTime {
        self.optime(self.log.len())
    }

    fn has_entry(&self, entry: OpTime) -> bool {
        entry.index <= self.log.len() && self.log[entry.index - 1] == entry.term
    }

    fn step_down(&mut self) {
        self.role = Role::Secondary;
        self.votes = Set::new();
        self.positions = Map::new();
        self.waiting = Set::new();
    }

    fn observe_term(&mut self, term: u64) {
        if term > self.term {
            self.term = term;
            self.vote = None;
            self.step_down();
        }
    }

    fn count_vote(&mut self, voter: Pid, ctx: &Ctx) {
        self.votes.insert(voter);
        if 2 * self.votes.len() > ctx.n() {
            self.role = Role::Primary;
            self.votes = Set::new();
            // A new primary writes a no-op entry.
            self.log.push(self.term);
        }
    }

    fn report(&mut self, ctx: &Ctx) {
        let position = self.optime(self.durable);
        self.tell_source(Rpc::Position { term: self.term, member: ctx.id(), position });
    }

    fn roll_back(&mut self, remote: &Vec<u64>) {
        let mut common = 1;
        for index in 2..=self.log.len().min(remote.len()) {
            if self.log[index - 1] != remote[index - 1] {
                break;
            }
            common = index;
        }
        self.log.truncate(common);
        self.durable = self.durable.min(common);
        self.commit = self.commit.min(common);
    }

    fn handle(&mut self, from: Pid, rpc: &Rpc, ctx: &Ctx) {
        match rpc.clone() {
            Rpc::AskVote { term, last } => {
                self.observe_term(term);
                if term == self.term && self.vote.is_none() && last >= self.last() {
                    self.vote = Some(from);
                    self.tell(from, Rpc::Vote { term });
                }
            }
            Rpc::Vote { term } => {
                if self.role == Role::Candidate && term == self.term {
                    self.count_vote(from, ctx);
                }
            }
            Rpc::Heartbeat { term, last, commit } => {
                self.observe_term(term);
                if self.role == Role::Primary {
                    return;
                }
                if commit.term == self.last().term {
                    self.commit = self.commit.max(commit.index.min(self.log.len()));
                }
                // Any member that is ahead can be the sync source, even one in an earlier term.
                if last > self.last() {
                    self.step_down();
                    self.source = Some(from);
                    self.tell(from, Rpc::Fetch { after: self.last() });
                }
            }
            Rpc::Fetch { after } => {
                if self.has_entry(after) {
                    let entries = self.log[after.index..].to_vec();
                    self.tell(from, Rpc::Batch { term: self.term, after, entries, commit: self.commit });
                } else {
                    self.tell(from, Rpc::Diverged { term: self.term, log: self.log.clone() });
                }
            }
            Rpc::Batch { term, after, entries, commit } => {
                self.observe_term(term);
                if self.source == Some(from) && after == self.last() {
                    self.log.extend(entries);
                    self.commit = self.commit.max(commit);
                    self.report(ctx);
                }
            }
            Rpc::Diverged { term, log } => {
                self.observe_term(term);
                if self.source == Some(from) && log[log.len() - 1] > self.last().term {
                    self.roll_back(&log);
                    self.tell(from, Rpc::Fetch { after: self.last() });
                }
            }
            Rpc::Position { term, member, position } => {
                self.observe_term(term);
                if member == ctx.id() {
                    return;
                }
                if self.role != Role::Primary {
                    self.tell_source(Rpc::Position { term: self.term, member, position });
                } else if term == self.term && !self.positions.get(&member).is_some_and(|&known| known >= position) {
                    self.positions.insert(member, position);
                }
            }
        }
    }

    fn advance_commit(&mut self, ctx: &Ctx) {
        for index in self.commit + 1..=self.log.len() {
            let entry = self.optime(index);
            let own_copy = if self.durable >= index { 1 } else { 0 };
            let copies = own_copy + self.positions.iter().filter(|(_, known)| **known >= entry).count();
            if 2 * copies > ctx.n() && entry.term == self.term {
                self.commit = index;
            }
        }
    }

    fn answer_clients(&mut self) {
        let commit_point = self.optime(self.commit);
        for &write in self.waiting.clone().iter() {
            if write <= commit_point {
                self.waiting.remove(&write);
                self.acknowledged.insert(write);
            }
        }
    }
}

#[process]
impl Process for Member {
    type Input = ();
    type Rounds = (Step,);
    const LATE_MESSAGES: bool = true;

    fn init(_: (), _: &Ctx) -> Self {
        Self {
            term: 0,
            vote: None,
            votes: Set::new(),
            role: Role::Secondary,
            log: vec![0],
            durable: 1,
            commit: 1,
            source: None,
            positions: Map::new(),
            waiting: Set::new(),
            outbox: Map::new(),
            acknowledged: Set::new(),
            restarts: 0,
        }
    }

    /// The term, the vote and the flushed entries survive.
    fn restart(p: &mut Self, _: &Ctx) {
        p.step_down();
        p.log.truncate(p.durable);
        p.commit = 1;
        p.source = None;
        p.waiting = Set::new();
        p.outbox = Map::new();
    }
}

pub struct Step;

#[round]
impl Round<Member> for Step {
    type Message = Vec<Rpc>;
    fn send(p: &Member, ctx: &Ctx) -> Outbox<Vec<Rpc>> {
        each(&ctx.processes(), |to| p.outbox.get(&to).cloned())
    }
    fn update(p: &mut Member, mailbox: &Mailbox<Vec<Rpc>>, ctx: &Ctx) {
        p.outbox = Map::new();
        for (from, rpcs) in mailbox.iter() {
            for rpc in rpcs {
                p.handle(from, rpc, ctx);
            }
        }
        match ctx.request().copied() {
            Some(Event::Timeout) if p.role != Role::Primary => {
                p.observe_term(p.term + 1);
                p.role = Role::Candidate;
                p.vote = Some(ctx.id());
                p.source = None;
                p.tell_others(Rpc::AskVote { term: p.term, last: p.last() }, ctx);
                p.count_vote(ctx.id(), ctx);
            }
            Some(Event::Heartbeat) => {
                p.tell_others(Rpc::Heartbeat { term: p.term, last: p.last(), commit: p.optime(p.commit) }, ctx);
            }
            Some(Event::Flush) => {
                p.durable = p.log.len();
                p.report(ctx);
            }
            Some(Event::Write) if p.role == Role::Primary => {
                p.log.push(p.term);
                let write = p.last();
                p.waiting.insert(write);
            }
            _ => {}
        }
        if p.role == Role::Primary {
            p.advance_commit(ctx);
        }
        p.answer_clients();
    }
}

#[spec]
impl Member {
    #[restart_limit]
    pub fn few_restarts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].restarts <= 1)
    }
    /// The primary that accepted an acknowledged write has it, and so does every later primary.
    #[property]
    pub fn acknowledged_writes_survive(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].role != Role::Primary
                || s[i].acknowledged.iter().all(|&write| s[j].term < write.term || s[j].has_entry(write))
        })
    }
    /// Of two reads with read concern "majority", one returns a prefix of the other.
    #[property]
    pub fn majority_reads_agree(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let common = s[i].commit.min(s[j].commit);
            s[i].log[..common] == s[j].log[..common]
        })
    }
    #[sometimes]
    pub fn acknowledges_a_write(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].acknowledged.is_empty())
    }
}
