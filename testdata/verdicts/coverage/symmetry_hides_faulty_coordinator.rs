// expect: check -n 3 --phases 1 => exit 1
// If p0 is Byzantine, the property panics for only one order of the other processes.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub x: bool,
}
#[process]
impl Process for Node {
    type Input = bool;
    type Rounds = (First,);
    fn init(input: bool, ctx: &Context) -> Self { Self { x: input } }
    fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }
    fn coordinator(_: Phase, _: usize, _: &()) -> Pid { Pid::new(0) }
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
    #[property]
    pub fn wanted(s: &System<Self>) -> bool { s.round() > 0 || s.exists(|i| !s[i].x || !s[s.coordinator()].x) }
    #[initial]
    pub fn initial_holds(s: &System<Self>) -> bool { s.exists(|i| !s[i].x) }
}
