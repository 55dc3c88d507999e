// expect: check -n 1 => exit 0
use heardof::prelude::*;

#[derive(Data)]
pub enum K { Lo, #[cfg(test)] Hi }

#[derive(State)]
pub struct P { pub bad: bool, pub k: K }

#[process]
impl Process for P {
    type Input = K;
    type Rounds = (A,);
    fn init(input: K, ctx: &Context) -> Self { Self { bad: false, k: input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = p.k != K::Lo; }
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
    #[invariant(always)]
    pub fn inv(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k == K::Lo)
    }
}
