//! Bosco: one-step consensus among Byzantine processes.

use heardof::prelude::*;

/// How many may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many processes do not follow the text: t.
    pub t: usize,
}

/// Bosco [Song, van Renesse, DISC 2008, Algorithm 1]: one round in front of any Byzantine
/// consensus. Whoever hears more than (n + 3t)/2 for a value decides at once; whoever hears more
/// than (n − t)/2 hands it over to the consensus that follows. With n > 3t nobody hands over
/// anything else than what was decided; with n > 5t processes that agree from the start decide in
/// this one round.
#[derive(State)]
#[parameters(Faulty)]
pub struct Bosco<V> {
    /// The estimate: what the consensus that follows starts with.
    pub x: V,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Bosco<V> {
    type Input = V;
    type Rounds = (Exchange,);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { x: input, decision: None }
    }
    fn faults(p: &Faulty) -> Faults {
        Faults::Byzantine { at_most: p.t }
    }
}

/// Estimates go to all.
pub struct Exchange;

#[round]
impl<V: Value + Ord> Round<Bosco<V>> for Exchange {
    type Message = V;
    fn send(p: &Bosco<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut Bosco<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if let Some(v) = mailbox.most_often() {
            if 2 * mailbox.count(|m| m == v) > ctx.n() + 3 * ctx.parameters().t {
                p.decision = Some(v.clone());
            }
            if 2 * mailbox.count(|m| m == v) + ctx.parameters().t > ctx.n() {
                p.x = v.clone();
            }
        }
    }
    fn ready(_p: &Bosco<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) -> Progress {
        if mailbox.len() + ctx.parameters().t < ctx.n() {
            Progress::Block
        } else if mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[pure]
impl<V: Value + Ord> ByzantineConsensus for Bosco<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(ByzantineConsensus)]
impl<V: Value + Ord> Bosco<V> {
    /// More than five times as many processes as may be faulty: strongly one-step.
    #[resilience]
    pub fn enough(n: usize, p: &Faulty) -> bool {
        n > 5 * p.t
    }
    /// Everybody hears all but t.
    #[safety]
    pub fn all_but_t(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| ho.of(p).len() + ho.parameters().t >= ho.n())
    }
    /// Once anybody decided, all hand over the decision.
    #[invariant]
    pub fn handed_over(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].decision.is_none() || s[i].decision.is(&s[j].x))
    }
    /// If all started with one value, all hold it.
    #[invariant]
    pub fn unanimous(s: &System<Self>) -> bool {
        s.exists(|i| s.exists(|j| s.initially(i).x != s.initially(j).x))
            || s.forall(|i| s[i].x == s.initially(i).x)
    }
    /// All that follow the text agree from the start, and hear each other.
    #[liveness]
    pub fn agreed(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].x == s[j].x) && ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
