// expect: check => exit 2: `low` is imported here, and is also a name in a pattern
// `low` compares with the constant.
use heardof::prelude::*;
const LOW: u8 = 1;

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { use self::LOW as low; p.bad = match 3 { low => false, _ => true }; }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
