// expect: prove --no-infer => exit 0
// Every `Ok` is less than every `Err`.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub r: Result<u8, u8> }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false, r: Ok(9) } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.bad = p.r.is_ok() && p.r >= Err(0); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
