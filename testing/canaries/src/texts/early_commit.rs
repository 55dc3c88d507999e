//! Every round waits for a quorum of votes. A process commits in the third phase, or earlier if it
//! hears all processes.
//!
//! So a faulty process can let one process decide alone, in the middle of a phase, and fall silent.
//! The others then need that process.

use heardof::prelude::*;

/// How many processes may be Byzantine.
#[derive(Data)]
pub struct Faulty {
    /// At most so many.
    pub f: usize,
}

/// A process that waits for a quorum.
#[derive(State)]
#[parameters(Faulty)]
pub struct EarlyCommit {
    /// Whether it has committed.
    #[output]
    pub committed: Option<bool>,
}

#[process]
impl Process for EarlyCommit {
    type Input = ();
    type Rounds = (Commit, Idle);
    fn init(_input: (), _ctx: &Context<Faulty>) -> Self {
        Self { committed: None }
    }
    fn faults(q: &Faulty) -> Faults {
        Faults::Byzantine { at_most: q.f }
    }
}

/// The votes that count.
pub struct Commit;
/// The votes that do not.
pub struct Idle;

#[round]
impl Round<EarlyCommit> for Commit {
    type Message = ();
    fn send(_p: &EarlyCommit, _ctx: &Context<Faulty>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut EarlyCommit, mailbox: &Mailbox<()>, ctx: &Context<Faulty>) {
        if mailbox.len() == ctx.n() || ctx.round() >= 4 {
            p.committed = Some(true);
        }
    }
    fn ready(_p: &EarlyCommit, mailbox: &Mailbox<()>, ctx: &Context<Faulty>) -> Progress {
        if ctx.is_quorum(mailbox.len()) { Progress::Deadline } else { Progress::Block }
    }
}

#[round]
impl Round<EarlyCommit> for Idle {
    type Message = ();
    fn send(_p: &EarlyCommit, _ctx: &Context<Faulty>) -> Outbox<()> {
        broadcast(())
    }
    fn update(_p: &mut EarlyCommit, _mailbox: &Mailbox<()>, _ctx: &Context<Faulty>) {}
    fn ready(_p: &EarlyCommit, mailbox: &Mailbox<()>, ctx: &Context<Faulty>) -> Progress {
        if ctx.is_quorum(mailbox.len()) { Progress::Deadline } else { Progress::Block }
    }
}

#[spec]
impl EarlyCommit {
    /// Fewer than a third of the processes are faulty.
    #[resilience]
    pub fn enough(n: usize, q: &Faulty) -> bool {
        n > 3 * q.f
    }
    /// The correct processes hear each other, in the third phase or later.
    #[liveness]
    pub fn complete(ho: &HeardOf<Self>) -> bool {
        ho.round() >= 4 && ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    /// No process aborts.
    #[property]
    pub fn only_commits(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed != Some(false))
    }
    /// Every correct process commits.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
}
