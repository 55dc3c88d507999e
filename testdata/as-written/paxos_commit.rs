//! Paxos Commit (Gray and Lamport 2006): one Paxos instance for each resource manager; every process is also an acceptor.
//! Expected: `check` holds.
use heardof::prelude::*;
use std::collections::BTreeMap;

#[derive(Data, Copy)]
pub struct Vote { pub ballot: Option<Phase>, pub prepared: bool }

#[derive(State)]
pub struct PaxosCommit {
    pub prepared: bool,
    pub accepted: BTreeMap<Pid, Vote>,
    pub proposal: Option<BTreeMap<Pid, bool>>,
    #[output]
    pub decision: Option<bool>,
}

#[process]
impl Process for PaxosCommit {
    type Input = bool;
    type Rounds = (Phase2a, Phase2b);
    fn init(prepared: bool, _ctx: &Context) -> Self {
        Self { prepared, accepted: BTreeMap::new(), proposal: None, decision: None }
    }
}

pub struct Phase2a;
#[round]
impl Round<PaxosCommit> for Phase2a {
    type Message = BTreeMap<Pid, bool>;
    fn send(p: &PaxosCommit, ctx: &Context) -> Outbox<Self::Message> {
        if ctx.phase() == Phase::new(0) { broadcast(BTreeMap::from([(ctx.id(), p.prepared)])) } else { broadcast_some(&p.proposal) }
    }
    fn update(p: &mut PaxosCommit, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        for proposal in mailbox.values() {
            for (&rm, &prepared) in proposal {
                p.accepted.insert(rm, Vote { ballot: Some(ctx.phase()), prepared });
            }
        }
        p.proposal = None;
    }
}

/// Also phase 1b of the next ballot.
pub struct Phase2b;
#[round]
impl Round<PaxosCommit> for Phase2b {
    type Message = BTreeMap<Pid, Vote>;
    fn send(p: &PaxosCommit, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.accepted.clone())
    }
    fn update(p: &mut PaxosCommit, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        let quorum = ctx.n() / 2 + 1;
        if mailbox.len() < quorum {
            return;
        }
        let chosen = |rm: Pid, prepared: bool| mailbox.count(|m| m.get(&rm) == Some(&Vote { ballot: Some(ctx.phase()), prepared })) >= quorum;
        if (0..ctx.n()).map(Pid::new).all(|rm| chosen(rm, true)) {
            p.decision = Some(true);
        } else if (0..ctx.n()).map(Pid::new).any(|rm| chosen(rm, false)) {
            p.decision = Some(false);
        }
        p.proposal = Some(
            (0..ctx.n())
                .map(Pid::new)
                .map(|rm| (rm, mailbox.values().filter_map(|m| m.get(&rm)).max_by_key(|v| v.ballot).is_some_and(|v| v.prepared)))
                .collect(),
        );
    }
}

#[spec]
impl PaxosCommit {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        !(s.exists(|i| s[i].decision == Some(true)) && s.exists(|i| s[i].decision == Some(false)))
    }
    #[property]
    pub fn unanimity(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision != Some(true)) || s.forall(|i| s[i].prepared)
    }

    // The proof.

    fn ballot(s: &System<Self>, i: Pid, rm: Pid) -> Option<Phase> {
        s[i].accepted.get(&rm).and_then(|vote| vote.ballot)
    }
    /// A missing vote counts as "not prepared", as it does for the coordinator.
    fn vote(s: &System<Self>, i: Pid, rm: Pid) -> bool {
        s[i].accepted.get(&rm).is_some_and(|vote| vote.prepared)
    }
    fn proposes(s: &System<Self>, i: Pid, rm: Pid, outcome: bool) -> bool {
        s[i].proposal.as_ref().is_some_and(|proposal| proposal.get(&rm) == Some(&outcome))
    }
    /// A majority has voted in ballot `b` or later.
    fn has_quorum(s: &System<Self>, rm: Pid, b: Phase) -> bool {
        2 * s.count(|q| s[q].accepted.get(&rm).is_some_and(|v| v.ballot >= Some(b))) > s.n()
    }
    /// All votes from ballot `b` on are for this outcome.
    fn agree(s: &System<Self>, rm: Pid, b: Phase, outcome: bool) -> bool {
        s.forall(|q| {
            s[q].accepted.get(&rm).is_none_or(|v| v.ballot < Some(b) || v.prepared == outcome)
        })
    }
    /// The current ballot has chosen this outcome.
    fn is_chosen(s: &System<Self>, rm: Pid, outcome: bool) -> bool {
        let vote = Vote { ballot: Some(s.phase()), prepared: outcome };
        2 * s.count(|q| s[q].accepted.get(&rm) == Some(&vote)) > s.n()
    }
    /// The latest vote of every majority is for this outcome, and the other is not proposed.
    fn locked(s: &System<Self>, rm: Pid, b: Phase, outcome: bool) -> bool {
        Self::has_quorum(s, rm, b)
            && Self::agree(s, rm, b, outcome)
            && s.forall(|i| !Self::proposes(s, i, rm, !outcome))
    }
    #[invariant(always)]
    pub fn commit_is_locked(s: &System<Self>) -> bool {
        let is_open = s.forall(|i| s[i].decision != Some(true));
        let has_votes = s.exists_phase(|b| {
            s.forall(|rm| Self::has_quorum(s, rm, b) && Self::agree(s, rm, b, true))
        });
        (is_open || has_votes)
            && (is_open || s.forall_pairs(|i, rm| !Self::proposes(s, i, rm, false)))
    }
    #[invariant(always)]
    pub fn abort_is_locked(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision != Some(false))
            || s.exists_phase(|b| s.exists(|rm| Self::locked(s, rm, b, false)))
    }
    /// Only a resource manager itself introduces the vote "prepared".
    #[invariant(always)]
    pub fn prepared_was_said(s: &System<Self>) -> bool {
        s.forall_pairs(|i, rm| {
            let is_claimed = Self::vote(s, i, rm) || Self::proposes(s, i, rm, true);
            implies(is_claimed || s[i].decision == Some(true), s[rm].prepared)
        })
    }
    /// A ballot begins without votes and with at most one proposer, the first without decisions.
    #[invariant]
    pub fn fresh_ballot(s: &System<Self>) -> bool {
        s.forall_pairs(|i, rm| Self::ballot(s, i, rm) < Some(s.phase()))
            && s.forall_pairs(|i, j| i == j || s[i].proposal.is_none() || s[j].proposal.is_none())
            && s.forall(|i| s.phase() != Phase::new(0) || s[i].decision.is_none())
    }
    /// The votes of the current ballot are the latest, and they agree.
    #[invariant(before(Phase2b))]
    pub fn current_ballot(s: &System<Self>) -> bool {
        let now = Some(s.phase());
        s.forall_pairs(|i, rm| s[i].proposal.is_none() && Self::ballot(s, i, rm) <= now)
            && s.forall_pairs(|i, j| {
                s.forall(|rm| {
                    let are_current = Self::ballot(s, i, rm) == now && Self::ballot(s, j, rm) == now;
                    implies(are_current, Self::vote(s, i, rm) == Self::vote(s, j, rm))
                })
            })
    }
    /// A proposal respects what a majority has locked.
    #[lemma(rounds(Phase2b))]
    pub fn proposes_latest(old: &System<Self>, new: &System<Self>) -> bool {
        let respects = |outcome: bool| {
            old.forall(|rm| {
                old.forall_phase(|b| {
                    !(Self::has_quorum(old, rm, b) && Self::agree(old, rm, b, outcome))
                        || !Self::proposes(new, old.coordinator(), rm, !outcome)
                })
            })
        };
        respects(true)
            && respects(false)
            && new.forall(|i| i == old.coordinator() || new[i].proposal.is_none())
    }
    #[lemma(rounds(Phase2b))]
    pub fn commits_if_chosen(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, rm| {
            new[i].decision != Some(true)
                || old[i].decision == Some(true)
                || Self::is_chosen(old, rm, true)
        })
    }
    #[lemma(rounds(Phase2b))]
    pub fn aborts_if_chosen(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].decision != Some(false) || old[i].decision == Some(false))
            || old.exists(|rm| Self::is_chosen(old, rm, false))
    }
    #[lemma(rounds(Phase2b))]
    pub fn choice_locks(old: &System<Self>, new: &System<Self>) -> bool {
        let now = old.phase();
        let locks = |outcome: bool| {
            new.forall(|rm| {
                !Self::is_chosen(old, rm, outcome) || Self::locked(new, rm, now, outcome)
            })
        };
        locks(true) && locks(false)
    }
    #[lemma(rounds(Phase2a))]
    pub fn decisions_stay(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].decision == old[i].decision)
    }
    #[lemma(rounds(Phase2a))]
    pub fn locks_stay(old: &System<Self>, new: &System<Self>) -> bool {
        let all_prepared = old.forall_phase(|b| {
            !old.forall(|rm| Self::locked(old, rm, b, true))
                || new.forall(|rm| Self::locked(new, rm, b, true))
        });
        let aborted = old.forall_phase(|b| {
            old.forall(|rm| !Self::locked(old, rm, b, false) || Self::locked(new, rm, b, false))
        });
        all_prepared && aborted
    }
    #[lemma(rounds(Phase2b))]
    pub fn quorums_stay(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|rm| {
            old.forall_phase(|b| !Self::has_quorum(old, rm, b) || Self::has_quorum(new, rm, b))
        })
    }
    #[lemma(rounds(Phase2b))]
    pub fn votes_stay(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].accepted == old[i].accepted)
    }
}
