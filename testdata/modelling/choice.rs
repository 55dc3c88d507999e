//! Each process takes any of the values that it is offered, twice.
use heardof::prelude::*;
#[derive(State)]
pub struct Choice { pub offered: Set<u8>, pub a: Option<u8>, pub b: Option<u8>, pub peer: Option<Pid>, pub rank: usize }
#[process]
impl Process for Choice {
    type Input = ();
    type Rounds = (Take,);
    fn init(_: (), _ctx: &Context) -> Self { Self { offered: Set::of([1, 2, 3]), a: None, b: None, peer: None, rank: 0 } }
}
#[pure]
fn any(set: &Set<u8>, ctx: &Context) -> Option<u8> { ctx.choose_from(set) }
pub struct Take;
#[round]
impl Round<Choice> for Take {
    type Message = ();
    fn send(_p: &Choice, _ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Choice, mailbox: &Mailbox<()>, ctx: &Context) {
        p.a = any(&p.offered, ctx);
        p.b = any(&p.offered, ctx);
    }
}
#[spec]
impl Choice {
    #[invariant]
    pub fn offers(s: &System<Self>) -> bool { s.forall(|i| s[i].offered.all(|v| *v >= 1 && *v <= 3)) }
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| new[i].a.is_none_or(|v| old[i].offered.contains(&v))) }
}
