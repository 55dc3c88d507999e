// expect: prove --no-infer => exit 1
// The reference points to the error.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub r: Result<u64, u64> }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { r: Err(0) } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { if let Err(e) = p.r.as_mut() { *e = 5; } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].r != Err(5)) }
}
