//! MongoDB logless reconfiguration, first draft.
use heardof::prelude::*;
#[derive(Data)]
pub struct Config {
    pub term: u64,
    pub version: u64,
    pub members: Set<Pid>,
}
#[pure]
impl Config {
    fn stamp(&self) -> (u64, u64) {
        (self.term, self.version)
    }
    fn is_quorum(&self, q: &Set<Pid>) -> bool {
        self.members.intersection(q).len() > self.members.len() / 2
    }
}
#[derive(State)]
#[requests(Pid)]
pub struct Mongo {
    pub term: u64,
    pub primary: bool,
    pub vote: Option<Pid>,
    pub config: Config,
}
#[process]
impl Process for Mongo {
    type Input = ();
    type Rounds = (Ask, Tally, Heartbeat);
    fn init(_: (), ctx: &Context<(), Pid>) -> Self {
        Self {
            term: 0,
            primary: false,
            vote: None,
            config: Config { term: 0, version: 0, members: ctx.processes() },
        }
    }
}
pub struct Ask;
pub struct Tally;
pub struct Heartbeat;
#[round]
impl Round<Mongo> for Ask {
    type Message = (u64, Config);
    fn send(p: &Mongo, ctx: &Context<(), Pid>) -> Outbox<Self::Message> {
        if ctx.coin() { broadcast((p.term + 1, p.config.clone())) } else { silent() }
    }
    fn update(p: &mut Mongo, mailbox: &Mailbox<Self::Message>, _ctx: &Context<(), Pid>) {
        if let Some((q, (t, _))) =
            mailbox.iter().find(|(_, (t, c))| *t > p.term && c.stamp() >= p.config.stamp())
        {
            p.term = *t;
            p.primary = false;
            p.vote = Some(q);
        }
    }
}
#[round]
impl Round<Mongo> for Tally {
    type Message = ();
    fn send(p: &Mongo, _ctx: &Context<(), Pid>) -> Outbox<()> {
        p.vote.map_or(silent(), |q| to(q, ()))
    }
    fn update(p: &mut Mongo, mailbox: &Mailbox<()>, ctx: &Context<(), Pid>) {
        if p.vote.take() == Some(ctx.id()) && p.config.is_quorum(&mailbox.senders()) {
            p.primary = true;
            p.config.term = p.term;
        }
    }
}
#[round]
impl Round<Mongo> for Heartbeat {
    type Message = (u64, Config);
    fn send(p: &Mongo, _ctx: &Context<(), Pid>) -> Outbox<Self::Message> {
        broadcast((p.term, p.config.clone()))
    }
    fn update(p: &mut Mongo, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), Pid>) {
        let same = mailbox.filter(|(t, c)| *t == p.term && *c == p.config).senders();
        if p.primary
            && p.config.is_quorum(&same)
            && let Some(&q) = ctx.request()
        {
            if p.config.members.contains(&q) {
                p.config.members.remove(&q);
            } else {
                p.config.members.insert(q);
            }
            p.config.version += 1;
        } else if !p.primary
            && let Some((_, c)) = mailbox.max_by_key(|(_, c)| c.stamp())
            && c.stamp() > p.config.stamp()
        {
            p.config = c.clone();
        }
    }
}
#[spec]
impl Mongo {
    #[property]
    pub fn one_primary(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !(s[i].primary && s[j].primary) || s[i].term != s[j].term)
    }
}
