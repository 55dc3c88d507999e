// expect: check -n 1 => exit 1
// `seen` is a `&mut Set`, so the insertion changes the state.
use heardof::prelude::*;



#[derive(State)]
pub struct P { pub bad: bool, pub seen: Set<bool> }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, seen: Set::new() } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { let P { seen, .. } = p; let mut mine = seen; mine.insert(true); }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].seen.is_empty()) }
}
