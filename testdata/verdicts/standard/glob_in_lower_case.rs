// expect: prove --no-infer => exit 1 2: `leader` is imported here, and is also a name in a pattern
// `leader` is a variant, although it is spelled like a variable.
use heardof::prelude::*;
#[derive(Data, Copy)] pub enum Role { Follower, leader }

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Role::*; p.bad = match p.role { leader => false, _ => true }; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
