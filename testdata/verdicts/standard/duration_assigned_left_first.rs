// expect: check => exit 2: Rust evaluates the left side first for a `Duration`
// Unlike for an integer, the index is evaluated first.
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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { let mut all = [p.d, p.d]; let mut k = 0; all[k] += { k += 1; p.d * 2 }; p.bad = all[0] > all[k]; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
