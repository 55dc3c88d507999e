//! Raft's election with a trial vote. A server raises its term only if a majority would vote for
//! it. A refusal carries the term of the refusing server, and the asking server adopts it.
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
        } else if let Some(&(term, _)) = mailbox.max() {
            p.term = p.term.max(term);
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
    /// Again and again, the time-out fires at a working server with the best log and term.
    #[liveness(rounds(Trial))]
    pub fn the_best_asks(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let (failed, c) = (*s.parameters(), ho.coordinator());
        c != failed && s.forall(|j| j == failed || (s[j].last_entry, s[j].term) <= (s[c].last_entry, s[c].term))
    }
    #[progress(stage = 1)]
    pub fn the_best_has_caught_up(s: &System<Self>) -> bool {
        let failed = *s.parameters();
        s.exists(|i| i != failed && (s[i].leader || s.forall(|j| j == failed || (s[j].last_entry <= s[i].last_entry && s[j].term <= s[i].term))))
    }
    #[progress(stage = 2)]
    pub fn elected(s: &System<Self>) -> bool {
        s.exists(|i| i != *s.parameters() && s[i].leader)
    }
    #[termination]
    pub fn has_a_leader(s: &System<Self>) -> bool {
        s.exists(|i| i != *s.parameters() && s[i].leader)
    }
    #[invariant(always)]
    pub fn term_is_last_entry_if_leader(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].leader, s[i].term == s[i].last_entry))
    }
    #[invariant(always)]
    pub fn one_leader_in_a_term_holds(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].leader || !s[j].leader || s[i].term != s[j].term)
    }
    #[invariant(before(Trial, TrialReply, Ask))]
    pub fn coordinator_if_candidate(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].candidate, i == s.coordinator()))
    }
    #[invariant(before(Ask, Vote))]
    pub fn last_entry_below_term_if_grant(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| implies(s[i].grant.is_some(), s[j].last_entry < s[i].term))
    }
    #[invariant(before(Trial, TrialReply, Ask))]
    pub fn last_entry_below_term_if_candidate(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| implies(s[i].candidate, s[j].last_entry < s[i].term))
    }
    #[invariant(before(TrialReply))]
    pub fn not_coordinator_if_leader_and_grant(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| implies(s[i].leader && s[j].grant.is_some(), i != s.coordinator()))
    }
    #[invariant(before(Trial, Append))]
    pub fn not_candidate(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].candidate)
    }
    #[invariant(always)]
    pub fn quorum_with_term_at_least_last_entry(s: &System<Self>) -> bool {
        s.forall(|i| 2 * s.count(|q| s[i].last_entry <= s[q].term) > s.n())
    }
    #[invariant(before(TrialReply))]
    pub fn term_at_most_term_if_grant_true_and_coordinator(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(s[j].grant == Some(true) && i == s.coordinator(), s[j].term <= s[i].term)
        })
    }
    #[invariant(before(Ask, Vote))]
    pub fn same_term_if_candidate_and_grant(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(s[i].candidate && s[j].grant.is_some(), s[i].term == s[j].term)
        })
    }
}
