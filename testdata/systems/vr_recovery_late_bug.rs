//! Expected: `agreement` is violated with n = 3.
//! A restart of Viewstamped Replication also loses the view ("Recovering Shared Objects Without
//! Stable Storage", DISC 2017, extended version, B.1).
use heardof::prelude::*;

#[derive(Data, Copy, Default)]
pub enum Status {
    #[default]
    Normal,
    ViewChange,
    /// A quorum has started the view change.
    Reporting,
    Recovering,
}

#[derive(Data, Copy)]
pub enum Event {
    Timeout,
    Write,
}

#[derive(Data, Copy, Default)]
pub struct Memory {
    pub status: Status,
    pub view: usize,
    /// The view in which a value was accepted, and the value.
    pub slot: Option<(usize, usize)>,
}

#[derive(State)]
#[requests(Event)]
pub struct Replica {
    pub memory: Memory,
    #[ghost]
    pub replied: Option<usize>,
}

type Ctx = Context<(), Event>;

fn primary(view: usize, n: usize) -> Pid {
    Pid::new(view % n)
}

#[process]
impl Process for Replica {
    type Input = ();
    type Rounds = (StartViewChange, DoViewChange, Prepare, PrepareOk);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self { memory: Memory::default(), replied: None }
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.memory = Memory { status: Status::Recovering, view: 0, slot: None };
    }
}

pub struct StartViewChange;

#[round]
impl Round<Replica> for StartViewChange {
    type Message = usize;
    fn send(p: &Replica, _: &Ctx) -> Outbox<usize> {
        let is_changing = matches!(p.memory.status, Status::ViewChange | Status::Reporting);
        broadcast_some(&is_changing.then_some(p.memory.view))
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<usize>, ctx: &Ctx) {
        let me = &mut p.memory;
        if me.status == Status::Recovering {
            return;
        }
        if let Some(&view) = mailbox.max()
            && view > me.view
        {
            (me.view, me.status) = (view, Status::ViewChange);
        }
        let others = mailbox.iter().filter(|&(q, &v)| q != ctx.id() && v == me.view).count();
        if me.status == Status::ViewChange && 2 * (others + 1) > ctx.n() {
            me.status = Status::Reporting;
        }
    }
}

pub struct DoViewChange;

#[round]
impl Round<Replica> for DoViewChange {
    type Message = Memory;
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<Memory> {
        match p.memory.status {
            Status::Reporting => to(primary(p.memory.view, ctx.n()), p.memory),
            _ => silent(),
        }
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<Memory>, ctx: &Ctx) {
        let me = &mut p.memory;
        let reports = mailbox.filter(|m| m.view == me.view);
        if me.status == Status::Reporting && 2 * reports.len() > ctx.n() {
            let best = reports.values().filter_map(|m| m.slot).max();
            me.slot = Some((me.view, best.map_or(me.view, |(_, value)| value)));
            me.status = Status::Normal;
        }
    }
}

/// Also stands for StartView, and for the responses to a recovering replica. The phase is the nonce
/// of its request, so it ignores responses that arrive late.
pub struct Prepare;

#[round]
impl Round<Replica> for Prepare {
    type Message = (Phase, Memory);
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<(Phase, Memory)> {
        broadcast_some(&(p.memory.status == Status::Normal).then_some((ctx.phase(), p.memory)))
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<(Phase, Memory)>, ctx: &Ctx) {
        let mailbox = mailbox.map(|&(nonce, memory)| (nonce == ctx.phase()).then_some(memory));
        if let Some(view) = mailbox.values().map(|m| m.view).max()
            && let Some(leader) = mailbox.get(primary(view, ctx.n()))
            && leader.view == view
            && view >= p.memory.view
            && (p.memory.status != Status::Recovering || 2 * mailbox.len() > ctx.n())
        {
            p.memory = *leader;
        }
    }
}

pub struct PrepareOk;

#[round]
impl Round<Replica> for PrepareOk {
    type Message = (usize, usize);
    fn send(p: &Replica, ctx: &Ctx) -> Outbox<(usize, usize)> {
        match p.memory {
            Memory { status: Status::Normal, view, slot: Some(slot) } => {
                to(primary(view, ctx.n()), slot)
            }
            _ => silent(),
        }
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<(usize, usize)>, ctx: &Ctx) {
        let me = &mut p.memory;
        if let Some(slot) = me.slot
            && 2 * mailbox.count(|m| *m == slot) > ctx.n()
        {
            p.replied = Some(slot.1);
        }
        match ctx.request() {
            Some(Event::Timeout) if me.status != Status::Recovering => {
                me.view += 1;
                me.status = Status::ViewChange;
            }
            Some(Event::Write) if me.status == Status::Normal && me.slot.is_none() => {
                me.slot = (ctx.id() == primary(me.view, ctx.n())).then_some((me.view, me.view));
            }
            _ => {}
        }
    }
}

#[spec]
impl Replica {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].replied.zip(s[j].replied).is_none_or(|(a, b)| a == b))
    }
}
