//! Copies inside a component, each between other rounds. The innermost algorithm uses everything
//! that a context offers, so compiled and generated code must translate it alike.

use heardof::components::*;
use heardof::prelude::*;

#[derive(Data)]
pub struct Owner {
    pub id: Pid,
}

#[derive(Data, Default)]
pub struct Seen {
    pub request: Option<bool>,
    pub coin: bool,
}

#[derive(State)]
#[parameters(Owner)]
#[requests(bool)]
pub struct Clock {
    pub is_owner: bool,
    pub ticks: usize,
    pub seen: Seen,
}

#[process]
impl Process for Clock {
    type Input = ();
    type Rounds = (Tick, Tick);
    fn init(_input: (), ctx: &Context<Owner, bool>) -> Self {
        let is_owner = ctx.id() == ctx.parameters().id;
        Self { is_owner, ticks: ctx.round(), seen: Seen::default() }
    }
}

pub struct Tick;

#[round]
impl Round<Clock> for Tick {
    type Message = bool;
    fn send(p: &Clock, ctx: &Context<Owner, bool>) -> Outbox<bool> {
        match p.seen.request {
            Some(true) => to_all(&ctx.processes(), p.is_owner),
            Some(false) => each(&ctx.processes(), |q| (q != ctx.id()).then_some(p.seen.coin)),
            None => to(ctx.parameters().id, ctx.is_coordinator()),
        }
    }
    fn update(p: &mut Clock, mailbox: &Mailbox<bool>, ctx: &Context<Owner, bool>) {
        p.ticks = ctx.round() + 1;
        if mailbox.pick(|_| true) == Some(&true) {
            p.seen = Seen { request: ctx.request().copied(), coin: ctx.coin() };
        }
    }
}

#[spec]
impl Clock {
    #[property]
    pub fn counts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ticks == s.round())
    }
    #[invariant(always)]
    pub fn counted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ticks == s.round())
    }
}

#[derive(State)]
#[requests(bool)]
pub struct Clocks {
    pub each: Map<Pid, Clock>,
}

#[process]
impl Process for Clocks {
    type Input = ();
    type Rounds = Chain<(Pause,), CopiesOf<Each>>;
    fn init(_input: (), _ctx: &Context<(), bool>) -> Self {
        Self { each: Map::new() }
    }
}

pub struct Pause;
pub struct Each;

#[round]
impl Round<Clocks> for Pause {
    type Message = ();
    fn send(_p: &Clocks, _ctx: &Context<(), bool>) -> Outbox<()> {
        silent()
    }
    fn update(_p: &mut Clocks, _mailbox: &Mailbox<()>, _ctx: &Context<(), bool>) {}
}

#[round]
impl Copies<Clocks> for Each {
    type Key = Pid;
    type Algorithm = Clock;
    fn state(p: &Clocks) -> &Map<Pid, Clock> {
        &p.each
    }
    fn state_mut(p: &mut Clocks) -> &mut Map<Pid, Clock> {
        &mut p.each
    }
    fn keys(processes: &Set<Pid>, _parameters: &()) -> Set<Pid> {
        processes.clone()
    }
    fn input(_p: &Clocks, _key: &Pid) {}
    fn parameters(_parameters: &(), key: &Pid) -> Owner {
        Owner { id: *key }
    }
}

#[pure]
fn is_in_phase(clocks: &Clocks, key: Pid, phase: Phase) -> bool {
    let start = 2 * phase.number();
    clocks.each.get(&key).is_none_or(|clock| clock.ticks == start || clock.ticks == start + 1)
}

#[spec]
impl Clocks {
    #[property]
    pub fn in_phase(s: &System<Self>) -> bool {
        s.forall_pairs(|i, key| is_in_phase(&s[i], key, s.phase()))
    }
}

#[derive(State)]
#[requests(bool)]
pub struct Nested {
    pub clocks: Option<Clocks>,
}

#[process]
impl Process for Nested {
    type Input = ();
    type Rounds = Chain<(Wait,), RoundsOf<Below>>;
    fn init(_input: (), _ctx: &Context<(), bool>) -> Self {
        Self { clocks: None }
    }
}

pub struct Wait;
pub struct Below;

#[round]
impl Round<Nested> for Wait {
    type Message = ();
    fn send(_p: &Nested, _ctx: &Context<(), bool>) -> Outbox<()> {
        silent()
    }
    fn update(_p: &mut Nested, _mailbox: &Mailbox<()>, _ctx: &Context<(), bool>) {}
}

#[round]
impl Component<Nested> for Below {
    type Algorithm = Clocks;
    fn state(p: &Nested) -> &Option<Clocks> {
        &p.clocks
    }
    fn state_mut(p: &mut Nested) -> &mut Option<Clocks> {
        &mut p.clocks
    }
    fn input(_p: &Nested) {}
}

#[spec]
impl Nested {
    #[property]
    pub fn in_phase(s: &System<Self>) -> bool {
        s.forall_pairs(|i, key| {
            s[i].clocks.as_ref().is_none_or(|clocks| is_in_phase(clocks, key, s.phase()))
        })
    }
}
