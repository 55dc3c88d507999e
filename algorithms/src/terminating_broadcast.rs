//! Terminating reliable broadcast: synchronous broadcast in which silence is an answer.

use heardof::prelude::*;

/// Who broadcasts, and how many processes may crash.
#[derive(Data)]
pub struct Sending {
    /// The process whose message it is.
    pub sender: Pid,
    /// At most so many processes crash.
    pub f: usize,
}

/// What becomes of a broadcast.
#[derive(Data)]
pub enum Delivery<V> {
    /// The message.
    Message(V),
    /// The sender has crashed, and nobody delivers anything.
    Nothing,
}

/// Terminating reliable broadcast [Hadzilacos, Toueg, 1994, Section 6], in f + 1 synchronous rounds
/// with at most f crashes: all deliver the message, or all know that nobody does.
#[derive(State)]
#[parameters(Sending)]
pub struct TerminatingBroadcast<V> {
    /// The message, if it was heard of in the last round.
    pub message: Option<V>,
    /// What was delivered.
    #[output]
    pub delivered: Option<Delivery<V>>,
}

#[process]
impl<V: Value> Process for TerminatingBroadcast<V> {
    type Input = V;
    type Rounds = (Flood,);
    fn init(input: V, ctx: &Context<Sending>) -> Self {
        Self {
            message: if ctx.id() == ctx.parameters().sender { Some(input) } else { None },
            delivered: None,
        }
    }
    fn coordinator(_phase: Phase, _n: usize, p: &Sending) -> Pid {
        p.sender
    }
}

/// Everybody tells all what it knows.
pub struct Flood;

#[round]
impl<V: Value> Round<TerminatingBroadcast<V>> for Flood {
    type Message = Option<V>;
    fn send(p: &TerminatingBroadcast<V>, _ctx: &Context<Sending>) -> Outbox<Option<V>> {
        broadcast(p.message.clone())
    }
    /// What was *heard*: whom nobody hears does not hear itself, and would otherwise keep a message
    /// that is lost.
    fn update(
        p: &mut TerminatingBroadcast<V>,
        mailbox: &Mailbox<Option<V>>,
        ctx: &Context<Sending>,
    ) {
        if let Some(Some(v)) = mailbox.pick(|m| m.is_some()) {
            p.message = Some(v.clone());
        } else if !mailbox.is_empty() {
            p.message = None;
        }
        if ctx.round() == ctx.parameters().f {
            p.delivered = Some(match &p.message {
                Some(v) => Delivery::Message(v.clone()),
                None => Delivery::Nothing,
            });
        }
    }
}

#[spec]
impl<V: Value> TerminatingBroadcast<V> {
    /// Somebody survives.
    #[resilience]
    pub fn a_survivor(n: usize, p: &Sending) -> bool {
        n > p.f
    }
    /// Synchronous crashes [CBS09, Table 1]: whom somebody missed nobody hears again; at most f are
    /// missed.
    #[safety]
    pub fn crashes(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| {
            ho.of(p).is_subset(ho.kernel_before()) && ho.of(p).len() + ho.parameters().f >= ho.n()
        })
    }
    /// All deliver the same.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].delivered.is_none() || s[j].delivered.is_none() || s[i].delivered == s[j].delivered
        })
    }
    /// What is delivered was sent.
    #[property]
    pub fn integrity(s: &System<Self>) -> bool {
        s.forall(|i| match &s[i].delivered {
            Some(Delivery::Message(v)) => s.initially(s.coordinator()).message.is(v),
            _ => true,
        })
    }
    /// The message of a sender that has not crashed is delivered.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        !s.kernel().contains(&s.coordinator())
            || s.forall(|i| !s[i].delivered.is(&Delivery::Nothing))
    }
    /// Nothing else is delivered later.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| implies(old[i].delivered.is_some(), new[i].delivered == old[i].delivered))
    }
    /// Everybody delivers something, or knows that there is nothing.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].delivered.is_some())
    }
    /// There is no message but the sender's.
    #[invariant]
    pub fn from_the_sender(s: &System<Self>) -> bool {
        s.forall(|i| s[i].message.is_none() || s[i].message == s.initially(s.coordinator()).message)
    }
    /// As long as the sender has not crashed, it knows its message, and after the first round all
    /// do.
    #[invariant]
    pub fn known(s: &System<Self>) -> bool {
        !s.kernel().contains(&s.coordinator())
            || s[s.coordinator()].message.is_some()
                && (s.round() == 0 || s.forall(|i| s[i].message.is_some()))
    }
    /// As long as some know the message and some do not, somebody was missed in every round.
    #[invariant]
    pub fn equal_or_crashed(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].message.is_some() == s[j].message.is_some())
            || s.kernel().len() + s.round() <= s.n()
    }
    /// Deliveries come after round f, when all know the same.
    #[invariant]
    pub fn delivered_late(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].delivered.is_some(),
                s.round() > s.parameters().f
                    && s.forall(|j| s[j].message == s[i].message)
                    && match &s[i].delivered {
                        Some(Delivery::Message(v)) => s[i].message.is(v),
                        _ => s[i].message.is_none(),
                    },
            )
        })
    }
    /// Round f: every run has one, whatever the network does.
    #[liveness]
    pub fn last_round(ho: &HeardOf<Self>) -> bool {
        ho.round() == ho.parameters().f
    }
    /// All have delivered.
    #[progress(stage = 1)]
    pub fn all_delivered(s: &System<Self>) -> bool {
        s.forall(|i| s[i].delivered.is_some())
    }
}
