//! LastVoting with the same states and properties as `LastVoting.tla`.

use heardof::prelude::*;

#[derive(State)]
pub struct LastVoting {
    pub x: u8,
    pub ts: Option<Phase>,
    pub vote: Option<u8>,
    pub ready: bool,
    #[output]
    pub decision: Option<u8>,
}

#[process]
impl Process for LastVoting {
    type Input = u8;
    type Rounds = (Collect, Propose, Acknowledge, Decide);
    fn init(input: u8, _ctx: &Context) -> Self {
        Self { x: input, ts: None, vote: None, ready: false, decision: None }
    }
}

pub struct Collect;
pub struct Propose;
pub struct Acknowledge;
pub struct Decide;

#[round]
impl Round<LastVoting> for Collect {
    type Message = (u8, Option<Phase>);
    fn send(p: &LastVoting, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.x, p.ts))
    }
    fn update(p: &mut LastVoting, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            p.vote = mailbox.max_by_key(|(_, ts)| *ts).map(|(v, _)| *v);
        }
    }
}

#[round]
impl Round<LastVoting> for Propose {
    type Message = u8;
    fn send(p: &LastVoting, _ctx: &Context) -> Outbox<u8> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut LastVoting, mailbox: &Mailbox<u8>, ctx: &Context) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.x = *v;
            p.ts = Some(ctx.phase());
        }
    }
}

#[round]
impl Round<LastVoting> for Acknowledge {
    type Message = ();
    fn send(p: &LastVoting, ctx: &Context) -> Outbox<()> {
        if p.ts == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut LastVoting, mailbox: &Mailbox<()>, ctx: &Context) {
        p.ready = ctx.is_coordinator() && 2 * mailbox.len() > ctx.n();
    }
}

#[round]
impl Round<LastVoting> for Decide {
    type Message = u8;
    fn send(p: &LastVoting, _ctx: &Context) -> Outbox<u8> {
        if p.ready { broadcast_some(&p.vote) } else { silent() }
    }
    fn update(p: &mut LastVoting, mailbox: &Mailbox<u8>, ctx: &Context) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.decision = Some(*v);
        }
        p.vote = None;
        p.ready = false;
    }
}

#[spec]
impl LastVoting {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision.is_none() || s.exists(|j| s[i].decision == Some(s.initially(j).x))
        })
    }
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].decision.is_none() || new[i].decision == old[i].decision)
    }
}
