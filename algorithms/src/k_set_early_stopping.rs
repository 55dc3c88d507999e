//! Synchronous k-set agreement that stops early.

use heardof::prelude::*;

/// How many values may be decided, and how many processes may crash.
#[derive(Data)]
pub struct Bounds {
    /// At most so many values are decided.
    pub k: usize,
    /// At most so many processes crash.
    pub f: usize,
}

/// Early-stopping k-set agreement [Raynal, Travers, Synchronous set agreement: a concise guide,
/// PRDC 2006, Section 5]: with f' ≤ f crashes that happen, not f rounds count but f'. Who misses
/// fewer than k processes more than in the round before holds one of the k smallest values, and
/// says so. If all hear that, all do.
///
/// A process that crashed while it spoke must not decide, and here it lives on unheard. So who
/// spoke waits until it hears itself again: one round more than the source, which knows who is
/// alive.
#[derive(State)]
#[parameters(Bounds)]
pub struct KSetEarlyStopping<V> {
    /// The smallest value heard of.
    pub x: V,
    /// k for every round so far: so many crashes it takes that more than k values are left.
    pub needed: usize,
    /// How many processes it heard in the round before.
    pub heard: usize,
    /// It holds one of the k smallest values.
    pub early: bool,
    /// And has told all.
    pub told: bool,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for KSetEarlyStopping<V> {
    type Input = V;
    type Rounds = (Flood,);
    /// There may be k decisions, and each process keeps to one.
    const TRANSFERABLE: bool = false;
    fn init(input: V, ctx: &Context<Bounds>) -> Self {
        Self { x: input, needed: 0, heard: ctx.n(), early: false, told: false, decision: None }
    }
}

/// Everybody sends the smallest value it knows to all, and whether all may stop.
pub struct Flood;

#[round]
impl<V: Value + Ord> Round<KSetEarlyStopping<V>> for Flood {
    type Message = (V, bool);
    fn send(p: &KSetEarlyStopping<V>, _ctx: &Context<Bounds>) -> Outbox<(V, bool)> {
        broadcast((p.x.clone(), p.early))
    }
    /// The smallest value *heard*, as in FloodMin. A value that is decided stays what it is.
    fn update(p: &mut KSetEarlyStopping<V>, mailbox: &Mailbox<(V, bool)>, ctx: &Context<Bounds>) {
        p.x = p.decision.as_ref().unwrap_or(mailbox.min().map_or(&p.x, |(v, _)| v)).clone();
        p.needed += ctx.parameters().k;
        if p.decision.is_none()
            && (p.needed > ctx.parameters().f || (p.told && mailbox.from(ctx.id()).is_some()))
        {
            p.decision = Some(p.x.clone());
        }
        p.told = p.early;
        p.early = p.early
            || mailbox.any(|(_, early)| *early)
            || p.heard < mailbox.len() + ctx.parameters().k;
        p.heard = mailbox.len();
    }
}

#[pure]
impl<V: Value + Ord> KSetAgreement for KSetEarlyStopping<V> {
    type Value = V;
    fn bound(parameters: &Bounds) -> usize {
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
impl<V: Value + Ord> KSetEarlyStopping<V> {
    /// Somebody survives, and something may be decided.
    #[resilience]
    pub fn a_survivor(n: usize, b: &Bounds) -> bool {
        n > b.f && b.k > 0
    }
    /// Synchronous crashes [CBS09, Table 1]: whom somebody missed nobody hears again; at most f are
    /// missed.
    #[safety]
    pub fn crashes(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| ho.of(p).is_subset(ho.kernel_before()))
            && ho.kernel().len() + ho.parameters().f >= ho.n()
    }
    /// All have counted the same rounds, and who has decided keeps its estimate.
    #[invariant]
    pub fn in_step(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].needed == s[j].needed
                && implies(s[i].decision.is_some(), s[i].decision.is(&s[i].x))
        })
    }
    /// All but f have been heard by everybody in every round.
    #[invariant]
    pub fn few_crashed(s: &System<Self>) -> bool {
        s.kernel().len() + s.parameters().f >= s.n() && s.forall(|i| s[i].heard >= s.kernel().len())
    }
    /// At most k values are left, or in every round so far at least k processes were missed for the
    /// first time.
    #[invariant]
    pub fn few_or_crashed(s: &System<Self>) -> bool {
        s.image(|i| Some(s[i].x.clone())).len() <= s.parameters().k
            || s.forall(|i| s.kernel().len() + s[i].needed <= s.n())
    }
    /// Who says that it holds one of the k smallest values does, or there are no others.
    #[invariant]
    pub fn early_is_small(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].early && s.kernel().contains(&i),
                s.image(|j| Some(s[j].x.clone())).len() <= s.parameters().k
                    || s.image(|j| if s[j].x <= s[i].x { Some(s[j].x.clone()) } else { None })
                        .len()
                        <= s.parameters().k,
            )
        })
    }
    /// At most k values are left, or nobody has decided, and none of those that are heard has told
    /// all.
    #[invariant]
    pub fn few_are_left(s: &System<Self>) -> bool {
        s.image(|i| Some(s[i].x.clone())).len() <= s.parameters().k
            || s.forall(|i| s[i].decision.is_none() && !(s[i].told && s.kernel().contains(&i)))
    }
    /// Estimates are inputs.
    #[invariant]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].x == s.initially(j).x))
    }
    /// Those that are missed for the first time have one value each.
    #[lemma]
    pub fn one_value_each(old: &System<Self>, new: &System<Self>) -> bool {
        old.image(|q| {
            if old.kernel().contains(&q) && !new.kernel().contains(&q) {
                Some(old[q].x.clone())
            } else {
                None
            }
        })
        .len()
            + new.kernel().len()
            <= old.kernel().len()
    }
    /// If somebody is left with less than another, because not everybody heard a process that had
    /// it.
    #[lemma]
    pub fn not_heard_by_all(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            implies(
                old[i].decision.is_none() && old[j].decision.is_none() && new[i].x < new[j].x,
                old.exists(|q| {
                    old.kernel().contains(&q) && !new.kernel().contains(&q) && old[q].x == new[i].x
                }),
            )
        })
    }
    /// Of the values of others only the largest is left.
    #[lemma]
    pub fn one_value_more(old: &System<Self>, new: &System<Self>) -> bool {
        old.exists(|i| old[i].decision.is_some())
            || new.image(|i| Some(new[i].x.clone())).len() + new.kernel().len()
                <= old.kernel().len() + 1
    }
    /// Everybody has what somebody had.
    #[lemma]
    pub fn from_somebody(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old.exists(|j| new[i].x == old[j].x))
    }
    /// Nobody makes values up.
    #[lemma]
    pub fn no_new_value(old: &System<Self>, new: &System<Self>) -> bool {
        new.image(|i| Some(new[i].x.clone())).len() <= old.image(|i| Some(old[i].x.clone())).len()
    }
    /// Whoever said less than what somebody is left with was missed.
    #[lemma]
    pub fn smaller_were_missed(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            implies(
                old[i].decision.is_none(),
                old.image(|q| {
                    if old.kernel().contains(&q) && old[q].x < new[i].x {
                        Some(old[q].x.clone())
                    } else {
                        None
                    }
                })
                .len()
                    + new[i].heard
                    <= old.kernel().len(),
            )
        })
    }
    /// What is smaller was said.
    #[lemma]
    pub fn smaller_were_said(old: &System<Self>, new: &System<Self>) -> bool {
        old.exists(|i| old[i].decision.is_some())
            || new.forall(|i| {
                new.image(|j| if new[j].x <= new[i].x { Some(new[j].x.clone()) } else { None })
                    .len()
                    <= old
                        .image(|q| {
                            if old.kernel().contains(&q) && old[q].x < new[i].x {
                                Some(old[q].x.clone())
                            } else {
                                None
                            }
                        })
                        .len()
                        + 1
            })
    }
    /// Nobody makes small values up.
    #[lemma]
    pub fn no_new_small_value(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|j| {
            new.image(|q| if new[q].x <= old[j].x { Some(new[q].x.clone()) } else { None }).len()
                <= old
                    .image(|q| if old[q].x <= old[j].x { Some(old[q].x.clone()) } else { None })
                    .len()
        })
    }
    /// Who has less has no more below it.
    #[lemma]
    pub fn less_below_less(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            implies(
                new[i].x <= old[j].x,
                new.image(|q| if new[q].x <= new[i].x { Some(new[q].x.clone()) } else { None })
                    .len()
                    <= new
                        .image(|q| if new[q].x <= old[j].x { Some(new[q].x.clone()) } else { None })
                        .len(),
            )
        })
    }
    /// Whoever is heard by all leaves nobody with more than it had.
    #[lemma]
    pub fn heard_by_all(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            implies(new.kernel().contains(&i) && old[j].decision.is_none(), new[j].x <= old[i].x)
        })
    }
    /// So only what is not larger is left.
    #[lemma]
    pub fn nothing_larger(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            implies(
                new.kernel().contains(&i) && old.forall(|j| old[j].decision.is_none()),
                new.image(|q| Some(new[q].x.clone())).len()
                    <= new
                        .image(|q| if new[q].x <= old[i].x { Some(new[q].x.clone()) } else { None })
                        .len(),
            )
        })
    }
    /// Who is early missed few, or has no more than one that was.
    #[lemma]
    pub fn why_early(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            implies(
                new[i].early && new.kernel().contains(&i) && old[i].decision.is_none(),
                old[i].heard < new[i].heard + new.parameters().k
                    || old.exists(|j| {
                        old[j].early && old.kernel().contains(&j) && new[i].x <= old[j].x
                    }),
            )
        })
    }
    /// f crashes do not suffice: every run has this round, whatever the network does.
    #[liveness]
    pub fn last_round(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        s.forall(|i| s[i].needed + ho.parameters().k > ho.parameters().f)
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
