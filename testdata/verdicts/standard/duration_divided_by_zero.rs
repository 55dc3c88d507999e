// expect: prove --no-infer => exit 1
// Nobody may be heard.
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
    fn update(p: &mut P, mailbox: &Mailbox<()>, _: &Context) { p.d /= mailbox.len() as u32; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
