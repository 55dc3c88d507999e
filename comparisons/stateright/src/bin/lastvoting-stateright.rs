//! Checks `comparisons/tlc/last_voting.rs` for four processes and two values with Stateright, on one
//! thread, and prints the number of states. `comparisons/compare.sh` runs it.
//!
//! An action is one combination of the processes' distinct outcomes.
//!
//! Example: `lastvoting-stateright 2` counts 95 354 states.

use stateright::{Checker, Model, Property};
use std::process::ExitCode;

const USAGE: &str = "\
usage: lastvoting-stateright PHASES [--symmetry]

  PHASES      1 to 12
  --symmetry  renames the processes that coordinate none of the remaining phases

Example: lastvoting-stateright 4 --symmetry";

const N: usize = 4;
const ROUNDS: u8 = 4;
const SAFETY: &str = "safety";

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Process {
    input: bool,
    x: bool,
    /// The phase plus one; 0 stands for `None`.
    ts: u8,
    vote: Option<bool>,
    ready: bool,
    decision: Option<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct State {
    processes: [Process; N],
    round: u8,
    /// The bound of the search, because [`State::representative`] has no access to the model.
    phases: u8,
    /// The last step has changed a decision. Stateright has no properties of steps.
    has_revoked: bool,
}

/// Hashes one word.
impl std::hash::Hash for State {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        let code = |option: Option<bool>| option.map_or(0, |value| 1 + u64::from(value));
        let start = u64::from(self.round) << 1 | u64::from(self.has_revoked);
        hasher.write_u64(self.processes.iter().fold(start, |word, p| {
            let flags = u64::from(p.input) << 2 | u64::from(p.x) << 1 | u64::from(p.ready);
            word << 11 | u64::from(p.ts) << 7 | code(p.vote) << 5 | code(p.decision) << 3 | flags
        }));
    }
}

impl State {
    fn phase(&self) -> u8 {
        self.round / ROUNDS
    }

    fn representative(&self) -> State {
        let is_fixed = |p| (self.phase()..self.phases).any(|phase| usize::from(phase) % N == p);
        let is_fixed: [bool; N] = std::array::from_fn(is_fixed);

        let mut sorted = *self;
        for i in 0..N {
            for j in i + 1..N {
                if !is_fixed[i] && !is_fixed[j] && sorted.processes[j] < sorted.processes[i] {
                    sorted.processes.swap(i, j);
                }
            }
        }
        sorted
    }

    /// Calls `emit` with the distinct next states of process `me`.
    fn outcomes(&self, me: usize, mut emit: impl FnMut(Process)) {
        let coordinator = usize::from(self.phase()) % N;
        let (p, leader, now) = (self.processes[me], self.processes[coordinator], self.phase() + 1);
        let is_majority = |test: &dyn Fn(&Process) -> bool| {
            me == coordinator && 2 * self.processes.iter().filter(|q| test(q)).count() > N
        };

        // Without messages a process keeps its state, except that the last round resets it.
        let is_last = self.round % ROUNDS == ROUNDS - 1;
        let deaf = if is_last { Process { vote: None, ready: false, ..p } } else { p };
        emit(deaf);

        match (self.round % ROUNDS, leader.vote) {
            (0, _) => {
                // An estimate can win if a majority has no later timestamp.
                let wins = |q: &Process| is_majority(&|other| other.ts <= q.ts);
                for x in [false, true] {
                    if self.processes.iter().any(|q| q.x == x && wins(q)) {
                        emit(Process { vote: Some(x), ..p });
                    }
                }
            }
            (1, Some(x)) => emit(Process { x, ts: now, ..p }),
            (2, _) if is_majority(&|q| q.ts == now) => emit(Process { ready: true, ..p }),
            (3, Some(_)) if leader.ready && p.decision != leader.vote => {
                emit(Process { decision: leader.vote, ..deaf })
            }
            _ => {}
        }
    }

    fn is_safe(&self) -> bool {
        let is_decided = |value| self.processes.iter().any(|p| p.decision == Some(value));
        let is_valid =
            |value| !is_decided(value) || self.processes.iter().any(|p| p.input == value);
        let agree = !is_decided(false) || !is_decided(true);
        agree && is_valid(false) && is_valid(true) && !self.has_revoked
    }
}

struct LastVoting {
    phases: u8,
}

impl Model for LastVoting {
    type State = State;
    /// The next state of each process.
    type Action = [Process; N];

    fn init_states(&self) -> Vec<State> {
        let process = |input| Process { input, x: input, ..Process::default() };
        let state = |inputs: usize| State {
            processes: std::array::from_fn(|p| process(inputs >> p & 1 == 1)),
            round: 0,
            phases: self.phases,
            has_revoked: false,
        };
        (0..1 << N).map(state).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        if state.phase() == self.phases {
            return;
        }

        actions.push(state.processes);
        for me in 0..N {
            let (known, mut is_first) = (actions.len(), true);
            state.outcomes(me, |outcome| {
                if !std::mem::take(&mut is_first) {
                    actions.extend_from_within(..known);
                }
                actions.iter_mut().rev().take(known).for_each(|action| action[me] = outcome);
            });
        }
    }

    fn next_state(&self, state: &State, processes: Self::Action) -> Option<State> {
        let mut steps = state.processes.iter().zip(&processes);
        let has_revoked =
            steps.any(|(old, new)| old.decision.is_some() && old.decision != new.decision);
        Some(State { processes, round: state.round + 1, has_revoked, ..*state })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(SAFETY, |_, state: &State| state.is_safe())]
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (phases, has_symmetry) = match arguments.as_slice() {
        [phases] => (phases.parse().ok(), false),
        [phases, flag] if flag == "--symmetry" => (phases.parse().ok(), true),
        _ => (None, false),
    };
    let Some(phases) = phases.filter(|phases| (1..=12).contains(phases)) else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };

    let checker = LastVoting { phases }.checker().threads(1);
    let checker = if has_symmetry { checker.symmetry_fn(State::representative) } else { checker };
    let checker = checker.spawn_dfs().join();
    if let Some(path) = checker.discovery(SAFETY) {
        eprintln!("violated: {:?}", path.last_state());
        return ExitCode::FAILURE;
    }

    println!("holds: {} states, {} generated", checker.unique_state_count(), checker.state_count());
    ExitCode::SUCCESS
}
