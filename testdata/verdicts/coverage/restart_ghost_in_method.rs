// expect: prove => exit 2: a ghost field keeps its value in a restart
// The assignment to the ghost field in the method would have no effect.
use heardof::prelude::*;
#[pure]
impl Node {
    fn crash(&mut self) { self.lost |= self.in_memory != self.on_disk; self.in_memory = self.on_disk; }
}
#[derive(State)]
pub struct Node {
    pub in_memory: bool,
    pub on_disk: bool,
    #[ghost] pub lost: bool,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context) -> Self { Self { in_memory: false, on_disk: false, lost: false } }
    fn restart(p: &mut Self, ctx: &Context) { p.crash(); }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) { p.on_disk = p.in_memory; p.in_memory = true; }
}
#[spec]
impl Node {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool { s.forall(|i| !s[i].lost) }
}
