//! Every request is eventually answered. One round handles every event. The server keeps requests
//! only in memory, and may restart. Messages may be late. From some time on nothing is lost, nobody
//! restarts, and the time-out fires in every round. The parameter is the client of the claim.
//! A client sends its request again after each time-out.

use heardof::prelude::*;

const SERVER: Pid = Pid::new(0);

#[derive(Data, Copy)]
pub enum Message {
    Request(u64),
    Received(u64),
    Answer(u64),
}

#[derive(State, Default)]
#[parameters(Pid)]
pub struct Node {
    pub number: u64,
    pub waiting: bool,
    pub due: bool,
    pub acknowledged: bool,
    pub received: Map<Pid, u64>,
    pub finished: Map<Pid, u64>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Handle,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context<Pid>) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context<Pid>) {
        p.received.clear();
        p.finished.clear();
    }
}

pub struct Handle;

#[round]
impl Round<Node> for Handle {
    type Message = Message;
    fn send(p: &Node, ctx: &Context<Pid>) -> Outbox<Message> {
        if ctx.id() == SERVER {
            each(&ctx.processes(), |q| {
                p.finished.get(&q).map(|k| Message::Answer(*k)).or(p.received.get(&q).map(|k| Message::Received(*k)))
            })
        } else if p.due {
            to(SERVER, Message::Request(p.number))
        } else {
            silent()
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Message>, ctx: &Context<Pid>) {
        if ctx.id() == SERVER {
            p.finished = p.received.clone();
            p.received.clear();
            for (client, message) in mailbox.iter() {
                if let Message::Request(number) = *message {
                    p.received.insert(client, number);
                }
            }
        } else if !p.waiting {
            p.waiting = ctx.coin();
            p.due = p.waiting;
        } else if mailbox.get(SERVER) == Some(&Message::Answer(p.number)) {
            (p.number, p.waiting, p.due, p.acknowledged) = (p.number + 1, false, false, false);
        } else {
            p.acknowledged |= mailbox.get(SERVER) == Some(&Message::Received(p.number));
            p.due = ctx.coin();
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn is_a_client(_n: usize, client: &Pid) -> bool {
        *client != SERVER
    }
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[liveness(eventually_always)]
    pub fn times_out(ho: &HeardOf<Self>) -> bool {
        ho.coin(*ho.parameters())
    }
    #[termination]
    pub fn answered(s: &System<Self>) -> bool {
        !s[*s.parameters()].waiting
    }
}
