// expect: prove --no-infer => exit 1 3
// Roles need not be contiguous.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Writer,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub bad: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context<Roles<Role>>) -> Self {
        Self::default()
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(_: &Node, _: &Context<Roles<Role>>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context<Roles<Role>>) {
        p.bad |= ctx.n() == 3 && ctx.parameters().only(Role::Store).index() == 1;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[resilience]
    pub fn resilience_1(_: usize, r: &Roles<Role>) -> bool {
        r.count(Role::Store) == 1
    }
}
