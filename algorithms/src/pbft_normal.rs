//! The normal case of practical Byzantine fault tolerance.

use heardof::prelude::*;

/// Who leads, and how many may be faulty.
#[derive(Data)]
pub struct View {
    /// The primary of this view. It may be faulty.
    pub primary: Pid,
    /// At most so many processes do not follow the text: f.
    pub f: usize,
}

/// PBFT, normal case [Castro, Liskov, OSDI 1999, Section 4.2]: one request in one view, n > 3f,
/// three rounds a phase. Nobody that follows the text commits another request than the others, even
/// if the primary tells everybody something else. A primary that tells nothing takes a view change.
#[derive(State)]
#[parameters(View)]
pub struct PbftNormal<V> {
    /// The own request; only the primary's counts.
    pub request: V,
    /// What the primary proposed first.
    pub accepted: Option<V>,
    /// What a quorum accepted.
    pub prepared: Option<V>,
    /// What a quorum prepared.
    #[output]
    pub committed: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for PbftNormal<V> {
    type Input = V;
    type Rounds = (PrePrepare, Prepare, Commit);
    fn init(input: V, _ctx: &Context<View>) -> Self {
        Self { request: input, accepted: None, prepared: None, committed: None }
    }
    fn coordinator(_phase: Phase, _n: usize, view: &View) -> Pid {
        view.primary
    }
    fn faults(view: &View) -> Faults {
        Faults::Byzantine { at_most: view.f }
    }
}

/// The primary proposes its request; the first that is heard counts.
pub struct PrePrepare;
/// Everybody says what it accepted; more than (n + f)/2 times the same is prepared.
pub struct Prepare;
/// Everybody says what it prepared; more than (n + f)/2 times the same is committed.
pub struct Commit;

#[round]
impl<V: Value + Ord> Round<PbftNormal<V>> for PrePrepare {
    type Message = V;
    fn send(p: &PbftNormal<V>, ctx: &Context<View>) -> Outbox<V> {
        if ctx.is_coordinator() { broadcast(p.request.clone()) } else { silent() }
    }
    fn update(p: &mut PbftNormal<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if p.accepted.is_none() {
            p.accepted = mailbox.from(ctx.coordinator()).cloned();
        }
    }
    /// Who has accepted a request waits as well: it would draw those who have not past the
    /// primary's next try.
    fn ready(_p: &PbftNormal<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PbftNormal<V>> for Prepare {
    type Message = V;
    fn send(p: &PbftNormal<V>, _ctx: &Context<View>) -> Outbox<V> {
        broadcast_some(&p.accepted)
    }
    fn update(p: &mut PbftNormal<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n() + ctx.parameters().f
        {
            p.prepared = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PbftNormal<V>> for Commit {
    type Message = V;
    fn send(p: &PbftNormal<V>, _ctx: &Context<View>) -> Outbox<V> {
        broadcast_some(&p.prepared)
    }
    fn update(p: &mut PbftNormal<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n() + ctx.parameters().f
        {
            p.committed = Some(v.clone());
        }
    }
}

#[pure]
impl<V: Value + Ord> ByzantineBroadcast for PbftNormal<V> {
    type Value = V;
    fn sender(view: &View) -> Pid {
        view.primary
    }
    fn message(&self) -> &V {
        &self.request
    }
    fn delivered(&self) -> Option<&V> {
        self.committed.as_ref()
    }
}

#[spec(ByzantineBroadcast)]
impl<V: Value + Ord> PbftNormal<V> {
    /// More than three times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, view: &View) -> bool {
        n > 3 * view.f
    }
    /// Requests do not change.
    #[invariant(always)]
    pub fn same_request(s: &System<Self>) -> bool {
        s.forall(|i| s[i].request == s.initially(i).request)
    }
    /// If the primary follows the text, everybody accepts its request.
    #[invariant(always)]
    pub fn from_the_primary(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            i != s.coordinator() || s[j].accepted.is_none() || s[j].accepted.is(&s[i].request)
        })
    }
    /// Fewer than (n − f)/2 of those who follow the text accepted anything else than what anybody
    /// has prepared, or nothing yet.
    #[invariant(always)]
    pub fn backed(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].prepared.is_none()
                || 2 * s.count(|j| s[j].accepted != s[i].prepared) + s.parameters().f < s.n()
        })
    }
    /// All have prepared the same.
    #[invariant(always)]
    pub fn one_prepared(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].prepared.is_none() || s[j].prepared.is_none() || s[i].prepared == s[j].prepared
        })
    }
    /// What is committed somebody has prepared.
    #[invariant(always)]
    pub fn committed_if_prepared(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_none() || s.exists(|j| s[j].prepared == s[i].committed))
    }
    /// And a quorum has: fewer than (n − f)/2 of those who follow the text have prepared anything
    /// else, or nothing yet. That is what a view change can tell.
    #[invariant(always)]
    pub fn quorum_prepared(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].committed.is_none()
                || 2 * s.count(|j| s[j].prepared != s[i].committed) + s.parameters().f < s.n()
        })
    }
    /// The primary follows the text, and all that do hear each other.
    #[liveness]
    pub fn honest_primary(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.coordinator()) && ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// Everybody has accepted the primary's request.
    #[progress(stage = 1, before(Prepare))]
    pub fn all_accepted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].accepted.is_some() && s[i].accepted == s[j].accepted)
    }
    /// Everybody has prepared it.
    #[progress(stage = 1, before(Commit))]
    pub fn all_prepared(s: &System<Self>) -> bool {
        s.forall(|i| s[i].prepared.is_some())
    }
    /// Everybody has committed it.
    #[progress(stage = 1)]
    pub fn all_committed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
}
