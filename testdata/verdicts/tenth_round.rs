// expect: check => exit 1
// Every run breaks the property in its tenth round, which is beyond the default phases.
use heardof::prelude::*;
#[derive(State)]

pub struct A { pub k: usize }
#[process]
impl Process for A {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _ctx: &Context) -> Self { Self { k: 0 } }
}
pub struct R;
#[round]
impl Round<A> for R {
    type Message = ();
    fn send(_p: &A, _ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut A, mailbox: &Mailbox<()>, ctx: &Context) { p.k += 1; }
    
}
#[spec]
impl A {
    #[property] pub fn small(s: &System<Self>) -> bool { s.forall(|i| s[i].k < 10) }
}
