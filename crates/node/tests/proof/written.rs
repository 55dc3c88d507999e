//! Written types that decide a width, and a restart. Both keep all written types in the IR.

use heardof::prelude::*;

#[derive(State)]
pub struct Node<V> {
    pub values: Vec<V>,
    pub is_warm: bool,
}

#[process]
impl<V: Value> Process for Node<V> {
    type Input = V;
    type Rounds = (First,);
    fn init(value: V, _: &Context) -> Self {
        Self { values: vec![value], is_warm: Default::default() }
    }
    fn restart(p: &mut Self, _: &Context) {
        p.is_warm = false;
    }
}

pub struct First;

#[round]
impl<V: Value> Round<Node<V>> for First {
    type Message = Vec<V>;
    fn send(p: &Node<V>, _: &Context) -> Outbox<Vec<V>> {
        broadcast(p.values.clone())
    }
    fn update(p: &mut Node<V>, mailbox: &Mailbox<Vec<V>>, ctx: &Context) {
        let slack: u32 = 200;
        let own: Option<&Vec<V>> = mailbox.from(ctx.id());
        p.is_warm = own.is_some() && slack.wrapping_add(100) > slack;
    }
}

#[spec]
impl<V: Value> Node<V> {
    #[property]
    pub fn has_one(s: &System<Self>) -> bool {
        s.forall(|i| s[i].values.len() == 1)
    }
}
