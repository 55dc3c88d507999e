//! Expected: holds, and is proved.
//! Single-decree Paxos. A restart forgets the state of the proposer, and keeps that of the acceptor.
//! The ballot of a proposer is the phase that it has led, and it repeats its proposal in later ones.
use heardof::prelude::*;

#[derive(State)]
pub struct Paxos<V> {
    /// The acceptor refuses smaller ballots.
    pub promise: Option<Phase>,
    /// The ballot that it has accepted last.
    pub accepted: Option<Phase>,
    /// The value of that ballot, or else the input.
    pub value: V,
    /// The ballot and the value of the proposer.
    pub proposal: Option<(Phase, V)>,
    #[output]
    pub decision: Option<V>,
    /// The ballot of the decision.
    #[ghost]
    pub winner: Option<Phase>,
}

#[process]
impl<V: Value> Process for Paxos<V> {
    type Input = V;
    type Rounds = (Prepare, Promise, Accept, Learn);
    fn init(value: V, _: &Context) -> Self {
        Self { promise: None, accepted: None, value, proposal: None, decision: None, winner: None }
    }
    fn restart(p: &mut Self, _: &Context) {
        p.proposal = None;
    }
}

pub struct Prepare;

#[round]
impl<V: Value> Round<Paxos<V>> for Prepare {
    type Message = ();
    fn send(_: &Paxos<V>, ctx: &Context) -> Outbox<()> {
        if ctx.is_coordinator() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<()>, ctx: &Context) {
        if mailbox.from(ctx.coordinator()).is_some() {
            p.promise = Some(ctx.phase());
        }
    }
}

pub struct Promise;

#[round]
impl<V: Value> Round<Paxos<V>> for Promise {
    type Message = (Option<Phase>, V);
    fn send(p: &Paxos<V>, ctx: &Context) -> Outbox<Self::Message> {
        if p.promise == Some(ctx.phase()) {
            to(ctx.coordinator(), (p.accepted, p.value.clone()))
        } else {
            silent()
        }
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n()
            && let Some((_, value)) = mailbox.max_by_key(|(accepted, _)| *accepted)
        {
            p.proposal = Some((ctx.phase(), value.clone()));
        }
    }
}

pub struct Accept;

#[round]
impl<V: Value> Round<Paxos<V>> for Accept {
    type Message = (Phase, V);
    fn send(p: &Paxos<V>, _: &Context) -> Outbox<(Phase, V)> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<(Phase, V)>, _: &Context) {
        if let Some((ballot, value)) = mailbox.max_by_key(|(ballot, _)| *ballot)
            && Some(*ballot) >= p.promise
        {
            p.promise = Some(*ballot);
            p.accepted = Some(*ballot);
            p.value = value.clone();
        }
    }
}

pub struct Learn;

#[round]
impl<V: Value> Round<Paxos<V>> for Learn {
    type Message = Option<Phase>;
    fn send(p: &Paxos<V>, _: &Context) -> Outbox<Option<Phase>> {
        broadcast(p.accepted)
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<Option<Phase>>, ctx: &Context) {
        if p.accepted.is_some() && 2 * mailbox.count(|ballot| *ballot == p.accepted) > ctx.n() {
            p.decision = Some(p.value.clone());
            p.winner = p.accepted;
        }
    }
}

#[pure]
impl<V: Value> Consensus for Paxos<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.value
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> Paxos<V> {
    /// Every ballot from `first` on has the value `v`.
    fn only(s: &System<Self>, first: Phase, v: &V) -> bool {
        s.forall(|j| {
            implies(s[j].accepted >= Some(first), s[j].value == *v)
                && s[j].proposal.as_ref().is_none_or(|(ballot, w)| *ballot < first || w == v)
        })
    }
    /// A majority has accepted the ballot, or still may.
    fn may_win(s: &System<Self>, ballot: Phase) -> bool {
        2 * s.count(|j| s[j].accepted == Some(ballot) || s[j].promise <= Some(ballot)) > s.n()
    }
    /// No later ballot contradicts a proposal that may win.
    #[invariant(always)]
    pub fn proposals_are_safe(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].proposal
                .as_ref()
                .is_none_or(|(b, v)| implies(Self::may_win(s, *b), Self::only(s, *b, v)))
        })
    }
    /// The same for an accepted ballot, whose proposer may have forgotten it.
    #[invariant(always)]
    pub fn votes_are_safe(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].accepted
                .is_none_or(|b| implies(Self::may_win(s, b), Self::only(s, b, &s[i].value)))
        })
    }
    /// A majority has accepted the decided value since its ballot.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision.as_ref().is_none_or(|v| {
                s[i].winner.is_some_and(|first| {
                    2 * s.count(|j| s[j].accepted >= Some(first)) > s.n() && Self::only(s, first, v)
                })
            })
        })
    }
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| {
            s.exists(|j| s[i].value == s.initially(j).value)
                && s[i]
                    .proposal
                    .as_ref()
                    .is_none_or(|(_, v)| s.exists(|j| *v == s.initially(j).value))
                && s[i].decision.as_ref().is_none_or(|v| s.exists(|j| *v == s.initially(j).value))
        })
    }
    #[invariant(always)]
    pub fn ordered(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].accepted <= s[i].promise
                && s[i].promise <= Some(s.phase())
                && s[i].proposal.as_ref().is_none_or(|(ballot, _)| *ballot <= s.phase())
        })
    }
    #[invariant(before(Prepare, Promise))]
    pub fn ballot_is_new(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].accepted < Some(s.phase())
                && s[i].proposal.as_ref().is_none_or(|(ballot, _)| *ballot < s.phase())
        })
    }

    #[liveness(rounds(Prepare, Accept))]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    #[liveness(rounds(Promise, Learn))]
    pub fn majorities(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    #[progress(stage = 1, before(Promise))]
    pub fn all_promised(s: &System<Self>) -> bool {
        s.forall(|i| s[i].promise == Some(s.phase()))
    }
    #[progress(stage = 1, before(Accept))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].proposal.as_ref().is_some_and(|(ballot, _)| *ballot == s.phase())
    }
    #[progress(stage = 1, before(Learn))]
    pub fn all_accepted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].accepted == Some(s.phase()))
    }
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
