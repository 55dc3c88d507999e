//! One store sends its value to any number of readers.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Reader,
}

type Config = Roles<Role>;

#[derive(State)]
#[parameters(Config)]
pub struct Node {
    pub value: bool,
    #[output]
    pub copy: Option<bool>,
}

#[process]
impl Process for Node {
    type Input = bool;
    type Rounds = (Publish,);
    fn init(value: bool, _: &Context<Config>) -> Self {
        Self { value, copy: None }
    }
}

pub struct Publish;

#[round]
impl Round<Node> for Publish {
    type Message = bool;
    fn send(p: &Node, ctx: &Context<Config>) -> Outbox<bool> {
        let roles = roles(ctx.parameters());
        match roles.of(ctx.id()) {
            Role::Store => to_all(&roles.members(Role::Reader), p.value),
            Role::Reader => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Context<Config>) {
        if roles(ctx.parameters()).is(ctx.id(), Role::Store) {
            p.copy = Some(p.value);
        } else if let Some(value) = mailbox.max() {
            p.copy = Some(*value);
        }
    }
}

fn roles(config: &Config) -> &Roles<Role> {
    config
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_: usize, config: &Config) -> bool {
        roles(config).count(Role::Store) == 1
    }
    #[invariant]
    pub fn copied(s: &System<Self>) -> bool {
        let store = roles(s.parameters()).only(Role::Store);
        s.forall(|p| s[p].copy.is_none_or(|copy| copy == s[store].value))
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| s[p].copy.is_none() || s[q].copy.is_none() || s[p].copy == s[q].copy)
    }
}
