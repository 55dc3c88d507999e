//! A replicated log with the same states and properties as `ReplicatedLog.tla`. The leader of each
//! phase takes over the latest log of a majority and appends one entry.

use heardof::prelude::*;

#[derive(Data)]
pub struct Entry {
    pub term: Phase,
    pub command: u8,
}

type Log = Map<usize, Entry>;

#[derive(State)]
pub struct ReplicatedLog {
    pub own: u8,
    pub log: Log,
    pub commit: usize,
    pub leads: Option<Log>,
    /// The first two entries, once they are committed.
    #[output]
    pub done: Option<Map<usize, Option<Entry>>>,
}

#[process]
impl Process for ReplicatedLog {
    type Input = u8;
    type Rounds = (Collect, Append, Acknowledge);
    fn init(input: u8, _ctx: &Context) -> Self {
        Self { own: input, log: Map::new(), commit: 0, leads: None, done: None }
    }
}

#[pure]
fn last_term(log: &Log) -> Option<Phase> {
    log.max_key().and_then(|k| log.get(k).map(|entry| entry.term))
}

#[pure]
fn prefix(log: &Log, len: usize) -> Map<usize, Option<Entry>> {
    Map::on(&log.keys().filter(|k| *k < len), |k| log.get(k).cloned())
}

pub struct Collect;
pub struct Append;
pub struct Acknowledge;

#[round]
impl Round<ReplicatedLog> for Collect {
    type Message = Log;
    fn send(p: &ReplicatedLog, ctx: &Context) -> Outbox<Log> {
        to(ctx.coordinator(), p.log.clone())
    }
    fn update(p: &mut ReplicatedLog, mailbox: &Mailbox<Log>, ctx: &Context) {
        if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some(latest) = mailbox.max_by_key(|log| (last_term(log), log.len()))
        {
            let mut log = latest.clone();
            log.insert(latest.len(), Entry { term: ctx.phase(), command: p.own });
            p.leads = Some(log);
        }
    }
}

#[round]
impl Round<ReplicatedLog> for Append {
    type Message = Log;
    fn send(p: &ReplicatedLog, _ctx: &Context) -> Outbox<Log> {
        broadcast_some(&p.leads)
    }
    fn update(p: &mut ReplicatedLog, mailbox: &Mailbox<Log>, ctx: &Context) {
        if let Some(log) = mailbox.from(ctx.coordinator()) {
            p.log = log.clone();
        }
        p.leads = None;
    }
}

#[round]
impl Round<ReplicatedLog> for Acknowledge {
    type Message = ();
    fn send(p: &ReplicatedLog, ctx: &Context) -> Outbox<()> {
        if last_term(&p.log) == Some(ctx.phase()) { broadcast(()) } else { silent() }
    }
    fn update(p: &mut ReplicatedLog, mailbox: &Mailbox<()>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n() && last_term(&p.log) == Some(ctx.phase()) {
            p.commit = p.log.len();
            if p.commit >= 2 && p.done.is_none() {
                p.done = Some(prefix(&p.log, 2));
            }
        }
    }
}

#[spec]
impl ReplicatedLog {
    #[property]
    pub fn log_matching(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].log.keys().all(|k| {
                s[i].log.get(k).map(|entry| entry.term) != s[j].log.get(k).map(|entry| entry.term)
                    || prefix(&s[i].log, *k + 1) == prefix(&s[j].log, *k + 1)
            })
        })
    }
    #[property]
    pub fn state_machine_safety(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].commit > s[j].commit
                || prefix(&s[i].log, s[i].commit) == prefix(&s[j].log, s[i].commit)
        })
    }
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].done.is_none() || s[j].done.is_none() || s[i].done == s[j].done)
    }
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].commit <= new[i].commit
                && prefix(&old[i].log, old[i].commit) == prefix(&new[i].log, old[i].commit)
        })
    }
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].done.is_none() || new[i].done == old[i].done)
    }
}
