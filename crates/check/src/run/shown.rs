//! Violations as runs that a person can follow.

use super::lasso::{Lasso, lasso};
use super::too_large;
use crate::counterexample::{Counterexample, PanicCauses};
use crate::error::is_panic;
use crate::explore::{Broken, Explored, Found};
use crate::joint::Numbered;
use crate::judge::evaluated;
use crate::live::{Failed, Failure, Phases};
use crate::options::CheckError;
use crate::predicate::set_of;
use crate::step::Stepper;
use crate::violation::{Breach, Violation, ViolationKind};
use crate::waiting::Waiting;
use heardof_core::history::Calls;
use heardof_core::ir::adversary::{Extension, overwritten};
use heardof_core::ir::{Algorithm, Speaks, SpecKind, schedule};
use heardof_core::machine::{Machine, Stuck};
use heardof_core::round::{self, Run};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};

fn stuck(why: Stuck) -> CheckError {
    CheckError::Stuck { function: "a step of a counterexample".into(), why }
}

/// Walks concretely along canonical rows, from the inputs.
fn walk(
    stepper: &mut Stepper<'_>,
    explored: &Explored,
    path: &[Vec<u32>],
    phases: &Phases,
) -> Result<(Counterexample, Vec<u32>), CheckError> {
    let n = stepper.set.n;
    let (mut row, _) = stepper.start(&explored.inputs).map_err(stuck)?;
    let states = |stepper: &Stepper<'_>, row: &[u32]| {
        row[..n].iter().map(|p| stepper.locals.value(stepper.now(*p)).clone()).collect::<Vec<_>>()
    };
    let (inputs, now) = (explored.inputs.clone(), states(stepper, &row));
    let mut run = match stepper.set.origin {
        Some(origin) => Counterexample::new(inputs, SystemData { now, ..origin.clone() }),
        None => {
            let byzantine = set_of(stepper.set.fault.byzantine);
            Counterexample::starting((n, stepper.set.parameters.clone(), byzantine), inputs, now)
        }
    };
    for target in path.iter().skip(1) {
        row = extend(stepper, explored, &phases.any, &mut run, &row, target, false)?;
    }
    Ok((run, row))
}

/// Adds a round from `row` to a renaming of `target`, and returns that renaming. `rules` are those
/// of its phase.
fn extend(
    stepper: &mut Stepper<'_>,
    explored: &Explored,
    rules: &[Numbered],
    run: &mut Counterexample,
    row: &[u32],
    target: &[u32],
    is_good: bool,
) -> Result<Vec<u32>, CheckError> {
    let rule = &rules[stepper.round(row) % stepper.rounds];
    let concrete =
        stepper.concrete(row, &explored.firsts, rule, target, false, is_good).map_err(stuck)?;
    let concrete = concrete.ok_or_else(|| not_concrete(run))?;
    run.push(concrete.round);
    Ok(concrete.row)
}

/// The run along `path`, which satisfies the `#[sometimes]` function `spec`.
pub(super) fn show_path(
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    spec: usize,
    path: &[Vec<u32>],
) -> Result<Counterexample, CheckError> {
    match path.split_last() {
        Some((last, before))
            if stepper.set.machine.algorithm().specs[spec].speaks == Speaks::Step =>
        {
            let (mut run, row) = walk(stepper, explored, before, phases)?;
            last_step(stepper, explored, phases, &mut run, &row, last, (spec, true))?;
            Ok(run)
        }
        _ => Ok(walk(stepper, explored, path, phases)?.0),
    }
}

/// Adds a round from `row` of which the two-state function `spec` is `wanted`, and returns the row
/// after it. A renaming of `row` has such a step to `target`.
fn last_step(
    stepper: &mut Stepper<'_>,
    explored: &Explored,
    phases: &Phases,
    run: &mut Counterexample,
    row: &[u32],
    target: &[u32],
    (spec, wanted): (usize, bool),
) -> Result<Vec<u32>, CheckError> {
    let firsts = &explored.firsts;
    let fits = |stepper: &Stepper<'_>, next: &[u32]| {
        (evaluated(stepper, spec, (row, Some(next)), firsts) == Ok(true)) == wanted
    };
    let mut target = target.to_vec();
    stepper.canonical(&mut target).map_err(stuck)?;
    let next = extend(stepper, explored, &phases.any, run, row, &target, false)?;
    if fits(stepper, &next) {
        return Ok(next);
    }
    // The same state is also reached by a step in which the processes have other roles.
    run.truncate(run.rounds.len() - 1);
    let (rule, mut steps) = (&phases.any[stepper.round(row) % stepper.rounds], vec![]);
    // If a step is stuck, the exploration has seen only those before it.
    let _ =
        stepper.successors(row, firsts, rule, &mut |aligned, _| steps.extend_from_slice(aligned));
    let exact = steps
        .chunks(row.len())
        .find(|next| fits(stepper, next))
        .ok_or_else(|| not_concrete(run))?;
    let concrete = stepper
        .concrete(row, firsts, rule, exact, true, false)
        .map_err(stuck)?
        .ok_or_else(|| not_concrete(run))?;
    run.push(concrete.round);
    Ok(concrete.row)
}

fn not_concrete(run: &Counterexample) -> CheckError {
    let what = format!(
        "round {} of a run could not be made concrete; this is a defect of the checker",
        run.rounds.len()
    );
    CheckError::Unsupported { what }
}

/// The run along `lasso`, and the first round of its loop.
fn show_lasso(
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    lasso: &Lasso,
) -> Result<(Counterexample, usize), CheckError> {
    let (mut run, mut row) = walk(stepper, explored, &explored.path(lasso.start), phases)?;
    for step in &lasso.stem {
        row = extend(
            stepper,
            explored,
            phases.rules(step.stage),
            &mut run,
            &row,
            explored.states.row(step.state),
            step.stage.is_some(),
        )?;
    }
    // A lap may end in a renaming of its first state. There are finitely many, so further laps
    // return to one of them.
    let mut laps: Vec<(Vec<u32>, usize)> = vec![];
    loop {
        if let Some((_, first)) = laps.iter().find(|(start, _)| *start == row) {
            return Ok((run, *first));
        }
        laps.push((row.clone(), run.rounds.len()));
        for step in &lasso.cycle {
            row = extend(
                stepper,
                explored,
                phases.rules(step.stage),
                &mut run,
                &row,
                explored.states.row(step.state),
                step.stage.is_some(),
            )?;
        }
    }
}

/// The run to the state `start`, and then through consecutive good phases along `path`. With it
/// come its rows from `start` on, in which each process keeps its place.
pub(super) fn show_good_rounds(
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    start: usize,
    path: &[Vec<u32>],
) -> Result<(Counterexample, Vec<Vec<u32>>), CheckError> {
    let (mut run, row) = walk(stepper, explored, &explored.path(start), phases)?;
    let mut rows = vec![row];
    for (k, target) in path.iter().enumerate() {
        let rules = phases.consecutive(k / stepper.rounds);
        rows.push(extend(stepper, explored, rules, &mut run, &rows[k], target, true)?);
    }
    Ok((run, rows))
}

/// The violation of the termination `spec` by a run whose loop begins with the round `first`.
pub(super) fn endless(a: &Algorithm, spec: usize, run: Counterexample, first: usize) -> Violation {
    let property = a.specs[spec].name.clone();
    let explanation = format!(
        "after any number of good phases, `{property}` need not hold; the run repeats \
         for ever from round {first}"
    );
    Violation {
        loop_start: Some(first),
        ..Violation::new(property, ViolationKind::Liveness, explanation, run)
    }
}

impl Violation {
    /// The violation of a property of states after the acts of `run`.
    pub fn of_run(machine: &dyn Machine, property: &str, run: &Run) -> Option<Violation> {
        let start = run.states.first()?;
        // Each state names only the coordinator of its own phase.
        let leader = |state| Some(round::Round::after(machine, state).ok()?.coordinator);
        let firsts = run.states.iter().step_by(machine.algorithm().rounds.len());
        let leaders: Vec<Pid> = firsts.map(leader).collect::<Option<_>>()?;
        let parameters = match schedule::is_scheduled(machine.algorithm()) {
            true => schedule::with_schedule(schedule::given(&start.parameters), &leaders),
            false => start.parameters.clone(),
        };

        let start = SystemData { parameters, ..start.clone() };
        let mut shown = Counterexample::new(run.inputs.clone(), start);
        shown.append(machine, run, run.acts.len())?;

        let explanation = format!("`{property}` does not hold");
        Some(Violation::new(property.into(), ViolationKind::Property, explanation, shown))
    }

    /// The violation that the sampler has found in `run`.
    pub(super) fn of_sample(machine: &dyn Machine, breach: Breach, run: &Run) -> Option<Violation> {
        let run = Violation::of_run(machine, "", run)?.run;
        let (property, kind, explanation) = match breach {
            Breach::Claim(spec) => broken_claim(machine, spec, None, &run),
            Breach::Undefined(spec, why) => broken_claim(machine, spec, Some(why), &run),
            Breach::Panic(process, why, causes) => {
                return Some(stuck_after(run, (process, why), *causes));
            }
        };
        Some(Violation::new(property, kind, explanation, run))
    }
}

/// The violation of a process that panics in the round after `run`.
fn stuck_after(
    mut run: Counterexample,
    (process, why): (Pid, Stuck),
    PanicCauses { forged, request }: PanicCauses,
) -> Violation {
    let mut explanation =
        format!("{process} has no next state in round {}: {why}", run.end().round);
    if !forged.is_empty() {
        let forged = forged.iter().map(|(sender, message)| format!("{message} from {sender}"));
        explanation +=
            &format!(", after it received the forged {}", Vec::from_iter(forged).join(", "));
    }
    if let Some(request) = &request {
        explanation += &format!(", on the request {request}");
    }

    run.stuck = Some((process, why));
    Violation { request, ..Violation::new("stuck".into(), ViolationKind::Stuck, explanation, run) }
}

/// What an exploration found.
pub(super) fn show_found(
    a: &Algorithm,
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    found: &Found,
) -> Result<Violation, CheckError> {
    let (mut run, row) = walk(stepper, explored, &explored.path(found.state), phases)?;
    let next = match (&found.step_to, &found.what) {
        (Some(to), Broken::Spec(spec)) => {
            Some(last_step(stepper, explored, phases, &mut run, &row, to, (*spec, false))?)
        }
        _ => None,
    };
    let (property, kind, explanation) = match &found.what {
        Broken::Spec(spec) => {
            let panic = evaluated(stepper, *spec, (&row, next.as_deref()), &explored.firsts).err();
            if let Some(why) = panic.clone().filter(|why| !is_panic(why)) {
                return Err(CheckError::Stuck { function: a.specs[*spec].name.clone(), why });
            }
            broken_claim(stepper.set.machine, *spec, panic, &run)
        }
        Broken::Stuck(_, _) => {
            let (process, why) = match stepper.successors(
                &row,
                &explored.firsts,
                &phases.any[stepper.round(&row) % stepper.rounds],
                &mut |_, _| {},
            ) {
                Err(crate::joint::Trouble::Stuck(at)) => (at.process, at.why),
                _ => (Pid::new(0), Stuck::Sort("the step could not be repeated".into())),
            };
            // The evaluator has failed, not the algorithm.
            if matches!(why, Stuck::Sort(_)) {
                return Err(CheckError::Stuck {
                    function: a.rounds[stepper.round(&row) % stepper.rounds].name.clone(),
                    why,
                });
            }
            let rule = &phases.any[stepper.round(&row) % stepper.rounds];
            let mut causes =
                stepper.stopping_causes(&row, &explored.firsts, rule, process).unwrap_or_default();
            // The requests of an extension contain the choices of the adversary.
            causes.request = causes.request.filter(|_| Extension::of(a).is_none());
            return Ok(stuck_after(run, (process, why), causes));
        }
    };
    Ok(Violation::new(property, kind, explanation, run))
}

/// The name, the kind and the explanation of a claim that is false at the end of `run`, or panics.
fn broken_claim(
    machine: &dyn Machine,
    index: usize,
    panic: Option<Stuck>,
    run: &Counterexample,
) -> (String, ViolationKind, String) {
    let spec = &machine.algorithm().specs[index];
    let name = spec.name.clone();
    let is_step = spec.speaks == Speaks::Step;

    if let Some(why) = panic {
        let place = if is_step { "for the last step" } else { "at the end" };
        let explanation = format!("`{name}` has no result {place}: {why}");
        return (name, ViolationKind::Stuck, explanation);
    }

    if machine.algorithm().linearizable() == Some(index) {
        let calls = run.calls(machine).and_then(|mut all| all.pop());
        let explanation = match calls.iter().flatten().position(Calls::is_invented) {
            Some(p) => {
                format!(
                    "an operation becomes pending at p{p} that is not the request of that round"
                )
            }
            None => "no order of the clients' operations explains their answers".into(),
        };
        return (name, ViolationKind::Property, explanation);
    }

    let kind = match spec.kind {
        SpecKind::Invariant(_) => ViolationKind::Invariant,
        SpecKind::Lemma { .. } => ViolationKind::Lemma,
        _ => ViolationKind::Property,
    };
    let place = if is_step { last_step_text(run, &spec.kind) } else { String::new() };
    let explanation = format!("`{name}` does not hold{place}");
    (name, kind, explanation)
}

/// Names the last step. The rounds of a run do not show the state before a restart.
fn last_step_text(run: &Counterexample, kind: &SpecKind) -> String {
    let mut lost = vec![];
    for (p, state) in Pid::all(run.n).zip(run.states_before(run.rounds.len())) {
        let fields = overwritten(state).into_iter();
        lost.extend(fields.map(|(field, value)| format!("{p}.{field} = {value}")));
    }

    match lost.is_empty() || *kind != SpecKind::Property {
        true => " of the last step".into(),
        false => format!(" of the last round or its restart; between them, {}", lost.join(", ")),
    }
}

/// An explored state in which the one-state function `spec` is stuck for this reason; if possible,
/// one between two phases.
pub(super) fn panicking(
    stepper: &Stepper<'_>,
    explored: &Explored,
    spec: usize,
    why: &Stuck,
) -> Option<Found> {
    let is_stuck = |state: &usize| {
        evaluated(stepper, spec, (explored.states.row(*state), None), &explored.firsts).as_ref()
            == Err(why)
    };
    let is_boundary =
        |state: &usize| stepper.round(explored.states.row(*state)).is_multiple_of(stepper.rounds);
    let state = (0..explored.states.len())
        .filter(is_boundary)
        .chain(0..explored.states.len())
        .find(is_stuck)?;
    Some(Found { what: Broken::Spec(spec), state, step_to: None })
}

/// The violation, if `init` panics for one of these inputs.
pub(super) fn show_init(stepper: &mut Stepper<'_>, inputs: &[Datum]) -> Option<Violation> {
    let (n, parameters) = (stepper.set.n, stepper.set.parameters.clone());
    let (p, why) = Pid::all(n)
        .zip(inputs)
        .find_map(|(p, input)| Some((p, stepper.init(p, input).err().filter(is_panic)?)))?;
    let with = if parameters == Datum::Unit { String::new() } else { format!(" and {parameters}") };
    let explanation = format!(
        "{p} has no first state for the input {}, with n = {n}{with}: {why}",
        inputs[p.index()]
    );
    let byzantine = set_of(stepper.set.fault.byzantine);
    let run = Counterexample::starting((n, parameters, byzantine), inputs.to_vec(), vec![]);
    Some(Violation::new("init".into(), ViolationKind::Stuck, explanation, run))
}

/// A failure of liveness.
pub(super) fn show_failure(
    a: &Algorithm,
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    failure: &Failure,
) -> Result<Violation, CheckError> {
    // If states store the round number, none repeats.
    if let Failed::Never(spec) = failure.what
        && !stepper.set.facts.uses_round
        && let Some(lasso) = lasso(stepper, phases, explored, spec)
            .map_err(|halt| too_large(a, stepper.set.n, halt))?
    {
        let (run, first) = show_lasso(stepper, phases, explored, &lasso)?;
        return Ok(endless(a, spec, run, first));
    }
    let stage = failure.stage;
    let (mut run, mut row) = walk(stepper, explored, &explored.path(failure.state), phases)?;
    for target in &failure.rounds {
        row = extend(
            stepper,
            explored,
            phases.rules(stage),
            &mut run,
            &row,
            target,
            stage.is_some(),
        )?;
    }
    let name = |spec: usize| a.specs[spec].name.clone();
    let mut blocked = None;
    let (property, explanation) = match &failure.what {
        Failed::Step(spec) => (
            name(*spec),
            format!(
                "a good phase does not lead to `{}` (stage {})",
                name(*spec),
                phases.stages[stage.unwrap_or(0)]
            ),
        ),
        Failed::Stable(spec) => (
            name(*spec),
            format!("`{}` was reached and is lost in a phase that need not be good", name(*spec)),
        ),
        Failed::Termination(spec) => {
            (name(*spec), format!("the last stage of progress does not imply `{}`", name(*spec)))
        }
        Failed::Never(spec) => {
            let many = if failure.certain {
                "any number of good phases"
            } else {
                "the good phases that the stages promise to be enough"
            };
            (name(*spec), format!("after {many}, `{}` need not hold", name(*spec)))
        }
        Failed::Left(spec) => {
            let name = name(*spec);
            (
                name.clone(),
                format!(
                    "`{name}` does not hold, and too many processes have halted for another good \
                     phase"
                ),
            )
        }
        Failed::Blocked(spec) => {
            let k = stepper.round(&row) % stepper.rounds;
            let Ok(Some(Waiting { process, heard })) =
                stepper.waiting(&row, &explored.firsts, &phases.good[stage.unwrap_or(0)][k])
            else {
                let what = "a blocked round could not be made concrete; this is a defect of the \
                            checker"
                    .into();
                return Err(CheckError::Unsupported { what });
            };
            blocked = Some(process);
            let heard: Vec<String> = set_of(heard).iter().map(Pid::to_string).collect();
            let (name, number, round, heard) =
                (name(*spec), run.rounds.len(), &a.rounds[k].name, heard.join(", "));
            (
                name.clone(),
                format!(
                    "`{name}` does not hold, and in the good round {number} ({round}) `ready` \
                     blocks {process} when it hears {{{heard}}}"
                ),
            )
        }
    };
    Ok(Violation { blocked, ..Violation::new(property, ViolationKind::Liveness, explanation, run) })
}
