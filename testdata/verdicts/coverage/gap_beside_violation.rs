// expect: check => exit 1
// `silent` is false. `wanted` is true only because the limit excludes every restart.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub vote: Option<bool>,
    pub recovering: bool,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context) -> Self { Self { vote: None, recovering: false } }
    fn restart(p: &mut Self, ctx: &Context) { p.vote = None; p.recovering = true; }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) { p.recovering = false; if p.vote.is_none() { p.vote = Some(ctx.coin()); } }
}
#[spec]
impl Node {
    #[property]
    pub fn wanted(old: &System<Self>, new: &System<Self>) -> bool { old.forall(|i| old[i].vote.is_none() || new[i].vote == old[i].vote) }
    #[property]
    pub fn silent(s: &System<Self>) -> bool { s.forall(|i| s[i].vote.is_none()) }
    #[restart_limit]
    pub fn one_at_a_time(s: &System<Self>) -> bool { s.count(|i| s[i].recovering) == 0 }
}
