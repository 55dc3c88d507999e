//! Expected: `irrevocability` is violated with n = 3.
//! Single-decree Paxos whose acceptor keeps its vote on disk, but not its promise. After a restart it
//! accepts an older ballot.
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
}

#[process]
impl<V: Value> Process for Paxos<V> {
    type Input = V;
    type Rounds = (Prepare, Promise, Accept, Learn);
    fn init(value: V, _: &Context) -> Self {
        Self { promise: None, accepted: None, value, proposal: None, decision: None }
    }
    fn restart(p: &mut Self, _: &Context) {
        p.proposal = None;
        p.promise = None;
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
impl<V: Value> Paxos<V> {}
