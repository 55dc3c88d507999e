//! Raft single-server membership change, first draft.
use heardof::prelude::*;
#[derive(Data)]
pub enum Change {
    Noop,
    Add(Pid),
    Remove(Pid),
}
#[derive(Data)]
pub struct Entry {
    pub term: Phase,
    pub members: Set<Pid>,
}
#[derive(State)]
#[requests(Change)]
pub struct Raft {
    pub log: Vec<Entry>,
    pub commit: usize,
    pub leader: bool,
}
#[pure]
impl Raft {
    fn members(&self, ctx: &Context<(), Change>) -> Set<Pid> {
        self.log.last().map(|e| e.members.clone()).unwrap_or_else(|| ctx.processes())
    }
    fn last(&self) -> (Option<Phase>, usize) {
        (self.log.last().map(|e| e.term), self.log.len())
    }
}
#[process]
impl Process for Raft {
    type Input = ();
    type Rounds = (Elect, Append, Ack, Append, Ack);
    fn init(_: (), _ctx: &Context<(), Change>) -> Self {
        Self { log: Vec::new(), commit: 0, leader: false }
    }
}
pub struct Elect;
pub struct Append;
pub struct Ack;
#[round]
impl Round<Raft> for Elect {
    type Message = (Option<Phase>, usize);
    fn send(p: &Raft, ctx: &Context<(), Change>) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.last())
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), Change>) {
        let members = p.members(ctx);
        p.leader = mailbox.iter().filter(|(q, l)| members.contains(q) && **l <= p.last()).count()
            > members.len() / 2;
    }
}
#[round]
impl Round<Raft> for Append {
    type Message = Vec<Entry>;
    fn send(p: &Raft, _ctx: &Context<(), Change>) -> Outbox<Vec<Entry>> {
        if p.leader { broadcast(p.log.clone()) } else { silent() }
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Vec<Entry>>, ctx: &Context<(), Change>) {
        if let Some(l) = mailbox.from(ctx.coordinator()) {
            p.log = l.clone();
        }
    }
}
#[round]
impl Round<Raft> for Ack {
    type Message = (Option<Phase>, usize);
    fn send(p: &Raft, ctx: &Context<(), Change>) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.last())
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), Change>) {
        if !p.leader {
            return;
        }
        let mut members = p.members(ctx);
        if members.count(|q| mailbox.from(*q) == Some(&(Some(ctx.phase()), p.log.len())))
            > members.len() / 2
        {
            p.commit = p.log.len();
        }
        match ctx.request() {
            Some(Change::Add(q)) if p.commit == p.log.len() => {
                members.insert(*q);
            }
            Some(Change::Remove(q)) if p.commit == p.log.len() => {
                members.remove(q);
            }
            Some(Change::Noop) => {}
            _ => return,
        }
        p.log.push(Entry { term: ctx.phase(), members });
    }
}
#[spec]
impl Raft {
    #[property]
    pub fn complete(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| !s[i].leader || s[i].log.starts_with(&s[j].log[..s[j].commit]))
    }
}
