// expect: prove --timeout=2s --no-hints => exit 1 3
// If all messages of a phase are late, each process has heard all, and blocks for ever.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub done: bool,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(input: (), ctx: &Context) -> Self { Self { done: false } }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = Phase;
    fn send(p: &Node, ctx: &Context) -> Outbox<Phase> { broadcast(ctx.phase()) }
    fn update(p: &mut Node, mailbox: &Mailbox<Phase>, ctx: &Context) { p.done |= mailbox.len() == ctx.n(); }
    fn ready(p: &Node, mailbox: &Mailbox<Phase>, ctx: &Context) -> Progress { if 2 * mailbox.count(|m| *m == ctx.phase()) > ctx.n() { Progress::GoAhead } else { Progress::Block } }
}
#[spec]
impl Node {
    #[liveness]
    pub fn all_arrive(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[progress(stage = 1)]
    pub fn stage(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
    #[termination]
    pub fn all_done(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
