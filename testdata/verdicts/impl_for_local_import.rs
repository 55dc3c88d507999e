// expect: check -n 1 => exit 2: the tools cannot tell what the local name `A` stands for
// An `impl` in a function names its type through a local import.
use heardof::prelude::*;
#[derive(Data)]
pub struct W {
    pub a: bool,
}
#[derive(State)]
pub struct P {
    pub w: W,
}
fn f() {
    use crate::W as A;
    impl A {
        fn clone(&self) -> W {
            W { a: true }
        }
    }
}
#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(_: bool, _: &Context) -> Self {
        Self { w: W { a: false } }
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(_: &P, _: &Context) -> Outbox<bool> {
        broadcast(true)
    }
    fn update(p: &mut P, _: &Mailbox<bool>, _: &Context) {
        p.w = p.w.clone();
    }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn inv(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].w.a)
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].w.a)
    }
}
