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
    /// The other outcome is not proposed, and each vote for it is older than those of a majority.
    fn locked(s: &System<Self>, rm: Pid, outcome: bool) -> bool {
        s.forall(|i| {
            !Self::proposes(s, i, rm, !outcome)
                && (Self::vote(s, i, rm) == outcome
                    || 2 * s.count(|q| Self::ballot(s, q, rm) > Self::ballot(s, i, rm)) > s.n())
        })
    }
    #[invariant(always)]
    pub fn commit_is_locked(s: &System<Self>) -> bool {
        s.forall_pairs(|i, rm| s[i].decision != Some(true) || Self::locked(s, rm, true))
    }
    #[invariant(always)]
    pub fn abort_is_locked(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision != Some(false)) || s.exists(|rm| Self::locked(s, rm, false))
    }
    #[invariant(always)]
    pub fn one_decision(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].decision != Some(true) || s[j].decision != Some(false))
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
}
