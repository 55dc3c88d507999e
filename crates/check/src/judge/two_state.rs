//! Evaluates properties and lemmas that speak of a step, such as irrevocability.
//!
//! Where a formula speaks of each process alone, a verdict is cached under the old and the new
//! state of that process.

use super::{Judge, Steps, usable};
use crate::hash::members;
use crate::step::{Clients, Rows, Stepper, Systems, has_failed};
use heardof_core::Pid;
use heardof_core::machine::Stuck;

impl Judge<'_> {
    /// Whether all of `steps` hold of a step; `new` has its processes in the order of `old`.
    pub(crate) fn all_steps_hold(
        &mut self,
        stepper: &mut Stepper<'_>,
        steps: &mut Steps,
        (old, new): (&[u32], &[u32]),
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        if has_failed(new, stepper.set.n) {
            return Ok(false);
        }

        let before = steps.recent[0].changes(stepper, self.exploration, old);
        let after = steps.recent[1].changes(stepper, self.exploration, new);
        for spec in steps.specs.iter().copied() {
            let [fields, _] = usable(stepper, self.footprints[spec]).fields;
            let open = before.touching(fields) | after.touching(fields);
            if open != 0
                && Clients::verdict(stepper, spec, new).is_none()
                && !self.step_holds_for(stepper, spec, open, (old, new), firsts)?
            {
                return Ok(false);
            }
        }

        steps.recent[0].set(self.exploration, old);
        steps.recent[1].set(self.exploration, new);
        Ok(true)
    }

    /// Whether a two-state property holds of a step; `new` has its processes in the order of `old`.
    pub(crate) fn step_holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        old: &[u32],
        new: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        Clients::verdict(stepper, spec, new)
            .unwrap_or_else(|| self.step_holds_for(stepper, spec, u64::MAX, (old, new), firsts))
    }

    /// The same, if it is known to hold for the processes outside the mask `open`.
    pub(crate) fn step_holds_for(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        open: u64,
        (old, new): (&[u32], &[u32]),
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        let Some((_, footprint)) = self.steps[spec] else {
            return self.machine_holds(stepper, spec, old, Some(new), firsts);
        };
        let page = self.page(stepper, stepper.round(old))?;
        let table = (self.tables[spec], footprint.both_ways());
        let (body, _) = self.steps[spec].as_ref().expect("it has a footprint");

        for p in members(open & page.following) {
            let at = Self::locate(stepper, page, table, (page.class(p), 0), (old[p], Some(new[p])));
            let evaluate = || {
                let program = stepper.set.text.program()?;
                let systems = Systems::of(stepper, Rows { old, new: Some(new), firsts });
                stepper.signals.fragment(|| body.holds(program, systems.subject(), &[Pid::new(p)]))
            };
            if !self.verdicts.get_or(at, evaluate)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
