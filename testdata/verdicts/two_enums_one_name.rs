// expect: prove => exit 2: two different types are called `K`
use heardof::prelude::*;

pub mod a { use heardof::prelude::*; #[derive(Data)] pub enum K { Low, High } }
pub mod b { use heardof::prelude::*; #[derive(Data)] pub enum K { High, Low } }

#[derive(State)]
pub struct P { pub bad: bool, pub u: a::K, pub v: b::K }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, u: a::K::Low, v: b::K::Low } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = a::K::Low < a::K::High; }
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
