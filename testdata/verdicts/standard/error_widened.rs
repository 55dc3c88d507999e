// expect: check => exit 2: `?` may convert an `i32` to this error of type `i64`
// The sum is an `i32` and overflows, although the error is an `i64`.
use heardof::prelude::*;
fn f(n: usize) -> Result<(), i64> { let mut e = 2147483647; if n > 1 { e += 1; } Err(e)?; Ok(()) }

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
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.bad = f(2).is_ok(); }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
