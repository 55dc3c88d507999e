//! Three-phase commit that does not block as long as a majority is there.

use heardof::prelude::*;

/// Enhanced three-phase commit [Keidar, Dolev, Increasing the resilience of distributed and
/// replicated database systems, JCSS 57, 1998]: between the votes and the outcome there is a phase
/// in which a majority learns what it will be, and any coordinator may finish what another began.
#[derive(State)]
pub struct ThreePhaseCommit {
    /// Whether this process can commit; from the first attempt on, what was attempted last.
    pub commits: bool,
    /// The phase of that attempt.
    pub attempted: Option<Phase>,
    /// What the coordinator attempts in this phase.
    pub attempt: Option<bool>,
    /// `Some(true)`: committed, `Some(false)`: aborted.
    #[output]
    pub decision: Option<bool>,
}

#[process]
impl Process for ThreePhaseCommit {
    type Input = bool;
    type Rounds = (Votes, Prepare, Acknowledge, Outcome);
    fn init(vote: bool, _ctx: &Context) -> Self {
        Self { commits: vote, attempted: None, attempt: None, decision: None }
    }
}

/// Votes, or the last attempts, go to the coordinator.
pub struct Votes;
/// The coordinator goes on with the last attempt; without one it commits only if everybody is there
/// and says yes.
pub struct Prepare;
/// Who is prepared says so.
pub struct Acknowledge;
/// Whoever knows the outcome says it.
pub struct Outcome;

#[round]
impl Round<ThreePhaseCommit> for Votes {
    type Message = (Option<Phase>, bool);
    fn send(p: &ThreePhaseCommit, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.attempted, p.commits))
    }
    fn update(p: &mut ThreePhaseCommit, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some((attempted, commits)) = mailbox.max_by_key(|(attempted, _)| *attempted)
        {
            let unanimous = mailbox.len() == ctx.n() && mailbox.all(|(_, yes)| *yes);
            p.attempt = Some(if attempted.is_some() { *commits } else { unanimous });
        }
    }
}

#[round]
impl Round<ThreePhaseCommit> for Prepare {
    type Message = bool;
    fn send(p: &ThreePhaseCommit, _ctx: &Context) -> Outbox<bool> {
        broadcast_some(&p.attempt)
    }
    fn update(p: &mut ThreePhaseCommit, mailbox: &Mailbox<bool>, ctx: &Context) {
        if let Some(commits) = mailbox.from(ctx.coordinator()) {
            p.commits = *commits;
            p.attempted = Some(ctx.phase());
        }
    }
    fn ready(_p: &ThreePhaseCommit, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl Round<ThreePhaseCommit> for Acknowledge {
    type Message = ();
    fn send(p: &ThreePhaseCommit, ctx: &Context) -> Outbox<()> {
        if p.attempted == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut ThreePhaseCommit, mailbox: &Mailbox<()>, ctx: &Context) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            p.decision = p.attempt;
        }
        p.attempt = None;
    }
    fn ready(_p: &ThreePhaseCommit, mailbox: &Mailbox<()>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl Round<ThreePhaseCommit> for Outcome {
    type Message = bool;
    fn send(p: &ThreePhaseCommit, _ctx: &Context) -> Outbox<bool> {
        broadcast_some(&p.decision)
    }
    fn update(p: &mut ThreePhaseCommit, mailbox: &Mailbox<bool>, _ctx: &Context) {
        if let Some(outcome) = mailbox.pick(|_| true) {
            p.decision = Some(*outcome);
        }
    }
    fn ready(_p: &ThreePhaseCommit, mailbox: &Mailbox<bool>, _ctx: &Context) -> Progress {
        if mailbox.is_empty() { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[pure]
impl AtomicCommit for ThreePhaseCommit {
    fn vote(&self) -> bool {
        self.commits
    }
    fn decision(&self) -> Option<bool> {
        self.decision
    }
}

#[spec(AtomicCommit)]
impl ThreePhaseCommit {
    /// A decision is what a majority was prepared for since some phase t, and nobody attempts
    /// anything else since.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_none())
            || s.exists_value(|v: &bool| {
                s.exists_phase(|t| {
                    2 * s.count(|i| s[i].attempted >= Some(t)) > s.n()
                        && s.forall(|i| {
                            implies(s[i].attempted >= Some(t), s[i].commits == *v)
                                && implies(s[i].decision.is_some(), s[i].decision.is(v))
                                && implies(s[i].attempt.is_some(), s[i].attempt.is(v))
                        })
                })
            })
    }
    /// Without an attempt a process holds its vote; an attempt to commit is unanimous.
    #[invariant(always)]
    pub fn unanimous(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(s[i].attempted.is_none(), s[i].commits == s.initially(i).commits)
                && implies(
                    s[i].attempted.is_some() && s[i].commits,
                    s.forall(|j| s.initially(j).commits),
                )
                && implies(s[i].attempt.is(&true), s.forall(|j| s.initially(j).commits))
                && implies(s[i].decision.is(&true), s.forall(|j| s.initially(j).commits))
        })
    }
    /// Nobody attempts anything.
    #[invariant(before(Votes, Outcome))]
    pub fn no_attempt(s: &System<Self>) -> bool {
        s.forall(|i| s[i].attempt.is_none())
    }
    /// Nobody was prepared in this phase yet.
    #[invariant(before(Votes, Prepare))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].attempted < Some(s.phase()))
    }
    /// Only the coordinator attempts anything.
    #[invariant(before(Prepare, Acknowledge))]
    pub fn one_attempt(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].attempt.is_some(), i == s.coordinator()))
    }
    /// Who was prepared in this phase was for what the coordinator attempts.
    #[invariant(before(Acknowledge))]
    pub fn prepared(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].attempted <= Some(s.phase())
                && implies(
                    s[i].attempted == Some(s.phase()),
                    s[s.coordinator()].attempt.is(&s[i].commits),
                )
        })
    }
    /// No attempt is of a later phase.
    #[invariant(before(Outcome))]
    pub fn not_later(s: &System<Self>) -> bool {
        s.forall(|i| s[i].attempted <= Some(s.phase()))
    }
    /// The coordinator hears a majority.
    #[liveness(rounds(Votes, Acknowledge))]
    pub fn coordinator_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Everybody hears the coordinator.
    #[liveness(rounds(Prepare, Outcome))]
    pub fn coordinator_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// The coordinator attempts something.
    #[progress(stage = 1, before(Prepare))]
    pub fn attempts(s: &System<Self>) -> bool {
        s[s.coordinator()].attempt.is_some()
    }
    /// Everybody is prepared.
    #[progress(stage = 1, before(Acknowledge))]
    pub fn all_prepared(s: &System<Self>) -> bool {
        s[s.coordinator()].attempt.is_some() && s.forall(|i| s[i].attempted == Some(s.phase()))
    }
    /// The coordinator knows the outcome.
    #[progress(stage = 1, before(Outcome))]
    pub fn coordinator_decided(s: &System<Self>) -> bool {
        s[s.coordinator()].decision.is_some()
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
