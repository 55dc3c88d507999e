// expect: prove --no-infer => exit 1
// As a binding, `Leader` would match every role.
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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Role::*; p.bad = match p.role { Leader => false, _ => true }; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
