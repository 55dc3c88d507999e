//! Multi-Paxos with handlers: a leader runs phase 1 once for all slots, then phase 2 for each.
//! Expected: violated. A promise is not on disk, so a restart keeps only accepted ballots.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Event {
    /// The election timer of a follower or a candidate.
    Timeout,
    /// The leader retransmits its proposals and commits.
    Heartbeat,
    /// A client calls the leader.
    Command(bool),
}

#[derive(Data, Copy, Default)]
pub enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Data, Copy)]
pub enum Entry {
    /// Fills a slot for which no promise reported an entry.
    Noop,
    Command(bool),
}

#[derive(Data, Copy)]
pub struct Vote {
    pub ballot: usize,
    pub entry: Entry,
}

#[derive(Data)]
pub enum Rpc {
    Prepare { ballot: usize },
    Promise { ballot: usize, accepted: Map<usize, Vote> },
    Accept { ballot: usize, slot: usize, entry: Entry },
    Accepted { ballot: usize, slot: usize },
    Commit { ballot: usize, slot: usize },
}

/// `promised`, `accepted` and `chosen` are on disk.
#[derive(State, Default)]
#[requests(Event)]
pub struct Server {
    /// The highest ballot seen. For a candidate or a leader, this is its own ballot.
    pub promised: usize,
    pub accepted: Map<usize, Vote>,
    pub chosen: Map<usize, Entry>,
    pub role: Role,
    pub promisers: Set<Pid>,
    /// For each slot, the vote with the highest ballot among the promises.
    pub reported: Map<usize, Vote>,
    pub proposals: Vec<Entry>,
    pub acks: Set<(usize, Pid)>,
    pub outbox: Map<Pid, Vec<Rpc>>,
    #[restarts]
    pub restarts: usize,
}

type Ctx = Context<(), Event>;

impl Server {
    fn tell(&mut self, to: Pid, rpc: Rpc) {
        let mut queue = self.outbox.get(&to).cloned().unwrap_or_default();
        queue.push(rpc);
        self.outbox.insert(to, queue);
    }

    fn tell_others(&mut self, rpc: Rpc, ctx: &Ctx) {
        for &q in ctx.processes().iter().filter(|q| **q != ctx.id()) {
            self.tell(q, rpc.clone());
        }
    }

    fn follow(&mut self, ballot: usize) {
        self.promised = ballot;
        self.role = Role::Follower;
        self.promisers = Set::new();
        self.reported = Map::new();
        self.proposals = vec![];
        self.acks = Set::new();
    }

    fn accept(&mut self, ballot: usize, slot: usize, entry: Entry) {
        self.accepted.insert(slot, Vote { ballot, entry });
    }

    fn learn(&mut self, slot: usize, entry: Entry) {
        if !self.chosen.contains_key(&slot) {
            self.chosen.insert(slot, entry);
        }
    }

    fn has_quorum(&self, slot: usize, ctx: &Ctx) -> bool {
        2 * self.acks.iter().filter(|ack| ack.0 == slot).count() > ctx.n()
    }

    fn count_ack(&mut self, from: Pid, slot: usize, ctx: &Ctx) {
        if slot < self.proposals.len() && !self.has_quorum(slot, ctx) {
            self.acks.insert((slot, from));
            if self.has_quorum(slot, ctx) {
                self.learn(slot, self.proposals[slot]);
                self.tell_others(Rpc::Commit { ballot: self.promised, slot }, ctx);
            }
        }
    }

    fn propose(&mut self, entry: Entry, ctx: &Ctx) {
        let slot = self.proposals.len();
        self.proposals.push(entry);
        self.accept(self.promised, slot, entry);
        self.tell_others(Rpc::Accept { ballot: self.promised, slot, entry }, ctx);
        self.count_ack(ctx.id(), slot, ctx);
    }

    fn count_promise(&mut self, from: Pid, accepted: Map<usize, Vote>, ctx: &Ctx) {
        self.promisers.insert(from);
        for (&slot, &vote) in accepted.iter() {
            if self.reported.get(&slot).is_none_or(|known| known.ballot < vote.ballot) {
                self.reported.insert(slot, vote);
            }
        }
        if 2 * self.promisers.len() > ctx.n() {
            self.role = Role::Leader;
            let slots = self.reported.iter().map(|(slot, _)| *slot + 1).max().unwrap_or(0);
            for slot in 0..slots {
                let entry = self.reported.get(&slot).map_or(Entry::Noop, |vote| vote.entry);
                self.propose(entry, ctx);
            }
        }
    }

    fn retransmit(&mut self, ctx: &Ctx) {
        let ballot = self.promised;
        for slot in 0..self.proposals.len() {
            self.tell_others(Rpc::Accept { ballot, slot, entry: self.proposals[slot] }, ctx);
            if self.has_quorum(slot, ctx) {
                self.tell_others(Rpc::Commit { ballot, slot }, ctx);
            }
        }
    }

    fn handle(&mut self, from: Pid, rpc: &Rpc, ctx: &Ctx) {
        match rpc.clone() {
            Rpc::Prepare { ballot } => {
                if ballot > self.promised {
                    self.follow(ballot);
                    self.tell(from, Rpc::Promise { ballot, accepted: self.accepted.clone() });
                }
            }
            Rpc::Promise { ballot, accepted } => {
                if self.role == Role::Candidate && ballot == self.promised {
                    self.count_promise(from, accepted, ctx);
                }
            }
            Rpc::Accept { ballot, slot, entry } => {
                if ballot >= self.promised {
                    self.follow(ballot);
                    self.accept(ballot, slot, entry);
                    self.tell(from, Rpc::Accepted { ballot, slot });
                }
            }
            Rpc::Accepted { ballot, slot } => {
                if self.role == Role::Leader && ballot == self.promised {
                    self.count_ack(from, slot, ctx);
                }
            }
            Rpc::Commit { ballot, slot } => {
                if let Some(vote) = self.accepted.get(&slot).copied()
                    && vote.ballot >= ballot
                {
                    self.learn(slot, vote.entry);
                }
            }
        }
    }
}

#[process]
impl Process for Server {
    type Input = ();
    type Rounds = (Step,);
    const LATE_MESSAGES: bool = true;

    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }

    fn restart(p: &mut Self, _: &Ctx) {
        p.follow(p.accepted.iter().map(|(_, vote)| vote.ballot).max().unwrap_or(0));
        p.outbox = Map::new();
    }
}

pub struct Step;

#[round]
impl Round<Server> for Step {
    type Message = Vec<Rpc>;
    fn send(p: &Server, ctx: &Ctx) -> Outbox<Vec<Rpc>> {
        each(&ctx.processes(), |to| p.outbox.get(&to).cloned())
    }
    fn update(p: &mut Server, mailbox: &Mailbox<Vec<Rpc>>, ctx: &Ctx) {
        p.outbox = Map::new();
        for (from, rpcs) in mailbox.iter() {
            for rpc in rpcs {
                p.handle(from, rpc, ctx);
            }
        }
        let is_leader = p.role == Role::Leader;
        match ctx.request().copied() {
            Some(Event::Timeout) if !is_leader => {
                // Process i owns the ballots that are congruent to i modulo n.
                let ballot = (p.promised / ctx.n() + 1) * ctx.n() + ctx.id().index();
                p.follow(ballot);
                p.role = Role::Candidate;
                p.tell_others(Rpc::Prepare { ballot }, ctx);
                p.count_promise(ctx.id(), p.accepted.clone(), ctx);
            }
            Some(Event::Heartbeat) if is_leader => p.retransmit(ctx),
            Some(Event::Command(command)) if is_leader => p.propose(Entry::Command(command), ctx),
            _ => {}
        }
    }
}

#[spec]
impl Server {
    #[restart_limit]
    pub fn few_restarts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].restarts <= 1)
    }
    #[property]
    pub fn chosen_entries_agree(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].chosen.iter().all(|(slot, a)| s[j].chosen.get(slot).is_none_or(|b| a == b))
        })
    }
    #[sometimes]
    pub fn chooses(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].chosen.is_empty())
    }
}
