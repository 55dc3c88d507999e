//! Cassandra's lightweight transactions on one row that is inserted once (CASSANDRA-12126).
//! Expected: holds. A serial read gets an empty proposal accepted before it answers.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Insert,
    Read,
}

#[derive(Data, Copy)]
pub enum Event {
    InsertBegan,
    Saw(bool),
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Replica {
    pub row: bool,
    /// The last accepted proposal: its ballot, and whether it inserts the row.
    pub accepted: Option<(Phase, bool)>,
    pub proposal: Option<bool>,
    pub chosen: bool,
    #[ghost]
    pub history: Vec<(Phase, Event)>,
}

type Ctx = Context<(), Op>;

#[process]
impl Process for Replica {
    type Input = ();
    type Rounds = (Promise, Propose, Accept, Commit);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Promise;
#[round]
impl Round<Replica> for Promise {
    type Message = (bool, Option<(Phase, bool)>);
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.row, p.accepted))
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<Self::Message>, ctx: &Ctx) {
        if !ctx.is_coordinator() || 2 * mailbox.len() <= ctx.n() {
            return;
        }
        let Some(&op) = ctx.request() else { return };
        let latest = mailbox.values().filter_map(|m| m.1).max();
        let exists = mailbox.any(|m| m.0) || matches!(latest, Some((_, true)));
        match op {
            Op::Insert => {
                p.history.push((ctx.phase(), Event::InsertBegan));
                p.proposal = Some(true);
            }
            Op::Read => p.proposal = Some(exists),
        }
    }
}

pub struct Propose;
#[round]
impl Round<Replica> for Propose {
    type Message = bool;
    fn send(p: &Replica, _: &Ctx) -> Outbox<bool> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<bool>, ctx: &Ctx) {
        if let Some(&inserts) = mailbox.get(ctx.coordinator()) {
            p.accepted = Some((ctx.phase(), inserts));
        }
    }
}

pub struct Accept;
#[round]
impl Round<Replica> for Accept {
    type Message = ();
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<()> {
        match p.accepted {
            Some((ballot, _)) if ballot == ctx.phase() => to(ctx.coordinator(), ()),
            _ => silent(),
        }
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<()>, ctx: &Ctx) {
        if let Some(inserts) = p.proposal.take()
            && 2 * mailbox.len() > ctx.n()
        {
            p.chosen = inserts;
            p.history.push((ctx.phase(), Event::Saw(inserts)));
        }
    }
}

pub struct Commit;
#[round]
impl Round<Replica> for Commit {
    type Message = ();
    fn send(p: &Replica, _: &Ctx) -> Outbox<()> {
        if p.chosen { broadcast(()) } else { silent() }
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<()>, _: &Ctx) {
        p.row |= !mailbox.is_empty();
        p.chosen = false;
    }
}

#[spec]
impl Replica {
    /// The row never vanishes, and appears between two answers only if an insert began between them.
    #[property]
    pub fn reads_are_linearizable(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].history.iter().all(|&(t1, first)| {
                s[j].history.iter().all(|&(t2, second)| match (first, second) {
                    (Event::Saw(true), Event::Saw(false)) => t2 < t1,
                    (Event::Saw(false), Event::Saw(true)) => s.exists(|k| {
                        s[k].history
                            .iter()
                            .any(|&(t, e)| e == Event::InsertBegan && t1 < t && t <= t2)
                    }),
                    _ => true,
                })
            })
        })
    }
}
