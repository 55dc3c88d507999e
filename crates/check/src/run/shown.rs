//! Violations as runs that a person can follow.

use super::Violation;
use crate::counterexample::{Counterexample, Round};
use crate::explore::{Broken, Explored, Found};
use crate::live::{Failed, Failure, Phases};
use crate::options::CheckError;
use crate::predicate::set_of;
use crate::step::Stepper;
use crate::waiting::Waiting;
use heardof_core::Pid;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::Stuck;

fn stuck(why: Stuck) -> CheckError {
    CheckError::Stuck { function: "a step of a counterexample".into(), why }
}

/// Walks concretely along canonical rows, from the inputs.
fn walk(
    stepper: &mut Stepper<'_>,
    explored: &Explored,
    path: &[Vec<u32>],
    rules: &dyn Fn(usize) -> (usize, bool),
    phases: &Phases,
) -> Result<(Counterexample, Vec<u32>), CheckError> {
    let n = stepper.set.n;
    let mut row = vec![0; stepper.width()];
    for (p, input) in Pid::all(n).zip(&explored.inputs) {
        let local = stepper.init(p, input).map_err(stuck)?;
        row[p.index()] = stepper.proc(local, local);
    }
    if stepper.set.facts.uses_kernel {
        row[n + 1] = (1 << n) - 1;
    }
    let states =
        |stepper: &Stepper<'_>, row: &[u32]| row[..n].iter().map(|p| stepper.locals.value(stepper.now(*p)).clone()).collect::<Vec<_>>();
    let before = states(stepper, &row);
    let mut run = Counterexample {
        n,
        parameters: stepper.set.parameters.clone(),
        inputs: explored.inputs.clone(),
        initially: before.clone(),
        before,
        rounds: vec![],
        byzantine: set_of(stepper.set.fault.byzantine),
        stuck: None,
    };
    for (k, target) in path.iter().enumerate().skip(1) {
        let (stage, good) = rules(k);
        let of_stage = if good { &phases.good[stage] } else { &phases.any };
        let rule = &of_stage[stepper.round(&row) % stepper.rounds];
        let found = stepper.concrete(&row, &explored.firsts, rule, target, false, good).map_err(stuck)?;
        let Some(concrete) = found else {
            return Err(CheckError::Unsupported {
                what: format!("round {k} of a counterexample could not be made concrete; this is a defect of the checker"),
            });
        };
        // Rounds that the text does not tell apart are numbered on.
        let round = Round { number: k - 1, ..concrete.round };
        run.rounds.push(round);
        row = concrete.row;
    }
    Ok((run, row))
}

/// What an exploration found.
pub(super) fn show_found(
    a: &Algorithm,
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    found: &Found,
) -> Result<Violation, CheckError> {
    let mut path = explored.path(found.state);
    if let Some(to) = &found.step_to {
        let mut to = to.clone();
        stepper.canonical(&mut to).map_err(stuck)?;
        path.push(to);
    }
    let (mut run, row) = walk(stepper, explored, &path, &|_| (0, false), phases)?;
    let (property, kind, explanation) = match &found.what {
        Broken::Spec(spec) => {
            let spec = &a.specs[*spec];
            let kind = match spec.kind {
                SpecKind::Invariant(_) => "invariant",
                SpecKind::Lemma { .. } => "lemma",
                _ => "property",
            };
            (
                spec.name.clone(),
                kind,
                format!("`{}` does not hold{}", spec.name, if found.step_to.is_some() { " of the last step" } else { "" }),
            )
        }
        Broken::Stuck(_, _) => {
            let (process, why) =
                match stepper.successors(&row, &explored.firsts, &phases.any[stepper.round(&row) % stepper.rounds], &mut |_, _| {}) {
                    Err(crate::joint::Trouble::Stuck(at)) => (at.process, at.why),
                    _ => (Pid::new(0), Stuck::Sort("the step could not be repeated".into())),
                };
            // The evaluator has failed, not the algorithm.
            if matches!(why, Stuck::Sort(_)) {
                return Err(CheckError::Stuck { function: a.rounds[stepper.round(&row) % stepper.rounds].name.clone(), why });
            }
            let explanation = format!("{process} has no next state in round {}: {why}", run.rounds.len());
            run.stuck = Some((process, why));
            ("stuck".into(), "stuck", explanation)
        }
    };
    Ok(Violation { property, kind, explanation, run })
}

/// A failure of liveness.
pub(super) fn show_failure(
    a: &Algorithm,
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    failure: &Failure,
) -> Result<Violation, CheckError> {
    let mut path = explored.path(failure.state);
    let start = path.len();
    path.extend(failure.rounds.iter().cloned());
    let stage = failure.stage;
    let (run, row) = walk(stepper, explored, &path, &|k| (stage.unwrap_or(0), stage.is_some() && k >= start), phases)?;
    let name = |spec: usize| a.specs[spec].name.clone();
    let (property, explanation) = match &failure.what {
        Failed::Step(spec) => {
            (name(*spec), format!("a good phase does not lead to `{}` (stage {})", name(*spec), phases.stages[stage.unwrap_or(0)]))
        }
        Failed::Stable(spec) => (name(*spec), format!("`{}` was reached and is lost in a phase that need not be good", name(*spec))),
        Failed::Termination(spec) => (name(*spec), format!("the last stage of progress does not imply `{}`", name(*spec))),
        Failed::Never(spec) => {
            let many = if failure.certain { "any number of good phases" } else { "the good phases that the stages promise to be enough" };
            (name(*spec), format!("after {many}, `{}` need not hold", name(*spec)))
        }
        Failed::Left(spec) => {
            let name = name(*spec);
            (name.clone(), format!("`{name}` does not hold, and too many processes have halted for another good phase"))
        }
        Failed::Blocked(spec) => {
            let k = stepper.round(&row) % stepper.rounds;
            let Ok(Some(Waiting { process, heard })) = stepper.waiting(&row, &explored.firsts, &phases.good[stage.unwrap_or(0)][k]) else {
                let what = "a blocked round could not be made concrete; this is a defect of the checker".into();
                return Err(CheckError::Unsupported { what });
            };
            let heard: Vec<String> = set_of(heard).iter().map(Pid::to_string).collect();
            let (name, number, round, heard) = (name(*spec), run.rounds.len(), &a.rounds[k].name, heard.join(", "));
            (
                name.clone(),
                format!(
                    "`{name}` does not hold, and in the good round {number} ({round}) `ready` blocks {process} when it hears {{{heard}}}"
                ),
            )
        }
    };
    Ok(Violation { property, kind: "liveness", explanation, run })
}
