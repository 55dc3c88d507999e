//! Adopt-commit with majorities: if some process commits a value, every process has adopted or committed it.

use heardof::prelude::*;

#[derive(Data)]
pub enum Grade<V> {
    Undecided,
    Adopted(V),
    Committed(V),
}

#[derive(State)]
pub struct AdoptCommit<V> {
    pub estimate: V,
    pub proposal: Option<V>,
    pub grade: Grade<V>,
}

#[process]
impl<V: Value> Process for AdoptCommit<V> {
    type Input = V;
    type Rounds = (Compare, Judge);
    fn init(estimate: V, _ctx: &Context) -> Self {
        Self { estimate, proposal: None, grade: Grade::Undecided }
    }
}

pub struct Compare;
pub struct Judge;

#[round]
impl<V: Value> Round<AdoptCommit<V>> for Compare {
    type Message = V;
    fn send(p: &AdoptCommit<V>, _ctx: &Context) -> Outbox<V> {
        broadcast(p.estimate.clone())
    }
    fn update(p: &mut AdoptCommit<V>, mailbox: &Mailbox<V>, _ctx: &Context) {
        p.proposal = mailbox.pick(|v| mailbox.all(|m| m == v)).cloned();
    }
}

#[round]
impl<V: Value> Round<AdoptCommit<V>> for Judge {
    type Message = Option<V>;
    fn send(p: &AdoptCommit<V>, _ctx: &Context) -> Outbox<Option<V>> {
        broadcast(p.proposal.clone())
    }
    fn update(p: &mut AdoptCommit<V>, mailbox: &Mailbox<Option<V>>, _ctx: &Context) {
        if let Some(Some(v)) = mailbox.pick(|m| m.is_some()) {
            p.estimate = v.clone();
            p.grade = if mailbox.all(|m| m.is_some()) { Grade::Committed(v.clone()) } else { Grade::Adopted(v.clone()) };
        }
    }
}

#[spec]
impl<V: Value> AdoptCommit<V> {
    #[safety]
    pub fn majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    #[property]
    pub fn coherence(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| match (&s[i].grade, &s[j].grade) {
            (Grade::Committed(v), Grade::Adopted(w) | Grade::Committed(w)) => v == w,
            (Grade::Committed(_), Grade::Undecided) => false,
            _ => true,
        })
    }
}
