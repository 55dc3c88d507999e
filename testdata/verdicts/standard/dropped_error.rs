// expect: prove --no-infer => exit 1
// Without `?` the error is dropped.
use heardof::prelude::*;
type Reply = Result<u64, ()>;
fn below(k: u64, limit: u64) -> Reply { if k < limit { Ok(k) } else { Err(()) } }
fn next(k: u64) -> Reply { let _ = below(k, 2); below(k + 1, 9) }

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
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { if let Ok(k) = next(p.x) { p.x = k; } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].x <= 2) }
}
