//! Chain replication of an append-only list, with handlers. A master reconfigures the chain by epochs.
//! Expected: violated. The master accepts a `CaughtUp` of an earlier epoch.
//!
//! The master may suspect a live server, and there are no leases. So every call, also a read, enters at
//! the head and passes the whole chain in one epoch before the tail answers it.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Master,
    Server,
    Client,
}

#[derive(Data, Copy)]
pub enum Event {
    /// The retransmission timer of any process.
    Timeout,
    /// The master suspects a member, rightly or not, and removes it.
    Suspect,
    /// The master adds a spare server after the tail.
    Join,
    /// A client starts a write, and abandons its pending call.
    Write,
    /// A client starts a read, and abandons its pending call.
    Read,
}

/// A client's call. A write appends its own call to the list.
#[derive(Data, Copy)]
pub struct Call {
    pub client: Pid,
    pub number: u64,
    pub is_write: bool,
}

#[derive(Data, Copy)]
pub struct Member {
    pub id: Pid,
    /// The epoch in which the server last joined.
    pub since: u64,
}

#[derive(Data)]
pub struct Config {
    pub epoch: u64,
    /// The members, from head to tail.
    pub chain: Vec<Member>,
}

#[derive(Data)]
pub enum Rpc {
    Configure { config: Config },
    Request { call: Call },
    /// The sender's log from index `start` to its end, and the call that the tail has to answer.
    Forward { epoch: u64, start: usize, entries: Vec<Call>, call: Option<Call> },
    /// The successor has found a gap, and has only `len` entries.
    Missing { epoch: u64, len: usize },
    /// The tail has received the whole log of its predecessor.
    CaughtUp { epoch: u64 },
    Written { call: Call },
    Value { call: Call, list: Vec<Call> },
}

#[derive(State)]
#[parameters(Roles<Role>)]
#[requests(Event)]
pub struct Node {
    /// Master and server: the latest known configuration.
    pub config: Config,
    /// Master: the new tail, until it has caught up.
    pub joining: Option<Pid>,
    /// Server: the writes, in order.
    pub log: Vec<Call>,
    /// Server: the number of entries sent to the successor. It is volatile.
    pub sent: usize,
    /// Client: the number of calls so far.
    pub calls: u64,
    pub pending: Option<Call>,
    /// Client: its acknowledged writes.
    #[ghost]
    pub written: Set<Call>,
    /// Client: its writes that were acknowledged before its last read.
    #[ghost]
    pub written_before_read: Set<Call>,
    #[ghost]
    pub last_read: Vec<Call>,
    #[ghost]
    pub previous_read: Vec<Call>,
    pub outbox: Map<Pid, Vec<Rpc>>,
    #[restarts]
    pub restarts: usize,
}

type Ctx = Context<Roles<Role>, Event>;

fn is_prefix(short: &Vec<Call>, long: &Vec<Call>) -> bool {
    short.len() <= long.len() && short[..] == long[..short.len()]
}

impl Node {
    fn tell(&mut self, to: Pid, rpc: Rpc) {
        let mut queue = self.outbox.get(&to).cloned().unwrap_or_default();
        queue.push(rpc);
        self.outbox.insert(to, queue);
    }

    fn position(&self, id: Pid) -> Option<usize> {
        self.config.chain.iter().position(|member| member.id == id)
    }

    /// Sends the unsent entries and the call to the successor. The tail answers the call instead.
    fn propagate(&mut self, call: Option<Call>, ctx: &Ctx) {
        let Some(position) = self.position(ctx.id()) else {
            return;
        };
        let epoch = self.config.epoch;
        if position + 1 < self.config.chain.len() {
            let successor = self.config.chain[position + 1].id;
            let start = self.sent.min(self.log.len());
            let entries = self.log[start..].to_vec();
            self.tell(successor, Rpc::Forward { epoch, start, entries, call });
            self.sent = self.log.len();
        } else if let Some(call) = call {
            if call.is_write {
                self.tell(call.client, Rpc::Written { call });
            } else {
                self.tell(call.client, Rpc::Value { call, list: self.log.clone() });
            }
        }
    }

    fn handle(&mut self, from: Pid, rpc: &Rpc, ctx: &Ctx) {
        match rpc.clone() {
            Rpc::Configure { config } => {
                if config.epoch <= self.config.epoch {
                    return;
                }
                // The log of an earlier membership may contain writes that the chain has dropped.
                let has_joined = config.chain.iter().any(|member| member.id == ctx.id() && member.since > self.config.epoch);
                if has_joined {
                    self.log = vec![];
                }
                self.config = config;
                self.sent = 0;
                self.propagate(None, ctx);
            }
            Rpc::Request { call } => {
                if self.position(ctx.id()) != Some(0) {
                    return;
                }
                if call.is_write && !self.log.contains(&call) {
                    self.log.push(call);
                }
                self.propagate(Some(call), ctx);
            }
            Rpc::Forward { epoch, start, entries, call } => {
                if epoch != self.config.epoch {
                    return;
                }
                if start > self.log.len() {
                    self.tell(from, Rpc::Missing { epoch, len: self.log.len() });
                    return;
                }
                let known = self.log.len().saturating_sub(start).min(entries.len());
                self.log.extend(entries[known..].to_vec());
                self.propagate(call, ctx);
                let is_tail = self.position(ctx.id()) == Some(self.config.chain.len() - 1);
                if is_tail && call.is_none() {
                    self.tell(ctx.parameters().only(Role::Master), Rpc::CaughtUp { epoch });
                }
            }
            Rpc::Missing { epoch, len } => {
                if epoch == self.config.epoch {
                    self.sent = len;
                    self.propagate(None, ctx);
                }
            }
            Rpc::CaughtUp { .. } => {
                if self.joining == Some(from) {
                    self.joining = None;
                }
            }
            Rpc::Written { call } => {
                if self.pending == Some(call) {
                    self.pending = None;
                    self.written.insert(call);
                }
            }
            Rpc::Value { call, list } => {
                if self.pending == Some(call) {
                    self.pending = None;
                    self.written_before_read = self.written.clone();
                    self.previous_read = self.last_read.clone();
                    self.last_read = list;
                }
            }
        }
    }

    fn announce(&mut self, ctx: &Ctx) {
        for &server in ctx.parameters().members(Role::Server).iter() {
            self.tell(server, Rpc::Configure { config: self.config.clone() });
        }
    }

    fn remove_member(&mut self, ctx: &Ctx) {
        let members: Set<Pid> = self.config.chain.iter().map(|member| member.id).collect();
        let Some(suspect) = ctx.choose_from(&members) else {
            return;
        };
        // A member with all acknowledged writes has to remain.
        if !members.iter().any(|&id| id != suspect && self.joining != Some(id)) {
            return;
        }
        if self.joining == Some(suspect) {
            self.joining = None;
        }
        self.config.epoch += 1;
        self.config.chain.retain(|member| member.id != suspect);
        self.announce(ctx);
    }

    fn add_member(&mut self, ctx: &Ctx) {
        if self.joining.is_some() {
            return;
        }
        let servers = ctx.parameters().members(Role::Server);
        let spares: Set<Pid> = servers.iter().copied().filter(|&id| self.position(id).is_none()).collect();
        let Some(id) = ctx.choose_from(&spares) else {
            return;
        };
        self.joining = Some(id);
        self.config.epoch += 1;
        self.config.chain.push(Member { id, since: self.config.epoch });
        self.announce(ctx);
    }

    /// Sends the pending call to any server, because a client's view of the chain may be out of date.
    fn submit(&mut self, ctx: &Ctx) {
        let Some(call) = self.pending else {
            return;
        };
        if let Some(server) = ctx.choose_from(&ctx.parameters().members(Role::Server)) {
            self.tell(server, Rpc::Request { call });
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    const LATE_MESSAGES: bool = true;

    fn init(_: (), ctx: &Ctx) -> Self {
        let chain = ctx.parameters().members(Role::Server).iter().map(|&id| Member { id, since: 0 }).collect();
        Self {
            config: Config { epoch: 0, chain },
            joining: None,
            log: vec![],
            sent: 0,
            calls: 0,
            pending: None,
            written: Set::new(),
            written_before_read: Set::new(),
            last_read: vec![],
            previous_read: vec![],
            outbox: Map::new(),
            restarts: 0,
        }
    }

    fn restart(p: &mut Self, _: &Ctx) {
        p.sent = 0;
        p.outbox = Map::new();
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = Vec<Rpc>;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Vec<Rpc>> {
        each(&ctx.processes(), |to| p.outbox.get(&to).cloned())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Vec<Rpc>>, ctx: &Ctx) {
        p.outbox = Map::new();
        for (from, rpcs) in mailbox.iter() {
            for rpc in rpcs {
                p.handle(from, rpc, ctx);
            }
        }
        let Some(event) = ctx.request().copied() else {
            return;
        };
        match (ctx.parameters().of(ctx.id()), event) {
            (Role::Master, Event::Timeout) => p.announce(ctx),
            (Role::Master, Event::Suspect) => p.remove_member(ctx),
            (Role::Master, Event::Join) => p.add_member(ctx),
            (Role::Server, Event::Timeout) => p.propagate(None, ctx),
            (Role::Client, Event::Timeout) => p.submit(ctx),
            (Role::Client, Event::Write | Event::Read) => {
                p.calls += 1;
                p.pending = Some(Call { client: ctx.id(), number: p.calls, is_write: event == Event::Write });
                p.submit(ctx);
            }
            _ => {}
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_master(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Master) == 1 && roles.count(Role::Server) >= 2 && roles.count(Role::Client) >= 1
    }
    #[restart_limit]
    pub fn few_restarts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].restarts <= 1)
    }
    /// A read contains each write that was acknowledged to this client before, exactly once.
    #[property]
    pub fn acknowledged_writes_are_read_once(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].written_before_read.iter().all(|write| s[i].last_read.iter().filter(|entry| **entry == *write).count() == 1)
        })
    }
    /// A client's read extends its previous read, and all clients read prefixes of one list.
    #[property]
    pub fn reads_show_one_history(s: &System<Self>) -> bool {
        s.forall(|i| is_prefix(&s[i].previous_read, &s[i].last_read))
            && s.forall_pairs(|i, j| is_prefix(&s[i].last_read, &s[j].last_read) || is_prefix(&s[j].last_read, &s[i].last_read))
    }
    #[sometimes]
    pub fn reads_an_acknowledged_write(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].written_before_read.is_empty())
    }
}
