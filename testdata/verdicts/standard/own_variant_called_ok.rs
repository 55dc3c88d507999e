// expect: prove --no-infer => exit 1
// The glob hides the `Ok` of std, and has the other order.
use heardof::prelude::*;
#[derive(Data)] pub enum Reply { Err(u8), Ok(u8) }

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Reply::*; p.bad = Err(1) < Ok(1); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
