//! A log that is safe with f liars among more than 3f. It has no view change: p0 proposes, and a
//! process votes once for each position. For example, p2 appends an entry that p0, p1 and p2 echo.

use heardof::prelude::*;

#[derive(Data)]
pub struct Faulty {
    pub f: usize,
}

#[derive(State)]
#[parameters(Faulty)]
#[requests(V)]
pub struct EchoLog<V: Value + Ord> {
    #[output]
    pub log: Vec<V>,
    pub vote: Option<V>,
    pub request: Option<V>,
    /// The lengths of the logs of the others.
    pub lengths: Map<Pid, usize>,
}

#[process]
impl<V: Value + Ord> Process for EchoLog<V> {
    type Input = ();
    type Rounds = (Offer, Echo);
    const TRANSFERABLE: bool = false;

    fn init(_input: (), _ctx: &Context<Faulty, V>) -> Self {
        Self { log: Vec::new(), vote: None, request: None, lengths: Map::new() }
    }

    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

/// All send their length and their request. p0 votes for one, and favours each process in turn.
pub struct Offer;

/// Each process gets the votes for its next position, and the committed entries from there on.
pub struct Echo;

#[round]
impl<V: Value + Ord> Round<EchoLog<V>> for Offer {
    type Message = (usize, Option<V>);

    fn send(p: &EchoLog<V>, _ctx: &Context<Faulty, V>) -> Outbox<Self::Message> {
        broadcast((p.log.len(), p.request.clone()))
    }

    fn update(p: &mut EchoLog<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty, V>) {
        let is_free = ctx.id().index() == 0 && p.vote.is_none();
        for (q, (length, request)) in mailbox.iter() {
            p.lengths.insert(q, *length);
            let is_favoured = q.index() == p.log.len() % ctx.n();
            if is_free && request.is_some() && (p.vote.is_none() || is_favoured) {
                p.vote = request.clone();
            }
        }
    }
}

#[round]
impl<V: Value + Ord> Round<EchoLog<V>> for Echo {
    type Message = (usize, Option<V>, Vec<V>);

    fn send(p: &EchoLog<V>, ctx: &Context<Faulty, V>) -> Outbox<Self::Message> {
        each(&ctx.processes(), |q| {
            let at = p.lengths.get(&q).copied().unwrap_or(0).min(p.log.len());
            Some((at, p.log.get(at).cloned().or(p.vote.clone()), p.log[at..].to_vec()))
        })
    }

    fn update(p: &mut EchoLog<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty, V>) {
        p.request = ctx.request().cloned();
        let length = p.log.len();
        for (_, message) in mailbox.iter() {
            let is_new = message.0 == p.log.len() && !message.2.is_empty();
            if is_new && mailbox.count(|m| m == message) > ctx.parameters().f {
                p.log.extend(message.2.iter().cloned());
                p.vote = None;
            }
        }

        if let Some(proposal) = mailbox.from(Pid::new(0))
            && proposal.0 == length
            && p.log.len() == length
            && let Some(entry) = &proposal.1
        {
            if ctx.is_quorum(mailbox.count(|m| m.0 == length && m.1 == proposal.1)) {
                p.log.push(entry.clone());
                p.vote = None;
            } else if p.vote.is_none() {
                p.vote = Some(entry.clone());
            }
        }
    }
}

#[spec]
impl<V: Value + Ord> EchoLog<V> {
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n > 3 * faulty.f
    }
}
