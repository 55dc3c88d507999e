// expect: prove => exit 1
// The operations are objects, and the algorithm applies one to a copy of its request. With the request
// `Share { parts: 0 }` that panics, although no operation leads to such an object.
use heardof::objects::*;
use heardof::prelude::*;

#[derive(Data)]
pub struct Share {
    parts: u8,
}

#[pure]
impl Default for Share {
    fn default() -> Self {
        Share { parts: 1 }
    }
}

#[pure]
impl Sequential<Share, u8> for Share {
    /// Merges another state into this one.
    fn apply(&mut self, other: &Share) -> u8 {
        assert!(self.parts != 0);
        self.parts = self.parts.max(other.parts);
        self.parts
    }
}

#[derive(State)]
#[requests(O)]
pub struct Host<O, A> {
    pub object: O,
    pub result: Option<A>,
}

#[process]
impl<O: Sequential<O, A>, A: Value> Process for Host<O, A> {
    type Input = ();
    type Rounds = (Merge,);
    fn init(_: (), _: &Context<(), O>) -> Self {
        Self { object: O::default(), result: None }
    }
}

pub struct Merge;

#[round]
impl<O: Sequential<O, A>, A: Value> Round<Host<O, A>> for Merge {
    type Message = ();
    fn send(_: &Host<O, A>, _: &Context<(), O>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Host<O, A>, _: &Mailbox<()>, ctx: &Context<(), O>) {
        if let Some(other) = ctx.request() {
            let mut merged = other.clone();
            p.result = Some(merged.apply(&p.object));
            p.object = merged;
        }
    }
}

#[spec]
impl<O: Sequential<O, A>, A: Value> Host<O, A> {
    #[property]
    pub fn remembers(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].result.is_none() || new[i].result.is_some())
    }
}

heardof::cli!(Host<Share, u8>);
