// expect: prove --no-infer => exit 0
// The loop copies only small keys.
use heardof::prelude::*;
use std::collections::BTreeSet;

#[derive(State)]
pub struct P { pub all: BTreeSet<u64>, pub small: BTreeSet<u64> }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self { Self { all: BTreeSet::from([1, 5]), small: BTreeSet::new() } }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { for k in p.all.range(..5) { p.small.insert(*k); } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].small.iter().all(|k| *k < 5)) }
}
