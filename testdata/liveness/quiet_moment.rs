//! A server compacts when no reader is active. Two `#[liveness]` functions have to hold in the same
//! phase, so the claim holds. With `#[fair]`, two readers that overlap starve the server.

use heardof::prelude::*;
const SERVER: Pid = Pid::new(0);
#[derive(State, Default)]
pub struct Node { pub reading: bool, pub compacted: bool }
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Report,);
    fn init(_: (), ctx: &Context) -> Self { Self { reading: ctx.id() != SERVER, compacted: false } }
}
pub struct Report;
#[round]
impl Round<Node> for Report {
    type Message = bool;
    fn send(p: &Node, _: &Context) -> Outbox<bool> { to(SERVER, p.reading) }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Context) {
        if ctx.id() == SERVER {
            p.compacted |= mailbox.count(|reading| !*reading) == ctx.n();
        } else {
            p.reading = !ctx.coin();
        }
    }
}
#[spec]
impl Node {
    #[resilience]
    pub fn three(n: usize, _: &()) -> bool { n == 3 }
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[liveness]
    pub fn first_reader_ends(ho: &HeardOf<Self>) -> bool { ho.coin(Pid::new(1)) }
    #[liveness]
    pub fn second_reader_ends(ho: &HeardOf<Self>) -> bool { ho.coin(Pid::new(2)) }
    #[termination]
    pub fn compacted(s: &System<Self>) -> bool { s[SERVER].compacted }
}
