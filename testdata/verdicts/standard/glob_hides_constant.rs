// expect: prove --no-infer => exit 1
// `A` is the variant, and not the constant.
use heardof::prelude::*;
#[derive(Data)] pub enum Kind { A, B }
const A: u8 = 2;
const B: u8 = 1;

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use Kind::*; p.bad = A < B; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
