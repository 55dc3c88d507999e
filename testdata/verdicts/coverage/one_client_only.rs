// expect: prove --threads 1 => exit 0
// The predicate admits no run with more than two processes. The report must say so.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Server,
    Client,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub leads: bool,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        p.leads = ctx.parameters().is(ctx.id(), Role::Client);
    }
}

#[spec]
impl Node {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.count(|i| s[i].leads) <= 1
    }
    #[resilience]
    pub fn sizes(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) == 1
    }
    #[safety]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.of(i).intersection(&ho.parameters().members(Role::Server)).len() + 1 >= ho.n())
    }
}
