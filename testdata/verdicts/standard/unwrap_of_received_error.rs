// expect: prove --no-infer => exit 1
// A received `Err` makes `unwrap` panic.
use heardof::prelude::*;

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
    type Message = Result<bool, ()>;
    fn send(p: &P, _: &Context) -> Outbox<Result<bool, ()>> { broadcast(if p.bad { Ok(false) } else { Err(()) }) }
    fn update(p: &mut P, mailbox: &Mailbox<Result<bool, ()>>, _: &Context) { if let Some(m) = mailbox.max() { p.bad = m.unwrap(); } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
