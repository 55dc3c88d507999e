//! Exponential information gathering: synchronous consensus among Byzantine processes.

use heardof::prelude::*;

/// How many may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many processes do not follow the text: 0 or 1.
    pub f: usize,
}

/// EIGByz [Pease, Shostak, Lamport, Reaching agreement in the presence of faults, JACM 27(2), 1980;
/// Charron-Bost, Schiper 2009, Section 6] for one faulty process, n > 3, two synchronous rounds:
/// everybody says what it proposes, then what it heard from each. Of each process that is taken for
/// said what most report, and of what all said what comes most often.
#[derive(State)]
#[parameters(Faulty)]
pub struct EigByz<V> {
    /// What this process proposes.
    pub x: V,
    /// What it heard from each.
    pub heard: Map<Pid, V>,
    /// The decision.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for EigByz<V> {
    type Input = V;
    type Rounds = (Tell, Relay);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { x: input, heard: Map::new(), decision: None }
    }
    fn faults(p: &Faulty) -> Faults {
        Faults::Byzantine { at_most: p.f }
    }
}

/// Everybody says what it proposes.
pub struct Tell;
/// Everybody says what it heard from whom.
pub struct Relay;

#[round]
impl<V: Value + Ord> Round<EigByz<V>> for Tell {
    type Message = V;
    fn send(p: &EigByz<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast(p.x.clone())
    }
    fn update(p: &mut EigByz<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        let own = p.x.clone();
        p.heard = Map::on(&ctx.processes(), |q| mailbox.from(*q).cloned().unwrap_or(own.clone()));
    }
}

#[round]
impl<V: Value + Ord> Round<EigByz<V>> for Relay {
    type Message = Map<Pid, V>;
    fn send(p: &EigByz<V>, _ctx: &Context<Faulty>) -> Outbox<Self::Message> {
        broadcast(p.heard.clone())
    }
    fn update(p: &mut EigByz<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty>) {
        if p.decision.is_none() {
            // What this process said itself, and of the others what more than half of the rest
            // report.
            let said = Map::on(&ctx.processes(), |q| {
                let others = mailbox.senders().filter(|r| r != q);
                let reports =
                    Map::on(&others, |r| mailbox.from(*r).and_then(|m| m.get(q).cloned()));
                let most = reports
                    .values()
                    .filter(|v| 2 * others.count(|r| reports.get(r) == Some(v)) + 1 > ctx.n());
                if *q == ctx.id() {
                    Some(p.x.clone())
                } else {
                    most.first().cloned().unwrap_or(None)
                }
            });
            let known = said.values().filter(|v| v.is_some());
            let most =
                known.filter(|v| 2 * ctx.processes().count(|q| said.get(q) == Some(v)) > ctx.n());
            p.decision = most.first().or(known.first()).cloned().unwrap_or(None);
        }
    }
}

#[pure]
impl<V: Value + Ord> ByzantineConsensus for EigByz<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.x
    }
    fn decision(&self) -> Option<&V> {
        self.decision.as_ref()
    }
}

#[spec(ByzantineConsensus)]
impl<V: Value + Ord> EigByz<V> {
    /// More than three times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, p: &Faulty) -> bool {
        n > 3 * p.f && p.f <= 1
    }
    /// Synchrony: all that follow the text hear each other.
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// All that follow the text hear each other: by synchrony in every phase.
    #[liveness]
    pub fn complete(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
