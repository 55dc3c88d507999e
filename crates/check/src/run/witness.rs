//! The runs that answer `#[sometimes]`.
//!
//! The order of an exploration depends on what its thread explored before, and the run that is
//! shown must not. So the initial configuration of the smallest sighting is explored again, by a
//! new worker and only as deep as the run is long.

use super::batch::{Batch, Outcome, Worker};
use super::cases::Size;
use super::shown::show_path;
use super::sighting::{Sighting, Sightings, shortest_path};
use super::too_large;
use crate::counterexample::Counterexample;
use crate::diagram::explore;
use crate::explore::Reach;
use crate::limits::Signals;
use crate::options::CheckError;
use crate::requirement::{Reason, Requirement, Status};
use crate::work::{Meter, PER_SECOND};
use heardof_core::ir::SpecKind;

/// The work for all runs together, once a limit has ended the check.
const WORK_AFTER_INTERRUPT: u64 = PER_SECOND / 50;

impl Batch<'_> {
    /// Gives each `#[sometimes]` function that some row has reached its shortest run. Returns a
    /// note for each run that could not be built.
    pub(super) fn add_witnesses(
        &self,
        rows: &[Outcome],
        requirements: &mut [Requirement],
    ) -> Vec<String> {
        let mut sightings = Sightings::default();
        rows.iter().for_each(|row| sightings.merge(&row.sightings));

        // The exploration is part of one that was finished within the budget. Time may be up.
        let meter = Meter::new(WORK_AFTER_INTERRUPT);
        let signals = match self.signals.interrupt {
            Some(interrupt) if interrupt.raised().is_some() => {
                Signals { meter: Some(&meter), ..Signals::default() }
            }
            interrupt => Signals { interrupt, ..Signals::default() },
        };
        let limited = Batch { signals, ..*self };

        let marked =
            requirements.iter_mut().filter(|requirement| requirement.kind == SpecKind::Sometimes);
        let mut notes = vec![];
        for (requirement, (spec, _)) in marked.zip(self.machine.algorithm().sometimes()) {
            match sightings.0.get(&spec).map(|sighting| limited.witness(spec, sighting)) {
                None => {}
                // The sighting is from a finished exploration; only its run is missing.
                Some(_) if signals.stopped() => requirement.status = Status::Reached,
                Some(Ok(run)) => {
                    (requirement.status, requirement.witness) = (Status::Reached, Some(run))
                }
                Some(Err(error)) => {
                    requirement.status = Status::Unknown(Reason::Incomplete);
                    notes.push(format!("no run can be shown for `{}`: {error}", requirement.name));
                }
            }
        }
        notes
    }

    fn witness(
        &self,
        spec: usize,
        Sighting { size, inputs, facts, period, rounds }: &Sighting,
    ) -> Result<Counterexample, CheckError> {
        let halted = |halt| too_large(self.machine.algorithm(), size.n, halt);
        let lost = || CheckError::Unsupported {
            what: "a second exploration did not find it; this is a defect of the checker".into(),
        };
        // A search finds sightings at any depth if it stores the round number modulo a period.
        let size = &Size {
            phases: size.phases.max(rounds.div_ceil(self.machine.algorithm().rounds.len())),
            ..size.clone()
        };
        let Worker { mut stepper, mut judge, phases } = self.worker(size, facts)?;
        stepper.period = *period;
        let reach = Reach {
            rounds: *rounds,
            depth: Some(*rounds as u32),
            states: u64::MAX,
            hurry: false,
            goals_only: true,
            budget: None,
        };
        let explored = explore(facts.engine, &mut stepper, &mut judge, &phases.any, inputs, reach)
            .map_err(halted)?
            .ok_or_else(lost)?;
        let path = shortest_path(&mut stepper, &phases.any, &explored, spec)
            .map_err(halted)?
            .ok_or_else(lost)?;
        show_path(&mut stepper, &phases, &explored, spec, &path)
    }
}
