//! Signed echo: the coordinator proposes, all sign what they hear, and the coordinator shows a
//! certificate.

use heardof::prelude::*;
use heardof::signatures::{Certificate, Signed, SigningKey};

#[derive(Data)]
pub struct Faulty {
    pub f: usize,
}

#[derive(Data)]
pub struct Vote<V> {
    pub phase: Phase,
    pub value: V,
}

#[derive(State)]
#[parameters(Faulty)]
pub struct SignedEcho<V: Value + Ord> {
    pub input: V,
    pub key: SigningKey<Vote<V>>,
    pub vote: Option<Signed<Vote<V>>>,
    pub certificate: Option<Certificate<Vote<V>>>,
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for SignedEcho<V> {
    type Input = V;
    type Rounds = (Propose, Echo, Show);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { input, key: SigningKey::new(), vote: None, certificate: None, decision: None }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

#[pure]
impl<V: Value + Ord> SignedEcho<V> {
    pub fn vote_for(&mut self, value: V, ctx: &Context<Faulty>) {
        self.vote = Some(self.key.sign(Vote { phase: ctx.phase(), value }, ctx));
    }
}

pub struct Propose;
pub struct Echo;
pub struct Show;

#[round]
impl<V: Value + Ord> Round<SignedEcho<V>> for Propose {
    type Message = V;
    fn send(p: &SignedEcho<V>, ctx: &Context<Faulty>) -> Outbox<V> {
        if ctx.is_coordinator() { broadcast(p.input.clone()) } else { silent() }
    }
    fn update(p: &mut SignedEcho<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if p.vote.is_none()
            && let Some(value) = mailbox.from(ctx.coordinator())
        {
            p.vote_for(value.clone(), ctx);
        }
    }
}

#[round]
impl<V: Value + Ord> Round<SignedEcho<V>> for Echo {
    type Message = Signed<Vote<V>>;
    fn send(p: &SignedEcho<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut SignedEcho<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        p.certificate =
            p.vote.as_ref().and_then(|vote| Certificate::of(vote.value(), mailbox, ctx));
    }
}

#[round]
impl<V: Value + Ord> Round<SignedEcho<V>> for Show {
    type Message = Certificate<Vote<V>>;
    fn send(p: &SignedEcho<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.certificate)
    }
    fn update(p: &mut SignedEcho<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(certificate) = mailbox.from(ctx.coordinator()) {
            p.decision = Some(certificate.value().value.clone());
        }
    }
}

#[spec]
impl<V: Value + Ord> SignedEcho<V> {
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n > 3 * faulty.f
    }
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
}
