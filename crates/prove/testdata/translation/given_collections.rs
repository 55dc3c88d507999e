//! Collections in parameters, inputs, requests and forged messages, and specifications that look into collections.

use heardof::prelude::*;

#[derive(Data)]
pub struct Limits {
    pub f: usize,
    pub allowed: Vec<u8>,
}

#[derive(Data)]
pub enum Message {
    Nothing,
    Log(Vec<u8>),
}

#[derive(State)]
#[parameters(Limits)]
#[requests(Vec<u8>)]
pub struct Given {
    pub log: Vec<u8>,
    pub votes: Map<Phase, u8>,
    pub seen: Set<(Pid, u8)>,
    /// Has the name of a symbol of the prover.
    pub index_of: usize,
}

#[process]
impl Process for Given {
    type Input = Vec<u8>;
    type Rounds = (Exchange,);
    fn init(log: Vec<u8>, ctx: &Context<Limits, Vec<u8>>) -> Self {
        Self { log, votes: Map::new(), seen: Set::new(), index_of: ctx.id().index() }
    }
    fn faults(limits: &Limits) -> Faults {
        Faults::Byzantine { at_most: limits.f }
    }
    fn halted(&self) -> bool {
        self.votes.max_key().is_some_and(|phase| phase.number() == 2)
    }
}

pub struct Exchange;

#[round]
impl Round<Given> for Exchange {
    type Message = Message;
    fn send(p: &Given, _ctx: &Context<Limits, Vec<u8>>) -> Outbox<Message> {
        broadcast(if p.log.is_empty() { Message::Nothing } else { Message::Log(p.log.clone()) })
    }
    fn update(p: &mut Given, mailbox: &Mailbox<Message>, ctx: &Context<Limits, Vec<u8>>) {
        if let Some(Message::Log(log)) = mailbox.pick(|m| *m != Message::Nothing)
            && let Some(last) = log.last()
            && ctx.parameters().allowed.contains(last)
        {
            p.votes.insert(ctx.phase(), *last);
            p.seen.insert((ctx.id(), *last));
            p.log = log.clone();
        } else if let Some(more) = ctx.request() {
            p.log.extend_from_slice(more);
        }
    }
}

#[spec]
impl Given {
    #[invariant]
    pub fn occurs(s: &System<Self>) -> bool {
        s.exists_value(|v: &u8| s.forall(|i| s[i].log.last() != Some(v)))
    }
    #[invariant]
    pub fn image(s: &System<Self>) -> bool {
        s.forall(|i| s[i].seen.is_subset(&s.image(|j| s[j].log.last().map(|v| (j, *v)))))
    }
    #[invariant]
    pub fn joined(s: &System<Self>) -> bool {
        s.join(|i| s[i].votes.keys()).is_some_and(|phases| phases.len() > 1)
    }
    #[invariant]
    pub fn extends(s: &System<Self>) -> bool {
        s.forall(|i| s[i].log.starts_with(&s.initially(i).log) && s[i].index_of == i.index())
    }
}
