//! k-set agreement in asynchronous systems.

use heardof::prelude::*;

/// How many values may be decided.
#[derive(Data)]
pub struct Bound {
    /// At most so many values are decided.
    pub k: usize,
}

/// k-set agreement without synchrony [after the examples of Drăgoi, Henzinger, Zufferey, PSync,
/// POPL 2016]: everybody collects who proposed what. Once more than n − k processes know the same,
/// that is what the smallest value is taken from.
#[derive(State)]
#[parameters(Bound)]
pub struct KSetCollect<V> {
    /// What this process proposed.
    pub x: V,
    /// Who proposed what, as far as this process knows.
    pub known: Map<Pid, V>,
    /// It collects no more.
    pub settled: bool,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for KSetCollect<V> {
    type Input = V;
    type Rounds = (Collect,);
    /// There may be k decisions, and each process keeps to one.
    const TRANSFERABLE: bool = false;
    fn init(input: V, ctx: &Context<Bound>) -> Self {
        Self {
            known: Map::on(&Set::of([ctx.id()]), |_| input.clone()),
            x: input,
            settled: false,
            decision: None,
        }
    }
}

/// Everybody tells all what it knows.
pub struct Collect;

#[round]
impl<V: Value + Ord> Round<KSetCollect<V>> for Collect {
    type Message = (Map<Pid, V>, bool);
    fn send(p: &KSetCollect<V>, _ctx: &Context<Bound>) -> Outbox<Self::Message> {
        broadcast((p.known.clone(), p.settled))
    }
    fn update(p: &mut KSetCollect<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Bound>) {
        if p.settled {
            p.decision = p.known.values().first().cloned();
        } else if let Some((known, _)) = mailbox.pick(|(_, settled)| *settled) {
            p.known = known.clone();
            p.settled = true;
        } else if mailbox.count(|(known, _)| *known == p.known) + ctx.parameters().k > ctx.n() {
            p.settled = true;
        } else {
            p.known = p.known.merge(&mailbox.merge(|(known, _)| known.clone()));
        }
    }
}

#[pure]
impl<V: Value + Ord> KSetAgreement for KSetCollect<V> {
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
impl<V: Value + Ord> KSetCollect<V> {
    /// Something may be decided.
    #[resilience]
    pub fn something(_n: usize, b: &Bound) -> bool {
        b.k > 0
    }
    /// A process knows its own proposal until it settles, and what it knows is true.
    #[invariant]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s[i].settled || s[i].known.contains_key(&i))
            && s.forall_pairs(|i, q| s[i].known.get(&q).is_none_or(|v| *v == s.initially(q).x))
    }
    /// Who has settled knows a proposal, and misses fewer than k.
    #[invariant]
    pub fn knows_enough(s: &System<Self>) -> bool {
        s.forall(|i| {
            !s[i].settled
                || (!s[i].known.is_empty()
                    && s.count(|q| !s[i].known.contains_key(&q)) < s.parameters().k)
        })
    }
    /// A decision is the smallest proposal that its process has settled on.
    #[invariant]
    pub fn smallest(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision.as_ref().is_none_or(|d| {
                s[i].settled
                    && s.exists(|q| s[i].known.get(&q) == Some(d))
                    && s.forall(|q| s[i].known.get(&q).is_none_or(|v| d <= v))
            })
        })
    }
    /// Agreement is part of the induction, where the lemmas are available.
    #[invariant]
    pub fn few(s: &System<Self>) -> bool {
        s.image(|i| s[i].decision.clone()).len() <= s.parameters().k
    }
    /// A decision is a proposal.
    #[lemma]
    pub fn proposed(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            new[i].decision.as_ref().is_none_or(|d| old.exists(|q| *d == old.initially(q).x))
        })
    }
    /// All decisions but the greatest are proposals below it.
    #[lemma]
    pub fn one_value_more(old: &System<Self>, new: &System<Self>) -> bool {
        let decisions = new.image(|i| new[i].decision.clone());
        decisions.last().is_none_or(|d| {
            decisions.len()
                <= old
                    .image(|q| {
                        if old.initially(q).x < *d {
                            Some(old.initially(q).x.clone())
                        } else {
                            None
                        }
                    })
                    .len()
                    + 1
        })
    }
    /// A process has missed every proposal below its decision.
    #[lemma]
    pub fn smaller_missed(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, q| {
            new[i].decision.as_ref().is_none_or(|d| {
                old[i].settled && implies(old.initially(q).x < *d, !old[i].known.contains_key(&q))
            })
        })
    }
    /// So fewer than k processes proposed less than a decision.
    #[lemma]
    pub fn few_below(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            new[i]
                .decision
                .as_ref()
                .is_none_or(|d| old.count(|q| old.initially(q).x < *d) < old.parameters().k)
        })
    }
    /// If there is a greatest decision, there are at most k.
    #[lemma]
    pub fn at_most_k(old: &System<Self>, new: &System<Self>) -> bool {
        let decisions = new.image(|i| new[i].decision.clone());
        decisions.last().is_none_or(|_| decisions.len() <= old.parameters().k)
    }
    /// Everybody hears everybody.
    #[liveness]
    pub fn complete(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    /// Somebody has settled, or all know every proposal.
    #[progress(stage = 1)]
    pub fn same_or_settled(s: &System<Self>) -> bool {
        s.exists(|i| s[i].settled) || s.forall_pairs(|i, q| s[i].known.contains_key(&q))
    }
    /// Somebody has settled.
    #[progress(stage = 2)]
    pub fn one_settled(s: &System<Self>) -> bool {
        s.exists(|i| s[i].settled)
    }
    /// All have settled.
    #[progress(stage = 3)]
    pub fn all_settled(s: &System<Self>) -> bool {
        s.forall(|i| s[i].settled)
    }
    /// Everybody has decided.
    #[progress(stage = 4)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
