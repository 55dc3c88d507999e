//! Tendermint: Byzantine consensus with locks and a rotating proposer.

use heardof::prelude::*;
use heardof::signatures::{Certificate, Signed, SigningKey};

/// The number of faults.
#[derive(Data)]
pub struct Faulty {
    /// At most this many processes are Byzantine.
    pub f: usize,
}

/// A prevote. A certificate of one is called a polka.
#[derive(Data)]
pub struct Vote<V> {
    /// The phase in which it is cast.
    pub phase: Phase,
    /// The proposed value.
    pub value: V,
}

/// What the proposer sends.
#[derive(Data)]
pub enum Proposal<V> {
    /// Its input, if it knows no polka.
    Fresh(V),
    /// The value of this polka.
    Valid(Certificate<Vote<V>>),
}

/// Tendermint [Buchman, Kwon, Milosevic, "The latest gossip on BFT consensus", 2018, Algorithm 1]:
/// consensus on one value with n > 3f, three rounds a phase. A phase is a round of the paper.
///
/// Differences from the paper:
/// - There is no gossip layer. A proposal carries its polka, and every process repeats its lock in
///   `Precommit`.
/// - Silence replaces a vote for nil, and a process locks only a value that it has prevoted.
/// - Precommits are not signed, because no process forwards them.
/// - A quorum is more than (n + f)/2 processes, which is 2f + 1 for n = 3f + 1. Every value is
///   valid.
#[derive(State)]
#[parameters(Faulty)]
pub struct Tendermint<V: Value + Ord> {
    /// The value to propose if no polka is known.
    pub input: V,
    /// Signs prevotes.
    pub key: SigningKey<Vote<V>>,
    /// The prevote of this phase, until it is sent.
    pub prevote: Option<Signed<Vote<V>>>,
    /// The latest polka that this process has collected: `lockedValue` and `lockedRound`.
    pub lock: Option<Certificate<Vote<V>>>,
    /// The latest lock that it has heard of in the last phase: `validValue` and `validRound`.
    pub valid: Option<Certificate<Vote<V>>>,
    /// The phases in which it has precommitted.
    #[ghost]
    pub locked_in: Set<Phase>,
    /// The phase of the decision.
    #[ghost]
    pub decided_in: Option<Phase>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Tendermint<V> {
    type Input = V;
    type Rounds = (Propose, Prevote, Precommit);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self {
            input,
            key: SigningKey::new(),
            prevote: None,
            lock: None,
            valid: None,
            locked_in: Set::new(),
            decided_in: None,
            decision: None,
        }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

/// The coordinator proposes. A process signs a prevote unless its lock forbids that.
pub struct Propose;
/// All send their prevotes. A process that collects a polka locks it.
pub struct Prevote;
/// All send their locks. A lock of this phase is a precommit, and a quorum of precommits decides.
pub struct Precommit;

#[round]
impl<V: Value + Ord> Round<Tendermint<V>> for Propose {
    type Message = Proposal<V>;
    fn send(p: &Tendermint<V>, ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        match &p.valid {
            _ if !ctx.is_coordinator() => silent(),
            Some(polka) => broadcast(Proposal::Valid(polka.clone())),
            None => broadcast(Proposal::Fresh(p.input.clone())),
        }
    }
    fn update(p: &mut Tendermint<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(proposal) = mailbox.from(ctx.coordinator()) {
            let (value, valid_in) = match proposal {
                Proposal::Fresh(value) => (value.clone(), None),
                Proposal::Valid(polka) => (polka.value().value.clone(), Some(polka.value().phase)),
            };
            if p.lock.as_ref().is_none_or(|lock| {
                lock.value().value == value || Some(lock.value().phase) <= valid_in
            }) {
                p.prevote = Some(p.key.sign(Vote { phase: ctx.phase(), value }, ctx));
            }
        }
    }
    fn ready(
        _p: &Tendermint<V>,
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
impl<V: Value + Ord> Round<Tendermint<V>> for Prevote {
    type Message = Signed<Vote<V>>;
    fn send(p: &Tendermint<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.prevote)
    }
    fn update(p: &mut Tendermint<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(polka) = p.polka(mailbox, ctx) {
            p.lock = Some(polka);
            p.locked_in.insert(ctx.phase());
        }
        p.prevote = None;
    }
    fn ready(
        p: &Tendermint<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if p.polka(mailbox, ctx).is_some() { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl<V: Value + Ord> Round<Tendermint<V>> for Precommit {
    type Message = Certificate<Vote<V>>;
    fn send(p: &Tendermint<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.lock)
    }
    fn update(p: &mut Tendermint<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        p.valid = mailbox.max_by_key(|polka| polka.value().phase).cloned();
        if let Some(polka) = Tendermint::committed(mailbox, ctx)
            && p.decision.is_none()
        {
            p.decision = Some(polka.value().value.clone());
            p.decided_in = Some(ctx.phase());
        }
    }
    fn ready(
        _p: &Tendermint<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Faulty>,
    ) -> Progress {
        if Tendermint::committed(mailbox, ctx).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[pure]
impl<V: Value + Ord> Tendermint<V> {
    /// The polka for the own prevote, if a quorum has sent that prevote.
    fn polka(
        &self,
        mailbox: &Mailbox<Signed<Vote<V>>>,
        ctx: &Context<Faulty>,
    ) -> Option<Certificate<Vote<V>>> {
        self.prevote.as_ref().and_then(|prevote| Certificate::of(prevote.value(), mailbox, ctx))
    }
    /// The polka that a quorum has precommitted.
    fn committed(
        mailbox: &Mailbox<Certificate<Vote<V>>>,
        ctx: &Context<Faulty>,
    ) -> Option<Certificate<Vote<V>>> {
        mailbox
            .most_often()
            .filter(|polka| {
                polka.value().phase == ctx.phase() && ctx.is_quorum(mailbox.count(|m| m == *polka))
            })
            .cloned()
    }
}

#[spec]
impl<V: Value + Ord> Tendermint<V> {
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
    /// Every correct process decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }

    /// A decision has a phase, which is over.
    #[invariant(always)]
    pub fn decided_earlier(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision.is_some() == s[i].decided_in.is_some()
                && s[i].decided_in < Some(s.phase())
        })
    }
    /// No process has prevoted in this phase yet.
    #[invariant(before(Propose))]
    pub fn not_voted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].key.signed().all(|vote| vote.phase < s.phase()))
    }
    /// A process signs one prevote in this phase, and none for a later phase.
    #[invariant(before(Prevote, Precommit))]
    pub fn votes_once(s: &System<Self>) -> bool {
        s.forall(|i| {
            let signed = s[i].key.signed();
            signed.all(|a| {
                a.phase <= s.phase()
                    && signed
                        .all(|b| a.phase != s.phase() || b.phase != s.phase() || a.value == b.value)
            })
        })
    }
    /// Prevotes are held for one round.
    #[invariant(before(Propose, Precommit))]
    pub fn no_prevote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].prevote.is_none())
    }
    /// A prevote is the process's own, and of this phase.
    #[invariant(before(Prevote))]
    pub fn own_prevote(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].prevote
                .as_ref()
                .is_none_or(|vote| vote.signer() == i && vote.value().phase == s.phase())
        })
    }
    /// A process has prevoted its lock, which is its latest precommit.
    #[invariant(always)]
    pub fn latest_lock(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].lock.as_ref().is_none_or(|lock| {
                s[i].key.has_signed(lock.value()) && s[i].locked_in.contains(&lock.value().phase)
            })
        }) && s.forall(|i| {
            s[i].locked_in
                .all(|phase| s[i].lock.as_ref().is_some_and(|lock| *phase <= lock.value().phase))
        })
    }
    /// The processes that have precommitted in the phase of a decision are a quorum, together with
    /// the Byzantine ones.
    #[invariant(always)]
    pub fn quorum_precommitted(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decided_in.is_none_or(|d| {
                2 * s.count(|j| !s[j].locked_in.contains(&d)) + s.parameters().f < s.n()
            })
        })
    }
    /// From that phase on, they prevote only the decided value. So no other value gets a polka.
    #[invariant(always)]
    pub fn loyal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decided_in.is_none_or(|d| {
                !s[j].locked_in.contains(&d)
                    || s[j].key.signed().all(|vote| vote.phase < d || s[i].decision.is(&vote.value))
            })
        })
    }
    /// Locks of this phase have the same value.
    #[invariant(before(Precommit))]
    pub fn one_polka(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            !s[i].locked_in.contains(&s.phase())
                || !s[j].locked_in.contains(&s.phase())
                || s[i].lock == s[j].lock
        })
    }

    /// From some phase on, the correct processes hear each other.
    #[liveness(eventually_always)]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// The proposer is correct.
    #[liveness(rounds(Propose), stage = 2)]
    pub fn correct_proposer(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.coordinator())
    }
    /// Every process knows a polka that is as recent as every lock.
    #[progress(stage = 1)]
    pub fn locks_known(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].lock.as_ref().map(|lock| lock.value().phase)
                <= s[i].valid.as_ref().map(|polka| polka.value().phase)
        })
    }
    /// All prevote the same.
    #[progress(stage = 2, before(Prevote))]
    pub fn all_prevoted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].prevote
                .as_ref()
                .is_some_and(|a| s[j].prevote.as_ref().is_some_and(|b| a.value() == b.value()))
        })
    }
    /// All have locked in this phase.
    #[progress(stage = 2, before(Precommit))]
    pub fn all_locked(s: &System<Self>) -> bool {
        s.forall(|i| s[i].lock.as_ref().is_some_and(|lock| lock.value().phase == s.phase()))
    }
    /// All have decided.
    #[progress(stage = 2)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
