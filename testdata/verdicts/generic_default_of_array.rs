// expect: prove => exit 1 2 3: this default may be that of an array or of a `Vec`
// Compiled, the array is [false, false], not empty.
use heardof::prelude::*;

#[pure]
fn reset<T: Default>(t: &mut T) { *t = T::default(); }

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        let mut votes = [true, true];
        reset(&mut votes);
        p.bad = !votes.iter().all(|v| *v);
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
