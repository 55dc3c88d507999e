//! ABD register, first draft.
use heardof::prelude::*;
#[derive(Data, Copy, Default)]
pub struct Tag {
    pub seq: u64,
    pub writer: usize,
}
#[derive(Data)]
pub enum Op {
    Read,
    Write(u64),
}
#[derive(State)]
#[requests(Op)]
pub struct Abd {
    pub stored: (Tag, u64),
    pub pending: Option<(Tag, u64)>,
    #[output]
    pub returned: Option<(Tag, u64)>,
}
#[pure]
fn majority(k: usize, n: usize) -> bool {
    k > n / 2
}
#[process]
impl Process for Abd {
    type Input = ();
    type Rounds = (Query, Store, Ack);
    fn init(_: (), _ctx: &Context<(), Op>) -> Self {
        Self { stored: (Tag::default(), 0), pending: None, returned: None }
    }
}
pub struct Query;
pub struct Store;
pub struct Ack;
#[round]
impl Round<Abd> for Query {
    type Message = (Tag, u64);
    fn send(p: &Abd, _ctx: &Context<(), Op>) -> Outbox<Self::Message> {
        broadcast(p.stored)
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), Op>) {
        if !majority(mailbox.len(), ctx.n()) {
            return;
        }
        let (tag, value) = *mailbox.max().expect("a majority");
        p.pending = ctx.request().map(|op| match op {
            Op::Read => (tag, value),
            Op::Write(v) => (Tag { seq: tag.seq + 1, writer: ctx.id().index() }, *v),
        });
    }
}
#[round]
impl Round<Abd> for Store {
    type Message = (Tag, u64);
    fn send(p: &Abd, _ctx: &Context<(), Op>) -> Outbox<Self::Message> {
        broadcast_some(&p.pending)
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Self::Message>, _ctx: &Context<(), Op>) {
        if let Some(&m) = mailbox.max() {
            p.stored = p.stored.max(m);
        }
    }
}
#[round]
impl Round<Abd> for Ack {
    type Message = Tag;
    fn send(p: &Abd, _ctx: &Context<(), Op>) -> Outbox<Tag> {
        broadcast(p.stored.0)
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Tag>, ctx: &Context<(), Op>) {
        if let Some(m) = p.pending.take()
            && majority(mailbox.count(|t| *t >= m.0), ctx.n())
        {
            p.returned = Some(m);
        }
    }
}
#[spec]
impl Abd {
    #[property]
    pub fn fresh(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].pending.is_none() || s[i].pending >= s[j].returned)
    }
}
