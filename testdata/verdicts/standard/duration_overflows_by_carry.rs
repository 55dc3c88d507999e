// expect: prove --no-infer => exit 1
// One nanosecond more than `MAX` panics.
use heardof::prelude::*;
use std::time::Duration;

#[derive(State)]
pub struct P { pub bad: bool, pub d: Duration }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false, d: Duration::MAX } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.d += Duration::from_nanos(1); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
