//! An election with leader leases (openraft PR 1839). A server that has just had a heartbeat
//! ignores candidates. An operator may tell a leader to start an election. Time-outs fire in turn.
//! A leader that becomes a candidate stops its heartbeats.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Server {
    pub term: u64,
    pub leader: bool,
    pub candidate: bool,
    pub leased: bool,
    pub votes_for: Option<Pid>,
    /// The term in which the task that sends heartbeats was started.
    pub beating: Option<u64>,
}

#[process]
impl Process for Server {
    type Input = ();
    type Rounds = (Beat, Ask, Vote);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Beat;

#[round]
impl Round<Server> for Beat {
    type Message = u64;
    fn send(p: &Server, ctx: &Context) -> Outbox<u64> {
        each(&ctx.processes(), |q| p.beating.filter(|_| q != ctx.id()))
    }
    fn update(p: &mut Server, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.leased = false;
        if let Some(&term) = mailbox.max()
            && term >= p.term
        {
            (p.term, p.leader, p.beating, p.leased) = (term, false, None, true);
        }
        if ctx.is_coordinator() && !p.leased && (!p.leader || ctx.coin()) {
            (p.term, p.leader, p.candidate) = (p.term + 1, false, true);
            p.beating = None;
        }
    }
}

pub struct Ask;

#[round]
impl Round<Server> for Ask {
    type Message = u64;
    fn send(p: &Server, _: &Context) -> Outbox<u64> {
        if p.candidate { broadcast(p.term) } else { silent() }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<u64>, ctx: &Context) {
        if p.candidate {
            p.votes_for = Some(ctx.id());
        } else if let Some(&term) = mailbox.get(ctx.coordinator())
            && term > p.term
            && !p.leased
        {
            (p.term, p.leader, p.beating) = (term, false, None);
            p.votes_for = Some(ctx.coordinator());
        }
    }
}

pub struct Vote;

#[round]
impl Round<Server> for Vote {
    type Message = ();
    fn send(p: &Server, _: &Context) -> Outbox<()> {
        p.votes_for.map_or_else(silent, |q| to(q, ()))
    }
    fn update(p: &mut Server, mailbox: &Mailbox<()>, ctx: &Context) {
        if p.candidate && 2 * mailbox.len() > ctx.n() {
            (p.leader, p.beating) = (true, Some(p.term));
        }
        (p.candidate, p.votes_for) = (false, None);
    }
}

#[spec]
impl Server {
    #[property]
    pub fn one_leader_in_a_term(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].leader || !s[j].leader || s[i].term != s[j].term)
    }
    /// From some time on, nothing is lost and the operator keeps still.
    #[liveness(eventually_always)]
    pub fn calm(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n() && ho.forall(|p| !ho.coin(p))
    }
    #[termination]
    pub fn has_a_leader(s: &System<Self>) -> bool {
        s.exists(|i| s[i].leader)
    }
}
