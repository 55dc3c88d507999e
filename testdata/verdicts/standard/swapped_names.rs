// expect: prove --no-infer => exit 1
// The imports exchange the two names.
use heardof::prelude::*;
#[derive(Data, Copy)] pub enum Role { Follower, Leader }

#[derive(State)]
pub struct P { pub bad: bool, pub role: Role }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false, role: Role::Follower } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Role::{Follower as Leader, Leader as Follower}; p.bad = p.role == Leader; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
