//! A Kafka partition with handlers: a controller, and brokers with a set of in-sync replicas (ISR).
//! Expected: violated. The high watermark does not wait for a follower that is joining the ISR.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Controller,
    Broker,
}

#[derive(Data, Copy)]
pub enum Event {
    /// A follower asks for the leadership; a leader removes lagging followers from the ISR.
    Timeout,
    /// A follower fetches; a leader and the controller retransmit.
    Tick,
    Produce,
}

/// The metadata of the partition. Each election increases `epoch`, and each change `version`.
#[derive(Data, Default)]
pub struct View {
    pub epoch: u64,
    pub version: u64,
    pub leader: Option<Pid>,
    pub isr: Set<Pid>,
}

#[derive(Data)]
pub enum Rpc {
    Elect,
    AlterIsr { epoch: u64, version: u64, isr: Set<Pid> },
    Metadata { view: View },
    Fetch { epoch: u64, offset: usize, last_epoch: u64 },
    Records { epoch: u64, offset: usize, records: Vec<u64>, watermark: usize },
    Diverged { epoch: u64, position: (usize, u64), common_epoch: u64, end: usize },
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
#[requests(Event)]
pub struct Node {
    pub view: View,
    pub leading: bool,
    /// The leader epoch of each record. Every append is synced.
    pub log: Vec<u64>,
    /// The high watermark: consumers may read the records below it.
    pub watermark: usize,
    /// Leader: the log end offset of each follower, and the ISR proposed to the controller.
    pub ends: Map<Pid, usize>,
    pub pending: Option<Set<Pid>>,
    pub outbox: Map<Pid, Vec<Rpc>>,
    /// The records that consumers could read from this broker.
    #[ghost]
    pub exposed: Vec<u64>,
}

type Ctx = Context<Roles<Role>, Event>;

impl Node {
    fn tell(&mut self, to: Pid, rpc: Rpc) {
        self.outbox.entry(to).or_default().push(rpc);
    }

    fn last_epoch(&self) -> u64 {
        self.log.last().copied().unwrap_or(0)
    }

    /// The offset after the last record of this epoch or an earlier one.
    fn end_of(&self, epoch: u64) -> usize {
        self.log.iter().filter(|record| **record <= epoch).count()
    }

    fn replicated(&self, broker: Pid, ctx: &Ctx) -> usize {
        let end = self.ends.get(&broker).copied().unwrap_or(0);
        if broker == ctx.id() { self.log.len() } else { end }
    }

    fn publish(&mut self, ctx: &Ctx) {
        for &broker in ctx.parameters().members(Role::Broker).iter() {
            self.tell(broker, Rpc::Metadata { view: self.view.clone() });
        }
    }

    fn propose(&mut self, isr: Set<Pid>, ctx: &Ctx) {
        self.pending = Some(isr.clone());
        let rpc = Rpc::AlterIsr { epoch: self.view.epoch, version: self.view.version, isr };
        self.tell(ctx.parameters().only(Role::Controller), rpc);
    }

    fn serve_fetch(&mut self, from: Pid, offset: usize, last_epoch: u64, ctx: &Ctx) {
        let epoch = self.view.epoch;
        let end = self.end_of(last_epoch);
        let common_epoch = if end == 0 { 0 } else { self.log[end - 1] };
        if offset > end || common_epoch != last_epoch {
            let position = (offset, last_epoch);
            self.tell(from, Rpc::Diverged { epoch, position, common_epoch, end });
            return;
        }
        self.ends.insert(from, offset.max(self.replicated(from, ctx)));
        let caught_up = offset >= self.watermark && offset >= self.end_of(epoch - 1);
        if caught_up && self.pending.is_none() && !self.view.isr.contains(&from) {
            let mut isr = self.view.isr.clone();
            isr.insert(from);
            self.propose(isr, ctx);
        }
        self.advance_watermark(ctx);
        let records = self.log[offset..].to_vec();
        self.tell(from, Rpc::Records { epoch, offset, records, watermark: self.watermark });
    }

    fn advance_watermark(&mut self, ctx: &Ctx) {
        let replicas = self.view.isr.clone();
        let lowest = replicas.iter().map(|&q| self.replicated(q, ctx)).min();
        self.watermark = self.watermark.max(lowest.unwrap_or(0));
    }

    fn handle(&mut self, from: Pid, rpc: &Rpc, ctx: &Ctx) {
        match rpc.clone() {
            Rpc::Elect if self.view.isr.contains(&from) => {
                self.view.epoch += 1;
                self.view.version += 1;
                self.view.leader = Some(from);
                self.publish(ctx);
            }
            Rpc::AlterIsr { epoch, version, isr } => {
                if epoch == self.view.epoch && version == self.view.version {
                    self.view.version += 1;
                    self.view.isr = isr;
                }
                self.publish(ctx);
            }
            Rpc::Metadata { view } if view.version > self.view.version => {
                if view.epoch > self.view.epoch {
                    self.leading = view.leader == Some(ctx.id());
                    self.ends = Map::new();
                }
                self.view = view;
                self.pending = None;
            }
            Rpc::Fetch { epoch, offset, last_epoch } => {
                if self.leading && epoch == self.view.epoch {
                    self.serve_fetch(from, offset, last_epoch, ctx);
                }
            }
            Rpc::Records { epoch, offset, records, watermark } => {
                if epoch == self.view.epoch && offset == self.log.len() {
                    self.log.extend(records);
                    self.watermark = self.watermark.max(watermark.min(self.log.len()));
                }
            }
            Rpc::Diverged { epoch, position, common_epoch, end } => {
                if epoch == self.view.epoch && position == (self.log.len(), self.last_epoch()) {
                    let keep = end.min(self.end_of(common_epoch));
                    self.log.truncate(keep);
                    self.watermark = self.watermark.min(keep);
                }
            }
            _ => {}
        }
    }

    fn handle_event(&mut self, event: Event, ctx: &Ctx) {
        let controller = ctx.parameters().only(Role::Controller);
        match event {
            Event::Tick if ctx.id() == controller => self.publish(ctx),
            _ if ctx.id() == controller => {}
            Event::Produce if self.leading => self.log.push(self.view.epoch),
            Event::Timeout if !self.leading => self.tell(controller, Rpc::Elect),
            Event::Timeout if self.pending.is_none() => {
                let isr = self.view.isr.filter(|&q| self.replicated(q, ctx) == self.log.len());
                if isr != self.view.isr {
                    self.propose(isr, ctx);
                }
            }
            Event::Tick => {
                if let Some(isr) = self.pending.clone() {
                    self.propose(isr, ctx);
                } else if let Some(leader) = self.view.leader.filter(|&q| q != ctx.id()) {
                    let (offset, last_epoch) = (self.log.len(), self.last_epoch());
                    self.tell(leader, Rpc::Fetch { epoch: self.view.epoch, offset, last_epoch });
                }
            }
            _ => {}
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let isr = ctx.parameters().members(Role::Broker);
        Self { view: View { isr, ..View::default() }, ..Self::default() }
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.leading = false;
        p.ends = Map::new();
        p.pending = None;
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
        if let Some(&event) = ctx.request() {
            p.handle_event(event, ctx);
        }
        if p.leading {
            p.advance_watermark(ctx);
        }
        if p.watermark > p.exposed.len() {
            p.exposed.extend(p.log[p.exposed.len()..p.watermark].to_vec());
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_controller(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Controller) == 1 && roles.count(Role::Broker) >= 1
    }
    #[property]
    pub fn consumers_agree(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].exposed.iter().zip(s[j].exposed.iter()).all(|(a, b)| a == b))
    }
    #[sometimes]
    pub fn commits(s: &System<Self>) -> bool {
        s.exists(|i| s[i].watermark > 0)
    }
}
