// expect: check -n 1 => exit 0 2: `pop` changes a value that cannot change here
// `pop` changes the copy.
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
        p.x = p.v.clone().pop().unwrap();
    }
}
#[spec]
impl P {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].done || s[i].v.len() == 3)
    }
}
