//! The view change of practical Byzantine fault tolerance.

use crate::pbft_normal::{PbftNormal, View};
use heardof::prelude::*;

/// What a process brings from the view before.
#[derive(Data)]
pub struct Past<V> {
    /// What it asks for, should it lead and be free to choose.
    pub request: V,
    /// What it had prepared.
    pub prepared: Option<V>,
}

/// PBFT, view change [Castro, Liskov, ACM TOCS 20(4), 2002, Section 4.5], n > 3f, four rounds a
/// phase. What a quorum had prepared may have been committed. So everybody tells what it had
/// prepared, and the new primary may propose only what a quorum does not contradict. Everybody
/// judges that by the reports it has heard itself: nothing needs to be signed.
///
/// Lies cannot make two processes commit different values, but they can make a process refuse what
/// the primary may well propose; the next view change helps then.
#[derive(State)]
#[parameters(View)]
pub struct PbftViewChange<V> {
    /// The own request.
    pub request: V,
    /// What it had prepared in the view before.
    pub before: Option<V>,
    /// A quorum had prepared nothing, so any proposal will do.
    pub free: bool,
    /// What it would propose. If it is not free, it accepts nothing else.
    pub proposal: Option<V>,
    /// What the new primary proposed first, of what it may.
    pub accepted: Option<V>,
    /// What a quorum accepted.
    pub prepared: Option<V>,
    /// What a quorum prepared.
    #[output]
    pub committed: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for PbftViewChange<V> {
    type Input = Past<V>;
    type Rounds = (Report, NewView, Prepare, Commit);
    fn init(past: Past<V>, _ctx: &Context<View>) -> Self {
        Self {
            request: past.request,
            before: past.prepared,
            free: false,
            proposal: None,
            accepted: None,
            prepared: None,
            committed: None,
        }
    }
    fn coordinator(_phase: Phase, _n: usize, view: &View) -> Pid {
        view.primary
    }
    fn faults(view: &View) -> Faults {
        Faults::Byzantine { at_most: view.f }
    }
}

/// When the time for a view is up, the next one starts with what this one has prepared.
impl<V: Value + Ord> Then<PbftViewChange<V>> for PbftNormal<V> {
    fn next(&self) -> Option<Past<V>> {
        Some(Past { request: self.request.clone(), prepared: self.prepared.clone() })
    }
}

/// Everybody says what it had prepared; more than (n + f)/2 that do not contradict a value are a
/// quorum for it.
pub struct Report;
/// The new primary proposes.
pub struct NewView;
/// Everybody says what it accepted; more than (n + f)/2 times the same is prepared.
pub struct Prepare;
/// Everybody says what it prepared; more than (n + f)/2 times the same is committed.
pub struct Commit;

#[round]
impl<V: Value + Ord> Round<PbftViewChange<V>> for Report {
    type Message = Option<V>;
    fn send(p: &PbftViewChange<V>, _ctx: &Context<View>) -> Outbox<Option<V>> {
        broadcast(p.before.clone())
    }
    fn update(p: &mut PbftViewChange<V>, mailbox: &Mailbox<Option<V>>, ctx: &Context<View>) {
        let silent = mailbox.count(|m| m.is_none());
        p.free = 2 * silent > ctx.n() + ctx.parameters().f;
        p.proposal = if p.free { Some(p.request.clone()) } else { None };
        if let Some(Some(v)) = mailbox.pick(|m| {
            m.is_some()
                && 2 * (silent + mailbox.count(|other| other == m)) > ctx.n() + ctx.parameters().f
        }) {
            p.proposal = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PbftViewChange<V>> for NewView {
    type Message = V;
    fn send(p: &PbftViewChange<V>, ctx: &Context<View>) -> Outbox<V> {
        if ctx.is_coordinator() { broadcast_some(&p.proposal) } else { silent() }
    }
    fn update(p: &mut PbftViewChange<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if p.accepted.is_none() {
            p.accepted =
                mailbox.from(ctx.coordinator()).filter(|v| p.free || p.proposal.is(v)).cloned();
        }
        p.free = false;
        p.proposal = None;
    }
    fn ready(_p: &PbftViewChange<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PbftViewChange<V>> for Prepare {
    type Message = V;
    fn send(p: &PbftViewChange<V>, _ctx: &Context<View>) -> Outbox<V> {
        broadcast_some(&p.accepted)
    }
    fn update(p: &mut PbftViewChange<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n() + ctx.parameters().f
        {
            p.prepared = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<PbftViewChange<V>> for Commit {
    type Message = V;
    fn send(p: &PbftViewChange<V>, _ctx: &Context<View>) -> Outbox<V> {
        broadcast_some(&p.prepared)
    }
    fn update(p: &mut PbftViewChange<V>, mailbox: &Mailbox<V>, ctx: &Context<View>) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n() + ctx.parameters().f
        {
            p.committed = Some(v.clone());
        }
    }
}

#[spec]
impl<V: Value + Ord> PbftViewChange<V> {
    /// More than three times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, view: &View) -> bool {
        n > 3 * view.f
    }
    /// In the view before, nobody prepared another value than the others: `one_prepared` of the
    /// normal case.
    #[initial]
    pub fn one_before(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].before.is_none() || s[j].before.is_none() || s[i].before == s[j].before
        })
    }
    /// Nobody commits another value than the others.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].committed.is_none() || s[j].committed.is_none() || s[i].committed == s[j].committed
        })
    }
    /// Nor than what may have been committed in the view before, because a quorum had prepared it:
    /// `quorum_prepared` of the normal case.
    #[property]
    pub fn kept(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s.initially(i).before.is_none()
                || 2 * s.count(|k| s.initially(k).before != s.initially(i).before)
                    + s.parameters().f
                    >= s.n()
                || s[j].committed.is_none()
                || s[j].committed == s.initially(i).before
        })
    }
    /// Who committed stays with it.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].committed.is_none() || new[i].committed == old[i].committed)
    }
    /// Nobody forgets it.
    #[invariant(always)]
    pub fn remembered(s: &System<Self>) -> bool {
        s.forall(|i| s[i].before == s.initially(i).before)
            && s.forall_pairs(|i, j| {
                s.initially(i).before.is_none()
                    || s.initially(j).before.is_none()
                    || s.initially(i).before == s.initially(j).before
            })
    }
    /// Whoever contradicts what a quorum had prepared is refused.
    #[invariant(always)]
    pub fn bound(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s.initially(i).before.is_none()
                || 2 * s.count(|k| s.initially(k).before != s.initially(i).before)
                    + s.parameters().f
                    >= s.n()
                || (!s[j].free
                    && (s[j].proposal.is_none() || s[j].proposal == s.initially(i).before)
                    && (s[j].accepted.is_none() || s[j].accepted == s.initially(i).before))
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
    /// The new primary follows the text and has not proposed yet, all that do hear each other,
    #[liveness]
    pub fn honest_primary(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.coordinator()) && ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// and hear no lie when they report.
    #[liveness(rounds(Report))]
    pub fn no_lies(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| ho.of(p).is_subset(ho.safe(p))) && s.forall(|i| s[i].accepted.is_none())
    }
    /// Nobody refuses what the new primary proposes.
    #[progress(stage = 1, before(NewView))]
    pub fn admitted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].accepted.is_none()
                && (i != s.coordinator()
                    || s[i].proposal.is_some() && (s[j].free || s[j].proposal == s[i].proposal))
        })
    }
    /// Everybody has accepted it.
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
    /// Everybody commits.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
}
