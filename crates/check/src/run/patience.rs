//! Termination that takes more phases than were explored, for algorithms that depend on the phase number.
//!
//! No state of such an algorithm repeats, so non-termination cannot be observed: the check gives up after [`MANY`] good phases. First the
//! failing run is followed for [`PATIENCE`] phases; if it terminates by then, the runs from all states are followed as long.

use super::{Shared, Size, Violation, Worker, too_large};
use crate::explore::{Halt, Reach, explore};
use crate::injected_bug::{Bug, injected};
use crate::live::recurring::{MANY, put_off};
use crate::live::{self, Failed, Failure, Liveness};
use crate::options::CheckError;
use heardof_core::Datum;

/// Phases to follow runs for after those that were explored.
const PATIENCE: usize = 16;

impl Shared<'_> {
    /// Drops the failures, with the violations that show them, that more phases make good.
    pub(super) fn confirm(
        &self,
        size: &Size,
        inputs: &[Datum],
        live: &mut Liveness,
        violations: &mut Vec<Violation>,
    ) -> Result<(), CheckError> {
        if !live.failures.iter().any(|failure| failure.what.may_pass()) || injected(Bug::OneGoodPhase) {
            return Ok(());
        }
        let (fault, requests) = (size.fault.clone(), size.requests.clone());
        let longer = Size { n: size.n, parameters: size.parameters.clone(), phases: size.phases + PATIENCE, fault, requests };
        let mut persist = true;
        for (failure, violation) in live.failures.iter().zip(violations.iter()) {
            persist &= match failure.what {
                Failed::Never(spec) => self.persists(&longer, spec, violation)?,
                Failed::Left(_) => false,
                _ => true,
            };
        }
        if persist {
            return Ok(());
        }
        let (remain, enough) = self.patiently(size, &longer, inputs, &live.failures)?;
        let stays: Vec<bool> = live.failures.iter().map(|failure| !failure.what.may_pass() || remain.contains(&failure.what)).collect();
        let mut stay = stays.iter();
        violations.retain(|_| stay.next() == Some(&true));
        if violations.is_empty() {
            live.bound = live.bound.max(enough);
        }
        Ok(())
    }

    /// Whether the run that shows a failure can go on through [`MANY`] good phases and not terminate.
    fn persists(&self, longer: &Size, spec: usize, violation: &Violation) -> Result<bool, CheckError> {
        // The kernel of earlier rounds would have to be followed, too.
        if self.facts.uses_kernel {
            return Ok(false);
        }
        let halted = |halt: Halt| too_large(self.machine.algorithm(), longer.n, halt);
        let Worker { mut stepper, mut judge, phases } = self.worker(longer)?;
        let run = &violation.run;
        let now = run.rounds.last().map_or(&run.before, |round| &round.after);
        let (mut row, mut firsts) = (vec![0; stepper.width()], vec![]);
        for (p, (first, now)) in run.initially.iter().zip(now).enumerate() {
            let (first, now) = (stepper.locals.number(first.clone()), stepper.locals.number(now.clone()));
            row[p] = stepper.proc(first, now);
            firsts.push(first);
        }
        row[longer.n] = run.rounds.len() as u32;
        stepper.canonical(&mut row).map_err(|why| halted(Halt::Function("coordinator", why)))?;
        judge.begin(self.facts, &firsts, longer.fault.byzantine);
        let last = longer.phases * self.machine.algorithm().rounds.len();
        Ok(put_off(&mut stepper, &mut judge, &phases, &firsts, [row], spec, last).map_err(halted)? >= MANY)
    }

    /// The failures that remain with [`PATIENCE`] more phases to come, from all states explored; and the good phases that are enough else.
    fn patiently(&self, size: &Size, longer: &Size, inputs: &[Datum], failures: &[Failure]) -> Result<(Vec<Failed>, usize), CheckError> {
        let a = self.machine.algorithm();
        let halted = |halt: Halt| too_large(a, size.n, halt);
        let Worker { mut stepper, mut judge, phases } = self.worker(longer)?;
        let (rounds, last) = (size.phases * a.rounds.len(), longer.phases * a.rounds.len());
        let states = self.options.limit_states;
        let reach = Reach { rounds, depth: None, states, hurry: false, goals_only: true, budget: self.budget };
        let explored = explore(&mut stepper, &mut judge, &phases.any, inputs, reach).map_err(halted)?;
        let (mut remain, mut enough) = (vec![], 0);
        let Some(explored) = explored else { return Ok((remain, enough)) };
        if failures.iter().any(|failure| matches!(failure.what, Failed::Left(_))) {
            let reach = live::Reach { rounds, patience: PATIENCE, ladder: false };
            let live = Liveness::of(&mut stepper, &mut judge, &phases, &explored, reach).map_err(halted)?;
            remain.extend(live.failures.into_iter().map(|failure| failure.what).filter(|what| matches!(what, Failed::Left(_))));
        }
        for failure in failures {
            let Failed::Never(spec) = failure.what else { continue };
            let mut starts = vec![];
            for row in (0..explored.states.len()).map(|k| explored.states.row(k)) {
                let waits = stepper.round(row).is_multiple_of(a.rounds.len()) && stepper.round(row) < rounds;
                if waits && !judge.holds(&mut stepper, spec, row, &explored.firsts).map_err(|why| halted(Halt::Spec(spec, why)))? {
                    starts.push(row.to_vec());
                }
            }
            let most = put_off(&mut stepper, &mut judge, &phases, &explored.firsts, starts, spec, last).map_err(halted)?;
            enough = enough.max(most + 1);
            remain.extend((most >= MANY).then_some(Failed::Never(spec)));
        }
        Ok((remain, enough))
    }
}
