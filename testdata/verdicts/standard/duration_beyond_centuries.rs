// expect: check -n 1 --phases 80 => exit 0
// More nanoseconds than `u64` has are no overflow.
use heardof::prelude::*;
use std::time::Duration;

#[derive(State)]
pub struct P { pub bad: bool, pub d: Duration }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false, d: Duration::from_secs(1) } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { let old = p.d; p.d = p.d.saturating_mul(2); p.bad = p.d < old; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
