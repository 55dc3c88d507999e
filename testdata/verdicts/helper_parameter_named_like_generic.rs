// expect: check -n 1 => exit 2: `V` is another type in `impl Process`
// The helper's `V` is `i32`, and no `i32` occurs in the state.
use heardof::prelude::*;

#[pure]
fn occurs<U: Value, V: Value>(s: &System<P<U>>, w: &V) -> bool { s.exists_value(|v: &V| v == w) }

#[derive(State)]
pub struct P<V: Value> { pub bad: bool, pub x: u8, pub v: V }

#[process]
impl<V: Value> Process for P<V> {
    type Input = V;
    type Rounds = (A,);
    fn init(input: V, ctx: &Context) -> Self { Self { bad: false, x: 3, v: input } }
}

pub struct A;

#[round]
impl<V: Value> Round<P<V>> for A {
    type Message = bool;
    fn send(p: &P<V>, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P<V>, mailbox: &Mailbox<bool>, ctx: &Context) {  }
}

#[spec]
impl<V: Value> P<V> {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { occurs(s, &3) }
}

heardof::cli!(P<u8>);
