//! The election of Raft, with terms in the state and votes that are collected over several rounds.

use heardof::prelude::*;

#[derive(State)]
pub struct Election {
    pub term: u64,
    pub voted_for: Option<Pid>,
    pub votes: Set<Pid>,
    pub leader: bool,
}

impl Election {
    pub fn enter(&mut self, term: u64, candidate: Pid) {
        self.term = term;
        self.voted_for = Some(candidate);
        self.votes.clear();
        self.leader = false;
    }
}

#[process]
impl Process for Election {
    type Input = ();
    type Rounds = (Canvass, Vote);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { term: 0, voted_for: None, votes: Set::new(), leader: false }
    }
}

pub struct Canvass;

#[round]
impl Round<Election> for Canvass {
    type Message = u64;
    fn send(p: &Election, ctx: &Context) -> Outbox<Self::Message> {
        if p.voted_for == Some(ctx.id()) { broadcast(p.term) } else { silent() }
    }
    fn update(p: &mut Election, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if let Some(candidate) = ctx.choose_from(&mailbox.senders())
            && let Some(term) = mailbox.from(candidate)
            && *term > p.term
        {
            p.enter(*term, candidate);
        } else if ctx.coin() {
            p.enter(p.term + 1, ctx.id());
        }
    }
}

pub struct Vote;

#[round]
impl Round<Election> for Vote {
    type Message = u64;
    fn send(p: &Election, _ctx: &Context) -> Outbox<Self::Message> {
        match p.voted_for {
            Some(candidate) => to(candidate, p.term),
            None => silent(),
        }
    }
    fn update(p: &mut Election, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.votes.extend(mailbox.filter(|term| *term == p.term).senders());
        if 2 * p.votes.len() > ctx.n() {
            p.leader = true;
        }
    }
}

#[spec]
impl Election {
    #[property]
    pub fn one_leader_a_term(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].leader || !s[j].leader || s[i].term != s[j].term)
    }
    #[sometimes]
    pub fn two_leaders(s: &System<Self>) -> bool {
        s.count(|i| s[i].leader) > 1
    }
}
