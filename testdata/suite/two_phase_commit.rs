//! Two-phase commit. Votes are repeated, and the server collects them until it gives up.

use heardof::prelude::*;

#[derive(Data)]
pub struct Setup {
    pub server: Pid,
}

#[derive(State)]
#[parameters(Setup)]
pub struct Commit {
    pub willing: bool,
    /// At the server: who has voted yes.
    pub prepared: Set<Pid>,
    pub verdict: Option<bool>,
    #[output]
    pub committed: Option<bool>,
}

#[process]
impl Process for Commit {
    type Input = bool;
    type Rounds = (Vote, Announce);
    fn init(willing: bool, _ctx: &Context<Setup>) -> Self {
        Self { willing, prepared: Set::new(), verdict: None, committed: None }
    }
}

pub struct Vote;

#[round]
impl Round<Commit> for Vote {
    type Message = bool;
    fn send(p: &Commit, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        to(ctx.parameters().server, p.willing)
    }
    fn update(p: &mut Commit, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        if !p.willing {
            p.committed = Some(false);
        }
        if ctx.id() == ctx.parameters().server && p.verdict.is_none() {
            p.prepared.extend(mailbox.filter(|yes| *yes).senders());
            if p.prepared.len() == ctx.n() {
                p.verdict = Some(true);
            } else if mailbox.any(|yes| !*yes) || ctx.coin() {
                p.verdict = Some(false);
            }
        }
    }
}

pub struct Announce;

#[round]
impl Round<Commit> for Announce {
    type Message = bool;
    fn send(p: &Commit, _ctx: &Context<Setup>) -> Outbox<Self::Message> {
        broadcast_some(&p.verdict)
    }
    fn update(p: &mut Commit, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        if let Some(verdict) = mailbox.from(ctx.parameters().server) {
            p.committed = Some(*verdict);
        }
    }
}

#[spec]
impl Commit {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].committed != Some(true) || s[j].committed != Some(false))
    }
    #[property]
    pub fn unanimous(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].committed != Some(true) || s[j].willing)
    }
    #[sometimes]
    pub fn commits(s: &System<Self>) -> bool {
        s.n() > 1 && s.forall(|i| s[i].committed == Some(true))
    }
}
