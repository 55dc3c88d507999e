//! Synchronous leader election with crashes.

use heardof::prelude::*;

/// How many processes may crash.
#[derive(Data)]
pub struct Crashes {
    /// At most so many processes crash.
    pub f: usize,
}

/// Leader election by flooding [Lynch, Distributed Algorithms, Sections 4.1 and 6.2]: of the
/// identifiers that are left after f + 1 synchronous rounds with at most f crashes the largest
/// leads.
#[derive(State)]
#[parameters(Crashes)]
pub struct LeaderElection<I> {
    /// The largest identifier heard of.
    pub largest: I,
    /// The identifier of the leader.
    #[output]
    pub leader: Option<I>,
}

#[process]
impl<I: Value + Ord> Process for LeaderElection<I> {
    type Input = I;
    type Rounds = (Flood,);
    fn init(identifier: I, _ctx: &Context<Crashes>) -> Self {
        Self { largest: identifier, leader: None }
    }
}

/// Everybody tells all the largest identifier that it knows.
pub struct Flood;

#[round]
impl<I: Value + Ord> Round<LeaderElection<I>> for Flood {
    type Message = I;
    fn send(p: &LeaderElection<I>, _ctx: &Context<Crashes>) -> Outbox<I> {
        broadcast(p.largest.clone())
    }
    /// The largest *heard*: whom nobody hears does not hear itself, and would otherwise elect
    /// itself.
    fn update(p: &mut LeaderElection<I>, mailbox: &Mailbox<I>, ctx: &Context<Crashes>) {
        if let Some(identifier) = mailbox.max() {
            p.largest = identifier.clone();
        }
        if ctx.round() == ctx.parameters().f {
            p.leader = Some(p.largest.clone());
        }
    }
}

#[pure]
impl<I: Value + Ord> Election for LeaderElection<I> {
    type Identifier = I;
    fn identifier(&self) -> &I {
        &self.largest
    }
    fn leader(&self) -> Option<&I> {
        self.leader.as_ref()
    }
}

#[spec(Election)]
impl<I: Value + Ord> LeaderElection<I> {
    /// Somebody survives.
    #[resilience]
    pub fn a_survivor(n: usize, p: &Crashes) -> bool {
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
    /// As long as the largest differ, somebody was missed in every round.
    #[invariant]
    pub fn equal_or_crashed(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].largest == s[j].largest) || s.kernel().len() + s.round() <= s.n()
    }
    /// There is a leader after round f, when all know the same.
    #[invariant]
    pub fn elected_late(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].leader.is_some(),
                s.round() > s.parameters().f
                    && s[i].leader.is(&s[i].largest)
                    && s.forall(|j| s[j].largest == s[i].largest),
            )
        })
    }
    /// Everybody knows identifiers of processes.
    #[invariant]
    pub fn from_processes(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].largest == s.initially(j).largest))
    }
    /// Round f: every run has one, whatever the network does.
    #[liveness]
    pub fn last_round(ho: &HeardOf<Self>) -> bool {
        ho.round() == ho.parameters().f
    }
    /// Everybody knows a leader.
    #[progress(stage = 1)]
    pub fn all_elected(s: &System<Self>) -> bool {
        s.forall(|i| s[i].leader.is_some())
    }
}
