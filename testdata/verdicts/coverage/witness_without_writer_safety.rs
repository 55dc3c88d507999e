// expect: prove => exit 3
// The predicate lacks `2 *`, so no system with a writer has a round.
use heardof::prelude::*;
use heardof::roles::Roles;
#[derive(Data, Copy)]
pub enum Role { Store, Writer }

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub leads: bool,
}
#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context<Roles<Role>>) -> Self { Self { leads: false } }
}
pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context<Roles<Role>>) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context<Roles<Role>>) { p.leads = ctx.parameters().is(ctx.id(), Role::Writer); }
}
#[spec]
impl Node {
    #[resilience]
    pub fn sizes(n: usize, r: &Roles<Role>) -> bool { r.count(Role::Store) >= 1 }
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool { s.count(|i| s[i].leads) <= 1 }
    #[safety]
    pub fn majority_of_stores(ho: &HeardOf<Self>) -> bool { ho.forall(|i| !ho.parameters().is(i, Role::Writer) || ho.of(i).intersection(&ho.parameters().members(Role::Store)).len() > ho.parameters().count(Role::Store)) }
}
