//! The holder of a lock passes it to any process.

use heardof::prelude::*;

#[derive(State)]
pub struct DecentralizedLock {
    pub holds: bool,
    pub passing_to: Option<Pid>,
}

#[process]
impl Process for DecentralizedLock {
    type Input = ();
    type Rounds = (Pass,);
    fn init(_input: (), ctx: &Context) -> Self {
        Self { holds: ctx.id().index() == 0, passing_to: None }
    }
}

pub struct Pass;

#[round]
impl Round<DecentralizedLock> for Pass {
    type Message = ();
    fn send(p: &DecentralizedLock, _ctx: &Context) -> Outbox<Self::Message> {
        match p.passing_to {
            Some(next) => to(next, ()),
            None => silent(),
        }
    }
    fn update(p: &mut DecentralizedLock, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.passing_to = None;
        if !mailbox.is_empty() {
            p.holds = true;
        } else if p.holds && ctx.coin() {
            p.holds = false;
            p.passing_to = ctx.choose_from(&ctx.processes());
        }
    }
}

#[spec]
impl DecentralizedLock {
    #[property]
    pub fn mutual_exclusion(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].holds || !s[j].holds)
    }
    #[sometimes]
    pub fn moved(s: &System<Self>) -> bool {
        s.exists(|i| s[i].holds && i.index() > 0)
    }
}
