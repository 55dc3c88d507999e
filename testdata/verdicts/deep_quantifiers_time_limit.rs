// expect: check -n 5 --timeout 1s => exit 0 3
// One evaluation of the claim takes 5^16 steps.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = true; }
}

#[spec]
impl P {
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i0| s.forall(|i1| s.forall(|i2| s.forall(|i3| s.forall(|i4| s.forall(|i5| s.forall(|i6| s.forall(|i7| s.forall(|i8| s.forall(|i9| s.forall(|i10| s.forall(|i11| s.forall(|i12| s.forall(|i13| s.forall(|i14| s.forall(|i15| (s[i0].done && s[i1].done && s[i2].done && s[i3].done && s[i4].done && s[i5].done && s[i6].done && s[i7].done && s[i8].done && s[i9].done && s[i10].done && s[i11].done && s[i12].done && s[i13].done && s[i14].done && s[i15].done) || s.n() > 0)))))))))))))))) }
}
