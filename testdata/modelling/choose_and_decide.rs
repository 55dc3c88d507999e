//! One-Third Rule, in which a process also notes one of the processes that it hears.
use heardof::prelude::*;
#[derive(State)]
pub struct Drift { pub x: u8, pub asked: Option<Pid>, #[output] pub decision: Option<u8> }
#[process]
impl Process for Drift {
    type Input = u8;
    type Rounds = (Exchange,);
    fn init(x: u8, _ctx: &Context) -> Self { Self { x, asked: None, decision: None } }
}
pub struct Exchange;
#[round]
impl Round<Drift> for Exchange {
    type Message = u8;
    fn send(p: &Drift, _ctx: &Context) -> Outbox<u8> { broadcast(p.x) }
    fn update(p: &mut Drift, mailbox: &Mailbox<u8>, ctx: &Context) {
        p.asked = ctx.choose_from(&mailbox.senders());
        if 3 * mailbox.len() > 2 * ctx.n() && let Some(v) = mailbox.most_often() {
            p.x = *v;
            if 3 * mailbox.count(|m| m == v) > 2 * ctx.n() { p.decision = Some(*v); }
        }
    }
}
#[spec]
impl Drift {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool { s.forall_pairs(|i, j| s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision) }
}
