//! Raft as a Stateright model in which one step is one round of all processes.
//!
//! Example: `Raft { phases: 2, values: 1, encoding: Encoding::Outcomes }` has 2 224 states.

use crate::raft::{N, Pids, Process, Round, System};
use crate::safety;
use stateright::{Model, Property};
use std::array;
use std::hash::{Hash, Hasher};

pub const SAFETY: &str = "safety";

/// The number of heard-of sets of one process.
const HEARD_OF_SETS: Pids = 1 << N;

pub struct Raft {
    pub phases: u8,
    /// The number of different commands.
    pub values: u8,
    pub encoding: Encoding,
}

/// What one action stands for. Only the last encoding reaches other states.
#[derive(Clone, Copy)]
pub enum Encoding {
    /// One combination of the distinct outcomes of the processes.
    Outcomes,
    /// One heard-of assignment, with one request of the coordinator.
    Assignments,
    /// As `Outcomes`, but the fields that safety no longer reads in a phase are reset.
    OutcomesWithoutDeadFields,
}

#[derive(Clone, PartialEq, Debug)]
pub struct State {
    system: System,
    /// The bound of the search, because [`State::representative`] has no access to the model.
    phases: u8,
    /// What the last step violated, because Stateright has no properties of steps.
    violated_by_step: Option<&'static str>,
}

impl State {
    pub fn violated(&self) -> Option<&'static str> {
        self.violated_by_step.or_else(|| safety::violated_in(&self.system))
    }

    /// Sorts the processes that coordinate none of the remaining phases.
    pub fn representative(&self) -> Self {
        let remaining = self.system.phase..self.phases;
        let is_fixed: [bool; N] =
            array::from_fn(|p| remaining.clone().any(|phase| usize::from(phase) % N == p));

        let mut sorted = self.clone();
        let processes = &mut sorted.system.processes;
        for i in 0..N {
            for j in i + 1..N {
                if !is_fixed[i] && !is_fixed[j] && processes[j] < processes[i] {
                    processes.swap(i, j);
                }
            }
        }
        sorted
    }
}

/// Hashes whole words, which takes a third of the derived implementation's calls to the hasher.
impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let byte = |option: Option<u8>| option.map_or(0, |value| value + 1);
        let System { phase, round, processes } = self.system;
        for Process { log, commit, applied, pending, voted, next, matched } in processes {
            let rest = [commit, byte(pending), voted.into(), byte(next), matched.into(), 0, 0, 0];
            (log, applied, u64::from_le_bytes(rest)).hash(hasher);
        }
        let is_violated = self.violated_by_step.is_some();
        hasher.write_u32(u32::from_le_bytes([phase, round as u8, is_violated.into(), 0]));
    }
}

/// The distinct next states of one process.
struct Outcomes {
    /// The candidate has the most: it votes or not, with each request.
    states: [Process; 2 * (Raft::MAX_VALUES as usize + 1)],
    len: usize,
}

impl Outcomes {
    fn as_slice(&self) -> &[Process] {
        &self.states[..self.len]
    }
}

impl Raft {
    pub const MAX_VALUES: u8 = 2;

    /// No request, and each command if process `me` reads its request.
    fn requests(&self, system: &System, me: usize) -> impl Iterator<Item = Option<u8>> {
        let commands = if system.reads_request(me) { self.values } else { 0 };
        (0..commands + 1).map(|k| k.checked_sub(1))
    }

    fn outcomes(&self, system: &System, me: usize) -> Outcomes {
        let senders = system.senders(me);
        let mut outcomes = Outcomes { states: [system.processes[me]; _], len: 0 };
        for mailbox in (0..senders + 1).filter(|mailbox| mailbox & !senders == 0) {
            for request in self.requests(system, me) {
                let outcome = system.update(me, mailbox, request);
                if !outcomes.as_slice().contains(&outcome) {
                    outcomes.states[outcomes.len] = outcome;
                    outcomes.len += 1;
                }
            }
        }
        outcomes
    }

    fn push_outcomes(&self, system: &System, actions: &mut Vec<[Process; N]>) {
        let [first, second, third] = array::from_fn(|me| self.outcomes(system, me));
        for a in first.as_slice() {
            for b in second.as_slice() {
                actions.extend(third.as_slice().iter().map(|c| [*a, *b, *c]));
            }
        }
    }

    fn push_assignments(&self, system: &System, actions: &mut Vec<[Process; N]>) {
        let senders: [Pids; N] = array::from_fn(|me| system.senders(me));
        for request in self.requests(system, system.coordinator()) {
            let update = |me: usize, heard: Pids| system.update(me, heard & senders[me], request);
            let [first, second, third]: [[Process; HEARD_OF_SETS as usize]; N] =
                array::from_fn(|me| array::from_fn(|heard| update(me, heard as Pids)));
            for a in first {
                for b in second {
                    actions.extend(third.map(|c| [a, b, c]));
                }
            }
        }
    }
}

impl Model for Raft {
    type State = State;
    /// The next state of each process.
    type Action = [Process; N];

    fn init_states(&self) -> Vec<State> {
        vec![State { system: System::INITIAL, phases: self.phases, violated_by_step: None }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        if state.system.phase == self.phases {
            return;
        }
        match self.encoding {
            Encoding::Outcomes | Encoding::OutcomesWithoutDeadFields => {
                self.push_outcomes(&state.system, actions)
            }
            Encoding::Assignments => self.push_assignments(&state.system, actions),
        }
    }

    fn next_state(&self, state: &State, mut processes: Self::Action) -> Option<State> {
        if let (Encoding::OutcomesWithoutDeadFields, Round::Vote) =
            (self.encoding, state.system.round)
        {
            processes = processes.map(|p| Process { voted: false, pending: None, ..p });
        }
        let system = state.system.advance(processes);
        let violated_by_step = safety::violated_by(&state.system, &system);
        Some(State { system, phases: self.phases, violated_by_step })
    }

    /// One conjunction, because Stateright looks up each property in a shared map in every state.
    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(SAFETY, |_, state: &State| state.violated().is_none())]
    }
}
