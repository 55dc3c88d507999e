//! Lamport's mutual exclusion over reliable FIFO channels, after `lamport_mutex` of tlaplus/Examples.
//! Expected: holds.
use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Data, Copy)]
pub enum Msg {
    Request(u64),
    Ack,
    Release,
}

#[derive(State, Default)]
pub struct Node {
    pub clock: u64,
    pub requests: BTreeMap<Pid, u64>,
    pub acks: BTreeSet<Pid>,
    pub critical: bool,
    pub outbox: BTreeMap<Pid, Msg>,
    /// The channels to this process. No round loses a message, and the receiver delays it here.
    pub inbox: BTreeMap<Pid, Vec<Msg>>,
}

impl Node {
    fn tell_others(&mut self, msg: Msg, ctx: &Context) {
        self.outbox =
            ctx.processes().into_iter().filter(|&q| q != ctx.id()).map(|q| (q, msg)).collect();
    }
    fn act(&mut self, ctx: &Context) {
        let me = ctx.id();
        match self.requests.get(&me) {
            None => {
                self.requests.insert(me, self.clock);
                self.acks = BTreeSet::from([me]);
                self.tell_others(Msg::Request(self.clock), ctx);
            }
            Some(_) if self.critical => {
                self.critical = false;
                self.requests.remove(&me);
                self.acks.clear();
                self.tell_others(Msg::Release, ctx);
            }
            Some(&mine) => {
                self.critical = self.acks.len() == ctx.n()
                    && self.requests.iter().all(|(&q, &t)| (mine, me) <= (t, q));
            }
        }
    }
    fn receive(&mut self, from: Pid) {
        let Some(channel) = self.inbox.get_mut(&from) else { return };
        match if channel.is_empty() { None } else { Some(channel.remove(0)) } {
            Some(Msg::Request(time)) => {
                self.requests.insert(from, time);
                self.clock = self.clock.max(time) + 1;
                self.outbox.insert(from, Msg::Ack);
            }
            Some(Msg::Ack) => {
                self.acks.insert(from);
            }
            Some(Msg::Release) => {
                self.requests.remove(&from);
            }
            None => {}
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Step;
#[round]
impl Round<Node> for Step {
    type Message = Msg;
    fn send(p: &Node, ctx: &Context) -> Outbox<Msg> {
        each(&ctx.processes(), |q| p.outbox.get(&q).copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Msg>, ctx: &Context) {
        p.outbox.clear();
        for (from, &msg) in mailbox.iter() {
            p.inbox.entry(from).or_default().push(msg);
        }
        if ctx.coin() {
            match ctx.choose_from(&ctx.processes()) {
                Some(q) if q != ctx.id() => p.receive(q),
                _ => p.act(ctx),
            }
        }
    }
}

#[spec]
impl Node {
    #[safety]
    pub fn reliable(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[property]
    pub fn exclusive(s: &System<Self>) -> bool {
        s.count(|i| s[i].critical) <= 1
    }
}
