//! Keeps `restart` from running where the limits exclude it whatever it does. Otherwise a limit is
//! judged after the step, and a panic in that step would count as a violation.
//!
//! Example: under `s[i].restarts <= 1`, `p.spare -= 1` is not executed for a second restart.

use super::{Setting, Stepper, subsets};
use crate::hash::FastMap;
use crate::partial::{may_overflow, may_panic};
use heardof_core::Datum;
use heardof_core::ir::adversary::{Extension, counting_limits, restart};
use heardof_core::machine::Subject;
use heardof_core::typed::Effects;
use std::cell::RefCell;

/// The rows whose result is remembered. When there are more, all are forgotten.
const MAX_ROWS: usize = 1 << 12;

pub(super) struct Barrier {
    extension: Extension,
    /// The limits that depend only on who restarts.
    limits: Vec<usize>,
    known: RefCell<FastMap<Vec<u32>, u64>>,
}

impl Barrier {
    /// `None` if `restart` cannot panic, or if no limit can be judged without its result.
    pub(super) fn new(set: &Setting<'_>, extension: &Extension) -> Option<Barrier> {
        let typed = set.text.program().ok()?.typed();
        let bodies = typed.reachable(restart(typed).filter(|_| !extension.limits().is_empty()));
        if !bodies.iter().any(|body| body.any(&|e| may_panic(e) || may_overflow(e))) {
            return None;
        }

        let mut limits = counting_limits(typed);
        limits.retain(|k| !typed.specs[*k].function.effects().contains(Effects::INITIAL_STATE));
        let known = RefCell::default();
        (!limits.is_empty()).then(|| Barrier { extension: extension.clone(), limits, known })
    }

    /// The processes that are in no set which may restart after `row`, as a mask.
    pub(super) fn barred(&self, stepper: &Stepper<'_>, row: &[u32]) -> u64 {
        let mut known = self.known.borrow_mut();
        if known.len() == MAX_ROWS {
            known.clear();
        }
        *known.entry(row.to_vec()).or_insert_with(|| self.evaluate(stepper, row))
    }

    fn evaluate(&self, stepper: &Stepper<'_>, row: &[u32]) -> u64 {
        // These limits read no initial state, so the current ones can stand in.
        let locals = Vec::from_iter(row[..stepper.set.n].iter().map(|proc| stepper.now(*proc)));
        let mut system = stepper.system(row, &locals);
        let before = std::mem::take(&mut system.now);
        system.round = stepper.next_round(system.round);

        let mut barred = stepper.following();
        for set in subsets(barred) {
            if set & barred == 0 {
                continue;
            }

            let after =
                |(p, state): (usize, &Datum)| self.extension.counted(state, set >> p & 1 == 1);
            system.now = before.iter().enumerate().map(after).collect();
            let holds = |limit: &usize| stepper.set.machine.holds(*limit, Subject::State(&system));
            if self.limits.iter().all(|limit| holds(limit) != Ok(false)) {
                barred &= !set;
            }
        }
        barred
    }
}
