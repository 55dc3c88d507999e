//! Every kind of item that `#[pure]` accepts, with defaults, aliases and imported variants.

use heardof::prelude::*;
#[pure]
use std::cmp::{max, min};
use std::collections::BTreeSet;

type Small = u8;

#[pure]
const WIDTH: usize = 2;
#[pure]
const LIMIT: Small = Counter::STEP + 1;

#[derive(Data, Copy, Default)]
pub enum Mode {
    Busy(u8),
    #[default]
    Idle,
    Done {
        at: u8,
    },
}
use Mode::*;

#[pure]
impl Mode {
    fn next(self) -> Self {
        match self {
            Idle => Busy(u8::MIN),
            Busy(k) if k < LIMIT => Self::Busy(k + 1),
            Self::Busy(at) | Done { at } => Done { at },
        }
    }
}

#[derive(Data, Default)]
pub enum Slot<V> {
    #[default]
    Empty,
    Full(V),
}

#[pure]
impl<V: Value + Ord> Slot<V> {
    fn new(v: &V) -> Self {
        Self::Full(v.clone())
    }
    fn push(&mut self, v: &V) -> bool {
        let is_larger = !matches!(self, Self::Full(old) if *old >= *v);
        if is_larger {
            *self = Self::new(v);
        }
        is_larger
    }
}

#[derive(Data)]
pub struct Counter(pub u8);

#[pure]
impl Counter {
    const STEP: u8 = 1;
}

#[pure]
impl Default for Counter {
    fn default() -> Self {
        Self(Self::STEP)
    }
}

#[pure]
impl Counter {
    fn plus(mut self, k: u8) -> Counter {
        self.0 = min(self.0 + k, LIMIT + 1);
        self
    }
}

#[derive(Data, Default)]
pub struct Record<V> {
    pub slot: Slot<V>,
    pub counter: Counter,
    pub pair: (Mode, Option<Pid>),
    pub seen: BTreeSet<Pid>,
    pub slots: ([Counter; 2], Vec<u8>),
}

#[derive(State)]
pub struct Items<V> {
    pub own: V,
    pub record: Record<u64>,
    pub flags: [bool; WIDTH],
    pub log: Vec<u64>,
}

#[pure]
impl<V: Value> Items<V> {
    fn last(&self) -> u64 {
        self.log.last().copied().unwrap_or(u64::MAX)
    }
    fn record(&mut self, k: u8) {
        append(&mut self.log, (u64::from(k), true));
    }
}

#[pure]
fn append(log: &mut Vec<u64>, (k, is_wanted): (u64, bool)) {
    if is_wanted && total(log) < 4 {
        log.push(std::cmp::max(k, 1));
    }
}

#[pure]
fn total(log: &[u64]) -> u64 {
    log.iter().sum()
}

#[pure]
fn wraps(k: Small) -> bool {
    k.checked_add(100).is_none()
}

#[process]
impl<V: Value> Process for Items<V> {
    type Input = V;
    type Rounds = (Exchange,);
    fn init(own: V, _: &Context) -> Self {
        Self {
            own,
            record: Record { seen: BTreeSet::new(), ..Default::default() },
            flags: [false; WIDTH],
            log: Vec::new(),
        }
    }
}

pub struct Exchange;

#[pure]
impl Exchange {
    fn is_quorum(k: usize, n: usize) -> bool {
        k > usize::max(n / 2, 1)
    }
}

#[round]
impl<V: Value> Round<Items<V>> for Exchange {
    type Message = u64;
    fn send(p: &Items<V>, _: &Context) -> Outbox<u64> {
        broadcast(max(p.last() % 3, u8::default() as u64))
    }
    fn update(p: &mut Items<V>, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(m) = mailbox.max()
            && p.record.slot.push(m)
        {
            p.record.counter = p.record.counter.clone().plus(1);
        }
        if Self::is_quorum(mailbox.len(), ctx.n()) {
            let senders: BTreeSet<Pid> = mailbox.iter().map(|(q, _)| q).collect();
            p.record.seen = senders;
            p.record.pair.0 = p.record.pair.0.next();
            p.record(Counter::default().0);
        }
        p.flags[1] = wraps(200) && i32::MIN < 0;
    }
}

#[spec]
impl<V: Value> Items<V> {
    #[property]
    pub fn bounded(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].last() > 0
                && s[i].record.slots.0[1].0 == 1
                && (1..=LIMIT + 1).contains(&s[i].record.counter.0)
                && s[i].flags[1] == (s.round() > 0)
        })
    }
    #[property]
    pub fn never_done(s: &System<Self>) -> bool {
        s.forall(|i| !matches!(s[i].record.pair.0, Done { .. }))
    }
}
