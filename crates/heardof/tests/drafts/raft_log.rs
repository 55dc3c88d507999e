//! Raft log replication, first draft.
use heardof::prelude::*;
#[pure]
const MAX_LOG: usize = 2;
type Term = u64;
#[derive(Data)]
pub struct Entry {
    pub term: Term,
}
#[derive(Data)]
pub enum Role {
    Follower,
    Candidate,
    Leader,
}
#[derive(State)]
pub struct Raft {
    pub term: Term,
    pub role: Role,
    pub voted_for: Option<Pid>,
    pub log: Vec<Entry>,
    #[output]
    pub commit: usize,
}
#[pure]
impl Raft {
    fn last(&self) -> (Term, usize) {
        (self.log.last().map_or(0, |e| e.term), self.log.len())
    }
    fn step_down(&mut self, term: Term) {
        self.term = term;
        self.role = Role::Follower;
        self.voted_for = None;
    }
}
#[process]
impl Process for Raft {
    type Input = ();
    type Rounds = (RequestVote, Vote, Append, Ack);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { term: 0, role: Role::Follower, voted_for: None, log: vec![], commit: 0 }
    }
}
pub struct RequestVote;
pub struct Vote;
pub struct Append;
pub struct Ack;
#[round]
impl Round<Raft> for RequestVote {
    type Message = (Term, (Term, usize));
    fn send(p: &Raft, _ctx: &Context) -> Outbox<Self::Message> {
        if matches!(p.role, Role::Candidate) { broadcast((p.term, p.last())) } else { silent() }
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Self::Message>, _ctx: &Context) {
        for (from, (term, last)) in mailbox.iter() {
            if *term > p.term {
                p.step_down(*term);
            }
            if *term == p.term && p.voted_for.is_none() && *last >= p.last() {
                p.voted_for = Some(from);
            }
        }
    }
}
#[round]
impl Round<Raft> for Vote {
    type Message = Term;
    fn send(p: &Raft, _ctx: &Context) -> Outbox<Term> {
        match p.voted_for {
            Some(c) => to(c, p.term),
            None => silent(),
        }
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Term>, ctx: &Context) {
        if p.role == Role::Candidate && mailbox.count(|t| *t == p.term) > ctx.n() / 2 {
            p.role = Role::Leader;
        }
        if p.role == Role::Leader && p.log.len() < MAX_LOG && ctx.coin() {
            p.log.push(Entry { term: p.term });
        }
    }
}
#[round]
impl Round<Raft> for Append {
    type Message = (Term, Vec<Entry>);
    fn send(p: &Raft, _ctx: &Context) -> Outbox<Self::Message> {
        if p.role == Role::Leader { broadcast((p.term, p.log.clone())) } else { silent() }
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Self::Message>, _ctx: &Context) {
        let Some((term, log)) = mailbox.max_by_key(|m| m.0) else { return };
        if *term < p.term {
            return;
        }
        if *term > p.term {
            p.step_down(*term);
        }
        let common = p.log.iter().zip(log).take_while(|(a, b)| a == b).count();
        if common < log.len() {
            p.log.truncate(common);
            p.log.push(log[common].clone());
        }
    }
}
#[round]
impl Round<Raft> for Ack {
    type Message = (Term, Vec<Entry>);
    fn send(p: &Raft, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast((p.term, p.log.clone()))
    }
    fn update(p: &mut Raft, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if p.role == Role::Leader {
            for k in p.commit..p.log.len() {
                if p.log[k].term == p.term
                    && mailbox.count(|(t, l)| *t == p.term && l.starts_with(&p.log[..=k]))
                        > ctx.n() / 2
                {
                    p.commit = k + 1;
                }
            }
        } else if ctx.coin() {
            p.term += 1;
            p.role = Role::Candidate;
            p.voted_for = Some(ctx.id());
        }
    }
}
#[spec]
impl Raft {
    #[property]
    pub fn safety(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| (0..s[i].commit.min(s[j].commit)).all(|k| s[i].log[k] == s[j].log[k]))
    }
}
