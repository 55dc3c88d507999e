//! Lamport's mutual exclusion over reliable FIFO channels, after `lamport_mutex` of tlaplus/Examples.
//! Expected: proved.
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

    fn own(s: &System<Self>, p: Pid) -> Option<u64> {
        s[p].requests.get(&p).copied()
    }
    /// `q` has stored the current request of `p`.
    fn has_seen(s: &System<Self>, q: Pid, p: Pid) -> bool {
        Self::own(s, p).is_some_and(|t| s[q].requests.get(&p) == Some(&t) && t < s[q].clock)
    }
    /// What holds while a message from `p` to `q` is under way.
    fn fits(s: &System<Self>, p: Pid, q: Pid, msg: Msg) -> bool {
        match msg {
            Msg::Request(t) => {
                Self::own(s, p) == Some(t)
                    && !s[p].acks.contains(&q)
                    && implies(s[q].acks.contains(&p), Self::own(s, q) < Some(t))
            }
            Msg::Ack => Self::has_seen(s, p, q) && !s[q].acks.contains(&p),
            Msg::Release => !s[p].acks.contains(&q),
        }
    }
    /// Two messages to `q` can be in one channel, in this order.
    fn may_precede(s: &System<Self>, q: Pid, first: Msg, second: Msg) -> bool {
        match (first, second) {
            (Msg::Request(_), _) => second == Msg::Ack,
            (Msg::Ack, Msg::Request(t)) => Self::own(s, q) < Some(t),
            (Msg::Ack, Msg::Ack) => false,
            _ => true,
        }
    }
    fn has_ack(s: &System<Self>, p: Pid, q: Pid) -> bool {
        s[p].outbox.get(&q) == Some(&Msg::Ack)
            || s[q].inbox.get(&p).is_some_and(|c| c.iter().any(|&m| m == Msg::Ack))
    }
    #[invariant]
    pub fn messages_fit(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| {
            implies(
                p != q,
                s[p].outbox.get(&q).is_none_or(|&m| Self::fits(s, p, q, m))
                    && s[q].inbox.get(&p).is_none_or(|c| c.iter().all(|&m| Self::fits(s, p, q, m))),
            )
        })
    }
    #[invariant]
    pub fn channels_are_ordered(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| {
            implies(
                p != q,
                s[q].inbox.get(&p).is_none_or(|c| {
                    (0..c.len()).all(|k| {
                        (0..k).all(|l| Self::may_precede(s, q, c[l], c[k]))
                            && s[p].outbox.get(&q).is_none_or(|&m| Self::may_precede(s, q, c[k], m))
                    })
                }),
            )
        })
    }
    #[invariant]
    pub fn ack_comes_last(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| {
            implies(
                p != q && Self::has_ack(s, q, p),
                s[p].outbox.get(&q).is_none_or(|&m| m == Msg::Ack)
                    && s[q].inbox.get(&p).is_none_or(|c| c.iter().all(|&m| m == Msg::Ack)),
            )
        })
    }
    #[invariant]
    pub fn acked_is_seen(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| implies(p != q && s[p].acks.contains(&q), Self::has_seen(s, q, p)))
    }
    #[invariant]
    pub fn critical_is_first(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| {
            implies(
                s[p].critical,
                s[p].acks.contains(&q)
                    && Self::own(s, p).is_some_and(|mine| {
                        s[p].requests.get(&q).is_none_or(|&t| (mine, p) <= (t, q))
                    }),
            )
        })
    }
}
