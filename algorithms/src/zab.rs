//! Zab: histories that only grow, from one leader to the next.

use heardof::prelude::*;

/// Zab [Junqueira, Reed, Serafini, DSN 2011], fewer than n/2 crashes, four rounds an epoch:
/// discovery, synchronisation and the broadcast of what the new leader adds. Unlike Paxos for each
/// place of a log, whole histories are agreed on: what is committed later contains what was
/// committed before.
///
/// A history is of any join-semilattice, a set of transactions say.
#[derive(State)]
pub struct Zab<L> {
    /// The transactions of this process's clients.
    pub request: L,
    /// The history it has accepted.
    pub history: L,
    /// In this epoch; `None` before the first.
    pub epoch: Option<Phase>,
    /// The history with which the leader starts this epoch.
    pub proposal: Option<L>,
    /// The history that is known to be accepted by a majority.
    #[output]
    pub committed: Option<L>,
}

#[process]
impl<L: JoinSemilattice> Process for Zab<L> {
    type Input = L;
    type Rounds = (Discover, Synchronise, Acknowledge, Commit);
    /// Who is told later may be told more.
    const TRANSFERABLE: bool = false;
    fn init(request: L, _ctx: &Context) -> Self {
        Self { history: request.clone(), request, epoch: None, proposal: None, committed: None }
    }
}

/// The leader takes a history of the latest epoch that a majority knows of, and adds its own
/// transactions.
pub struct Discover;
/// Everybody takes over the leader's history.
pub struct Synchronise;
/// Who has it says so. What a majority does not have is not committed.
pub struct Acknowledge;
/// The leader announces that the history is committed.
pub struct Commit;

#[round]
impl<L: JoinSemilattice> Round<Zab<L>> for Discover {
    type Message = (Option<Phase>, L);
    fn send(p: &Zab<L>, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.epoch, p.history.clone()))
    }
    fn update(p: &mut Zab<L>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            let latest = mailbox.max_by_key(|(epoch, _)| *epoch);
            p.proposal = latest.map(|(_, history)| history.join(&p.request));
        }
    }
    fn ready(_p: &Zab<L>, mailbox: &Mailbox<Self::Message>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<L: JoinSemilattice> Round<Zab<L>> for Synchronise {
    type Message = L;
    fn send(p: &Zab<L>, _ctx: &Context) -> Outbox<L> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Zab<L>, mailbox: &Mailbox<L>, ctx: &Context) {
        if let Some(history) = mailbox.from(ctx.coordinator()) {
            p.history = history.clone();
            p.epoch = Some(ctx.phase());
        }
    }
    fn ready(_p: &Zab<L>, mailbox: &Mailbox<L>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<L: JoinSemilattice> Round<Zab<L>> for Acknowledge {
    type Message = ();
    fn send(p: &Zab<L>, ctx: &Context) -> Outbox<()> {
        if p.epoch == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut Zab<L>, mailbox: &Mailbox<()>, ctx: &Context) {
        if 2 * mailbox.len() <= ctx.n() {
            p.proposal = None;
        }
    }
    fn ready(_p: &Zab<L>, mailbox: &Mailbox<()>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<L: JoinSemilattice> Round<Zab<L>> for Commit {
    type Message = L;
    fn send(p: &Zab<L>, _ctx: &Context) -> Outbox<L> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Zab<L>, mailbox: &Mailbox<L>, ctx: &Context) {
        if let Some(history) = mailbox.from(ctx.coordinator()) {
            p.committed = Some(history.clone());
        }
        p.proposal = None;
    }
    fn ready(_p: &Zab<L>, mailbox: &Mailbox<L>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[spec]
impl<L: JoinSemilattice> Zab<L> {
    /// Of any two committed histories one contains the other.
    #[property]
    pub fn one_history(s: &System<Self>) -> bool {
        Self::comparable(s)
    }
    /// The same, for the next round.
    #[invariant(always)]
    pub fn ordered(s: &System<Self>) -> bool {
        Self::comparable(s)
    }
    fn comparable(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].committed
                .as_ref()
                .is_none_or(|a| s[j].committed.as_ref().is_none_or(|b| a.leq(b) || b.leq(a)))
        })
    }
    /// What is committed stays committed.
    #[property]
    pub fn grows(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i]
                .committed
                .as_ref()
                .is_none_or(|a| new[i].committed.as_ref().is_some_and(|b| a.leq(b)))
        })
    }
    /// Nothing is committed that nobody asked for.
    #[property]
    pub fn integrity(s: &System<Self>) -> bool {
        s.join(|j| s.initially(j).request.clone())
            .is_some_and(|all| s.forall(|i| s[i].committed.as_ref().is_none_or(|c| c.leq(&all))))
    }
    /// What is committed is in the histories of a majority since some epoch t, and every leader
    /// since then starts with it.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].committed.as_ref().is_none_or(|c| {
                s.exists_phase(|t| {
                    2 * s.count(|j| s[j].epoch >= Some(t)) > s.n()
                        && s.forall(|j| {
                            implies(s[j].epoch >= Some(t), c.leq(&s[j].history))
                                && s[j].proposal.as_ref().is_none_or(|h| c.leq(h))
                        })
                })
            })
        })
    }
    /// Histories hold nothing but requests.
    #[invariant(always)]
    pub fn from_requests(s: &System<Self>) -> bool {
        s.join(|j| s.initially(j).request.clone()).is_some_and(|all| {
            s.forall(|i| {
                s[i].request.leq(&all)
                    && s[i].history.leq(&all)
                    && s[i].proposal.as_ref().is_none_or(|h| h.leq(&all))
            })
        })
    }
    /// Between epochs nobody proposes.
    #[invariant(before(Discover))]
    pub fn no_proposal(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposal.is_none())
    }
    /// Nobody is in this epoch yet.
    #[invariant(before(Discover, Synchronise))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].epoch < Some(s.phase()))
    }
    /// Only the leader proposes.
    #[invariant(before(Synchronise, Acknowledge, Commit))]
    pub fn one_leader(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].proposal.is_some(), i == s.coordinator()))
    }
    /// Who is in this epoch has the leader's history.
    #[invariant(before(Acknowledge, Commit))]
    pub fn synchronised(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].epoch <= Some(s.phase())
                && (s[i].epoch != Some(s.phase())
                    || s[j].proposal.is_none()
                    || s[j].proposal.is(&s[i].history))
        })
    }
    /// What the leader announces a majority has.
    #[invariant(before(Commit))]
    pub fn acknowledged(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(s[i].proposal.is_some(), 2 * s.count(|j| s[j].epoch == Some(s.phase())) > s.n())
        })
    }
    /// The leader hears a majority.
    #[liveness(rounds(Discover, Acknowledge))]
    pub fn leader_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Everybody hears the leader.
    #[liveness(rounds(Synchronise, Commit))]
    pub fn leader_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// The leader has a history.
    #[progress(stage = 1, before(Synchronise, Commit))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].proposal.is_some()
    }
    /// Everybody has it.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn all_synchronised(s: &System<Self>) -> bool {
        s[s.coordinator()].proposal.is_some() && s.forall(|i| s[i].epoch == Some(s.phase()))
    }
    /// Everybody knows of a committed history.
    #[progress(stage = 1)]
    pub fn all_committed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
    /// Everybody learns of one.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
}
