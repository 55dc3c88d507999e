//! Consensus on what everybody proposed.

use heardof::prelude::*;

/// Vector consensus from n copies of [One-Third Rule](super::one_third_rule), one for what each
/// process proposed, all in the same messages: [Doudou, Schiper, Muteness detectors for consensus
/// with Byzantine processes, PODC 1998] has the problem. Where nothing was heard of a proposal in
/// time, ⊥ is agreed on.
#[derive(State)]
pub struct VectorConsensus<V> {
    /// What this process proposed.
    pub x: V,
    /// The estimate of what each proposed; ⊥ where it knows nothing.
    pub estimates: Map<Pid, Option<V>>,
    /// The decision.
    #[output]
    pub decision: Option<Map<Pid, Option<V>>>,
}

#[process]
impl<V: Value + Ord> Process for VectorConsensus<V> {
    type Input = V;
    type Rounds = (Exchange,);
    fn init(input: V, ctx: &Context) -> Self {
        let estimates =
            Map::on(&ctx.processes(), |q| if *q == ctx.id() { Some(input.clone()) } else { None });
        Self { x: input, estimates, decision: None }
    }
}

/// Estimates go to all.
pub struct Exchange;

#[round]
impl<V: Value + Ord> Round<VectorConsensus<V>> for Exchange {
    type Message = Map<Pid, Option<V>>;
    fn send(p: &VectorConsensus<V>, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast(p.estimates.clone())
    }
    fn update(p: &mut VectorConsensus<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.round() == 0 {
            // Everybody speaks for itself.
            p.estimates = Map::on(&ctx.processes(), |q| {
                mailbox.from(*q).and_then(|m| m.get(q).cloned().unwrap_or(None))
            });
        } else if 3 * mailbox.len() > 2 * ctx.n() {
            let estimates = Map::on(&ctx.processes(), |q| {
                mailbox.map(|m| m.get(q).cloned()).most_often().cloned().unwrap_or(None)
            });
            if 3 * mailbox.count(|m| *m == estimates) > 2 * ctx.n() {
                p.decision = Some(estimates.clone());
            }
            p.estimates = estimates;
        }
    }
}

#[spec]
impl<V: Value + Ord> VectorConsensus<V> {
    /// No two processes decide differently.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    /// Who is in the decision proposed what it says.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision
                .clone()
                .is_none_or(|d| d.get(&j).is_none_or(|v| v.is_none() || v.is(&s.initially(j).x)))
        })
    }
    /// Who decided never changes its decision.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].decision.is_none() || new[i].decision == old[i].decision)
    }
    /// Estimates and decisions have an entry for every process.
    #[invariant]
    pub fn complete(s: &System<Self>) -> bool {
        s.forall_pairs(|i, q| {
            s[i].estimates.contains_key(&q)
                && s[i].decision.as_ref().is_none_or(|d| d.contains_key(&q))
        })
    }
    /// More than 2n/3 hold each entry of a decision.
    #[invariant]
    pub fn locked(s: &System<Self>) -> bool {
        s.forall_pairs(|i, q| {
            s[i].decision
                .as_ref()
                .is_none_or(|d| 3 * s.count(|j| s[j].estimates.get(&q) == d.get(&q)) > 2 * s.n())
        })
    }
    /// Nobody decides before the proposals were exchanged.
    #[invariant]
    pub fn not_at_once(s: &System<Self>) -> bool {
        s.round() > 0 || s.forall(|i| s[i].decision.is_none())
    }
    /// An estimate is ⊥ or the proposal.
    #[invariant]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall_pairs(|i, q| {
            s[i].estimates.get(&q).is_none_or(|v| v.is_none() || v.is(&s.initially(q).x))
        })
    }
    /// After the first round, every new estimate is an old one.
    #[lemma]
    pub fn nothing_new(old: &System<Self>, new: &System<Self>) -> bool {
        old.round() == 0
            || new.forall_pairs(|i, q| {
                old.exists(|j| new[i].estimates.get(&q) == old[j].estimates.get(&q))
            })
    }
    /// More than 2n/3 held each entry of a decision before the round.
    #[lemma]
    pub fn decided_by_many(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, q| {
            new[i].decision.as_ref().is_none_or(|d| {
                old.round() > 0
                    && 3 * old.count(|j| old[j].estimates.get(&q) == d.get(&q)) > 2 * old.n()
            })
        })
    }
    /// Who holds an entry of a decision keeps it: whoever hears enough hears it most often.
    #[lemma]
    pub fn kept(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, q| {
            new[i].decision.as_ref().is_none_or(|d| {
                new.forall(|j| {
                    implies(
                        old[j].estimates.get(&q) == d.get(&q),
                        new[j].estimates.get(&q) == d.get(&q),
                    )
                })
            })
        })
    }
    /// A space-uniform round with more than 2n/3 processes.
    #[liveness]
    pub fn good_round(ho: &HeardOf<Self>) -> bool {
        ho.uniform() && 3 * ho.min_len() > 2 * ho.n()
    }
    /// All estimates are equal.
    #[progress(stage = 1)]
    pub fn all_equal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].estimates == s[j].estimates) && s.round() > 0
    }
    /// Everybody has decided.
    #[progress(stage = 2)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
    /// Everybody decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
