//! The bound `Default` under another name.

use heardof::prelude::*;
use std::default::Default as Zero;

#[derive(State)]
pub struct Node<V> {
    pub best: V,
    pub own: V,
}

#[process]
impl<V: Value + Ord + Zero> Process for Node<V> {
    type Input = V;
    type Rounds = (First,);
    fn init(own: V, _: &Context) -> Self {
        Self { best: own.clone(), own }
    }
}

pub struct First;
#[round]
impl<V: Value + Ord + Zero> Round<Node<V>> for First {
    type Message = ();
    fn send(_: &Node<V>, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node<V>, _: &Mailbox<()>, _: &Context) {
        p.best = p.own.clone().max(V::default());
    }
}

#[spec]
impl<V: Value + Ord + Zero> Node<V> {
    #[invariant(always)]
    pub fn kept(s: &System<Self>) -> bool {
        s.forall(|i| s[i].best == s[i].own)
    }
    #[property]
    pub fn is_own_input(s: &System<Self>) -> bool {
        s.forall(|i| s[i].best == s[i].own)
    }
}
