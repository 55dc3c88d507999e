// expect: prove => exit 0
// The invariant that the cache is at most the count is inferred, without the hidden fields.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub count: u64,
    pub cache: u64,
    pub shown: u64,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { count: 0, cache: 0, shown: 0 }
    }
    const LATE_MESSAGES: bool = true;
    fn restart(p: &mut Self, _: &Context) {
        p.cache = 0;
    }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.count)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.shown = p.cache;
        if mailbox.get(ctx.coordinator()).is_some() {
            p.count += 1;
            p.cache = p.count;
        }
    }
}

#[spec]
impl P {
    #[restart_limit]
    pub fn some_keep(s: &System<Self>) -> bool {
        s.exists(|i| s[i].cache > 0)
    }
    #[property]
    pub fn never_ahead(s: &System<Self>) -> bool {
        s.forall(|i| s[i].shown <= s[i].count)
    }
}
