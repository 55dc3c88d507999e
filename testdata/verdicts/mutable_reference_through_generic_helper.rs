// expect: check -n 1 => exit 2: `wrap` would receive a mutable reference to the state
// The helper returns a mutable reference into the state, so compiled code violates `claim`.
use heardof::prelude::*;
#[derive(Data)] pub struct W { pub a: bool }
#[derive(State)] pub struct P { pub w: W }
#[pure] pub fn wrap<T>(x: T) -> Option<T> { Some(x) }

#[process] impl Process for P { type Input = bool; type Rounds = (A,);
  fn init(_: bool, _: &Context) -> Self { Self { w: W { a: false } } } }
pub struct A;
#[round] impl Round<P> for A { type Message = bool;
  fn send(_: &P, _: &Context) -> Outbox<bool> { broadcast(true) }
  fn update(p: &mut P, _: &Mailbox<bool>, _: &Context) { let P { w } = p; let o = wrap(w); if let Some(mut m) = o { m.a = true; } } }
#[spec] impl P { #[invariant(always)] pub fn inv(s: &System<Self>) -> bool { s.forall(|i| !s[i].w.a) }
  #[property] pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].w.a) } }
