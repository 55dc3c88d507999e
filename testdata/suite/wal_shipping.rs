//! A primary ships its log to standbys, one record at a time. It ships only
//! flushed records, and a standby appends only at its own end, so a standby
//! holds a prefix of the primary's log even after a crash truncates that log.
use heardof::prelude::*;
use std::collections::BTreeMap;

const PRIMARY: Pid = Pid::new(0);
const MAX_UNFLUSHED: usize = 64;
type Ctx = Context<(), u32>;

#[derive(Data)]
pub enum Msg {
    Record { lsn: usize, payload: u32 },
    Ack(usize),
}

#[derive(State, Default)]
#[requests(u32)]
pub struct Node {
    pub wal: Vec<u32>,
    pub flushed: usize,
    pub acked: BTreeMap<Pid, usize>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Stream,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.wal.truncate(p.flushed);
        p.acked.clear();
    }
}

pub struct Stream;
#[round]
impl Round<Node> for Stream {
    type Message = Msg;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Msg> {
        if ctx.id() != PRIMARY {
            return to(PRIMARY, Msg::Ack(p.flushed));
        }
        each(&ctx.processes(), |q| {
            let lsn = p.acked.get(&q).copied().unwrap_or(0);
            (q != PRIMARY && lsn < p.flushed).then(|| Msg::Record { lsn, payload: p.wal[lsn] })
        })
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Msg>, ctx: &Ctx) {
        if ctx.id() == PRIMARY {
            for (standby, msg) in mailbox.iter() {
                if let Msg::Ack(lsn) = msg {
                    let acked = p.acked.entry(standby).or_insert(0);
                    *acked = (*acked).max(*lsn);
                }
            }
            if let Some(&payload) = ctx.request()
                && p.wal.len() - p.flushed < MAX_UNFLUSHED
            {
                p.wal.push(payload);
            }
        } else if let Some(Msg::Record { lsn, payload }) = mailbox.get(PRIMARY)
            && *lsn == p.wal.len()
        {
            p.wal.push(*payload);
        }
        if ctx.coin() {
            p.flushed = p.wal.len();
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn standby_is_prefix(s: &System<Self>) -> bool {
        s.forall(|i| s[PRIMARY].wal.starts_with(&s[i].wal))
    }
    #[property]
    pub fn acked_is_durable(s: &System<Self>) -> bool {
        s[PRIMARY].acked.iter().all(|(q, lsn)| *lsn <= s[*q].flushed)
    }
    #[sometimes]
    pub fn replicated(s: &System<Self>) -> bool {
        s[PRIMARY].acked.values().any(|lsn| *lsn > 0)
    }
}
