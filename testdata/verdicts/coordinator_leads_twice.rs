// expect: check -n 2 --phases 2 => exit 1
// The claim holds under rotation only.
use heardof::prelude::*;
#[derive(Data)]
pub struct Limits { pub most: usize, pub strict: bool }
#[derive(State)]
#[parameters(Limits)]
pub struct Streak { pub led: usize, #[output] pub done: Option<bool> }
#[process]
impl Process for Streak {
    type Input = ();
    type Rounds = (Lead,);
    fn init(_: (), _ctx: &Context<Limits>) -> Self { Self { led: 0, done: None } }
    fn coordinator(phase: Phase, n: usize, _: &Limits) -> Pid { phase.any_process(n) }
}
pub struct Lead;
#[round]
impl Round<Streak> for Lead {
    type Message = ();
    fn send(_p: &Streak, ctx: &Context<Limits>) -> Outbox<()> { if ctx.is_coordinator() { broadcast(()) } else { silent() } }
    fn update(p: &mut Streak, mailbox: &Mailbox<()>, ctx: &Context<Limits>) {
        p.led = if ctx.is_coordinator() { (p.led + 1).min(ctx.parameters().most) } else { 0 };
        if !mailbox.is_empty() { p.done = Some(true); }
    }
}
#[spec]
impl Streak {
    #[resilience]
    pub fn several(n: usize, limits: &Limits) -> bool { n >= 2 && limits.most >= 1 }
    #[invariant]
    pub fn capped(s: &System<Self>) -> bool { s.forall(|i| s[i].led <= s.parameters().most) }
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].led <= 1) }
    #[liveness]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool { ho.forall(|p| ho.of(p).contains(&ho.coordinator())) }
    #[progress(stage = 1)]
    pub fn informed(s: &System<Self>) -> bool { s.forall(|i| s[i].done.is_some()) }
    #[termination]
    pub fn done(s: &System<Self>) -> bool { s.forall(|i| s[i].done.is_some()) }
}
