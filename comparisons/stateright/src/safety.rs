//! The properties, invariants and the lemma of `algorithms/src/raft.rs`, under the same names.
//!
//! Example: `violated_in(&System::INITIAL)` is `None`.

use crate::raft::{N, Process, Round, System};

/// The name of the first listed function that returns false for the arguments.
macro_rules! first_violated {
    ($arguments:tt: $($holds:ident),*) => {
        $(if !$holds $arguments { Some(stringify!($holds)) } else)* { None }
    };
}

/// The first requirement on single states that `s` violates.
pub fn violated_in(s: &System) -> Option<&'static str> {
    first_violated!((s): well_formed, prefix_agreement, applied_is_committed, state_machine_safety,
        log_matching, outvoted, leader_completeness, candidacy, terms, replicated)
}

/// The first requirement on steps that the step from `old` to `new` violates.
pub fn violated_by(old: &System, new: &System) -> Option<&'static str> {
    first_violated!((old, new): append_only, committed_entries_stay, still_behind)
}

fn forall_pairs(s: &System, holds: impl Fn(&Process, &Process) -> bool) -> bool {
    s.processes.iter().all(|a| s.processes.iter().all(|b| holds(a, b)))
}

fn has_committed_of(p: &Process, other: &Process) -> bool {
    other.commit <= p.log.len() && p.log.term_at(other.commit) == other.log.term_at(other.commit)
}

fn well_formed(s: &System) -> bool {
    s.processes.iter().enumerate().all(|(i, p)| {
        p.commit <= p.log.len()
            && p.next.is_none_or(|next| next <= p.log.len() && i == s.coordinator())
    })
}

fn prefix_agreement(s: &System) -> bool {
    forall_pairs(s, |a, b| a.applied.starts_with(b.applied) || b.applied.starts_with(a.applied))
}

fn applied_is_committed(s: &System) -> bool {
    s.processes.iter().all(|p| p.applied.len() <= p.commit && p.log.starts_with(p.applied))
}

fn state_machine_safety(s: &System) -> bool {
    forall_pairs(s, |a, b| a.commit > b.commit || b.log.starts_with(a.log.prefix(a.commit)))
}

fn log_matching(s: &System) -> bool {
    forall_pairs(s, |a, b| {
        (1..a.log.len().min(b.log.len()) + 1).all(|len| {
            a.log.term_at(len) != b.log.term_at(len) || a.log.prefix(len) == b.log.prefix(len)
        })
    })
}

fn outvoted(s: &System) -> bool {
    forall_pairs(s, |a, b| {
        let is_ahead = |q: &&Process| q.log.last_term() > b.log.last_term();
        has_committed_of(b, a) || 2 * s.processes.iter().filter(is_ahead).count() > N
    })
}

fn leader_completeness(s: &System) -> bool {
    let leader = &s.processes[s.coordinator()];
    leader.next.is_none()
        || forall_pairs(s, |a, b| {
            has_committed_of(b, a) || leader.log.last_term() > b.log.last_term()
        })
}

fn candidacy(s: &System) -> bool {
    let candidate = &s.processes[s.coordinator()];
    !matches!(s.round, Round::RequestVote | Round::Vote)
        || s.processes.iter().all(|p| {
            p.next.is_none() && (!p.voted || p.log.last_term() <= candidate.log.last_term())
        })
}

fn terms(s: &System) -> bool {
    let leader = &s.processes[s.coordinator()];
    let now = Some(s.phase);
    s.processes.iter().all(|p| {
        (1..p.log.len() + 1)
            .map(|len| p.log.term_at(len))
            .all(|term| term < now || (term == now && leader.next.is_some() && p.log == leader.log))
    })
}

fn replicated(s: &System) -> bool {
    let leader = &s.processes[s.coordinator()];
    s.processes.iter().all(|p| !p.matched || leader.next.is_some() && p.log.starts_with(leader.log))
}

fn append_only(old: &System, new: &System) -> bool {
    old.processes.iter().zip(&new.processes).all(|(old, new)| new.applied.starts_with(old.applied))
}

fn committed_entries_stay(old: &System, new: &System) -> bool {
    old.processes.iter().zip(&new.processes).all(|(old, new)| {
        old.commit <= new.commit && new.log.starts_with(old.log.prefix(old.commit))
    })
}

fn still_behind(old: &System, new: &System) -> bool {
    if !matches!(old.round, Round::Vote | Round::Append) {
        return true;
    }

    let old = &old.processes;
    let new = &new.processes;
    let stays_behind = |j: usize| {
        let last = old[j].log.last_term();
        new[j].log.last_term() == last
            && (0..N).all(|q| old[q].log.last_term() <= last || new[q].log.last_term() > last)
    };
    (0..N).all(|i| {
        (0..N).all(|j| {
            has_committed_of(&new[j], &new[i])
                || (!has_committed_of(&old[j], &old[i]) && stays_behind(j))
        })
    })
}
