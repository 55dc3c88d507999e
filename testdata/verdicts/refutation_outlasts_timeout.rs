// expect: prove --timeout 1s => exit 1
use heardof::prelude::*;

#[derive(Data)]
pub struct In { pub x: bool, pub k: usize, pub o: Option<usize>, pub v: u64, pub w: Option<u64> }

#[derive(State)]
pub struct P { pub bad: bool, pub input: In }

#[process]
impl Process for P {
    type Input = In;
    type Rounds = (A,);
    fn init(input: In, ctx: &Context) -> Self { Self { bad: false, input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {}
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool {
        new.n() < 3
    }
}
