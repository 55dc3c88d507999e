//! An arbitrary coordinator in each phase: the checker explores every sequence of coordinators for
//! the explored phases.
//!
//! The sequence becomes a part of the parameters (see [`schedule`]), so each one is a system of its
//! own, and a counterexample shows it.
//!
//! Example: three interchangeable processes have five sequences for three phases, up to renaming:
//! 000, 001, 010, 011 and 012.

use crate::error::CheckError;
use crate::roles::Groups;
use crate::text::{Facts, named};
use heardof_core::Machine;
use heardof_core::ir::{Algorithm, adversary, calls, schedule};
use heardof_core::machine::Interpreted;
use heardof_core::{Datum, Pid};

/// The most sequences for one number of processes and one value of the parameters.
pub(crate) const MAX_SCHEDULES: usize = 4096;

/// If the coordinator of `algorithm` is arbitrary, or if it has late messages or restarts: the
/// machine that the checker explores instead. The runs of violations are runs of that machine.
///
/// # Errors
/// If such an algorithm has a `#[native]` function.
pub fn scheduled(algorithm: &Algorithm) -> Result<Option<Interpreted>, CheckError> {
    explored_machine(&Interpreted::new(algorithm.clone()))
}

/// [`scheduled`] for the algorithm of a machine.
pub fn explored_machine(machine: &dyn Machine) -> Result<Option<Interpreted>, CheckError> {
    if let Some(plain) = calls::without_assertions(machine.algorithm()).map(Interpreted::new) {
        return Ok(Some(explored_machine(&plain)?.unwrap_or(plain)));
    }

    let extended = adversary::extended(machine.algorithm())
        .map_err(|error| CheckError::Unsupported { what: error.to_string() })?;
    let Some(extended) = extended.map(Interpreted::new) else { return scheduled_machine(machine) };
    Ok(Some(scheduled_machine(&extended)?.unwrap_or(extended)))
}

/// The same for the coordinators alone.
pub fn scheduled_machine(machine: &dyn Machine) -> Result<Option<Interpreted>, CheckError> {
    let algorithm = machine.algorithm();
    if algorithm.coordinator.is_none()
        || !machine.typed_program().is_ok_and(|typed| typed.has_arbitrary_coordinator())
    {
        return Ok(None);
    }
    if let Some(native) = algorithm.all_functions().find(|function| function.body.is_err()) {
        return Err(CheckError::Unsupported {
            what: format!(
                "`any_process` in an algorithm with the native function `{}`",
                native.name
            ),
        });
    }
    let scheduled = schedule::scheduled(algorithm)
        .map_err(|error| CheckError::Unsupported { what: error.to_string() })?;
    Ok(Some(Interpreted::new(scheduled)))
}

/// `parameters` with each sequence of coordinators for `phases`, up to renaming; only themselves if
/// the algorithm has no schedule.
pub(crate) fn schedules(
    a: &Algorithm,
    facts: &Facts,
    n: usize,
    parameters: &Datum,
    phases: usize,
) -> Result<Vec<Datum>, CheckError> {
    if !schedule::is_scheduled(a) || !facts.uses_coordinator {
        return Ok(vec![parameters.clone()]);
    }
    let given = schedule::given(parameters);
    let mut distinguished: Vec<bool> =
        (0..n).map(|p| facts.never_renamed(n) >> p & 1 == 1).collect();
    named(given, &mut |p| {
        distinguished.iter_mut().skip(p.index()).take(1).for_each(|is| *is = true)
    });
    let groups = &Groups::of(given, n);
    let Some(all) = sequences(&distinguished, groups, facts.coordinated_phases(phases)) else {
        let (what, size) = (
            format!("{} with n = {n} and {phases} phases", a.name),
            format!("more than {MAX_SCHEDULES} sequences of coordinators"),
        );
        return Err(CheckError::TooLarge { what, size, advice: "lower -n or --phases".into() });
    };
    Ok(all.iter().map(|coordinators| schedule::with_schedule(given, coordinators)).collect())
}

/// The sequences of this length in which the processes of a group that are not `distinguished`
/// first occur in their order; `None` if they are too many.
fn sequences(distinguished: &[bool], groups: &Groups, length: usize) -> Option<Vec<Vec<Pid>>> {
    let mut all: Vec<Vec<Pid>> = vec![vec![]];
    for _ in 0..length {
        let extend = |start: &Vec<Pid>| {
            let (known, new): (Vec<Pid>, Vec<Pid>) = Pid::all(distinguished.len())
                .partition(|p| distinguished[p.index()] || start.contains(p));
            let first_new = |group: u64| new.iter().find(|p| group >> p.index() & 1 == 1);
            known
                .iter()
                .chain(groups.masks().filter_map(first_new))
                .map(|p| [start.as_slice(), &[*p]].concat())
                .collect::<Vec<_>>()
        };
        all = Some(all.iter().flat_map(extend).collect::<Vec<_>>())
            .filter(|longer| longer.len() <= MAX_SCHEDULES)?;
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequences_are_counted_up_to_renaming() {
        let count = |distinguished: &[bool], length| {
            sequences(distinguished, &Groups::one(distinguished.len()), length).map(|all| all.len())
        };
        // Partitions of the phases into at most three classes.
        assert_eq!(
            [1, 2, 3, 4, 5].map(|length| count(&[false; 3], length)),
            [1, 2, 5, 14, 41].map(Some)
        );
        assert_eq!(count(&[true; 3], 4), Some(81));
        assert_eq!(count(&[false, true, false], 2), Some(5));
        assert_eq!([12, 13].map(|length| count(&[true; 2], length)), [Some(MAX_SCHEDULES), None]);
    }
}
