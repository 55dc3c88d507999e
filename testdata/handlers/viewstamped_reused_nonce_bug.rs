//! Viewstamped Replication with handlers: view changes, state transfer and recovery.
//! Expected: violated. The nonce is not on disk, so a recovery accepts old responses.
use heardof::prelude::*;
use std::collections::BTreeMap;

#[derive(Data, Copy)]
pub enum Event {
    Timeout,
    Heartbeat,
    Command(bool),
}

#[derive(Data, Copy, Default)]
pub enum Status {
    #[default]
    Normal,
    ViewChange,
    Recovering,
}

#[derive(Data)]
pub struct Snapshot {
    pub last_normal: usize,
    pub log: Vec<bool>,
    pub commit: usize,
}

#[derive(Data)]
pub enum Rpc {
    // A `Prepare` without a command is the `Commit` message of the paper.
    Prepare { view: usize, prev: usize, command: Option<bool>, commit: usize },
    PrepareOk { view: usize, op: usize },
    GetState { view: usize },
    StartViewChange { view: usize },
    DoViewChange { view: usize, state: Snapshot },
    StartView { view: usize, state: Snapshot },
    Recovery { nonce: u64 },
    RecoveryResponse { nonce: u64, state: Snapshot },
}

/// Only `view` and `nonce` are on disk.
#[derive(State, Default)]
#[requests(Event)]
pub struct Replica {
    pub view: usize,
    pub nonce: u64,
    pub status: Status,
    pub last_normal: usize,
    pub log: Vec<bool>,
    pub commit: usize,
    pub acked: Map<Pid, usize>,
    pub voters: Set<Pid>,
    /// The states received in the current view change or recovery.
    pub reports: Map<Pid, Snapshot>,
    pub outbox: BTreeMap<Pid, Vec<Rpc>>,
    #[restarts]
    pub restarts: usize,
}

type Ctx = Context<(), Event>;

fn primary(view: usize, ctx: &Ctx) -> Pid {
    Pid::new(view % ctx.n())
}

impl Replica {
    fn tell(&mut self, to: Pid, rpc: Rpc) {
        self.outbox.entry(to).or_default().push(rpc);
    }

    fn tell_others(&mut self, rpc: Rpc, ctx: &Ctx) {
        for &q in ctx.processes().iter().filter(|q| **q != ctx.id()) {
            self.tell(q, rpc.clone());
        }
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot { last_normal: self.last_normal, log: self.log.clone(), commit: self.commit }
    }

    fn enter(&mut self, view: usize, status: Status) {
        self.view = view;
        self.status = status;
        self.acked = Map::new();
        self.voters = Set::new();
        self.reports = Map::new();
    }

    fn install(&mut self, view: usize, state: Snapshot) {
        self.enter(view, Status::Normal);
        self.last_normal = view;
        self.commit = self.commit.max(state.commit).min(state.log.len());
        self.log = state.log;
    }

    fn count_voter(&mut self, view: usize, voter: Pid, ctx: &Ctx) {
        if view > self.view {
            self.enter(view, Status::ViewChange);
            self.tell_others(Rpc::StartViewChange { view }, ctx);
        }
        if view == self.view && self.status == Status::ViewChange {
            let had_quorum = 2 * self.voters.len() > ctx.n();
            self.voters = self.voters.union(&Set::from([ctx.id(), voter]));
            if !had_quorum && 2 * self.voters.len() > ctx.n() {
                match primary(view, ctx) {
                    q if q == ctx.id() => self.count_report(q, self.snapshot(), ctx),
                    q => self.tell(q, Rpc::DoViewChange { view, state: self.snapshot() }),
                }
            }
        }
    }

    fn count_report(&mut self, from: Pid, state: Snapshot, ctx: &Ctx) {
        self.reports.insert(from, state);
        let states = self.reports.iter().map(|(_, state)| state.clone());
        let best = states.max_by_key(|state| (state.last_normal, state.log.len(), state.commit));
        if let Some(best) = best.filter(|_| 2 * self.reports.len() > ctx.n()) {
            self.install(self.view, best);
            self.tell_others(Rpc::StartView { view: self.view, state: self.snapshot() }, ctx);
        }
    }

    fn handle(&mut self, from: Pid, rpc: &Rpc, ctx: &Ctx) {
        let is_normal = self.status == Status::Normal;
        let is_recovering = self.status == Status::Recovering;
        match rpc.clone() {
            Rpc::RecoveryResponse { nonce, state } if is_recovering && nonce == self.nonce => {
                self.reports.insert(from, state);
                let view = self.reports.iter().fold(self.view, |v, (_, r)| v.max(r.last_normal));
                if let Some(state) = self.reports.get(&primary(view, ctx)).cloned()
                    && state.last_normal == view
                    && 2 * self.reports.len() > ctx.n()
                {
                    self.install(view, state);
                }
            }
            _ if is_recovering => {}
            Rpc::Prepare { view, prev, command, commit } if view >= self.view => {
                if view > self.view || !is_normal || prev > self.log.len() {
                    self.tell(from, Rpc::GetState { view });
                    return;
                }
                self.log.extend(command.filter(|_| prev == self.log.len()));
                self.commit = self.commit.max(commit).min(self.log.len());
                self.tell(from, Rpc::PrepareOk { view, op: self.log.len() });
            }
            Rpc::PrepareOk { view, op } if is_normal && view == self.view => {
                self.acked.insert(from, op.max(self.acked.get(&from).copied().unwrap_or(0)));
            }
            Rpc::GetState { view } if is_normal && view == self.view => {
                self.tell(from, Rpc::StartView { view, state: self.snapshot() });
            }
            Rpc::StartViewChange { view } => self.count_voter(view, from, ctx),
            Rpc::DoViewChange { view, state } => {
                self.count_voter(view, from, ctx);
                if view == self.view && self.status == Status::ViewChange {
                    self.count_report(from, state, ctx);
                }
            }
            Rpc::StartView { view, state } if view >= self.view => {
                if view > self.view || !is_normal || state.log.len() > self.log.len() {
                    self.install(view, state);
                }
                self.tell(from, Rpc::PrepareOk { view, op: self.log.len() });
            }
            Rpc::Recovery { nonce } if is_normal => {
                self.tell(from, Rpc::RecoveryResponse { nonce, state: self.snapshot() });
            }
            _ => {}
        }
    }
}

#[process]
impl Process for Replica {
    type Input = ();
    type Rounds = (Step,);
    const LATE_MESSAGES: bool = true;

    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }

    fn restart(p: &mut Self, ctx: &Ctx) {
        *p = Self { view: p.view, nonce: 1, ..Self::default() };
        p.status = Status::Recovering;
        p.tell_others(Rpc::Recovery { nonce: p.nonce }, ctx);
    }
}

pub struct Step;

#[round]
impl Round<Replica> for Step {
    type Message = Vec<Rpc>;
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<Vec<Rpc>> {
        each(&ctx.processes(), |to| p.outbox.get(&to).cloned())
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<Vec<Rpc>>, ctx: &Ctx) {
        p.outbox.clear();
        for (from, rpcs) in mailbox.iter() {
            for rpc in rpcs {
                p.handle(from, rpc, ctx);
            }
        }
        let event = ctx.request().copied();
        if p.status == Status::Normal && primary(p.view, ctx) == ctx.id() {
            for op in p.commit + 1..=p.log.len() {
                if 2 * (1 + p.acked.iter().filter(|(_, acked)| **acked >= op).count()) > ctx.n() {
                    p.commit = op;
                }
            }
            let command = match event {
                Some(Event::Command(command)) => Some(command),
                Some(Event::Heartbeat) => None,
                _ => return,
            };
            let prev = p.log.len();
            p.tell_others(Rpc::Prepare { view: p.view, prev, command, commit: p.commit }, ctx);
            p.log.extend(command);
        } else if event == Some(Event::Timeout) && p.status == Status::Recovering {
            p.tell_others(Rpc::Recovery { nonce: p.nonce }, ctx);
        } else if event == Some(Event::Timeout) {
            p.count_voter(p.view + 1, ctx.id(), ctx);
        }
    }
}

#[spec]
impl Replica {
    #[restart_limit]
    pub fn few_restarts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].restarts <= 2)
    }
    #[property]
    pub fn committed_commands_agree(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let common = s[i].commit.min(s[j].commit);
            s[i].log[..common] == s[j].log[..common]
        })
    }
    #[sometimes]
    pub fn commits(s: &System<Self>) -> bool {
        s.exists(|i| s[i].commit > 0)
    }
}
