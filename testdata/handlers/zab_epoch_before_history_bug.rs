//! Zab, the atomic broadcast of ZooKeeper, with handlers and a log that is synced one round late.
//! Expected: violated. The current epoch reaches the disk before the adopted history.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Event {
    Timeout,
    /// A leader retransmits what its followers have not acknowledged.
    Heartbeat,
    Write(bool),
}

#[derive(Data, Copy, Default)]
pub enum Status {
    #[default]
    Following,
    Discovering,
    Leading,
}

/// A transaction. Its zxid consists of the epoch and the position in the log.
#[derive(Data, Copy)]
pub struct Txn {
    pub epoch: u64,
    pub value: bool,
}

#[derive(Data)]
pub enum Packet {
    NewEpoch { epoch: u64 },
    AckEpoch { epoch: u64, current: u64, history: Vec<Txn> },
    NewLeader { epoch: u64, history: Vec<Txn> },
    Propose { epoch: u64, index: usize, txn: Txn },
    Ack { epoch: u64, len: usize },
    Commit { epoch: u64, len: usize },
}

#[derive(State, Default)]
#[requests(Event)]
pub struct Server {
    /// The highest epoch that this server has promised.
    pub accepted: u64,
    /// The epoch of the last leader whose history this server has adopted.
    pub current: u64,
    pub log: Vec<Txn>,
    /// The length of the prefix of the log that is on disk.
    pub synced: usize,
    pub delivered: Vec<Txn>,
    pub status: Status,
    pub leader: Option<Pid>,
    pub promises: Set<Pid>,
    /// The rank and the content of the most recent history among the promises.
    pub best: ((u64, usize), Vec<Txn>),
    /// Leader: the acknowledged log length of each synchronized server.
    pub acked: Map<Pid, usize>,
    pub outbox: Map<Pid, Vec<Packet>>,
}

type Ctx = Context<(), Event>;

impl Server {
    fn tell(&mut self, to: Pid, packet: Packet) {
        self.outbox.entry(to).or_default().push(packet);
    }

    fn tell_others(&mut self, packet: Packet, ctx: &Ctx) {
        for &q in ctx.processes().iter() {
            if q != ctx.id() {
                self.tell(q, packet.clone());
            }
        }
    }

    fn follow(&mut self, epoch: u64) {
        self.accepted = epoch;
        self.status = Status::Following;
        self.leader = None;
        self.promises = Set::new();
        self.best = ((0, 0), vec![]);
        self.acked = Map::new();
    }

    fn deliver(&mut self, len: usize) {
        for index in self.delivered.len()..len.min(self.log.len()) {
            self.delivered.push(self.log[index]);
        }
    }

    fn count_promise(&mut self, from: Pid, current: u64, history: Vec<Txn>, ctx: &Ctx) {
        let rank = (current, history.len());
        if rank > self.best.0 {
            self.best = (rank, history);
        }
        self.promises.insert(from);
        if 2 * self.promises.len() > ctx.n() {
            let (epoch, history) = (self.accepted, self.best.1.clone());
            self.follow(epoch);
            self.status = Status::Leading;
            self.current = epoch;
            self.log = history.clone();
            self.synced = history.len();
            self.acked.insert(ctx.id(), self.synced);
            self.tell_others(Packet::NewLeader { epoch, history }, ctx);
        }
    }

    fn handle(&mut self, from: Pid, packet: &Packet, ctx: &Ctx) {
        match packet.clone() {
            Packet::NewEpoch { epoch } if epoch > self.accepted => {
                self.follow(epoch);
                let history = self.log.clone();
                self.tell(from, Packet::AckEpoch { epoch, current: self.current, history });
            }
            Packet::AckEpoch { epoch, current, history } => {
                if self.status == Status::Discovering && epoch == self.accepted {
                    self.count_promise(from, current, history, ctx);
                }
            }
            Packet::NewLeader { epoch, history } if epoch >= self.accepted => {
                self.follow(epoch);
                self.leader = Some(from);
                if epoch > self.current {
                    self.current = epoch;
                    self.log = history;
                    self.synced = self.synced.min(self.log.len());
                }
                self.tell(from, Packet::Ack { epoch, len: self.synced });
            }
            Packet::Propose { epoch, index, txn } => {
                if epoch == self.accepted && epoch == self.current {
                    self.leader = Some(from);
                    if index == self.log.len() {
                        self.log.push(txn);
                    } else {
                        self.tell(from, Packet::Ack { epoch, len: self.synced });
                    }
                }
            }
            Packet::Ack { epoch, len } => {
                if self.status == Status::Leading && epoch == self.current {
                    let known = self.acked.get(&from).copied().unwrap_or(0);
                    self.acked.insert(from, known.max(len));
                }
            }
            Packet::Commit { epoch, len } if epoch == self.current => self.deliver(len),
            _ => {}
        }
    }

    fn lead(&mut self, event: Option<Event>, ctx: &Ctx) {
        let epoch = self.current;
        let mut committed = 0;
        for len in 1..=self.log.len() {
            if 2 * self.acked.iter().filter(|(_, known)| **known >= len).count() > ctx.n() {
                committed = len;
            }
        }
        if committed > self.delivered.len() || event == Some(Event::Heartbeat) {
            self.deliver(committed);
            self.tell_others(Packet::Commit { epoch, len: committed }, ctx);
        }
        match event {
            // The broadcast phase begins when a quorum has adopted the leader's history.
            Some(Event::Write(value)) if 2 * self.acked.len() > ctx.n() => {
                let (index, txn) = (self.log.len(), Txn { epoch, value });
                self.log.push(txn);
                self.synced = self.log.len();
                self.acked.insert(ctx.id(), self.synced);
                self.tell_others(Packet::Propose { epoch, index, txn }, ctx);
            }
            Some(Event::Heartbeat) => {
                for &q in ctx.processes().iter() {
                    let acked = self.acked.get(&q).copied();
                    if acked.is_none() {
                        self.tell(q, Packet::NewLeader { epoch, history: self.log.clone() });
                    } else if let Some(index) = acked.filter(|&len| len < self.log.len()) {
                        self.tell(q, Packet::Propose { epoch, index, txn: self.log[index] });
                    }
                }
            }
            _ => {}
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
        p.follow(p.accepted);
        p.log.truncate(p.synced);
        p.outbox = Map::new();
    }
}

pub struct Step;

#[round]
impl Round<Server> for Step {
    type Message = Vec<Packet>;
    fn send(p: &Server, ctx: &Ctx) -> Outbox<Vec<Packet>> {
        each(&ctx.processes(), |to| p.outbox.get(&to).cloned())
    }
    fn update(p: &mut Server, mailbox: &Mailbox<Vec<Packet>>, ctx: &Ctx) {
        p.outbox = Map::new();
        // The disk completes the appends of the previous round.
        if let Some(leader) = p.leader.filter(|_| p.synced < p.log.len()) {
            p.tell(leader, Packet::Ack { epoch: p.current, len: p.log.len() });
        }
        p.synced = p.log.len();
        for (from, packets) in mailbox.iter() {
            for packet in packets {
                p.handle(from, packet, ctx);
            }
        }
        let event = ctx.request().copied();
        if p.status == Status::Leading {
            p.lead(event, ctx);
        } else if event == Some(Event::Timeout) {
            p.follow(p.accepted + 1);
            p.status = Status::Discovering;
            p.tell_others(Packet::NewEpoch { epoch: p.accepted }, ctx);
            p.count_promise(ctx.id(), p.current, p.log.clone(), ctx);
        }
    }
}

#[spec]
impl Server {
    #[property]
    pub fn total_order(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let common = s[i].delivered.len().min(s[j].delivered.len());
            s[i].delivered[..common] == s[j].delivered[..common]
        })
    }
    #[sometimes]
    pub fn delivers(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].delivered.is_empty())
    }
}
