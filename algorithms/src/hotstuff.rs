//! Basic HotStuff: Byzantine consensus with a linear number of messages in each view.

use heardof::prelude::*;
use heardof::signatures::{Certificate, Signed, SigningKey};

/// The number of faults.
#[derive(Data)]
pub struct Faulty {
    /// At most this many processes are Byzantine.
    pub f: usize,
}

/// The three votes of a view.
#[derive(Data)]
pub enum Step {
    /// For the proposal.
    Prepare,
    /// For the first certificate.
    PreCommit,
    /// For the second certificate.
    Commit,
}

/// What a replica signs.
#[derive(Data)]
pub struct Vote<V> {
    /// The phase in which it is cast.
    pub view: Phase,
    /// Which of the three votes it is.
    pub step: Step,
    /// The proposed value.
    pub value: V,
}

/// Basic HotStuff [Yin, Malkhi, Reiter, Gueta, Abraham, PODC 2019, Algorithm 2] for n > 3f. A view
/// is a phase. Differences from the paper:
/// - It decides one value, so a proposal extends a certificate if it has the same value. Every
///   value is valid.
/// - A certificate has the signatures of more than (n + f)/2 processes, which is 2f + 1 for n =
///   3f + 1, and no threshold signature.
/// - A replica casts its later votes of a view only for the value of its first.
/// - `safeNode` also accepts a certificate from the view of the lock, because all certificates of
///   one view have the same value.
#[derive(State)]
#[parameters(Faulty)]
pub struct Hotstuff<V: Value + Ord> {
    /// The value to propose if no certificate is known.
    pub input: V,
    /// Signs votes.
    pub key: SigningKey<Vote<V>>,
    /// The latest vote of this view.
    pub vote: Option<Signed<Vote<V>>>,
    /// The certificate that the leader sends next.
    pub collected: Option<Certificate<Vote<V>>>,
    /// The latest certificate of `Prepare` votes: `prepareQC`.
    pub prepared: Option<Certificate<Vote<V>>>,
    /// The view and the value of the latest certificate of `PreCommit` votes: `lockedQC`.
    pub lock: Option<(Phase, V)>,
    /// The certificate of the decision.
    #[ghost]
    pub committed: Option<Certificate<Vote<V>>>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Hotstuff<V> {
    type Input = V;
    type Rounds = (NewView, Prepare, Collect, PreCommit, Collect, Commit, Collect, Decide);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self {
            input,
            key: SigningKey::new(),
            vote: None,
            collected: None,
            prepared: None,
            lock: None,
            committed: None,
            decision: None,
        }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

/// The replicas send `prepareQC` to the leader, which selects the latest: `highQC`.
pub struct NewView;
/// The leader proposes the value of `highQC`, or else its input. A replica votes unless its lock
/// forbids that.
pub struct Prepare;
/// The leader collects votes into a certificate.
pub struct Collect;
/// The leader sends the first certificate. A replica keeps it for later views, and votes.
pub struct PreCommit;
/// The leader sends the second certificate. A replica locks it, and votes.
pub struct Commit;
/// The leader sends the third certificate. A replica decides.
pub struct Decide;

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for NewView {
    type Message = Option<Certificate<Vote<V>>>;
    fn send(p: &Hotstuff<V>, ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.prepared.clone())
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        p.collected = if ctx.is_coordinator() {
            mailbox.max_by_key(|qc| view(qc)).and_then(|qc| qc.clone())
        } else {
            None
        };
    }
    fn ready(
        _p: &Hotstuff<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if !ctx.is_coordinator() || ctx.is_quorum(mailbox.len()) {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for Prepare {
    type Message = (V, Option<Certificate<Vote<V>>>);
    fn send(p: &Hotstuff<V>, ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        let value = p.collected.as_ref().map_or(p.input.clone(), |qc| qc.value().value.clone());
        if ctx.is_coordinator() { broadcast((value, p.collected.clone())) } else { silent() }
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some((value, justify)) = mailbox.from(ctx.coordinator())
            && justify.as_ref().is_none_or(|qc| qc.value().value == *value)
            && p.lock
                .as_ref()
                .is_none_or(|(since, locked)| locked == value || Some(*since) <= view(justify))
        {
            p.vote =
                Some(p.key.sign(
                    Vote { view: ctx.phase(), step: Step::Prepare, value: value.clone() },
                    ctx,
                ));
        }
    }
    fn ready(
        _p: &Hotstuff<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for Collect {
    type Message = Signed<Vote<V>>;
    fn send(p: &Hotstuff<V>, ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        if let Some(vote) = &p.vote { to(ctx.coordinator(), vote.clone()) } else { silent() }
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        p.collected = p
            .vote
            .as_ref()
            .filter(|_| ctx.is_coordinator())
            .and_then(|vote| Certificate::of(vote.value(), mailbox, ctx));
    }
    fn ready(p: &Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) -> Progress {
        let waits = ctx.is_coordinator()
            && p.vote
                .as_ref()
                .is_some_and(|vote| Certificate::of(vote.value(), mailbox, ctx).is_none());
        if waits { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for PreCommit {
    type Message = Certificate<Vote<V>>;
    fn send(p: &Hotstuff<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.collected)
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(qc) =
            mailbox.from(ctx.coordinator()).filter(|qc| p.supports(qc.value(), Step::Prepare))
        {
            p.prepared = Some(qc.clone());
            p.vote = Some(p.key.sign(Vote { step: Step::PreCommit, ..qc.value().clone() }, ctx));
        }
    }
    fn ready(
        _p: &Hotstuff<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for Commit {
    type Message = Certificate<Vote<V>>;
    fn send(p: &Hotstuff<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.collected)
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(qc) =
            mailbox.from(ctx.coordinator()).filter(|qc| p.supports(qc.value(), Step::PreCommit))
        {
            p.lock = Some((qc.value().view, qc.value().value.clone()));
            p.vote = Some(p.key.sign(Vote { step: Step::Commit, ..qc.value().clone() }, ctx));
        }
    }
    fn ready(
        _p: &Hotstuff<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<Hotstuff<V>> for Decide {
    type Message = Certificate<Vote<V>>;
    fn send(p: &Hotstuff<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.collected)
    }
    fn update(p: &mut Hotstuff<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(qc) = mailbox
            .from(ctx.coordinator())
            .filter(|qc| qc.value().view == ctx.phase() && qc.value().step == Step::Commit)
            && p.decision.is_none()
        {
            p.decision = Some(qc.value().value.clone());
            p.committed = Some(qc.clone());
        }
        p.vote = None;
        p.collected = None;
    }
    fn ready(
        _p: &Hotstuff<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

/// The view of a certificate. `None` is earlier than every view.
#[pure]
pub fn view<V: Value + Ord>(qc: &Option<Certificate<Vote<V>>>) -> Option<Phase> {
    qc.as_ref().map(|qc| qc.value().view)
}

#[pure]
impl<V: Value + Ord> Hotstuff<V> {
    /// `matchingQC`: `other` is of this step, and has the view and the value of the own vote.
    pub fn supports(&self, other: &Vote<V>, step: Step) -> bool {
        other.step == step
            && self.vote.as_ref().is_some_and(|own| {
                own.value().view == other.view && own.value().value == other.value
            })
    }
}

#[spec]
impl<V: Value + Ord> Hotstuff<V> {
    /// Fewer than a third of the processes are Byzantine.
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n > 3 * faulty.f
    }
    /// Correct processes do not decide differently.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    /// A decision is final.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| old[i].decision.is_none() || old[i].decision == new[i].decision)
    }
    /// A view begins without votes.
    #[invariant(before(NewView, Prepare))]
    pub fn not_voted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote.is_none())
    }
    /// A replica signs one value in this view, and nothing for a later view.
    #[invariant(always)]
    pub fn one_value(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].vote.as_ref().is_none_or(|own| own.signer() == i && own.value().view == s.phase())
        }) && s.forall(|i| {
            s[i].key
                .signed()
                .all(|vote| vote.view < s.phase() || s[i].supports(vote, vote.step.clone()))
        })
    }
    /// The lock of a replica is its latest `Commit` vote.
    #[invariant(always)]
    pub fn locked(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].key.signed().all(|vote| {
                vote.step != Step::Commit
                    || s[i].lock.as_ref().is_some_and(|lock| vote.view <= lock.0)
            })
        }) && s.forall(|i| {
            s[i].lock.clone().is_none_or(|(view, value)| {
                s[i].key.has_signed(&Vote { view, step: Step::Commit, value })
            })
        })
    }
    /// A quorum keeps a certificate that is no older than a lock. Only termination needs that.
    #[invariant(always)]
    pub fn lock_is_known(s: &System<Self>) -> bool {
        let known =
            |t: Phase| 2 * s.count(|j| view(&s[j].prepared) < Some(t)) + s.parameters().f < s.n();
        s.forall(|i| {
            s[i].key
                .signed()
                .all(|vote| vote.step != Step::PreCommit || Some(vote.view) <= view(&s[i].prepared))
        }) && s.forall(|i| {
            s[i].lock.as_ref().is_none_or(|lock| s.exists_phase(|t| lock.0 <= t && known(t)))
        })
    }
    /// From the view of a decision on, the signers of its certificate vote only for its value. So
    /// no other value gets a certificate.
    #[invariant(always)]
    pub fn loyal(s: &System<Self>) -> bool {
        let keeps = |j: &Self, commit: &Vote<V>| {
            j.key.signed().all(|vote| vote.view < commit.view || vote.value == commit.value)
        };
        s.forall(|i| s[i].decision == s[i].committed.as_ref().map(|qc| qc.value().value.clone()))
            && s.forall(|i| {
                s[i].committed
                    .as_ref()
                    .is_none_or(|qc| qc.value().step == Step::Commit && qc.value().view < s.phase())
            })
            && s.forall_pairs(|i, j| {
                s[i].committed
                    .as_ref()
                    .is_none_or(|qc| !s[j].key.has_signed(qc.value()) || keeps(&s[j], qc.value()))
            })
    }
    /// The leader is correct and hears a quorum, which may include Byzantine processes.
    #[liveness(rounds(NewView))]
    pub fn leader_hears_quorum(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.coordinator() && 2 * ho.of(p).len() > ho.n() + ho.parameters().f)
    }
    /// The leader is correct, and it and the correct replicas hear each other.
    #[liveness(rounds(Prepare, Collect, PreCommit, Commit, Decide))]
    pub fn leader_connected(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| {
            p == ho.coordinator() && ho.forall(|q| ho.of(p).contains(&q) && ho.of(q).contains(&p))
        })
    }
    /// No lock is later than `highQC`. The third vote of HotStuff exists to make this true.
    #[progress(stage = 1, before(Prepare))]
    pub fn no_hidden_lock(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            i != s.coordinator() || s[j].lock.as_ref().map(|lock| lock.0) <= view(&s[i].collected)
        })
    }
    /// The leader has a certificate of this step that all replicas support.
    pub fn certified(s: &System<Self>, step: Step) -> bool {
        s.forall_pairs(|i, j| {
            i != s.coordinator()
                || s[i].collected.as_ref().is_some_and(|qc| s[j].supports(qc.value(), step.clone()))
        })
    }
    /// The leader has the first certificate.
    #[progress(stage = 1, before(PreCommit))]
    pub fn prepare_certified(s: &System<Self>) -> bool {
        Self::certified(s, Step::Prepare)
    }
    /// The leader has the second certificate.
    #[progress(stage = 1, before(Commit))]
    pub fn precommit_certified(s: &System<Self>) -> bool {
        Self::certified(s, Step::PreCommit)
    }
    /// The leader has the third certificate.
    #[progress(stage = 1, before(Decide))]
    pub fn commit_certified(s: &System<Self>) -> bool {
        Self::certified(s, Step::Commit)
    }
    /// All have decided after one good view.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
    /// Every correct process decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
