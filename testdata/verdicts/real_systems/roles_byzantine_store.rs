// expect: prove --no-infer => exit 1 3
// The only store may be the Byzantine process.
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
    fn faults(_: &Roles<Role>) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = bool;
    fn send(_: &Node, _: &Context<Roles<Role>>) -> Outbox<bool> {
        broadcast(true)
    }
    fn update(p: &mut Node, m: &Mailbox<bool>, ctx: &Context<Roles<Role>>) {
        p.bad |= m.get(ctx.parameters().only(Role::Store)) == Some(&false);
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
