// expect: prove => exit 1
// No number of good phases sets `done`.
use heardof::prelude::*;
#[derive(State)]
pub struct A { pub armed: bool, pub done: bool }
#[process]
impl Process for A {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _ctx: &Context) -> Self { Self { armed: false, done: false } }
}
pub struct R;
#[round]
impl Round<A> for R {
    type Message = ();
    fn send(_p: &A, _ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut A, mailbox: &Mailbox<()>, ctx: &Context) { let all = mailbox.len() == ctx.n(); p.done = p.done || (p.armed && !all); p.armed = all; }
}
#[spec]
impl A {
    #[liveness(eventually_always)] pub fn all(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[termination] pub fn done(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
