// expect: prove --no-infer => exit 1
// The start is greater than the end, so `range` panics.
use heardof::prelude::*;
use std::collections::BTreeMap;

#[derive(State)]
pub struct P { pub bad: bool, pub m: BTreeMap<u64, u64> }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { bad: false, m: BTreeMap::from([(1, 1), (3, 3)]) } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, ctx: &Context) { let start = 2 + u64::from(ctx.coin()); p.bad = p.m.range(start..2).any(|_| false); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
