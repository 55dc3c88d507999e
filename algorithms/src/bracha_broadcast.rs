//! Bracha's reliable broadcast among Byzantine processes.

use heardof::prelude::*;

/// Who broadcasts, and how many may be faulty.
#[derive(Data)]
pub struct Sending {
    /// The process whose message it is. It may be faulty.
    pub sender: Pid,
    /// At most so many processes do not follow the text: f.
    pub f: usize,
}

/// Reliable broadcast [Bracha, Asynchronous Byzantine agreement protocols, 1987], n > 3f, three
/// rounds a phase: all that follow the text deliver the same or nothing, even if the sender tells
/// everybody something else.
#[derive(State)]
#[parameters(Sending)]
pub struct BrachaBroadcast<V> {
    /// The own message; only the sender's counts.
    pub message: V,
    /// What this process heard from the sender.
    pub echo: Option<V>,
    /// What it knows that no other message can be delivered but.
    pub ready: Option<V>,
    /// What it delivered.
    #[output]
    pub delivered: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for BrachaBroadcast<V> {
    type Input = V;
    type Rounds = (Initial, Echo, Ready);
    fn init(input: V, _ctx: &Context<Sending>) -> Self {
        Self { message: input, echo: None, ready: None, delivered: None }
    }
    fn coordinator(_phase: Phase, _n: usize, p: &Sending) -> Pid {
        p.sender
    }
    fn faults(p: &Sending) -> Faults {
        Faults::Byzantine { at_most: p.f }
    }
}

/// The sender sends its message to all; the first that is heard counts.
pub struct Initial;
/// Everybody says what it heard; more than (n + f)/2 times the same is enough to be ready.
pub struct Echo;
/// Whoever is ready says so; more than 2f times the same is delivered.
pub struct Ready;

#[round]
impl<V: Value + Ord> Round<BrachaBroadcast<V>> for Initial {
    type Message = V;
    fn send(p: &BrachaBroadcast<V>, ctx: &Context<Sending>) -> Outbox<V> {
        if ctx.is_coordinator() { broadcast(p.message.clone()) } else { silent() }
    }
    fn update(p: &mut BrachaBroadcast<V>, mailbox: &Mailbox<V>, ctx: &Context<Sending>) {
        if p.echo.is_none() {
            p.echo = mailbox.from(ctx.coordinator()).cloned();
        }
    }
    /// Who has heard the sender waits as well: it would draw those who have not past the sender's
    /// next try.
    fn ready(_p: &BrachaBroadcast<V>, mailbox: &Mailbox<V>, ctx: &Context<Sending>) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value + Ord> Round<BrachaBroadcast<V>> for Echo {
    type Message = V;
    fn send(p: &BrachaBroadcast<V>, _ctx: &Context<Sending>) -> Outbox<V> {
        broadcast_some(&p.echo)
    }
    fn update(p: &mut BrachaBroadcast<V>, mailbox: &Mailbox<V>, ctx: &Context<Sending>) {
        if let Some(v) = mailbox.most_often()
            && 2 * mailbox.count(|m| m == v) > ctx.n() + ctx.parameters().f
        {
            p.ready = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<BrachaBroadcast<V>> for Ready {
    type Message = V;
    fn send(p: &BrachaBroadcast<V>, _ctx: &Context<Sending>) -> Outbox<V> {
        broadcast_some(&p.ready)
    }
    fn update(p: &mut BrachaBroadcast<V>, mailbox: &Mailbox<V>, ctx: &Context<Sending>) {
        if let Some(v) = mailbox.most_often()
            && mailbox.count(|m| m == v) > ctx.parameters().f
        {
            // One of them follows the text.
            p.ready = Some(v.clone());
            if mailbox.count(|m| m == v) > 2 * ctx.parameters().f {
                p.delivered = Some(v.clone());
            }
        }
    }
}

#[pure]
impl<V: Value + Ord> ByzantineBroadcast for BrachaBroadcast<V> {
    type Value = V;
    fn sender(parameters: &Sending) -> Pid {
        parameters.sender
    }
    fn message(&self) -> &V {
        &self.message
    }
    fn delivered(&self) -> Option<&V> {
        self.delivered.as_ref()
    }
}

#[spec(ByzantineBroadcast)]
impl<V: Value + Ord> BrachaBroadcast<V> {
    /// More than three times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, p: &Sending) -> bool {
        n > 3 * p.f
    }
    /// Messages do not change.
    #[invariant(always)]
    pub fn same_message(s: &System<Self>) -> bool {
        s.forall(|i| s[i].message == s.initially(i).message)
    }
    /// If the sender follows the text, everybody echoes its message.
    #[invariant(always)]
    pub fn from_the_sender(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            i != s.coordinator() || s[j].echo.is_none() || s[j].echo.is(&s[i].message)
        })
    }
    /// Fewer than (n − f)/2 of those who follow the text echo anything else than what anybody is
    /// ready for, or nothing yet.
    #[invariant(always)]
    pub fn backed(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].ready.is_none()
                || 2 * s.count(|j| s[j].echo != s[i].ready) + s.parameters().f < s.n()
        })
    }
    /// All that are ready are ready for the same.
    #[invariant(always)]
    pub fn one_ready(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].ready.is_none() || s[j].ready.is_none() || s[i].ready == s[j].ready
        })
    }
    /// What is delivered somebody is ready for.
    #[invariant(always)]
    pub fn delivered_if_ready(s: &System<Self>) -> bool {
        s.forall(|i| s[i].delivered.is_none() || s[i].delivered == s[i].ready)
    }
    /// The sender follows the text, and all that do hear each other.
    #[liveness]
    pub fn honest_sender(ho: &HeardOf<Self>) -> bool {
        ho.exists(|p| p == ho.coordinator()) && ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// Everybody echoes the sender's message.
    #[progress(stage = 1, before(Echo))]
    pub fn all_echo(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].echo.is_some() && s[i].echo == s[j].echo)
    }
    /// Everybody is ready for it.
    #[progress(stage = 1, before(Ready))]
    pub fn all_ready(s: &System<Self>) -> bool {
        s.forall(|i| s[i].ready.is_some())
    }
    /// Everybody has delivered it.
    #[progress(stage = 1)]
    pub fn all_delivered(s: &System<Self>) -> bool {
        s.forall(|i| s[i].delivered.is_some())
    }
}
