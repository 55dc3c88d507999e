//! Raft's election with a trial vote. A server raises its term only if a majority would vote for
//! it. The bug: the asking server ignores the term in a refusal.
//! Time-outs fire in turn. A log is only the term of its last entry.

use heardof::prelude::*;

/// The parameter is the server that fails for good at some time.
#[derive(State, Default)]
#[parameters(Pid)]
pub struct Server {
    pub term: u64,
    pub last_entry: u64,
    pub leader: bool,
    pub candidate: bool,
    pub grant: Option<bool>,
}

type Ctx = Context<Pid>;

#[process]
impl Process for Server {
    type Input = ();
    type Rounds = (Trial, TrialReply, Ask, Vote, Append);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Trial;

#[round]
impl Round<Server> for Trial {
    type Message = (u64, u64);
    fn send(p: &Server, ctx: &Ctx) -> Outbox<(u64, u64)> {
        if ctx.is_coordinator() && !p.leader { broadcast((p.term + 1, p.last_entry)) } else { silent() }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<(u64, u64)>, ctx: &Ctx) {
        p.grant = mailbox.get(ctx.coordinator()).map(|&(term, last)| !p.leader && term > p.term && last >= p.last_entry);
    }
}

pub struct TrialReply;

#[round]
impl Round<Server> for TrialReply {
    type Message = (u64, bool);
    fn send(p: &Server, ctx: &Ctx) -> Outbox<(u64, bool)> {
        match p.grant {
            Some(grant) => to(ctx.coordinator(), (p.term, grant)),
            None => silent(),
        }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<(u64, bool)>, ctx: &Ctx) {
        p.grant = None;
        if 2 * mailbox.count(|m| m.1) > ctx.n() {
            p.term += 1;
            p.candidate = true;
        }
    }
}

pub struct Ask;

#[round]
impl Round<Server> for Ask {
    type Message = (u64, u64);
    fn send(p: &Server, _: &Ctx) -> Outbox<(u64, u64)> {
        if p.candidate { broadcast((p.term, p.last_entry)) } else { silent() }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<(u64, u64)>, ctx: &Ctx) {
        if p.candidate {
            p.grant = Some(true);
        } else if let Some(&(term, last)) = mailbox.get(ctx.coordinator())
            && term > p.term
        {
            p.term = term;
            p.leader = false;
            p.grant = Some(last >= p.last_entry);
        }
    }
}

pub struct Vote;

#[round]
impl Round<Server> for Vote {
    type Message = ();
    fn send(p: &Server, ctx: &Ctx) -> Outbox<()> {
        if p.grant == Some(true) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<()>, ctx: &Ctx) {
        if p.candidate && 2 * mailbox.len() > ctx.n() {
            p.leader = true;
            p.last_entry = p.term;
        }
        p.candidate = false;
        p.grant = None;
    }
}

pub struct Append;

#[round]
impl Round<Server> for Append {
    type Message = u64;
    fn send(p: &Server, _: &Ctx) -> Outbox<u64> {
        if p.leader { broadcast(p.term) } else { silent() }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if let Some(&term) = mailbox.max()
            && term >= p.term
        {
            p.leader &= term == p.term;
            p.term = term;
            p.last_entry = term;
        }
        // A leader that has lost its majority steps down.
        if ctx.coin() {
            p.leader = false;
        }
    }
}

#[spec]
impl Server {
    #[resilience]
    pub fn three_or_more(n: usize, _: &Pid) -> bool {
        n >= 3
    }
    #[property]
    pub fn one_leader_in_a_term(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].leader || !s[j].leader || s[i].term != s[j].term)
    }
    #[liveness(eventually_always)]
    pub fn the_others_are_connected(ho: &HeardOf<Self>) -> bool {
        let failed = *ho.parameters();
        ho.forall_pairs(|p, q| ho.of(p).contains(&q) == (p != failed && q != failed)) && ho.forall(|p| !ho.coin(p))
    }
    #[termination]
    pub fn has_a_leader(s: &System<Self>) -> bool {
        s.exists(|i| i != *s.parameters() && s[i].leader)
    }
}
