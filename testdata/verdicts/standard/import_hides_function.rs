// expect: prove --no-infer => exit 1
// The imported function hides that of the module.
use heardof::prelude::*;
fn no() -> bool { false }
mod other { pub fn yes() -> bool { true } }

#[derive(State)]
pub struct P { pub bad: bool }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use other::yes as no; p.bad = no(); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
