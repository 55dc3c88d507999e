//! A server that always serves the smallest id, and so starves p3. `fair_choice` assumes the goal,
//! so the claim holds. The report warns that the assumption reads what the goal reads.

use heardof::prelude::*;
const SERVER: Pid = Pid::new(0);
#[derive(State, Default)]
#[parameters(Pid)]
pub struct Node { pub waiting: bool, pub serving: Option<Pid> }
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Serve);
    fn init(_: (), _: &Context<Pid>) -> Self { Self::default() }
}
pub struct Ask;
#[round]
impl Round<Node> for Ask {
    type Message = ();
    fn send(p: &Node, _: &Context<Pid>) -> Outbox<()> { if p.waiting { to(SERVER, ()) } else { silent() } }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context<Pid>) { p.serving = mailbox.senders().first().copied(); }
}
pub struct Serve;
#[round]
impl Round<Node> for Serve {
    type Message = ();
    fn send(p: &Node, _: &Context<Pid>) -> Outbox<()> { p.serving.map_or_else(silent, |q| to(q, ())) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context<Pid>) {
        p.waiting = if p.waiting { mailbox.is_empty() } else { ctx.id() != SERVER && ctx.coin() };
        p.serving = None;
    }
}
#[spec]
impl Node {
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[liveness(rounds(Serve))]
    pub fn fair_choice(s: &System<Self>, _: &HeardOf<Self>) -> bool { !s[*s.parameters()].waiting || s[SERVER].serving == Some(*s.parameters()) }
    #[termination]
    pub fn served(s: &System<Self>) -> bool { !s[*s.parameters()].waiting }
}
