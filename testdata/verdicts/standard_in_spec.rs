// expect: check -n 2 => exit 2: `standard!` belongs in a problem
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool, #[output] pub d: Option<bool> }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: input, d: None } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.d = Some(p.x); }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    pub fn chosen(&self) -> Option<bool> { self.d }
    standard!(agreement(chosen));
}
