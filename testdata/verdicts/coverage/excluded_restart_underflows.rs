// expect: check -n 1 --phases 3 => exit 0
// Only a second restart would underflow, and the limit excludes it.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    #[restarts] pub restarts: usize,
    pub spare: usize,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context) -> Self { Self { restarts: 0, spare: 1 } }
    fn restart(p: &mut Self, ctx: &Context) { p.spare -= 1; }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {  }
}
#[spec]
impl Node {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].restarts + s[i].spare == 1) }
    #[restart_limit]
    pub fn at_most_once(s: &System<Self>) -> bool { s.forall(|i| s[i].restarts <= 1) }
}
