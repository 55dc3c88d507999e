//! Expected: holds, and is proved with any number of late messages.
//! A transactional producer (process 0) and its broker (process 1), as in Kafka with KIP-890:
//! the end of a transaction raises the epoch. The producer repeats a call until it is answered.
use heardof::prelude::*;

const PRODUCER: Pid = Pid::new(0);
const BROKER: Pid = Pid::new(1);

#[derive(Data, Copy)]
pub enum Call {
    Produce { epoch: u64, sequence: usize },
    End { epoch: u64, commit: bool },
}

#[derive(State, Default)]
pub struct Node {
    pub epoch: u64,
    /// Whether each transaction commits: the wish at the producer, the marker at the broker.
    pub outcomes: Vec<bool>,
    /// The current transaction has its record.
    pub open: bool,
    pub handled: Option<Call>,
    #[sent(Ask)]
    pub calls: Set<(Pid, Call)>,
    #[sent(Answer)]
    pub answers: Set<(Pid, (Call, u64))>,
}

impl Node {
    fn call(&self) -> Call {
        match self.outcomes.last() {
            Some(&commit) if self.open => Call::End { epoch: self.epoch, commit },
            _ => Call::Produce { epoch: self.epoch, sequence: self.outcomes.len() },
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = Call;
    fn send(p: &Node, ctx: &Context) -> Outbox<Call> {
        if ctx.id() == PRODUCER { to(BROKER, p.call()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Call>, _: &Context) {
        p.handled = mailbox.get(PRODUCER).copied();
        match p.handled {
            Some(Call::Produce { epoch, sequence }) => {
                p.open |= epoch == p.epoch && sequence == p.outcomes.len();
            }
            Some(Call::End { epoch, commit }) if epoch == p.epoch && p.open => {
                p.outcomes.push(commit);
                p.open = false;
                p.epoch += 1;
            }
            _ => {}
        }
    }
}

pub struct Answer;

#[round]
impl Round<Node> for Answer {
    type Message = (Call, u64);
    fn send(p: &Node, _: &Context) -> Outbox<(Call, u64)> {
        p.handled.map_or_else(silent, |call| to(PRODUCER, (call, p.epoch)))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(Call, u64)>, ctx: &Context) {
        p.handled = None;
        if let Some(&(call, epoch)) = mailbox.get(BROKER)
            && call == p.call()
        {
            p.epoch = epoch;
            p.open = !p.open;
            if p.open {
                p.outcomes.push(ctx.coin());
            }
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn two(n: usize, _: &()) -> bool {
        n == 2
    }
    #[property]
    pub fn ends_as_wished(s: &System<Self>) -> bool {
        s[PRODUCER].outcomes.starts_with(&s[BROKER].outcomes)
    }

    /// The broker is in the producer's transaction, or has just ended it.
    #[invariant(always)]
    pub fn in_step(s: &System<Self>) -> bool {
        let producer = &s[PRODUCER];
        let broker = &s[BROKER];
        producer.outcomes.len() == producer.epoch as usize + if producer.open { 1 } else { 0 }
            && broker.outcomes.len() == broker.epoch as usize
            && producer.outcomes.starts_with(&broker.outcomes)
            && producer.epoch <= broker.epoch
            && implies(broker.open, broker.epoch == producer.epoch)
    }
    /// The broker keeps the record of the producer's transaction until it ends that.
    #[invariant(always)]
    pub fn open_until_ended(s: &System<Self>) -> bool {
        implies(s[PRODUCER].open && s[BROKER].epoch == s[PRODUCER].epoch, s[BROKER].open)
    }
    /// Every call so far belongs to the transaction that its epoch names.
    #[invariant(always)]
    pub fn calls_fit(s: &System<Self>) -> bool {
        let producer = &s[PRODUCER];
        producer.calls.iter().all(|&(to, call)| to == BROKER && producer.has_issued(call))
    }
    /// Every answer so far is still true.
    #[invariant(always)]
    pub fn answers_are_true(s: &System<Self>) -> bool {
        let broker = &s[BROKER];
        broker
            .answers
            .iter()
            .all(|&(to, (call, epoch))| to == PRODUCER && broker.has_done(call, epoch))
    }
    #[invariant(before(Answer))]
    pub fn handled_is_done(s: &System<Self>) -> bool {
        let broker = &s[BROKER];
        broker.handled.is_none_or(|call| broker.has_done(call, broker.epoch))
    }
    /// No answer, however late, reaches the broker.
    #[lemma(rounds(Answer))]
    pub fn broker_stays(old: &System<Self>, new: &System<Self>) -> bool {
        new[BROKER].epoch == old[BROKER].epoch && new[BROKER].open == old[BROKER].open
    }
    /// The producer takes nothing back.
    #[lemma(rounds(Answer))]
    pub fn producer_advances(old: &System<Self>, new: &System<Self>) -> bool {
        new[PRODUCER].epoch >= old[PRODUCER].epoch
            && new[PRODUCER].outcomes.starts_with(&old[PRODUCER].outcomes)
    }
    fn has_issued(&self, call: Call) -> bool {
        match call {
            Call::Produce { epoch, sequence } => epoch <= self.epoch && sequence == epoch as usize,
            Call::End { epoch, commit } => self.outcomes.get(epoch as usize) == Some(&commit),
        }
    }
    fn has_done(&self, call: Call, answer: u64) -> bool {
        answer <= self.epoch
            && match call {
                Call::Produce { epoch, .. } => epoch <= answer && (epoch < self.epoch || self.open),
                Call::End { epoch, .. } => epoch < answer,
            }
    }
}
