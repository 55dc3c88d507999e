// expect: prove => exit 2: `PartialOrd` is implemented twice for `K`: its derive has it
use heardof::prelude::*;

#[derive(Data)]
pub enum K { Hi, Lo }
impl PartialOrd for K { fn partial_cmp(&self, _: &K) -> Option<std::cmp::Ordering> { Some(std::cmp::Ordering::Less) } }

#[derive(State)]
pub struct P { pub bad: bool, pub k: K }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, k: K::Hi } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = K::Lo < K::Hi; }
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
}
