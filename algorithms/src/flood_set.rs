//! FloodSet: everybody learns what everybody knows.

use heardof::prelude::*;

/// How many processes may crash.
#[derive(Data)]
pub struct Crashes {
    /// At most so many processes crash.
    pub f: usize,
}

/// FloodSet [Lynch, Distributed Algorithms, Section 6.2.1]: after f + 1 synchronous rounds with at
/// most f crashes all know the same. What is collected may be of any join-semilattice: the set of
/// all inputs, from which everybody then decides the same, or a vector of them.
#[derive(State)]
#[parameters(Crashes)]
pub struct FloodSet<L> {
    /// The join of all that was heard of in the last round.
    pub known: L,
    /// What all know.
    #[output]
    pub decision: Option<L>,
}

#[process]
impl<L: JoinSemilattice> Process for FloodSet<L> {
    type Input = L;
    type Rounds = (Flood,);
    fn init(input: L, _ctx: &Context<Crashes>) -> Self {
        Self { known: input, decision: None }
    }
}

/// Everybody sends all it knows to all.
pub struct Flood;

#[round]
impl<L: JoinSemilattice> Round<FloodSet<L>> for Flood {
    type Message = L;
    fn send(p: &FloodSet<L>, _ctx: &Context<Crashes>) -> Outbox<L> {
        broadcast(p.known.clone())
    }
    /// What was *heard*: whom nobody hears does not hear itself, and would otherwise keep what is
    /// lost.
    fn update(p: &mut FloodSet<L>, mailbox: &Mailbox<L>, ctx: &Context<Crashes>) {
        if let Some(known) = mailbox.join(|m| m.clone()) {
            p.known = known;
        }
        if ctx.round() == ctx.parameters().f {
            p.decision = Some(p.known.clone());
        }
    }
}

#[spec]
impl<L: JoinSemilattice> FloodSet<L> {
    /// Somebody survives.
    #[resilience]
    pub fn a_survivor(n: usize, p: &Crashes) -> bool {
        n > p.f
    }
    /// Synchronous crashes [CBS09, Table 1]: whom somebody missed nobody hears again; at most f are
    /// missed.
    #[safety]
    pub fn crashes(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| {
            ho.of(p).is_subset(ho.kernel_before()) && ho.of(p).len() + ho.parameters().f >= ho.n()
        })
    }
    /// All know the same.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    /// Nobody knows what nobody knew.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        s.join(|j| s.initially(j).known.clone())
            .is_some_and(|all| s.forall(|i| s[i].decision.as_ref().is_none_or(|d| d.leq(&all))))
    }
    /// Who decided never changes its decision.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| implies(old[i].decision.is_some(), new[i].decision == old[i].decision))
    }
    /// Everybody decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
    /// As long as some know more than others, somebody was missed in every round.
    #[invariant]
    pub fn equal_or_crashed(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].known == s[j].known) || s.kernel().len() + s.round() <= s.n()
    }
    /// Unless somebody was missed for the first time, nobody knows more than anybody else.
    #[lemma]
    pub fn crashed_or_level(old: &System<Self>, new: &System<Self>) -> bool {
        new.exists(|q| old.kernel().contains(&q) && !new.kernel().contains(&q))
            || new.forall_pairs(|i, j| new[i].known.leq(&new[j].known))
    }
    /// Once f are missed, no more are.
    #[lemma]
    pub fn all_crashed(old: &System<Self>, new: &System<Self>) -> bool {
        old.kernel().len() + old.parameters().f > old.n()
            || new.forall(|q| !old.kernel().contains(&q) || new.kernel().contains(&q))
    }
    /// Where all know the same, they learn nothing.
    #[lemma]
    pub fn stays(old: &System<Self>, new: &System<Self>) -> bool {
        old.exists(|i| old.exists(|j| old[i].known != old[j].known))
            || new.forall(|i| new[i].known == old[i].known)
    }
    /// Decisions come after round f, when all know the same.
    #[invariant]
    pub fn decided_late(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].decision.is_some(),
                s.round() > s.parameters().f
                    && s[i].decision.is(&s[i].known)
                    && s.forall(|j| s[j].known == s[i].known),
            )
        })
    }
    /// Nobody has heard of anything else than inputs.
    #[invariant]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.join(|j| s.initially(j).known.clone())
            .is_some_and(|all| s.forall(|i| s[i].known.leq(&all)))
    }
    /// Round f: every run has one, whatever the network does.
    #[liveness]
    pub fn last_round(ho: &HeardOf<Self>) -> bool {
        ho.round() == ho.parameters().f
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
