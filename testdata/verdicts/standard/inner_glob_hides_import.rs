// expect: prove --no-infer => exit 1 2: `Down::*` gives `High` a meaning that the tools cannot follow
// The inner glob hides the outer names.
use heardof::prelude::*;
#[derive(Data)] pub enum Up { Low, High }
#[derive(Data)] pub enum Down { High, Low }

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
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Up::{High, Low}; { use Down::*; p.bad = High < Low; } }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
