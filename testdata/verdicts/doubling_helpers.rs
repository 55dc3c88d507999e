// expect: check -n 1 --timeout 1s => exit 0 3
// One call makes 2^40 calls, and none has a quantifier.
use heardof::prelude::*;

#[pure]
fn f0(a: bool) -> bool { a }
#[pure]
fn f1(a: bool) -> bool { f0(a) && f0(a) }
#[pure]
fn f2(a: bool) -> bool { f1(a) && f1(a) }
#[pure]
fn f3(a: bool) -> bool { f2(a) && f2(a) }
#[pure]
fn f4(a: bool) -> bool { f3(a) && f3(a) }
#[pure]
fn f5(a: bool) -> bool { f4(a) && f4(a) }
#[pure]
fn f6(a: bool) -> bool { f5(a) && f5(a) }
#[pure]
fn f7(a: bool) -> bool { f6(a) && f6(a) }
#[pure]
fn f8(a: bool) -> bool { f7(a) && f7(a) }
#[pure]
fn f9(a: bool) -> bool { f8(a) && f8(a) }
#[pure]
fn f10(a: bool) -> bool { f9(a) && f9(a) }
#[pure]
fn f11(a: bool) -> bool { f10(a) && f10(a) }
#[pure]
fn f12(a: bool) -> bool { f11(a) && f11(a) }
#[pure]
fn f13(a: bool) -> bool { f12(a) && f12(a) }
#[pure]
fn f14(a: bool) -> bool { f13(a) && f13(a) }
#[pure]
fn f15(a: bool) -> bool { f14(a) && f14(a) }
#[pure]
fn f16(a: bool) -> bool { f15(a) && f15(a) }
#[pure]
fn f17(a: bool) -> bool { f16(a) && f16(a) }
#[pure]
fn f18(a: bool) -> bool { f17(a) && f17(a) }
#[pure]
fn f19(a: bool) -> bool { f18(a) && f18(a) }
#[pure]
fn f20(a: bool) -> bool { f19(a) && f19(a) }
#[pure]
fn f21(a: bool) -> bool { f20(a) && f20(a) }
#[pure]
fn f22(a: bool) -> bool { f21(a) && f21(a) }
#[pure]
fn f23(a: bool) -> bool { f22(a) && f22(a) }
#[pure]
fn f24(a: bool) -> bool { f23(a) && f23(a) }
#[pure]
fn f25(a: bool) -> bool { f24(a) && f24(a) }
#[pure]
fn f26(a: bool) -> bool { f25(a) && f25(a) }
#[pure]
fn f27(a: bool) -> bool { f26(a) && f26(a) }
#[pure]
fn f28(a: bool) -> bool { f27(a) && f27(a) }
#[pure]
fn f29(a: bool) -> bool { f28(a) && f28(a) }
#[pure]
fn f30(a: bool) -> bool { f29(a) && f29(a) }
#[pure]
fn f31(a: bool) -> bool { f30(a) && f30(a) }
#[pure]
fn f32(a: bool) -> bool { f31(a) && f31(a) }
#[pure]
fn f33(a: bool) -> bool { f32(a) && f32(a) }
#[pure]
fn f34(a: bool) -> bool { f33(a) && f33(a) }
#[pure]
fn f35(a: bool) -> bool { f34(a) && f34(a) }
#[pure]
fn f36(a: bool) -> bool { f35(a) && f35(a) }
#[pure]
fn f37(a: bool) -> bool { f36(a) && f36(a) }
#[pure]
fn f38(a: bool) -> bool { f37(a) && f37(a) }
#[pure]
fn f39(a: bool) -> bool { f38(a) && f38(a) }
#[pure]
fn f40(a: bool) -> bool { f39(a) && f39(a) }


#[derive(State)]
pub struct P { pub bad: bool,  }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false,  } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = !f40(true); }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
