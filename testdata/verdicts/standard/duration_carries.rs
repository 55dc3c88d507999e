// expect: prove --no-infer => exit 0
// The deadline stays ahead of the clock, across whole seconds.
use heardof::prelude::*;
use std::time::Duration;
const TIMEOUT: Duration = Duration::from_millis(1500);

#[derive(State)]
pub struct P { pub now: Duration, pub deadline: Duration }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { now: Duration::ZERO, deadline: TIMEOUT } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.now += Duration::from_millis(700); if p.now >= p.deadline { p.deadline = p.now + TIMEOUT; } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].now < s[i].deadline && s[i].deadline <= s[i].now + TIMEOUT) }
}
