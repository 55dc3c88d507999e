// expect: prove => exit 3
// The two predicates contradict each other after any restart.
use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub voted: bool,
    pub down: bool,
    #[ghost] pub votes: usize,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context) -> Self { Self { voted: false, down: false, votes: 0 } }
    fn restart(p: &mut Self, ctx: &Context) { p.voted = false; p.down = true; }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) { p.down = false; if !p.voted { p.voted = true; p.votes += 1; } }
}
#[spec]
impl Node {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| s[i].votes <= 1 && (s[i].voted || s[i].down || s[i].votes == 0)) }
    #[property]
    pub fn wanted(s: &System<Self>) -> bool { s.forall(|i| s[i].votes <= 1) }
    #[safety]
    pub fn hears_itself(ho: &HeardOf<Self>) -> bool { ho.forall(|i| ho.of(i).contains(&i)) }
    #[safety]
    pub fn down_hears_nothing(s: &System<Self>, ho: &HeardOf<Self>) -> bool { ho.forall(|i| !s[i].down || ho.of(i).is_empty()) }
}
