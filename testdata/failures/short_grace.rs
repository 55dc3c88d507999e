//! A server keeps a session for a grace period, and its client uses it for almost two terms.
//! Expected: not proved. The period is too short, but no checker gets that far. With the
//! constants 3 and 5 in the place of these, the design is safe.
use heardof::prelude::*;

const USE: u64 = 400_000_000;
const GRACE: u64 = 500_000_000;

#[derive(State)]
pub struct Session {
    pub client: u64,
    pub server: u64,
}

#[process]
impl Process for Session {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_: (), _: &Context) -> Self {
        Self { client: 2 * USE - 1, server: GRACE }
    }
}

pub struct Tick;

#[round]
impl Round<Session> for Tick {
    type Message = ();
    fn send(_: &Session, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Session, _: &Mailbox<()>, _: &Context) {
        p.client = p.client.saturating_sub(1);
        p.server = p.server.saturating_sub(1);
    }
}

#[spec]
impl Session {
    #[property]
    pub fn covered(s: &System<Self>) -> bool {
        s.forall(|i| s[i].client == 0 || s[i].server > 0)
    }
}
