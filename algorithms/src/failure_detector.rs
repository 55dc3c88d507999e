//! An eventually strong failure detector.

use heardof::prelude::*;

/// How patient processes are.
#[derive(Data)]
pub struct Patience {
    /// Who is not heard for more than so many rounds is suspected.
    pub rounds: usize,
}

/// An eventually strong failure detector [Chandra, Toueg, Unreliable failure detectors for reliable
/// distributed systems, JACM 43(2), 1996]: processes suspect whom they have not heard for some
/// time, and believe each other's suspicions of those they miss themselves.
#[derive(State)]
#[parameters(Patience)]
pub struct FailureDetector {
    /// For how many rounds each process has not been heard.
    pub missed: Map<Pid, usize>,
    /// Who is suspected.
    #[output]
    pub suspects: Set<Pid>,
}

#[process]
impl Process for FailureDetector {
    type Input = ();
    type Rounds = (Beat,);
    const TRANSFERABLE: bool = false;
    fn init(_input: (), ctx: &Context<Patience>) -> Self {
        Self { missed: Map::on(&ctx.processes(), |_| 0), suspects: Set::new() }
    }
}

/// A sign of life, and whom the sender suspects.
pub struct Beat;

#[round]
impl Round<FailureDetector> for Beat {
    type Message = Set<Pid>;
    fn send(p: &FailureDetector, _ctx: &Context<Patience>) -> Outbox<Set<Pid>> {
        broadcast(p.suspects.clone())
    }
    fn update(p: &mut FailureDetector, mailbox: &Mailbox<Set<Pid>>, ctx: &Context<Patience>) {
        let limit = ctx.parameters().rounds + 1;
        let before = p.missed.clone();
        p.missed = Map::on(&ctx.processes(), |q| {
            if mailbox.from(*q).is_some() {
                0
            } else if mailbox.any(|suspects| suspects.contains(q)) {
                limit
            } else {
                (before.get(q).cloned().unwrap_or(0) + 1).min(limit)
            }
        });
        let missed = p.missed.clone();
        p.suspects = ctx.processes().filter(|q| missed.get(q).cloned().is(&limit));
    }
}

#[spec]
impl FailureDetector {
    /// Somebody was patient: nobody is suspected before one process has missed it for long enough.
    #[property]
    pub fn patience(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| {
            !new[i].suspects.contains(&j)
                || old.exists(|k| old[k].suspects.contains(&j))
                || old[i].missed.get(&j).is_some_and(|m| *m >= old.parameters().rounds)
        })
    }
    /// Every process has a counter for every process.
    #[invariant]
    pub fn all_counted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].missed.contains_key(&j))
    }
    /// Whom all have heard in every round, nobody suspects.
    #[invariant]
    pub fn accuracy(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| !s.kernel().contains(&j) || !s[i].suspects.contains(&j))
    }
}
