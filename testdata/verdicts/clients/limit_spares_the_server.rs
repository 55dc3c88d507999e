// expect: prove --threads 1 => exit 1 3
// The limit has `<` for `<=`, so only clients restart.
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
    pub vote: Option<bool>,
    pub cache: bool,
    #[restarts]
    pub restarts: usize,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.vote = None;
        p.cache = false;
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        if ctx.parameters().is(ctx.id(), Role::Client) {
            p.cache = true;
        } else if p.vote.is_none() {
            p.vote = Some(ctx.coin());
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn wanted(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].vote.is_none() || new[i].vote == old[i].vote)
    }
    #[resilience]
    pub fn sizes(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) == 1
    }
    #[restart_limit]
    pub fn once(s: &System<Self>) -> bool {
        s[s.parameters().only(Role::Server)].restarts < 1
    }
}
