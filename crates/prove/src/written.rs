//! Evaluates ranks and fair functions for one process. A [`Machine`](heardof_core::Machine) knows
//! them only as claims about all processes.
//!
//! Example: for `#[fair] fn f(ho, p)`, [`Written::holds`] tells whether the event of p1 happens.

use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::program::Fragment;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Program, Sort};
use std::collections::BTreeMap;

/// The ranks and fair functions of an algorithm.
pub(crate) struct Written {
    program: Program,
    /// By the index of the function, with the sort of its result.
    bodies: BTreeMap<usize, (Fragment, Sort)>,
}

impl Written {
    /// `None` if the algorithm has no such function, or is not well typed.
    pub(crate) fn new(algorithm: &Algorithm) -> Option<Written> {
        let is_wanted =
            |kind: &SpecKind| matches!(kind, SpecKind::Fair { .. } | SpecKind::Rank { .. });
        algorithm.specs.iter().find(|spec| is_wanted(&spec.kind))?;
        let program = Program::new(algorithm).ok()?;

        let typed = program.typed();
        let specs = typed.specs.iter().enumerate().filter(|(_, spec)| is_wanted(&spec.kind));
        let bodies = specs.filter_map(|(index, spec)| {
            let (process, body) = spec.written_body()?;
            let process = Vec::from_iter(process.cloned());
            let fragment =
                Fragment::new(&program, spec.speaks, &spec.function.params, &process, body);
            Some((index, (fragment, typed.sort(&body.ty)?)))
        });
        let bodies = bodies.collect();
        Some(Written { program, bodies })
    }

    /// Whether a fair function holds. One that panics or is `#[native]` does not.
    pub(crate) fn holds(&self, spec: usize, subject: Subject<'_>, process: Option<Pid>) -> bool {
        let Some((fragment, _)) = self.bodies.get(&spec) else { return false };
        fragment.holds(&self.program, subject, process.as_slice()) == Ok(true)
    }

    /// The value of each rank that has one, by its index.
    pub(crate) fn ranks(&self, system: &SystemData, process: Pid) -> BTreeMap<usize, Datum> {
        let process = Datum::Pid(process);
        let value = |(index, (fragment, sort)): (&usize, &(Fragment, Sort))| {
            let SpecKind::Rank { is_for_each, .. } = self.program.typed().specs[*index].kind else {
                return None;
            };
            let values = is_for_each.then_some((Sort::Pid, &process));
            let rank =
                fragment.value(&self.program, Subject::State(system), values.as_slice(), sort);
            Some((*index, rank.ok()?))
        };
        self.bodies.iter().filter_map(value).collect()
    }
}
