//! Synchronous atomic commit without a coordinator.

use heardof::prelude::*;

/// How many processes may crash.
#[derive(Data)]
pub struct Crashes {
    /// At most so many processes crash.
    pub f: usize,
}

/// Atomic commit by flooding [after Babaoğlu, Toueg, Understanding non-blocking atomic commitment,
/// 1993]: f + 1 synchronous rounds with at most f crashes, and nobody ever waits for anybody. One
/// `no`, or one vote that is missing at the start, spreads until all know.
#[derive(State)]
#[parameters(Crashes)]
pub struct FloodingCommit {
    /// Whether this process can commit; later: whether it has heard of nothing against it.
    pub yes: bool,
    /// `Some(true)`: committed, `Some(false)`: aborted.
    #[output]
    pub decision: Option<bool>,
}

#[process]
impl Process for FloodingCommit {
    type Input = bool;
    type Rounds = (Flood,);
    fn init(vote: bool, _ctx: &Context<Crashes>) -> Self {
        Self { yes: vote, decision: None }
    }
}

/// Everybody tells all whether there is something against it.
pub struct Flood;

#[round]
impl Round<FloodingCommit> for Flood {
    type Message = bool;
    fn send(p: &FloodingCommit, _ctx: &Context<Crashes>) -> Outbox<bool> {
        broadcast(p.yes)
    }
    fn update(p: &mut FloodingCommit, mailbox: &Mailbox<bool>, ctx: &Context<Crashes>) {
        // Nobody may commit whose vote is not known.
        p.yes = mailbox.all(|yes| *yes) && (ctx.round() > 0 || mailbox.len() == ctx.n());
        if ctx.round() == ctx.parameters().f {
            p.decision = Some(p.yes);
        }
    }
}

#[pure]
impl AtomicCommit for FloodingCommit {
    fn vote(&self) -> bool {
        self.yes
    }
    fn decision(&self) -> Option<bool> {
        self.decision
    }
}

#[spec(AtomicCommit)]
impl FloodingCommit {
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
    /// Without a crash a unanimous vote commits.
    #[property]
    pub fn commits_if_it_can(s: &System<Self>) -> bool {
        s.kernel().len() < s.n()
            || s.exists(|i| !s.initially(i).yes)
            || s.forall(|i| !s[i].decision.is(&false))
    }
    /// Then nobody knows of anything against it.
    #[invariant]
    pub fn nothing_against(s: &System<Self>) -> bool {
        s.kernel().len() < s.n()
            || s.exists(|i| !s.initially(i).yes)
            || s.forall(|i| s[i].yes && !s[i].decision.is(&false))
    }
    /// As long as some know of something against it and some do not, somebody was missed in every
    /// round.
    #[invariant]
    pub fn equal_or_crashed(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].yes == s[j].yes) || s.kernel().len() + s.round() <= s.n()
    }
    /// After the first round nobody says yes unless all voted for it.
    #[invariant]
    pub fn unanimous(s: &System<Self>) -> bool {
        if s.round() == 0 {
            s.forall(|i| s[i].yes == s.initially(i).yes)
        } else {
            s.forall(|i| implies(s[i].yes, s.forall(|j| s.initially(j).yes)))
        }
    }
    /// Decisions come after round f, when all say the same.
    #[invariant]
    pub fn decided_late(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].decision.is_some(),
                s.round() > s.parameters().f
                    && s[i].decision.is(&s[i].yes)
                    && s.forall(|j| s[j].yes == s[i].yes),
            )
        })
    }
    /// Round f: every run has one, whatever the network does.
    #[liveness]
    pub fn last_round(ho: &HeardOf<Self>) -> bool {
        ho.round() == ho.parameters().f
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
