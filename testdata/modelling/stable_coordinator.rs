//! Wrong: a second process takes the token after it has heard all of at least four processes under one coordinator for seven phases.
use heardof::prelude::*;

#[derive(State)]
pub struct StableCoordinator {
    pub streak: u8,
    pub last: Option<Pid>,
    pub token: bool,
}

#[process]
impl Process for StableCoordinator {
    type Input = ();
    type Rounds = (Beat,);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { streak: 0, last: None, token: false }
    }
    fn coordinator(phase: Phase, n: usize, _: &()) -> Pid {
        phase.any_process(n)
    }
}

pub struct Beat;

#[round]
impl Round<StableCoordinator> for Beat {
    type Message = ();
    fn send(_p: &StableCoordinator, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut StableCoordinator, mailbox: &Mailbox<()>, ctx: &Context) {
        p.streak = if mailbox.len() == ctx.n() && p.last == Some(ctx.coordinator()) { (p.streak + 1).min(7) } else { 0 };
        p.last = Some(ctx.coordinator());
        p.token = ctx.is_coordinator() || (p.streak == 7 && ctx.n() >= 4);
    }
}

#[spec]
impl StableCoordinator {
    #[property]
    pub fn one_token(s: &System<Self>) -> bool {
        s.count(|i| s[i].token) <= 1
    }
}
