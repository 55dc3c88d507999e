//! The fast path of Zyzzyva and its view change, for one position of the log.

use heardof::prelude::*;
use heardof::signatures::{Certificate, Signed, SigningKey};

/// What is wrong.
pub const WHY: &str = "in a view change a commit certificate overrides f + 1 executions of a \
                       later view, and a completed request is lost";

/// How many replicas may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many replicas are Byzantine: f.
    pub f: usize,
}

/// The statement that a replica has executed a request speculatively.
#[derive(Data)]
pub struct Response<V> {
    /// The view of the execution.
    pub view: Phase,
    /// The request.
    pub request: V,
}

/// What a replica sends at the start of a view.
#[derive(Data)]
pub struct Report<V> {
    /// The request that it has executed last.
    pub executed: Option<V>,
    /// A commit certificate that a client has sent to it.
    pub certificate: Option<Certificate<Response<V>>>,
    /// The request that it orders if it is the primary and the reports demand none.
    pub fresh: V,
}

/// A replica with the published view change [Abraham et al., Revisiting fast practical Byzantine
/// fault tolerance, arXiv:1712.01367]. A safe one ranks certificates and executions by their views.
///
/// Clients are not modelled. Their commit certificates reach only faulty replicas, and each replica
/// completes a request as a client does.
#[derive(State)]
#[parameters(Faulty)]
pub struct Zyzzyva<V: Value + Ord> {
    /// The request that a client has sent to it.
    pub input: V,
    /// Signs responses.
    pub key: SigningKey<Response<V>>,
    /// The response to the request that it has executed last.
    pub response: Option<Signed<Response<V>>>,
    /// The completed request.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Zyzzyva<V> {
    type Input = V;
    type Rounds = (Order, Respond);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { input, key: SigningKey::new(), response: None, decision: None }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

/// A replica that has n − f reports, with that of the primary, executes the request that they
/// demand.
pub struct Order;

#[round]
impl<V: Value + Ord> Round<Zyzzyva<V>> for Order {
    type Message = Report<V>;
    fn send(p: &Zyzzyva<V>, _ctx: &Context<Faulty>) -> Outbox<Report<V>> {
        let executed = p.response.as_ref().map(|response| response.value().request.clone());
        broadcast(Report { executed, certificate: None, fresh: p.input.clone() })
    }
    fn update(p: &mut Zyzzyva<V>, mailbox: &Mailbox<Report<V>>, ctx: &Context<Faulty>) {
        let f = ctx.parameters().f;
        if let Some(primary) = mailbox.from(ctx.coordinator())
            && mailbox.len() + f >= ctx.n()
        {
            let certified = mailbox
                .map(|m| m.certificate.clone())
                .max()
                .map(|certificate| certificate.value().request.clone());
            let executed = mailbox.map(|m| m.executed.clone());
            let common = executed
                .most_often()
                .filter(|request| executed.count(|other| other == *request) > f)
                .cloned();
            // The mistake: the certificate wins, whatever its view is.
            let request = certified.or(common).unwrap_or(primary.fresh.clone());
            p.response = Some(p.key.sign(Response { view: ctx.phase(), request }, ctx));
        }
    }
}

/// The fast path: n matching responses of this view complete a request.
pub struct Respond;

#[round]
impl<V: Value + Ord> Round<Zyzzyva<V>> for Respond {
    type Message = Signed<Response<V>>;
    fn send(p: &Zyzzyva<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast_some(&p.response)
    }
    fn update(p: &mut Zyzzyva<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if let Some(own) = &p.response
            && own.value().view == ctx.phase()
            && mailbox.count(|m| m.value() == own.value()) == ctx.n()
            && p.decision.is_none()
        {
            p.decision = Some(own.value().request.clone());
        }
    }
}

#[spec]
impl<V: Value + Ord> Zyzzyva<V> {
    /// The protocol has exactly 3f + 1 replicas, and there is a fault to tolerate.
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n == 3 * faulty.f + 1 && faulty.f > 0
    }
    /// Keeps the search small: the first primary is faulty, and all correct replicas have the same
    /// request.
    #[initial]
    pub fn published_scenario(s: &System<Self>) -> bool {
        s.forall(|i| i != s.coordinator()) && s.forall_pairs(|i, j| s[i].input == s[j].input)
    }
    /// No two completed requests differ.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
}
