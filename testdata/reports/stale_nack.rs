//! A leader that streams its log within one term (CCF PR 5991). The links keep their order, but
//! delay and lose messages. A refusal makes the leader send again from where the follower was.
//! A follower cuts its log where a batch begins, so an old refusal costs it committed entries.
//! The second Append and the second Nack each replace a message in a queue by an equal one.

use heardof::prelude::*;

const LEADER: Pid = Pid::new(0);
/// A link drops what exceeds this many messages in flight.
const IN_FLIGHT: usize = 3;

#[derive(Data, Copy)]
pub enum Message {
    Append { after: usize, up_to: usize },
    Ack(usize),
    Nack(usize),
}

#[derive(State, Default)]
pub struct Node {
    /// Within one term, a log is only its length.
    pub length: usize,
    pub commit: usize,
    pub sent: Map<Pid, usize>,
    pub matched: Map<Pid, usize>,
    /// The messages in flight to each peer, and the peer whose first one arrives or is lost next.
    pub links: Map<Pid, Vec<Message>>,
    pub due: Option<Pid>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Handle,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

fn post(p: &mut Node, peer: Pid, message: Message) {
    let link = p.links.entry(peer).or_default();
    if link.len() < IN_FLIGHT {
        link.push(message);
    }
}

pub struct Handle;

#[round]
impl Round<Node> for Handle {
    type Message = Message;
    fn send(p: &Node, ctx: &Context) -> Outbox<Message> {
        each(&ctx.processes(), |q| p.links.get(&q).and_then(|link| link.first().copied()).filter(|_| p.due == Some(q)))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Message>, ctx: &Context) {
        if let Some(peer) = p.due
            && let Some(link) = p.links.get_mut(&peer)
            && !link.is_empty()
        {
            link.remove(0);
        }
        if let Some(peer) = ctx.choose_from(&mailbox.senders()) {
            match mailbox.get(peer) {
                Some(&Message::Append { after, .. }) if after > p.length => post(p, peer, Message::Nack(p.length)),
                Some(&Message::Append { up_to, .. }) => {
                    p.length = up_to;
                    post(p, peer, Message::Ack(up_to));
                }
                Some(&Message::Ack(length)) => {
                    p.matched.insert(peer, length.max(p.matched.get(&peer).copied().unwrap_or(0)));
                    let copies = ctx.processes().count(|q| *q == LEADER || p.matched.get(q).is_some_and(|k| *k >= length));
                    if 2 * copies > ctx.n() {
                        p.commit = p.commit.max(length);
                    }
                }
                Some(&Message::Nack(length)) => p.sent.insert(peer, length),
                None => {}
            }
        } else if ctx.id() == LEADER {
            // The leader takes a request, or sends a follower one entry or a heartbeat.
            match ctx.choose_from(&ctx.processes()) {
                Some(peer) if peer != LEADER => {
                    let after = p.sent.get(&peer).copied().unwrap_or(0);
                    let up_to = p.length.min(after + 1);
                    p.sent.insert(peer, up_to);
                    post(p, peer, Message::Append { after, up_to });
                }
                _ => p.length += usize::from(ctx.coin()),
            }
        }
        p.due = ctx.choose_from(&ctx.processes());
    }
}

#[spec]
impl Node {
    #[property]
    pub fn committed_at_a_majority(s: &System<Self>) -> bool {
        2 * s.count(|q| s[q].length >= s[LEADER].commit) > s.n()
    }
}
