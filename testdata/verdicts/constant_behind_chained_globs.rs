// expect: check -n 1 => exit 2: `yes` is also an item in scope, so this pattern may compare instead of binding
// Each glob import depends on the one before it, and the last brings a constant into a pattern.
use heardof::prelude::*;
#[derive(Data)]
pub struct W {
    pub a: bool,
}
#[derive(State)]
pub struct P {
    pub w: W,
}
mod o {
    pub mod m {
        pub mod n {
            use heardof::prelude::*;
            pub const yes: bool = true;
            #[pure]
            pub fn f() -> bool {
                true
            }
        }
    }
}
use m::*;
use n::*;
use o::*;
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
        p.w.a = match false {
            yes => false,
            _ => true,
        };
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
