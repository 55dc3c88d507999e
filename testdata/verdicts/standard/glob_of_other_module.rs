// expect: check => exit 2: `Role::*` gives `leader` a meaning that the tools cannot follow
// The same for an enum that is declared elsewhere.
use heardof::prelude::*;
mod roles { use super::*; #[derive(Data, Copy)] pub enum Role { Follower, leader } }
use roles::Role;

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use roles::Role::*; p.bad = match p.role { leader => false, _ => true }; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
