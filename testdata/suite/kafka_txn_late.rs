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
}
