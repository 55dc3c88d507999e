// expect: prove --no-infer => exit 0
// The wait doubles up to a limit.
use heardof::prelude::*;
use std::time::Duration;
const LIMIT: Duration = Duration::from_secs(8);

#[derive(State)]
pub struct P { pub wait: Duration }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { wait: Duration::from_millis(300) } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.wait = (p.wait * 2).min(LIMIT); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].wait <= LIMIT) }
}
