//! Eager reliable broadcast.

use heardof::prelude::*;

/// Who broadcasts.
#[derive(Data)]
pub struct Sender {
    /// The process whose message it is.
    pub sender: Pid,
}

/// Eager reliable broadcast [Hadzilacos, Toueg, A modular approach to fault-tolerant broadcasts,
/// 1994, Figure 3]: whoever gets the message sends it to all before delivering it, so that it does
/// not die with its sender.
#[derive(State)]
#[parameters(Sender)]
pub struct EagerBroadcast<V> {
    /// The message, once it is known.
    pub message: Option<V>,
    /// The message, once it was passed on.
    #[output]
    pub delivered: Option<V>,
}

#[process]
impl<V: Value> Process for EagerBroadcast<V> {
    type Input = V;
    type Rounds = (Relay,);
    fn init(input: V, ctx: &Context<Sender>) -> Self {
        Self {
            message: if ctx.id() == ctx.parameters().sender { Some(input) } else { None },
            delivered: None,
        }
    }
}

/// Whoever knows the message sends it to all, and then delivers it.
pub struct Relay;

#[round]
impl<V: Value> Round<EagerBroadcast<V>> for Relay {
    type Message = V;
    fn send(p: &EagerBroadcast<V>, _ctx: &Context<Sender>) -> Outbox<V> {
        broadcast_some(&p.message)
    }
    fn update(p: &mut EagerBroadcast<V>, mailbox: &Mailbox<V>, _ctx: &Context<Sender>) {
        p.delivered = p.message.clone();
        p.message = p.message.clone().or(mailbox.pick(|_| true).cloned());
    }
    fn ready(p: &EagerBroadcast<V>, mailbox: &Mailbox<V>, _ctx: &Context<Sender>) -> Progress {
        if p.message.is_some() || !mailbox.is_empty() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[pure]
impl<V: Value> ReliableBroadcast for EagerBroadcast<V> {
    type Value = V;
    fn sender(parameters: &Sender) -> Pid {
        parameters.sender
    }
    fn message(&self) -> Option<&V> {
        self.message.as_ref()
    }
    fn delivered(&self) -> Option<&V> {
        self.delivered.as_ref()
    }
}

#[spec(ReliableBroadcast)]
impl<V: Value> EagerBroadcast<V> {
    /// What anybody knows or delivers is the sender's message.
    #[invariant]
    pub fn from_the_sender(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].message.is_some(),
                s[i].message == s.initially(s.parameters().sender).message,
            ) && implies(s[i].delivered.is_some(), s[i].delivered == s[i].message)
        })
    }
    /// The sender knows it.
    #[invariant]
    pub fn known(s: &System<Self>) -> bool {
        s[s.parameters().sender].message.is_some()
    }
    /// Everybody hears the sender.
    #[liveness]
    pub fn sender_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.parameters().sender)
    }
    /// Everybody knows the message.
    #[progress(stage = 1)]
    pub fn all_know(s: &System<Self>) -> bool {
        s.forall(|i| s[i].message.is_some())
    }
    /// Everybody has delivered it.
    #[progress(stage = 2)]
    pub fn all_delivered(s: &System<Self>) -> bool {
        s.forall(|i| s[i].message.is_some() && s[i].delivered.is_some())
    }
}
