// expect: prove => exit 1 2 3: a mutable reference to a mutable reference is outside the subset here
// Compiled, the references are swapped, not the values.
use heardof::prelude::*;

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
        let (mut a, mut b) = (1u8, 2u8);
        let (mut current, mut next) = (&mut a, &mut b);
        std::mem::swap(&mut current, &mut next);
        *current = 0;
        p.bad = b == 0;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
