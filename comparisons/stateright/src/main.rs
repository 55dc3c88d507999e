//! Checks the safety of Raft's log replication for three processes with Stateright, on one thread,
//! and prints the number of states. `comparisons/compare.sh` runs it.
//!
//! Example: `raft-stateright 5 1` explores five phases with one command.

mod log;
mod model;
mod raft;
mod safety;

use crate::log::Log;
use crate::model::{Encoding, Raft, SAFETY, State};
use stateright::{Checker, Model};
use std::process::ExitCode;

const USAGE: &str = "\
usage: raft-stateright PHASES VALUES [--assignments | --reset] [--symmetry | --bfs]

  PHASES         1 to 8
  VALUES         the number of different commands, 1 or 2
  --assignments  one action for each heard-of assignment, not for each distinct outcome
  --reset        clears `voted` and `pending` after their last use in a phase
  --symmetry     renames the processes that coordinate none of the remaining phases
  --bfs          searches breadth-first, for which Stateright has no symmetry reduction

Example: raft-stateright 5 1 --symmetry";

enum Search {
    DepthFirst,
    DepthFirstWithSymmetry,
    BreadthFirst,
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let Some((model, search)) = parse(&arguments) else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };

    let checker = model.checker().threads(1);
    match search {
        Search::DepthFirst => report(checker.spawn_dfs().join()),
        Search::DepthFirstWithSymmetry => {
            report(checker.symmetry_fn(State::representative).spawn_dfs().join())
        }
        Search::BreadthFirst => report(checker.spawn_bfs().join()),
    }
}

fn parse(arguments: &[&str]) -> Option<(Raft, Search)> {
    let [phases, values, flags @ ..] = arguments else { return None };
    // A leader appends at most one entry in its phase.
    let phases = phases.parse().ok().filter(|phases| (1..=Log::MAX_ENTRIES).contains(phases))?;
    let values = values.parse().ok().filter(|values| (1..=Raft::MAX_VALUES).contains(values))?;

    let (encoding, flags) = match flags {
        ["--assignments", rest @ ..] => (Encoding::Assignments, rest),
        ["--reset", rest @ ..] => (Encoding::OutcomesWithoutDeadFields, rest),
        _ => (Encoding::Outcomes, flags),
    };
    let search = match flags {
        [] => Search::DepthFirst,
        ["--symmetry"] => Search::DepthFirstWithSymmetry,
        ["--bfs"] => Search::BreadthFirst,
        _ => return None,
    };
    Some((Raft { phases, values, encoding }, search))
}

fn report(checker: impl Checker<Raft>) -> ExitCode {
    if let Some(path) = checker.discovery(SAFETY) {
        let violated = path.last_state().violated().expect("a counterexample ends in a violation");
        eprintln!("violated: {violated}");
        path.into_states().iter().for_each(|state| eprintln!("{state:?}"));
        return ExitCode::FAILURE;
    }

    println!("holds: {} states, {} generated", checker.unique_state_count(), checker.state_count());
    ExitCode::SUCCESS
}
