// expect: prove => exit 2: only the tools fill `sent`, and a node leaves it empty
// `restart` would see an empty history.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    #[sent(First)] pub sent: Set<(Pid, ())>,
    pub repeats: bool,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(input: (), ctx: &Context) -> Self { Self { sent: Set::new(), repeats: false } }
    fn restart(p: &mut Self, ctx: &Context) { p.repeats = !p.sent.is_empty(); }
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
    pub fn wanted(s: &System<Self>) -> bool { s.forall(|i| !s[i].repeats) }
}
