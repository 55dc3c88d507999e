// expect: prove --no-infer => exit 1 3
// A value that no state holds any more comes back.
use heardof::prelude::*;

#[derive(State)]
pub struct Node<V: Value> {
    pub x: Option<V>,
    pub y: Option<V>,
}

#[process]
impl<V: Value> Process for Node<V> {
    type Input = V;
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(input: V, _: &Context) -> Self {
        Self { x: Some(input), y: None }
    }
}

pub struct First;

#[round]
impl<V: Value> Round<Node<V>> for First {
    type Message = V;
    fn send(p: &Node<V>, ctx: &Context) -> Outbox<V> {
        match &p.x {
            Some(v) => to(ctx.id(), v.clone()),
            None => silent(),
        }
    }
    fn update(p: &mut Node<V>, m: &Mailbox<V>, ctx: &Context) {
        p.y = if p.x.is_none() { m.get(ctx.id()).cloned() } else { None };
        p.x = None;
    }
}

#[spec]
impl<V: Value> Node<V> {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall_value(|v| s.forall(|i| s[i].y.as_ref() != Some(v)))
    }
}
