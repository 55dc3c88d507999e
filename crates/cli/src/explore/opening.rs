//! The run with which `explore` starts: a new one, a scenario, a recording, or a counterexample of
//! checker or prover.
//!
//! Example: `--check -n 3 --phases 5` runs the same check as `heardof check`, and opens its
//! violation at the last round.

use crate::check::watchdog::{Limits, default_memory_limit};
use crate::check::{no_parameters, parameters, threads};
use crate::deadline::Deadline;
use crate::registry::Entry;
use crate::replay::{self, Judging};
use crate::show::{program, spinner};
use crate::{Failure, args, scenario};
use heardof_check::scope::describe;
use heardof_check::{CheckError, Monitor, Options, Progress, Values};
use heardof_core::Machine;
use heardof_explorer::checking::{Checked, Plan, first_to_open};
use heardof_explorer::report::caveat;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::recordings::Recorded;
use heardof_explorer::scenario::run::Run;
use heardof_explorer::scenario::start::suggested;
use heardof_explorer::scenario::{Choices, MAX_PROCESSES, MAX_ROUNDS, Subject, import};
use heardof_prove::condition::ConditionKind;
use heardof_prove::lower::{Revision, lower_machine};
use heardof_prove::prove::{self, Settings, Shortcuts};
use heardof_prove::refutation::witness;
use heardof_prove::solver::{self, Choice};
use std::time::Duration;

/// The rounds of a recording that are opened unless `--rounds` is given. Every claim is evaluated
/// in each of them.
const RECORDED_ROUNDS: usize = 500;

const CHECK_TIME: Duration = Duration::from_secs(120);
const CONDITION_TIME: Duration = Duration::from_secs(60);

pub(crate) struct Opened {
    pub run: Run,
    /// Where it comes from.
    pub remarks: Vec<String>,
    pub is_counterexample: bool,
}

pub(crate) fn open(
    entry: &Entry,
    model: &Model<'_>,
    subject: &Subject,
    args: &args::Explore,
) -> Result<Opened, Failure> {
    if let Some(n) = args.n.filter(|n| *n > MAX_PROCESSES) {
        return Err(Failure::usage(format!("-n {n}: expected at most {MAX_PROCESSES} processes")));
    } else if let Some(rounds) = args.rounds.filter(|rounds| *rounds > MAX_ROUNDS) {
        return Err(Failure::usage(format!("--rounds {rounds}: expected at most {MAX_ROUNDS}")));
    }
    let machine = model.extended(args.late);
    let machine = machine.map_err(|error| Failure::usage(format!("{}: {error}", entry.name)))?;

    let bar = spinner(false);
    bar.set_message(format!("{}: opening the run", entry.name));
    let opening = Opening {
        entry,
        model,
        machine,
        subject,
        args,
        progress: &|text| bar.set_message(format!("{}: {text}", entry.name)),
    };
    let opened = match args.open.as_slice() {
        [] if args.check => opening.check(),
        [] if args.prove => opening.prove(),
        [] => opening.new_run(),
        [path] if scenario::is_scenario(path) && args.rounds.is_none() => opening.scenario(path),
        all if all.iter().any(|path| scenario::is_scenario(path)) => {
            Err(Failure::usage("expected one scenario, without traces and --rounds"))
        }
        _ => opening.recording(),
    };
    bar.finish_and_clear();

    let mut opened = opened?;
    if let Some(count) = args.late {
        opened.run.allow_late_messages(model, count);
    }
    Ok(opened)
}

struct Opening<'a> {
    entry: &'a Entry,
    model: &'a Model<'a>,
    /// With the late messages and restarts, for checker and prover.
    machine: &'a dyn Machine,
    subject: &'a Subject,
    args: &'a args::Explore,
    progress: &'a (dyn Fn(String) + Sync),
}

impl Opening<'_> {
    fn new_run(&self) -> Result<Opened, Failure> {
        let Opening { entry, model, args, .. } = *self;
        let setup = suggested(model, args.n, &parameters(model.plain(), &args.parameters)?);
        let setup =
            setup.ok_or_else(|| no_parameters(entry, args.n.unwrap_or(3), &args.parameters))?;
        let mut run = import::begin(model, self.subject, setup).map_err(Failure::usage)?;
        (0..args.rounds.unwrap_or(1)).for_each(|index| run.set(model, index, Choices::default()));
        Ok(Opened { run, remarks: vec![], is_counterexample: false })
    }

    fn scenario(&self, path: &std::path::Path) -> Result<Opened, Failure> {
        let mut run = scenario::open(self.model, path, &scenario::read(path)?)?;
        let written_for = run
            .rename(self.subject)
            .map(|other| format!("The scenario was written for `{other}`."));
        Ok(Opened { run, remarks: written_for.into_iter().collect(), is_counterexample: false })
    }

    fn recording(&self) -> Result<Opened, Failure> {
        let (traces, forgeries) = replay::read(&self.args.open)?;
        if replay::replay_traces(self.entry, &traces, &forgeries, Judging::Never)?
            .replay
            .mismatch_count
            > 0
        {
            return Err(Failure::usage(format!(
                "the recording is not a run of the model; `{} replay` shows where",
                program()
            )));
        }
        let recorded = Recorded { traces: &traces, forgeries: &forgeries };
        let (all, rounds) =
            (recorded.rounds(), recorded.rounds().min(self.args.rounds.unwrap_or(RECORDED_ROUNDS)));
        let mut remarks = vec![];
        remarks.extend((rounds < all).then(|| {
            format!("These are the first {rounds} of {all} recorded rounds; `--rounds` opens more.")
        }));
        for (p, end) in recorded.ends().filter(|(_, end)| *end < rounds) {
            remarks.push(format!(
                "{p} has recorded nothing from round {end} on: unless it has halted, it continues \
                 here without being heard."
            ));
        }
        Ok(Opened {
            run: recorded.run(self.model, self.subject, rounds).map_err(Failure::usage)?,
            remarks,
            is_counterexample: false,
        })
    }

    fn is_wanted(&self, name: &str) -> bool {
        self.args.only.as_ref().is_none_or(|only| name.contains(only.as_str()))
    }

    fn check(&self) -> Result<Opened, Failure> {
        let Opening { entry, model, args, progress, .. } = *self;
        let options = Options {
            n: args.n.map(|n| n..=n),
            phases: args.phases,
            parameters: parameters(model.plain(), &args.parameters)?,
            threads: threads(args.threads),
            ..Options::default()
        };
        let values = args.values.map(Values::Fixed);
        let plan = Plan {
            options,
            values,
            time_limit: args.time_limit,
            seed: args.seed,
            ..Plan::default()
        };

        let on_progress = |Progress { n, done, total }| {
            progress(format!("n = {n}, {done} of {total} initial configurations"))
        };
        let time = args.time_limit.unwrap_or(CHECK_TIME);
        let deadline = Deadline::after(time);
        let limits = Limits { time: Some(time), memory: default_memory_limit() };
        let checked = limits.enforce(|interrupt| {
            let monitor = Monitor::default().on_progress(&on_progress).interrupted_by(interrupt);
            plan.run((model, args.late), monitor, &|_| {}, &|| !deadline.has_passed())
        });
        let Checked { assessment, diagnoses, .. } = checked.map_err(|error| match error {
            CheckError::NoParameters { n } => no_parameters(entry, n, &args.parameters),
            other => Failure::usage(format!("{}: {other}", entry.name)),
        })?;
        let violations = &assessment.report.violations;
        let wanted = diagnoses.iter().filter(|found| self.is_wanted(&found.violation.property));
        let Some(found) = first_to_open(wanted).map(|found| &found.violation) else {
            let names: Vec<String> = violations
                .iter()
                .map(|found| format!("{} `{}`", found.kind, found.property))
                .collect();
            let bounds = describe(&assessment.scope)
                .map_or("no size was finished".into(), |bounds| format!("checked for {bounds}"));
            let instead = if names.is_empty() {
                bounds
            } else {
                format!("it found only {}", names.join(", "))
            };
            return Err(Failure::usage(format!(
                "{}: the check found no counterexample to open; {instead}",
                entry.name
            )));
        };

        let run =
            import::violation(model, self.subject, found, args.late).map_err(Failure::usage)?;
        Ok(self.counterexample(run, format!("A counterexample of `check`: {}.", found.explanation)))
    }

    fn counterexample(&self, run: Run, origin: String) -> Opened {
        let caveat = caveat(self.model, &run).map(String::from);
        Opened {
            run,
            remarks: [origin].into_iter().chain(caveat).collect(),
            is_counterexample: true,
        }
    }

    fn prove(&self) -> Result<Opened, Failure> {
        let Opening { entry, model, args, progress, .. } = *self;
        let (failed, timeout) = (
            |error: solver::SolverError| Failure::usage(error.to_string()),
            args.time_limit.unwrap_or(CONDITION_TIME),
        );
        let settings = Settings {
            solver: solver::locate(&Choice::Z3).map_err(failed)?,
            seed: 0,
            timeout,
            threads: threads(args.threads),
        };
        let mut problem = lower_machine(self.machine, timeout, Revision::Current).problem;
        // A helper's contract and `ready` are about no state of the system. Liveness is opened only
        // on request.
        let has_run = |kind| match kind {
            ConditionKind::Helper | ConditionKind::Enforced => false,
            ConditionKind::Liveness => args.only.is_some(),
            _ => true,
        };
        problem
            .conditions
            .retain(|condition| has_run(condition.kind) && self.is_wanted(&condition.name));
        let (mut shortcuts, mut proofs) = (Shortcuts::default(), vec![]);
        (shortcuts.stop_at_refutation, shortcuts.early_quantifiers) = (true, true);
        let done = |_, proof: &prove::Proof| progress(proof.name.clone());
        prove::prove_each(
            std::slice::from_ref(&problem),
            &settings,
            shortcuts,
            &done,
            &mut |_, all| proofs = all,
        )
        .map_err(failed)?;
        let mut obstacle = format!(
            "none of {} conditions has one; `{} prove` reports each",
            proofs.len(),
            program()
        );
        for (condition, proof) in problem.conditions.iter().zip(&proofs) {
            let prove::Verdict::Refuted(refutation) = &proof.verdict else { continue };
            let (name, is_initial) = (&condition.name, condition.kind == ConditionKind::Initial);
            let found = witness(&problem, self.machine, condition, refutation);
            match found
                .and_then(|found| Ok(import::witness(model, self.subject, &found, is_initial)?))
            {
                Ok(run) => {
                    return Ok(self.counterexample(
                        run,
                        format!("A counterexample to induction: `{name}` is not proved."),
                    ));
                }
                Err(why) => obstacle = format!("{name} has one, but {why}"),
            }
        }
        Err(Failure::usage(format!(
            "{}: there is no counterexample to induction to open: {obstacle}",
            entry.name
        )))
    }
}
