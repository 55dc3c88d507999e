// expect: check => exit 2: `Result<(), Low>` and `Result<(), High>` are different types
// `?` calls `From`, which the tools do not read.
use heardof::prelude::*;
#[derive(Data)] pub struct Low;
#[derive(Data)] pub struct High;
impl From<Low> for High { fn from(_: Low) -> High { High } }
fn inner() -> Result<(), Low> { Err(Low) }
fn outer() -> Result<(), High> { inner()?; Ok(()) }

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.bad = outer().is_ok(); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
