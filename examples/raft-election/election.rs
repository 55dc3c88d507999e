//! Raft's leader election as the `raft` crate has it with its default settings: no pre-vote, and no
//! check of the quorum. Unlike in the paper, a stale request gets no answer, a follower that knows
//! its leader grants no new vote, and a candidate that cannot win any more steps down.
//!
//! Entries are not replicated: logs differ from the start, and a new leader appends one entry.

use heardof::prelude::*;

/// The terms of the entries with which a server starts.
#[derive(Data, Copy)]
pub enum Log {
    Empty,
    One,
    OneOne,
    Two,
    OneTwo,
}

#[derive(Data, Copy)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Data, Copy)]
pub enum Role {
    Follower,
    Candidate,
    Leader,
}

#[derive(Data, Copy)]
pub enum Body {
    RequestVote { last_term: u64, last_index: u64 },
    Vote { granted: bool },
    Heartbeat,
    HeartbeatResponse,
}

#[derive(Data, Copy)]
pub struct Rpc {
    pub term: u64,
    pub body: Body,
}

#[derive(State)]
#[requests(Timer)]
pub struct Election {
    pub term: u64,
    pub vote: Option<Pid>,
    pub last_term: u64,
    pub last_index: u64,
    pub role: Role,
    pub leader: Option<Pid>,
    /// The first answer of each server to this candidacy.
    pub granted: Set<Pid>,
    pub rejected: Set<Pid>,
    /// The messages of the next round.
    pub outbox: Map<Pid, Rpc>,
    #[restarts]
    pub restarts: usize,
}

#[pure]
impl Election {
    fn enter(&mut self, role: Role, leader: Option<Pid>) {
        self.role = role;
        self.leader = leader;
        self.granted = Set::new();
        self.rejected = Set::new();
    }

    fn tell(&mut self, to: Pid, body: Body) {
        self.outbox.insert(to, Rpc { term: self.term, body });
    }

    fn tell_others(&mut self, body: Body, ctx: &Context<(), Timer>) {
        for &to in ctx.processes().iter() {
            if to != ctx.id() {
                self.tell(to, body);
            }
        }
    }

    fn poll(&mut self, from: Pid, granted: bool, ctx: &Context<(), Timer>) {
        if !self.granted.contains(&from) && !self.rejected.contains(&from) {
            if granted {
                self.granted.insert(from);
            } else {
                self.rejected.insert(from);
            }
        }

        if 2 * self.granted.len() > ctx.n() {
            self.enter(Role::Leader, Some(ctx.id()));
            self.last_term = self.term;
            self.last_index += 1;
        } else if 2 * self.rejected.len() >= ctx.n() {
            self.enter(Role::Follower, None);
        }
    }

    /// Whether a log that ends so is at least as up to date as the own one.
    fn is_up_to_date(&self, last_term: u64, last_index: u64) -> bool {
        if last_index >= self.last_index {
            last_term >= self.last_term
        } else {
            last_term > self.last_term
        }
    }

    /// Handles a message of the current term.
    fn handle(&mut self, from: Pid, body: Body, ctx: &Context<(), Timer>) {
        match body {
            Body::RequestVote { last_term, last_index } => {
                let is_free = self.vote.is_none() && self.leader.is_none();
                if (is_free || self.vote == Some(from)) && self.is_up_to_date(last_term, last_index)
                {
                    self.vote = Some(from);
                    self.tell(from, Body::Vote { granted: true });
                } else {
                    self.tell(from, Body::Vote { granted: false });
                }
            }
            Body::Vote { granted } => {
                if self.role == Role::Candidate {
                    self.poll(from, granted, ctx);
                }
            }
            Body::Heartbeat => {
                self.enter(Role::Follower, Some(from));
                self.tell(from, Body::HeartbeatResponse);
            }
            Body::HeartbeatResponse => {}
        }
    }

    fn receive(&mut self, mailbox: &Mailbox<Rpc>, ctx: &Context<(), Timer>) {
        self.outbox = Map::new();
        for (from, rpc) in mailbox.iter() {
            if rpc.term > self.term {
                self.term = rpc.term;
                self.vote = None;
                self.enter(Role::Follower, None);
            }
            if rpc.term == self.term {
                self.handle(from, rpc.body, ctx);
            }
        }
    }
}

#[process]
impl Process for Election {
    type Input = Log;
    type Rounds = (Tick, Ask, Answer);
    const LATE_MESSAGES: bool = true;

    fn init(log: Log, _: &Context<(), Timer>) -> Self {
        let (last_term, last_index) = match log {
            Log::Empty => (0, 0),
            Log::One => (1, 1),
            Log::OneOne => (1, 2),
            Log::Two => (2, 1),
            Log::OneTwo => (2, 2),
        };
        Self {
            term: last_term,
            vote: None,
            last_term,
            last_index,
            role: Role::Follower,
            leader: None,
            granted: Set::new(),
            rejected: Set::new(),
            outbox: Map::new(),
            restarts: 0,
        }
    }

    /// The term, the vote and the log are durable.
    fn restart(p: &mut Self, _: &Context<(), Timer>) {
        p.enter(Role::Follower, None);
        p.outbox = Map::new();
    }
}

/// Timers fire.
pub struct Tick;
/// Servers handle requests, in the order of their senders.
pub struct Ask;
/// Servers handle responses.
pub struct Answer;

#[round]
impl Round<Election> for Tick {
    type Message = ();
    fn send(_: &Election, _: &Context<(), Timer>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Election, _: &Mailbox<()>, ctx: &Context<(), Timer>) {
        match ctx.request() {
            Some(Timer::Election) if p.role != Role::Leader => {
                p.term += 1;
                p.vote = Some(ctx.id());
                p.enter(Role::Candidate, None);
                let body = Body::RequestVote { last_term: p.last_term, last_index: p.last_index };
                p.tell_others(body, ctx);
                p.poll(ctx.id(), true, ctx);
            }
            Some(Timer::Heartbeat) if p.role == Role::Leader => p.tell_others(Body::Heartbeat, ctx),
            _ => {}
        }
    }
}

#[round]
impl Round<Election> for Ask {
    type Message = Rpc;
    fn send(p: &Election, ctx: &Context<(), Timer>) -> Outbox<Rpc> {
        each(&ctx.processes(), |to| p.outbox.get(&to).copied())
    }
    fn update(p: &mut Election, mailbox: &Mailbox<Rpc>, ctx: &Context<(), Timer>) {
        p.receive(mailbox, ctx);
    }
}

#[round]
impl Round<Election> for Answer {
    type Message = Rpc;
    fn send(p: &Election, ctx: &Context<(), Timer>) -> Outbox<Rpc> {
        each(&ctx.processes(), |to| p.outbox.get(&to).copied())
    }
    fn update(p: &mut Election, mailbox: &Mailbox<Rpc>, ctx: &Context<(), Timer>) {
        p.receive(mailbox, ctx);
    }
}

#[spec]
impl Election {
    /// With restarts in every round, few runs would elect a leader.
    #[restart_limit]
    pub fn two_restarts(s: &System<Self>) -> bool {
        s.count(|i| s[i].restarts > 0) <= 2 && s.forall(|i| s[i].restarts <= 1)
    }

    /// Servers in the same term know of the same leader, if of any.
    #[property]
    pub fn one_leader_per_term(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let both_know = s[i].leader.is_some() && s[j].leader.is_some();
            implies(both_know && s[i].term == s[j].term, s[i].leader == s[j].leader)
        })
    }
}
