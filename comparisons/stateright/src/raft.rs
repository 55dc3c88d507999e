//! The variables and rounds of `algorithms/src/raft.rs`, for three processes.
//!
//! A message is a function of its sender's state, so a mailbox is the set of its senders. Example:
//! `system.update(1, system.senders(1), None)` is the next state of process 1 if nothing is lost.

use crate::log::Log;

pub const N: usize = 3;

/// A set of processes, with one bit for each.
pub type Pids = u8;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Round {
    RequestVote,
    Vote,
    Append,
    Acknowledge,
    Commit,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Process {
    pub log: Log,
    pub commit: u8,
    pub applied: Log,
    pub pending: Option<u8>,
    pub voted: bool,
    pub next: Option<u8>,
    pub matched: bool,
}

/// All processes before a round.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct System {
    pub phase: u8,
    pub round: Round,
    pub processes: [Process; N],
}

impl System {
    pub const INITIAL: Self = Self {
        phase: 0,
        round: Round::RequestVote,
        processes: [Process {
            log: Log::EMPTY,
            commit: 0,
            applied: Log::EMPTY,
            pending: None,
            voted: false,
            next: None,
            matched: false,
        }; N],
    };

    pub fn coordinator(&self) -> usize {
        usize::from(self.phase) % N
    }

    /// The system after this round, given the next state of each process.
    pub fn advance(&self, processes: [Process; N]) -> Self {
        let (phase, round) = match self.round {
            Round::RequestVote => (self.phase, Round::Vote),
            Round::Vote => (self.phase, Round::Append),
            Round::Append => (self.phase, Round::Acknowledge),
            Round::Acknowledge => (self.phase, Round::Commit),
            Round::Commit => (self.phase + 1, Round::RequestVote),
        };
        Self { phase, round, processes }
    }

    /// The processes that send a message to `receiver` in this round.
    pub fn senders(&self, receiver: usize) -> Pids {
        let coordinator = self.coordinator();
        let sends = |sender: &usize| {
            let p = &self.processes[*sender];
            match self.round {
                Round::RequestVote => *sender == coordinator,
                Round::Vote => p.voted && receiver == coordinator,
                Round::Append | Round::Commit => p.next.is_some(),
                Round::Acknowledge => p.matched && receiver == coordinator,
            }
        };
        (0..N).filter(sends).map(|sender| 1 << sender).sum()
    }

    /// Whether the next state of `me` depends on its request.
    pub fn reads_request(&self, me: usize) -> bool {
        self.round == Round::RequestVote && me == self.coordinator()
    }

    /// The next state of `me` if it receives the messages of `mailbox`.
    pub fn update(&self, me: usize, mailbox: Pids, request: Option<u8>) -> Process {
        let leader = &self.processes[self.coordinator()];
        let is_coordinator = me == self.coordinator();
        let hears = |sender: usize| mailbox >> sender & 1 == 1;
        let hears_coordinator = hears(self.coordinator());
        let hears_majority = 2 * mailbox.count_ones() as usize > N;

        let mut p = self.processes[me];
        match self.round {
            Round::RequestVote => {
                p.voted = hears_coordinator && leader.log.rank() >= p.log.rank();
                p.pending = request.filter(|_| is_coordinator);
            }
            Round::Vote => {
                let commits = (0..N).filter(|q| hears(*q)).map(|q| self.processes[q].commit);
                p.next = if is_coordinator && hears_majority { commits.min() } else { None };
                if let (Some(_), Some(command)) = (p.next, p.pending) {
                    p.log = p.log.push(self.phase, command);
                }
            }
            Round::Append => {
                if let Some(start) = leader.next.filter(|_| hears_coordinator) {
                    p.matched =
                        start <= p.log.len() && p.log.term_at(start) == leader.log.term_at(start);
                    if p.matched && !p.log.starts_with(p.log.splice(start, leader.log)) {
                        p.log = p.log.splice(start, leader.log);
                    }
                }
            }
            Round::Acknowledge => {
                if p.next.is_some() && hears_majority && p.log.last_term() == Some(self.phase) {
                    p.commit = p.log.len();
                }
            }
            Round::Commit => {
                if hears_coordinator && p.matched {
                    p.commit = p.commit.max(leader.commit);
                }
                p.applied = p.applied.splice(p.applied.len(), p.log.prefix(p.commit));
                p = Process { pending: None, voted: false, next: None, matched: false, ..p };
            }
        }
        p
    }
}
