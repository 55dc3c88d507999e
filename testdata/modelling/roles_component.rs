//! A component that shares the roles of the algorithm around it.

use heardof::components::*;
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Leader,
    Follower,
}

type Ctx = Context<Roles<Role>>;

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Inner {
    pub leads: bool,
}

#[process]
impl Process for Inner {
    type Input = ();
    type Rounds = (Lead,);
    fn init(_: (), _: &Ctx) -> Self {
        Self { leads: false }
    }
}

pub struct Lead;

#[round]
impl Round<Inner> for Lead {
    type Message = ();
    fn send(_: &Inner, _: &Ctx) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Inner, _: &Mailbox<()>, ctx: &Ctx) {
        p.leads = ctx.parameters().of(ctx.id()) == Role::Leader;
    }
}

#[spec]
impl Inner {
    #[resilience]
    pub fn one_leader(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Leader) == 1
    }
    #[invariant]
    pub fn by_role(s: &System<Self>) -> bool {
        s.forall(|p| !s[p].leads || s.parameters().is(p, Role::Leader))
    }
    #[property]
    pub fn unique(s: &System<Self>) -> bool {
        s.forall_pairs(|p, q| !s[p].leads || !s[q].leads || p == q)
    }
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Outer {
    pub inner: Option<Inner>,
}

#[process]
impl Process for Outer {
    type Input = ();
    type Rounds = RoundsOf<Elect>;
    fn init(_: (), _: &Ctx) -> Self {
        Self { inner: None }
    }
}

pub struct Elect;

#[round]
impl Component<Outer> for Elect {
    type Algorithm = Inner;
    fn state(p: &Outer) -> &Option<Inner> {
        &p.inner
    }
    fn state_mut(p: &mut Outer) -> &mut Option<Inner> {
        &mut p.inner
    }
    fn input(_: &Outer) {}
}

#[spec]
impl Outer {
    #[resilience]
    pub fn sizes(n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Leader) == 1 && n > 1
    }
    #[property]
    pub fn alone(s: &System<Self>) -> bool {
        let leads = |p: Pid| s[p].inner.as_ref().is_some_and(|inner| inner.leads);
        s.forall_pairs(|p, q| !leads(p) || !leads(q) || p == q)
    }
}
