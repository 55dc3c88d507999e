//! Recipe: a lease. Timers count down once in each phase, and one clock may run twice as fast as
//! another. A grant arrives in the phase of its request, or never.
//!
//! `heardof check lease.rs -n 3 --phases 6`

use heardof::prelude::*;

#[pure]
const SERVER: Pid = Pid::new(0);
/// How long a client uses its lease, in ticks of its own clock.
#[pure]
const LEASE_TICKS: u8 = 2;
/// How long the server waits until it grants the next lease, in ticks of its own clock.
#[pure]
const WAIT_TICKS: u8 = 2 * LEASE_TICKS;

#[derive(State, Default)]
pub struct Node {
    /// The ticks that are left of a client's lease, or of the server's wait.
    pub timer: u8,
    pub grantee: Option<Pid>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Grant);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = ();
    fn send(_: &Node, ctx: &Context) -> Outbox<()> {
        if ctx.id() == SERVER { silent() } else { to(SERVER, ()) }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        let ticks = if ctx.coin() { 2 } else { 1 };
        p.timer = p.timer.saturating_sub(ticks);

        if p.timer == 0 && !mailbox.is_empty() {
            p.grantee = ctx.choose_from(&mailbox.senders());
            p.timer = WAIT_TICKS;
        }
    }
}

pub struct Grant;

#[round]
impl Round<Node> for Grant {
    type Message = ();
    fn send(p: &Node, _: &Context) -> Outbox<()> {
        p.grantee.map_or_else(silent, |client| to(client, ()))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _: &Context) {
        p.grantee = None;
        if mailbox.contains_key(&SERVER) {
            p.timer = LEASE_TICKS;
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn exclusive(s: &System<Self>) -> bool {
        s.count(|i| i != SERVER && s[i].timer > 0) <= 1
    }
    #[sometimes]
    pub fn granted(s: &System<Self>) -> bool {
        s.exists(|i| i != SERVER && s[i].timer > 0)
    }
}
