// expect: check -n 1 => exit 2: `same` would receive a mutable reference to the state
// The helper returns the `&mut Set`.
use heardof::prelude::*;

#[pure]
fn same<T>(x: T) -> T { x }

#[derive(State)]
pub struct P { pub bad: bool, pub seen: Set<bool>, pub other: Set<bool> }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, seen: Set::new(), other: Set::new() } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { let P { seen, .. } = p; let mut mine = same(seen); mine.insert(true); }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].seen.is_empty()) }
}
