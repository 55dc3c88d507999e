//! Expected: `check` holds, and inference fails, because `distinct` needs the parity of both ids.
//!
//! A process opens streams with even ids, and pushes streams with odd ids, as in HTTP/2.

use heardof::prelude::*;

#[derive(State)]
pub struct StreamIds {
    pub even: u64,
    pub odd: u64,
    pub opened: u64,
    pub closed: u64,
    pub has_collided: bool,
}

#[process]
impl Process for StreamIds {
    type Input = ();
    type Rounds = (Open, Push);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { even: 0, odd: 1, opened: 0, closed: 0, has_collided: false }
    }
}

pub struct Open;
pub struct Push;

#[round]
impl Round<StreamIds> for Open {
    type Message = ();
    fn send(_p: &StreamIds, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut StreamIds, _mailbox: &Mailbox<()>, ctx: &Context) {
        if ctx.coin() {
            p.closed = p.opened;
            p.opened = p.even;
            p.even += 2;
        }
    }
}

#[round]
impl Round<StreamIds> for Push {
    type Message = ();
    fn send(_p: &StreamIds, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut StreamIds, _mailbox: &Mailbox<()>, ctx: &Context) {
        p.has_collided |= p.even == p.odd;
        if ctx.coin() {
            p.odd += 2;
        }
    }
}

#[spec]
impl StreamIds {
    /// Follows from two comparisons.
    #[property]
    pub fn closes_used_ids(s: &System<Self>) -> bool {
        s.forall(|i| s[i].closed <= s[i].even)
    }
    #[property]
    pub fn distinct(s: &System<Self>) -> bool {
        s.forall(|i| s[i].even != s[i].odd)
    }
    /// Inductive together with `distinct`.
    #[property]
    pub fn no_collision(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].has_collided)
    }
}
