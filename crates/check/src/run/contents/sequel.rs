//! Whether a run goes on from a state, also beyond the explored phases.
//!
//! Example: if one predicate says that a restarted process hears nobody, and another that it hears
//! itself, no state with such a process has a sequel.

use crate::explore::Explored;
use crate::hash::States;
use crate::live::Phases;
use crate::live::halted::after_phase;
use crate::step::Stepper;
use heardof_core::coverage::Claim;
use heardof_core::typed::Typed;

/// A run goes on if it lasts so many phases. It must reach a good phase within as many.
const PHASES: usize = 12;

/// The most states that are expanded for one element of one exploration.
const MAX_STATES: usize = 20_000;

/// What a state needs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    /// No predicate reads the state, so all runs go equally far.
    Nothing,
    LongRun,
    GoodPhase,
}

pub(super) struct Sequel<'s> {
    phases: &'s Phases,
    explored: &'s Explored,
    goal: Goal,
    /// The states that are known to have none.
    dead: States,
    path: Vec<Vec<u32>>,
}

impl<'s> Sequel<'s> {
    pub(super) fn new(
        stepper: &Stepper<'_>,
        typed: &Typed,
        phases: &'s Phases,
        explored: &'s Explored,
        claim: Claim,
    ) -> Self {
        let goal = match claim {
            _ if !claim.watches_state(typed) => Goal::Nothing,
            Claim::Liveness => Goal::GoodPhase,
            _ => Goal::LongRun,
        };
        Sequel { phases, explored, goal, dead: States::new(stepper.width()), path: vec![] }
    }

    /// Searches depth first. Only the assumptions end a run: a step that is too large or has no
    /// result does not.
    pub(super) fn exists(&mut self, stepper: &mut Stepper<'_>, row: &[u32]) -> bool {
        if self.goal == Goal::Nothing || stepper.active(row) != Ok(stepper.following()) {
            return true;
        }
        if self.dead.get(row).is_some() || self.dead.len() >= MAX_STATES {
            return false;
        }
        if self.path.len() == PHASES * stepper.rounds || self.path.iter().any(|seen| seen == row) {
            return self.goal == Goal::LongRun;
        }

        let k = stepper.round(row) % stepper.rounds;
        if self.goal == Goal::GoodPhase && k == 0 {
            let after = after_phase(stepper, &self.phases.good[0], self.explored, row);
            if !after.is_ok_and(|rows| rows.len() == 0) {
                return true;
            }
        }

        let mut rows = vec![];
        let mut keep = |_: &[u32], next: &[u32]| rows.extend_from_slice(next);
        let result = stepper.if_late(false, |stepper| {
            stepper.successors(row, &self.explored.firsts, &self.phases.any[k], &mut keep)
        });

        self.path.push(row.to_vec());
        let exists =
            result.is_err() || rows.chunks(row.len()).any(|next| self.exists(stepper, next));
        self.path.pop();
        if !exists {
            self.dead.insert(row);
        }
        exists
    }
}
