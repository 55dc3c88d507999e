// expect: check -n 1 => exit 1 2: the integer type behind `a parameter or result of the closure` is not visible here
// The first call makes `k` a `u8`, so the second overflows.
use heardof::prelude::*;
#[derive(State)]
pub struct P {
    pub x: usize,
    pub v: Vec<usize>,
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { x: 0, v: vec![1, 2, 3], done: false }
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut P, _: &Mailbox<()>, _: &Context) {
        if p.done {
            return;
        }
        p.done = true;
        let double = |k| k + k;
        p.x = usize::from(double(1u8) > 0) + usize::from(double(200) > 0);
    }
}
#[spec]
impl P {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].done || s[i].x == 2)
    }
}
