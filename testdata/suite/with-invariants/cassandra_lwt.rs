//! Cassandra's lightweight transactions on one row that is inserted once (CASSANDRA-12126).
//! Expected: proved. A serial read gets an empty proposal accepted before it answers.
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

    fn ballot(&self) -> Option<Phase> {
        self.accepted.map(|a| a.0)
    }
    fn inserts_after(s: &System<Self>, after: Phase) -> bool {
        s.exists(|k| s[k].history.iter().any(|&(t, e)| e == Event::InsertBegan && after < t))
    }
    fn knows_row(&self) -> bool {
        self.row || self.chosen || self.history.iter().any(|e| e.1 == Event::Saw(true))
    }
    #[invariant(always)]
    pub fn no_future(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].ballot() <= Some(s.phase()) && s[i].history.iter().all(|e| e.0 <= s.phase())
        })
    }
    #[invariant(before(Promise, Propose))]
    pub fn old_ballots(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ballot() < Some(s.phase()))
    }
    #[invariant(before(Promise, Propose, Accept))]
    pub fn old_answers(s: &System<Self>) -> bool {
        s.forall(|i| s[i].history.iter().all(|e| e.1 == Event::InsertBegan || e.0 < s.phase()))
    }
    #[invariant(before(Promise, Commit))]
    pub fn idle(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposal.is_none())
    }
    #[invariant(always)]
    pub fn one_proposer(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposal.is_none() || i == s.coordinator())
    }
    #[invariant(before(Accept))]
    pub fn accepted_is_proposed(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].accepted
                .is_none_or(|(t, v)| t < s.phase() || s[s.coordinator()].proposal == Some(v))
        })
    }
    #[invariant(always)]
    pub fn answers_have_quorums(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].history.iter().all(|&(t, e)| {
                e == Event::InsertBegan || 2 * s.count(|q| s[q].ballot() >= Some(t)) > s.n()
            })
        })
    }
    #[invariant(always)]
    pub fn row_is_locked(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(
                s[i].knows_row(),
                s[j].proposal != Some(false)
                    && (s[j].accepted.is_some_and(|a| a.1)
                        || 2 * s.count(|q| s[q].ballot() > s[j].ballot()) > s.n()),
            )
        })
    }
    #[invariant(always)]
    pub fn rows_have_inserts(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].history.iter().all(|&(t, e)| {
                let has_row = s[j].row
                    || s[j].chosen
                    || s[j].proposal == Some(true)
                    || s[j].accepted.is_some_and(|a| a.1 && a.0 >= t);
                implies(e == Event::Saw(false) && has_row, Self::inserts_after(s, t))
            })
        })
    }
    #[invariant(always)]
    pub fn linearizable_so_far(s: &System<Self>) -> bool {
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
