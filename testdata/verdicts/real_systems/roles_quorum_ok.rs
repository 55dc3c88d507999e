// expect: prove => exit 0
// Majorities of stores intersect.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Writer,
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub x: bool,
    pub d: Option<bool>,
}

#[process]
impl Process for Node {
    type Input = bool;
    type Rounds = (First,);
    fn init(input: bool, _: &Context<Roles<Role>>) -> Self {
        Self { x: input, d: None }
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = bool;
    fn send(p: &Node, ctx: &Context<Roles<Role>>) -> Outbox<bool> {
        if ctx.parameters().is(ctx.id(), Role::Store) { broadcast(p.x) } else { silent() }
    }
    fn update(p: &mut Node, m: &Mailbox<bool>, ctx: &Context<Roles<Role>>) {
        if 2 * m.count(|v| *v) > ctx.parameters().count(Role::Store) {
            p.d = Some(true);
        }
        if 2 * m.count(|v| !*v) > ctx.parameters().count(Role::Store) {
            p.d = Some(false);
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn property_0(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].d.is_none() || s[j].d.is_none() || s[i].d == s[j].d)
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].d.is_none_or(|v| {
                2 * s.count(|j| s.parameters().is(j, Role::Store) && s[j].x == v)
                    > s.parameters().count(Role::Store)
            })
        })
    }
}
