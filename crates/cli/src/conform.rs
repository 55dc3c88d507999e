//! `conform`: generates a test suite from an algorithm, writes it, and tests a program with it.
//!
//! Example: `heardof conform kafka.rs -- python3 broker.py`.

mod failure;
mod group;
mod program;
mod report;

use crate::branches::Recorder;
use crate::check::{no_parameters, parameters};
use crate::registry::{Entry, Registry};
use crate::show::{now, spinner};
use crate::{Failure, Verdict, args, explore, roles, scenario};
use heardof_check::run::search::survey::Plan;
use heardof_check::{CheckError, Options, Values};
use heardof_core::typed::Effects;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use heardof_explorer::scenario::{itf, text};
use heardof_judge::conform::{
    Cause, Coins, Error, Failed, Mutants, Observer, Suite, Tester, repeat_calls, sample_runs,
};
use program::Program;
use report::{Report, Tested};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The search for a suite is not cut shorter, however small the budget is.
const MIN_SEARCH_TIME: Duration = Duration::from_secs(3);

pub(crate) fn conform(registry: &Registry, args: &args::Conform) -> Result<Verdict, Failure> {
    let start = now();
    let entry = explore::only_entry(registry, &args.algorithm)?;
    refuse_native_steps(entry)?;
    scenario::check_name(args.save.as_deref())?;

    // A program that does not exist is reported before the search.
    let program = Program::start(&args.program, args.timeout)?;
    let model = Model::interpreting(entry.machine.algorithm());
    let mutants = Mutants::of(model.algorithm());
    let recorder = Recorder::new(entry, true)?;
    let job = Job { entry, args, model: &model, mutants: &mutants, recorder: &recorder };

    let mut report = Report::new(args, model.algorithm(), mutants.count());
    let runs = match args.scenarios.as_slice() {
        [] => job.generate(&mut report, start)?,
        paths => paths.iter().map(|path| job.open(path, &mut report)).collect::<Result<_, _>>()?,
    };

    let default = program.is_none().then(|| PathBuf::from(format!("{}-suite", entry.name)));
    if let Some(directory) = args.out.as_ref().or(default.as_ref()) {
        job.export(&runs, directory)?;
        report.written(directory);
    }
    if let Some(program) = program {
        job.test(&runs, program, start, &mut report)?;
    }
    Ok(report.finish(start.elapsed()))
}

/// The tests come from the text, so they would leave out every step that calls native code.
fn refuse_native_steps(entry: &Entry) -> Result<(), Failure> {
    let typed = entry.program();
    let rounds = typed.rounds.iter().flat_map(|round| [&round.send, &round.update]);
    let others = [&typed.halted, &typed.coordinator, &typed.faults].into_iter().flatten();
    let mut functions = rounds.chain([&typed.init]).chain(others);

    match functions.find(|function| function.effects().contains(Effects::NATIVE)) {
        Some(function) => Err(Failure::usage(format!(
            "{}: `{}` uses `#[native]` code, from which no tests can be generated",
            entry.name, function.name
        ))),
        None => Ok(()),
    }
}

#[derive(Clone, Copy)]
struct Job<'a> {
    entry: &'a Entry,
    args: &'a args::Conform,
    model: &'a Model<'a>,
    mutants: &'a Mutants,
    recorder: &'a Recorder<'a>,
}

impl Job<'_> {
    fn plan(self) -> Result<Plan, Failure> {
        let Job { args, model, .. } = self;
        let mut parameters = parameters(model.plain(), &args.parameters)?;
        if let Some(given) = &args.roles.roles {
            parameters.push(roles::fixed(model.algorithm(), given)?);
        }
        let options = Options {
            n: args.n.clone(),
            values: args.values.map_or(Options::default().values, Values::Fixed),
            phases: args.phases,
            parameters,
            ..Options::default()
        };
        Ok(Plan { options, adds_values: args.values.is_none(), budget: args.budget })
    }

    /// `start` is that of the command.
    fn generate(self, report: &mut Report<'_>, start: Instant) -> Result<Vec<Run>, Failure> {
        let Job { entry, args, model, mutants, recorder } = self;
        let plan = self.plan()?;

        // A suite that is written must not depend on the machine.
        let is_timed = !args.program.is_empty() && args.out.is_none();
        let time = (args.budget / 2).saturating_sub(start.elapsed()).max(MIN_SEARCH_TIME);
        let begin = now();
        let used_time = || if is_timed { begin.elapsed().div_duration_f64(time) } else { 0.0 };

        let bar = spinner(args.json);
        let progress = |n, runs| bar.set_message(format!("{}: n = {n}, {runs} runs", entry.name));
        let observer = Observer { progress: &progress, used_time: &used_time };
        let subject = explore::subject(entry, &args.algorithm);
        let suite = Suite::generate((model, &subject), mutants, &plan, args.late, observer);
        bar.finish_and_clear();
        let suite = suite.map_err(|error| self.refusal(error))?;

        suite.repeat_calls(model, recorder.machine());
        report.suite(&suite, &recorder.lines());
        Ok(suite.runs)
    }

    fn refusal(self, error: Error) -> Failure {
        match (error, &self.args.roles.roles) {
            (Error::Check(CheckError::NoParameters { .. }), Some(given)) => {
                roles::excluded(self.entry, given)
            }
            (Error::Check(CheckError::NoParameters { n }), None) => {
                no_parameters(self.entry, n, &self.args.parameters)
            }
            (other, _) => Failure::usage(format!("{}: {other}", self.entry.name)),
        }
    }

    /// The run of a scenario. If a part of it cannot be tested, the verdict is undecided.
    fn open(self, path: &Path, report: &mut Report<'_>) -> Result<Run, Failure> {
        let run = scenario::open(self.model, path, &scenario::read(path)?)?;
        if run.scenario().setup.origin.is_some() {
            return Err(at(path, "expected no `start`, because a test begins with `init`"));
        }

        let obstacle = run.report(self.model).findings.into_iter().find(|(frame, finding)| {
            let is_stuck = |k: usize| run.frames().get(k).is_none_or(|frame| frame.is_stuck());
            frame.is_some_and(|k| is_stuck(k) || finding.kind.verdict() == Verdict::Undecided)
        });
        if let Some(finding) = obstacle {
            report.doubt(format!("{}: {}", path.display(), run.sentence(self.model, &finding)));
        }
        Ok(run)
    }

    fn export(self, runs: &[Run], directory: &Path) -> Result<(), Failure> {
        let files = |index: usize| {
            let stem = format!("{}-{:03}", self.entry.name, index + 1);
            ["itf.json", "scenario"].map(|ending| directory.join(format!("{stem}.{ending}")))
        };
        fs::create_dir_all(directory).map_err(|error| at(directory, error))?;

        for (index, run) in runs.iter().enumerate() {
            let scenario = text::print(run.scenario(), self.model.algorithm());
            for (path, text) in files(index).iter().zip([itf::trace(self.model, run), scenario]) {
                fs::write(path, text).map_err(|error| at(path, error))?;
            }
        }

        // The rest of an earlier, larger suite would pass for a part of this one.
        let stale = (runs.len()..).map(files).take_while(|[trace, _]| trace.exists());
        for path in stale.flatten().filter(|path| path.exists()) {
            fs::remove_file(&path).map_err(|error| at(&path, error))?;
        }
        Ok(())
    }

    fn test(
        self,
        runs: &[Run],
        mut program: Program,
        start: Instant,
        report: &mut Report<'_>,
    ) -> Result<(), Failure> {
        let coins = if self.args.own_coins { Coins::Own } else { Coins::Given };
        let mut tester = Tester::new(self.model, coins);

        let bar = spinner(self.args.json);
        let counted = runs.iter().zip(1..).map(|(run, number)| {
            bar.set_message(format!("{}: run {number} of {}", self.entry.name, runs.len()));
            run
        });
        let result = tester.test(counted, &mut |line| Ok(program.ask(line)?));
        bar.finish_and_clear();
        result.map_err(|error| self.refusal(error))?;

        if tester.failures().is_empty() && self.args.scenarios.is_empty() {
            // A search that has overrun its half must leave the samples most of theirs.
            let budget = self.args.budget;
            let time = budget.saturating_sub(start.elapsed()).clamp(budget / 3, budget / 2);
            self.test_samples(&mut tester, &mut program, time, report)?;
        }

        let [failed, others @ ..] = tester.failures() else {
            program
                .finish()
                .map_err(|why| Failure::usage(format!("after the last test: {why}")))?;
            report.tally(tester.tally(), tester.kills(self.mutants));
            return Ok(());
        };

        let saved = self.save(failed);
        let text = failure::text(self.model, self.args, (failed, others), &saved);
        let Cause::Differs(_) = &failed.cause else { return Err(Failure::usage(text)) };
        report.difference(&text, failure::json(self.model, (failed, others), &saved));
        Ok(())
    }

    /// Tests with sampled runs for this time, or until one fails.
    fn test_samples(
        self,
        tester: &mut Tester<'_>,
        program: &mut Program,
        time: Duration,
        report: &mut Report<'_>,
    ) -> Result<(), Failure> {
        let Job { entry, args, model, recorder, .. } = self;
        let subject = explore::subject(entry, &args.algorithm);
        let bar = spinner(args.json);
        let start = now();
        let mut tested = Tested::default();
        let mut result = Ok(());

        let sampled = sample_runs((model, &subject), &self.plan()?, args.late, &mut |run| {
            if let Some(run) = run {
                result = tester.test_sample(&run, &mut |line| Ok(program.ask(line)?));
                tested.add(&run);
                if !recorder.lines().is_empty() {
                    repeat_calls(model, &run, recorder.machine());
                }
                bar.set_message(format!("{}: {tested}", entry.name));
            }
            result.is_ok() && tester.failures().is_empty() && start.elapsed() < time
        });
        bar.finish_and_clear();

        report.samples(&tested, &recorder.lines());
        sampled.and(result).map_err(|error| self.refusal(error))
    }

    fn save(self, failed: &Failed) -> Result<PathBuf, Failure> {
        let default = || PathBuf::from(format!("{}-failure.scenario", self.entry.name));
        let path = self.args.save.clone().unwrap_or_else(default);
        let text = text::print(failed.run.scenario(), self.model.algorithm());
        fs::write(&path, text).map_err(|error| at(&path, error))?;
        Ok(path)
    }
}

fn at(path: &Path, problem: impl std::fmt::Display) -> Failure {
    Failure::usage(format!("{}: {problem}", path.display()))
}
