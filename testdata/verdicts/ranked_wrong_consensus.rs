// expect: prove => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct Largest<V> {
    pub x: V,
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Largest<V> {
    type Input = V;
    type Rounds = (Exchange,);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, decision: None }
    }
}

pub struct Exchange;

#[round]
impl<V: Value + Ord> Round<Largest<V>> for Exchange {
    type Message = V;
    fn send(p: &Largest<V>, _ctx: &Context) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut Largest<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if mailbox.is_empty() {
            // The mistake: who hears nobody decides its own value.
            p.decision = Some(p.x.clone());
        } else if mailbox.len() == ctx.n() {
            p.decision = mailbox.ranked(mailbox.len() - 1).cloned();
        }
    }
}

#[pure]
impl<V: Value + Ord> Consensus for Largest<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value + Ord> Largest<V> {
    #[invariant]
    pub fn largest(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].x == s.initially(i).x
                && s[i].decision.as_ref().is_none_or(|v| s.exists(|j| s[j].x == *v) && s.forall(|j| s[j].x <= *v))
        })
    }
    #[liveness]
    pub fn all_heard(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
