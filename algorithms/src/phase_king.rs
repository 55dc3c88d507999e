//! Phase King: synchronous consensus among Byzantine processes.

use heardof::prelude::*;

/// How many may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many processes do not follow the text: f.
    pub f: usize,
}

/// Phase King [Berman, Garay, Perry, FOCS 1989; Attiya, Welch, Distributed Computing, Section
/// 5.2.5], n > 4f, two synchronous rounds a phase, f + 1 phases. One of so many kings follows the
/// text; from its phase on all hold the same.
#[derive(State)]
#[parameters(Faulty)]
pub struct PhaseKing<V> {
    /// The estimate.
    pub x: V,
    /// So many hold it that no king can change it.
    pub firm: bool,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for PhaseKing<V> {
    type Input = V;
    type Rounds = (Exchange, King);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { x: input, firm: false, decision: None }
    }
    fn faults(p: &Faulty) -> Faults {
        Faults::Byzantine { at_most: p.f }
    }
}

/// Estimates go to all; everybody takes what it hears most often.
pub struct Exchange;
/// The king tells all its estimate; who is not firm adopts it.
pub struct King;

#[round]
impl<V: Value + Ord> Round<PhaseKing<V>> for Exchange {
    type Message = V;
    fn send(p: &PhaseKing<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut PhaseKing<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if let Some(v) = mailbox.most_often() {
            p.firm = 2 * mailbox.count(|m| m == v) > ctx.n() + 2 * ctx.parameters().f;
            p.x = v.clone();
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PhaseKing<V>> for King {
    type Message = V;
    fn send(p: &PhaseKing<V>, ctx: &Context<Faulty>) -> Outbox<V> {
        if ctx.is_coordinator() { broadcast(p.x.clone()) } else { silent() }
    }
    fn update(p: &mut PhaseKing<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if !p.firm
            && let Some(v) = mailbox.from(ctx.coordinator())
        {
            p.x = v.clone();
        }
        p.firm = false;
        if ctx.round() == 2 * ctx.parameters().f + 1 {
            p.decision = Some(p.x.clone());
        }
    }
}

#[pure]
impl<V: Value + Ord> ByzantineConsensus for PhaseKing<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(ByzantineConsensus)]
impl<V: Value + Ord> PhaseKing<V> {
    /// More than four times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, p: &Faulty) -> bool {
        n > 4 * p.f
    }
    /// Synchrony: all that follow the text hear each other.
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// If all started with one value, all hold it.
    #[invariant(always)]
    pub fn unanimous(s: &System<Self>) -> bool {
        s.exists(|i| s.exists(|j| s.initially(i).x != s.initially(j).x))
            || s.forall(|i| s[i].x == s.initially(i).x)
    }
    /// Who is firm has heard its estimate so often that all have taken it.
    #[invariant(before(King))]
    pub fn firm_for_all(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| !s[i].firm || s[i].x == s[j].x)
    }
    /// If all started with one value, all are firm.
    #[invariant(before(King))]
    pub fn firm_if_unanimous(s: &System<Self>) -> bool {
        s.exists(|i| s.exists(|j| s.initially(i).x != s.initially(j).x)) || s.forall(|i| s[i].firm)
    }
    /// One of the first f + 1 kings follows the text.
    #[invariant(always)]
    pub fn a_correct_king(s: &System<Self>) -> bool {
        s.phase().number() <= s.parameters().f || s.exists(|k| k.index() < s.phase().number())
    }
    /// After a king that follows the text, all hold the same.
    #[invariant(always)]
    pub fn same_after_correct_king(s: &System<Self>) -> bool {
        s.forall(|k| k.index() >= s.phase().number()) || s.forall_pairs(|i, j| s[i].x == s[j].x)
    }
    /// After such a king, all are firm in every phase.
    #[invariant(before(King))]
    pub fn firm_after_correct_king(s: &System<Self>) -> bool {
        s.forall(|k| k.index() >= s.phase().number()) || s.forall(|i| s[i].firm)
    }
    /// A decision comes after f + 1 phases, and is the estimate.
    #[invariant(always)]
    pub fn decided_late(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision
                .as_ref()
                .is_none_or(|v| *v == s[i].x && s.phase().number() > s.parameters().f)
        })
    }
    /// The last phase: every run has one.
    #[liveness(rounds(King))]
    pub fn last_phase(ho: &HeardOf<Self>) -> bool {
        ho.round() == 2 * ho.parameters().f + 1
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
