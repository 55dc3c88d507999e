//! Reads of a Raft leader. The leader queues a read, and sends heartbeats with a tag. When a
//! majority has echoed a tag, that read and all before it are answered. A client may repeat a read
//! under the same name, and the bug is that the name is the tag. The log is left out: a read is stale if
//! a later leader was elected before the read began.

use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Msg {
    AskVote { term: u64 },
    Vote { term: u64 },
    Heartbeat { term: u64, tag: u64 },
    Echo { term: u64, tag: u64 },
}

#[derive(Data, Copy, Default)]
pub enum Status {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Data, Copy)]
pub enum Event {
    Timeout,
    Read(u64),
}

#[derive(Data)]
pub struct Pending {
    pub name: u64,
    pub tag: u64,
    pub echoes: Set<Pid>,
}

#[derive(State, Default)]
#[requests(Event)]
pub struct Server {
    pub term: u64,
    pub status: Status,
    pub voted_for: Option<Pid>,
    pub votes: Set<Pid>,
    pub queue: Vec<Pending>,
    pub reply: Option<(Pid, Msg)>,
    /// The round in which each read first arrived.
    #[ghost]
    pub began: Map<u64, usize>,
    /// The term and the beginning of each answered read.
    #[ghost]
    pub answered: Set<(u64, usize)>,
    /// The term and the round of each election that this server won.
    #[ghost]
    pub elected: Set<(u64, usize)>,
}

type Ctx = Context<(), Event>;

#[process]
impl Process for Server {
    type Input = ();
    type Rounds = (Handle,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

fn term_of(msg: Msg) -> u64 {
    match msg {
        Msg::AskVote { term } | Msg::Vote { term } | Msg::Heartbeat { term, .. } | Msg::Echo { term, .. } => term,
    }
}

impl Server {
    fn enter(&mut self, term: u64) {
        self.term = term;
        self.status = Status::Follower;
        self.voted_for = None;
        self.votes.clear();
        self.queue.clear();
    }
}

pub struct Handle;

#[round]
impl Round<Server> for Handle {
    type Message = Msg;
    fn send(p: &Server, ctx: &Ctx) -> Outbox<Msg> {
        if let Some((peer, msg)) = p.reply {
            return to(peer, msg);
        }
        let others = ctx.processes().filter(|q| *q != ctx.id());
        match (p.status, p.queue.last()) {
            (Status::Candidate, _) => to_all(&others, Msg::AskVote { term: p.term }),
            (Status::Leader, Some(read)) => to_all(&others, Msg::Heartbeat { term: p.term, tag: read.tag }),
            _ => silent(),
        }
    }
    fn update(p: &mut Server, mailbox: &Mailbox<Msg>, ctx: &Ctx) {
        p.reply = None;
        if let Some(from) = ctx.choose_from(&mailbox.senders())
            && let Some(&msg) = mailbox.get(from)
            && term_of(msg) >= p.term
        {
            if term_of(msg) > p.term {
                p.enter(term_of(msg));
            }
            match msg {
                Msg::AskVote { term } => {
                    if p.voted_for.is_none_or(|q| q == from) {
                        p.voted_for = Some(from);
                        p.reply = Some((from, Msg::Vote { term }));
                    }
                }
                Msg::Vote { term } => {
                    if p.status == Status::Candidate {
                        p.votes.insert(from);
                        if 2 * p.votes.len() > ctx.n() {
                            p.status = Status::Leader;
                            p.elected.insert((term, ctx.round()));
                        }
                    }
                }
                Msg::Heartbeat { term, tag } => {
                    p.status = Status::Follower;
                    p.reply = Some((from, Msg::Echo { term, tag }));
                }
                Msg::Echo { term, tag } => {
                    if let Some(k) = p.queue.iter().position(|read| read.tag == tag) {
                        p.queue[k].echoes.insert(from);
                        if 2 * p.queue[k].echoes.len() > ctx.n() {
                            for read in p.queue.drain(..=k) {
                                p.answered.insert((term, p.began[&read.name]));
                            }
                        }
                    }
                }
            }
            return;
        }
        match ctx.request() {
            Some(Event::Timeout) if p.status != Status::Leader => {
                p.enter(p.term + 1);
                p.status = Status::Candidate;
                p.voted_for = Some(ctx.id());
                p.votes.insert(ctx.id());
            }
            Some(&Event::Read(name)) if p.status == Status::Leader && p.queue.iter().all(|read| read.name != name) => {
                p.began.entry(name).or_insert(ctx.round());
                p.queue.push(Pending { name, tag: name, echoes: Set::from([ctx.id()]) });
            }
            _ => {}
        }
    }
}

#[spec]
impl Server {
    #[property]
    pub fn no_stale_read(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].answered.iter().all(|&(term, began)| s[j].elected.iter().all(|&(later, at)| later <= term || at >= began))
        })
    }
    #[sometimes]
    pub fn answers(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].answered.is_empty())
    }
}
