//! The writer appends requests, and readers copy its log. A proof record contains the digests of
//! this algorithm, and of the ordinary Rust around it.

use heardof::prelude::*;
use heardof::roles::Roles;
use std::fmt;

#[derive(Data, Copy)]
pub enum Role {
    Writer,
    Reader,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

#[derive(State)]
#[parameters(Roles<Role>)]
#[requests(C)]
pub struct Diary<C> {
    #[output]
    pub log: Vec<C>,
    pub is_odd: bool,
}

#[process]
impl<C: Value> Process for Diary<C> {
    type Input = ();
    type Rounds = (Show,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Context<Roles<Role>, C>) -> Self {
        Self { log: Vec::new(), is_odd: false }
    }
}

pub struct Show;

#[round]
impl<C: Value> Round<Diary<C>> for Show {
    type Message = Vec<C>;
    fn send(p: &Diary<C>, _: &Context<Roles<Role>, C>) -> Outbox<Vec<C>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut Diary<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<Roles<Role>, C>) {
        let writer: Pid = ctx.parameters().only(Role::Writer);
        p.is_odd = !p.is_odd;
        if ctx.id() == writer {
            if let Some(request) = ctx.request() {
                p.log.push(request.clone());
            }
        } else if let Some(log) = mailbox.from(writer) {
            p.log = log.clone();
        }
    }
}

#[spec]
impl<C: Value> Diary<C> {
    #[resilience]
    pub fn one_writer(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Writer) == 1
    }
    #[property]
    pub fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log))
    }
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].log.starts_with(&old[i].log))
    }
    /// Holds only in lock-step.
    #[property]
    pub fn in_step(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].is_odd == s[j].is_odd)
    }
    #[invariant(always)]
    pub fn copies(s: &System<Self>) -> bool {
        let writer = s.parameters().only(Role::Writer);
        s.forall(|i| s[writer].log.starts_with(&s[i].log) && s[i].is_odd == s[writer].is_odd)
    }
}
