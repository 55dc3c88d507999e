//! k-set agreement in asynchronous systems, with values alone.

use heardof::prelude::*;

/// How many values may be decided.
#[derive(Data)]
pub struct Bound {
    /// At most so many values are decided.
    pub k: usize,
}

/// [`KSetCollect`](crate::KSetCollect) without its maps: everybody holds the smallest value that it
/// has heard, and keeps it once more than n − k processes hold the same. The others are fewer than
/// k, so no more than k values are left then, and nobody makes up another one.
#[derive(State)]
#[parameters(Bound)]
pub struct KSetSmallest<V> {
    /// The smallest value heard of.
    pub x: V,
    /// It stays with that.
    pub settled: bool,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for KSetSmallest<V> {
    type Input = V;
    type Rounds = (Exchange,);
    /// There may be k decisions, and each process keeps to one.
    const TRANSFERABLE: bool = false;
    fn init(input: V, _ctx: &Context<Bound>) -> Self {
        Self { x: input, settled: false, decision: None }
    }
}

/// Values go to all, and whether their holders stay with them.
pub struct Exchange;

#[round]
impl<V: Value + Ord> Round<KSetSmallest<V>> for Exchange {
    type Message = (V, bool);
    fn send(p: &KSetSmallest<V>, _ctx: &Context<Bound>) -> Outbox<(V, bool)> {
        broadcast((p.x.clone(), p.settled))
    }
    fn update(p: &mut KSetSmallest<V>, mailbox: &Mailbox<(V, bool)>, ctx: &Context<Bound>) {
        if p.settled {
            p.decision = Some(p.x.clone());
        } else if let Some((v, _)) = mailbox.pick(|(_, settled)| *settled) {
            p.x = v.clone();
            p.settled = true;
        } else if mailbox.count(|(v, _)| *v == p.x) + ctx.parameters().k > ctx.n() {
            p.settled = true;
        } else if let Some(v) = mailbox.map(|(v, _)| Some(v.clone())).min() {
            p.x = v.clone();
        }
    }
}

#[pure]
impl<V: Value + Ord> KSetAgreement for KSetSmallest<V> {
    type Value = V;
    fn bound(parameters: &Bound) -> usize {
        parameters.k
    }
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(KSetAgreement)]
impl<V: Value + Ord> KSetSmallest<V> {
    /// Something may be decided.
    #[resilience]
    pub fn something(_n: usize, b: &Bound) -> bool {
        b.k > 0
    }
    /// Once anybody has settled, at most k values are left.
    #[invariant]
    pub fn few(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].settled) || s.image(|i| Some(s[i].x.clone())).len() <= s.parameters().k
    }
    /// What is decided is what its process has settled on.
    #[invariant]
    pub fn stays(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].decision.is_some(), s[i].settled && s[i].decision.is(&s[i].x)))
    }
    /// Values are inputs.
    #[invariant]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].x == s.initially(j).x))
    }
    /// Those that hold something else than a process have one value each.
    #[lemma]
    pub fn one_value_each(old: &System<Self>, _new: &System<Self>) -> bool {
        old.forall(|i| {
            old.image(|q| if old[q].x == old[i].x { None } else { Some(old[q].x.clone()) }).len()
                + old.count(|q| old[q].x == old[i].x)
                <= old.n()
        })
    }
    /// With that of the process they are all.
    #[lemma]
    pub fn one_value_more(old: &System<Self>, _new: &System<Self>) -> bool {
        old.forall(|i| {
            old.image(|q| Some(old[q].x.clone())).len()
                <= old
                    .image(|q| if old[q].x == old[i].x { None } else { Some(old[q].x.clone()) })
                    .len()
                    + 1
        })
    }
    /// Nobody makes values up.
    #[lemma]
    pub fn no_new_value(old: &System<Self>, new: &System<Self>) -> bool {
        new.image(|i| Some(new[i].x.clone())).len() <= old.image(|i| Some(old[i].x.clone())).len()
    }
    /// Everybody hears everybody.
    #[liveness]
    pub fn complete(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    /// Somebody has settled, or all hold the same.
    #[progress(stage = 1)]
    pub fn same_or_settled(s: &System<Self>) -> bool {
        s.exists(|i| s[i].settled) || s.forall_pairs(|i, j| s[i].x == s[j].x)
    }
    /// All have settled.
    #[progress(stage = 2)]
    pub fn all_settled(s: &System<Self>) -> bool {
        s.forall(|i| s[i].settled)
    }
    /// Everybody has decided.
    #[progress(stage = 3)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
