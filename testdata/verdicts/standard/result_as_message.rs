// expect: prove --no-infer => exit 0
// Only the errors carry large numbers.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub x: u64 }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { x: 0 } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = Result<u64, u64>;
    fn send(p: &P, _: &Context) -> Outbox<Result<u64, u64>> { broadcast(if p.x == 0 { Ok(1) } else { Err(7) }) }
    fn update(p: &mut P, mailbox: &Mailbox<Result<u64, u64>>, _: &Context) { if let Some(&Ok(k)) = mailbox.pick(|m| m.is_ok()) { p.x = k; } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].x <= 1) }
}
