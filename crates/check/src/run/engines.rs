//! Checks with a given engine, for tests of the diagrams.
//!
//! Example: [`compare_layers`] finds a state that the diagrams miss, also if no claim fails in it.

use super::batch::{Batch, Worker};
use super::cases::{Size, admissible, cases};
use super::{Monitor, Report, assess_with, facts};
use crate::coordinators::explored_machine;
use crate::diagram::{is_eligible, states_by_layer};
use crate::explore::{Broken, Reach, explore};
use crate::judge::Judge;
use crate::limits::Signals;
use crate::options::{CheckError, Options};
use crate::predicate::Rule;
use crate::requirement::Assessment;
use crate::step::{Stepper, distinct, has_limits};
use crate::text::{Engine, Facts};
use heardof_core::Datum;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::machine::{Interpreted, Machine};

/// [`assess`](super::assess) on diagrams wherever they apply, even for the smallest systems.
///
/// # Errors
/// As `assess`.
pub fn assess_on_diagrams(
    machine: &dyn Machine,
    options: &Options,
) -> Result<Assessment<Report>, CheckError> {
    assess_with(machine, options, Monitor::default(), |facts| facts.with_engine(Engine::Diagrams))
}

/// The algorithm of `machine`, in which the predicates and the properties of steps that need rows are
/// only helpers.
pub fn without_claims_for_rows(machine: &Interpreted) -> Algorithm {
    let mut algorithm = machine.algorithm().clone();
    let Ok(program) = machine.program() else { return algorithm };
    let judge = Judge::new(machine);
    let is_limited = Extension::of(&algorithm).is_some_and(|it| has_limits(&it));

    for (k, spec) in algorithm.specs.iter_mut().enumerate() {
        let rule = || Rule::of(program, std::iter::once(&program.typed().specs[k]));
        let needs_rows = match spec.kind {
            SpecKind::Safety => rule().is_ok_and(|rule| !rule.is_local() || rule.reads_state),
            SpecKind::Sometimes => false,
            _ => is_limited && spec.speaks == Speaks::Step && !judge.steps(vec![k]).are_local,
        };
        if needs_rows {
            spec.kind = SpecKind::Helper;
        }
    }
    algorithm
}

/// A layer in which the engines differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Difference {
    /// The parameters of the system.
    pub parameters: Datum,
    /// Its inputs.
    pub inputs: Vec<Datum>,
    /// The number of the layer.
    pub depth: usize,
    /// The numbers of its states as rows without reduction, and in the diagram.
    pub states: [usize; 2],
}

/// Compares the layers of the diagrams with the rows of a check without reduction, for `n` processes
/// and the first `most` initial configurations. Returns the number of equal layers. A system that
/// needs rows, is stuck or exceeds [`Options::limit_states`] ends the comparison.
///
/// # Errors
/// The first difference.
pub fn compare_layers(
    machine: &dyn Machine,
    options: &Options,
    n: usize,
    most: usize,
) -> Result<usize, Difference> {
    if let Ok(Some(explored)) = explored_machine(machine) {
        return compare_layers(&explored, options, n, most);
    }
    let text = Interpreted::of(machine);
    // Ranks change the states of a layer.
    let mut reduced = facts(machine, options);
    reduced.phase_order = None;
    let plain = facts(machine, &Options { reduce: false, ..options.clone() });
    let batch = Batch::new(machine, &text, &plain, options, Signals::default());

    let parameters = admissible(machine, &plain, options, n).unwrap_or_default();
    let cases = parameters.iter().flat_map(|it| cases(machine, &plain, options, n, it)).flatten();
    let systems = cases.flat_map(|case| {
        Vec::from_iter(case.inputs.iter().take(most).map(|inputs| (case.size.clone(), inputs)))
    });

    let mut compared = 0;
    for (size, inputs) in systems.take(most) {
        let Some([rows, sets]) = layers(batch, &reduced, &size, &inputs) else { break };
        let depths = 0..rows.len().max(sets.len());
        if let Some(depth) = depths.into_iter().find(|depth| rows.get(*depth) != sets.get(*depth)) {
            let states = [&rows, &sets].map(|layers| layers.get(depth).map_or(0, Vec::len));
            return Err(Difference { parameters: size.parameters, inputs, depth, states });
        }
        compared += rows.len();
    }
    Ok(compared)
}

/// For each layer, its states in ascending order.
type Layers = Vec<Vec<Vec<Datum>>>;

/// The layers of the rows of `batch`, and those of diagrams with the `reduced` facts.
fn layers(batch: Batch<'_>, reduced: &Facts, size: &Size, inputs: &[Datum]) -> Option<[Layers; 2]> {
    let reach = Reach {
        rounds: size.phases * batch.machine.algorithm().rounds.len(),
        depth: None,
        states: batch.options.limit_states,
        hurry: false,
        goals_only: true,
        budget: None,
    };
    let mut on_sets = batch.worker(size, reduced).ok()?;
    if !is_eligible(&on_sets.stepper, &on_sets.judge, &on_sets.phases.any) {
        return None;
    }

    let Worker { mut stepper, mut judge, phases } = batch.worker(size, batch.facts).ok()?;
    let Some(explored) = explore(&mut stepper, &mut judge, &phases.any, inputs, reach).ok()? else {
        return Some([vec![], vec![]]);
    };
    if explored.found.iter().any(|found| matches!(found.what, Broken::Stuck(..))) {
        return None;
    }

    let mut all = (0..explored.states.len()).map(|state| explored.states.row(state).to_vec());
    let sizes = explored.layer_sizes.iter();
    let rows = sizes.map(|size| values(&stepper, all.by_ref().take(*size).collect())).collect();

    let Worker { stepper, judge, phases } = &mut on_sets;
    let sets = states_by_layer(stepper, judge, &phases.any, inputs, reach)?;
    Some([rows, sets.into_iter().map(|rows| values(stepper, rows)).collect()])
}

fn values(stepper: &Stepper<'_>, rows: Vec<Vec<u32>>) -> Vec<Vec<Datum>> {
    let state = |proc: &u32| stepper.locals.value(stepper.now(*proc)).clone();
    distinct(rows.iter().map(|row| row[..stepper.set.n].iter().map(state).collect()).collect())
}
