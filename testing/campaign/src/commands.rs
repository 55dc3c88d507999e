//! The subcommands `compile`, `rewrite`, `reduction`, `renaming`, `diagrams`, `phases`, `compose`,
//! `features`, `observe` and `ranks`: their loops and reports.

use clap::{Args, Subcommand, ValueEnum};
use heardof_campaign::compiled::{self, Compiler, Disagreement, Outcome};
use heardof_campaign::composed::{Agreement, Composer, object_source, request_source};
use heardof_campaign::features::{self, Case};
use heardof_campaign::rewritten::{Answer, SEEDS_PER_ALGORITHM, Tool, Trial, Verdict};
use heardof_campaign::{
    Source, diagrams, observed, ordinary, phases, ranked, reduce, reduced, renamed, shrink,
};
use heardof_prove::clock::Stopwatch;
use std::collections::BTreeMap;
use std::error::Error;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// What `compose` generates.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Composition {
    /// Components with contracts, also nested ones.
    Components,
    /// Algorithms that are generic in an object.
    Objects,
    /// Components with their own requests.
    Requests,
}

/// How many sources are printed for each kind of disagreement.
const SHOWN_PER_KIND: usize = 3;
/// How many candidates share a run of rustc while a source is reduced.
const REDUCTION_BATCH: usize = 6;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
const COMMAND: &str = "cargo run --release -p heardof-campaign --";

type Failure = Box<dyn Error>;

#[derive(Subcommand, Debug)]
pub(crate) enum Command {
    /// Compile random algorithms with rustc, and compare them with the reader and the evaluator.
    ///
    /// The reader must refuse what rustc refuses, the macros must describe the algorithm that the
    /// reader reads, and every function must have the same result or the same panic in both. One
    /// seed in seven has an injected type error.
    Compile {
        /// Files to compare instead of random algorithms. Each must call its state `Case`.
        files: Vec<PathBuf>,
        /// The number of algorithms.
        #[arg(long, default_value_t = 200)]
        cases: u64,
        /// The number of algorithms in one run of rustc.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..))]
        batch: u64,
        /// Use algorithms with collections, loops and methods, instead of those from the table of
        /// operations.
        #[arg(long)]
        ordinary: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Rewrite random algorithms without changing their meaning, and compare the verdicts before
    /// and after.
    ///
    /// Each seed applies one to three rewrites: extract a helper, alias a variable or a type,
    /// rename, move into a module, add an unused field. The verdict of `check` for n = 1 and n = 2
    /// must stay, and so must that of `prove` for a sample.
    Rewrite {
        /// The number of rewritten algorithms.
        #[arg(long, default_value_t = 1000)]
        cases: u64,
        /// Also run the prover on every seed that is a multiple of this number; 0 for none.
        #[arg(long, default_value_t = 50)]
        prove_every: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Check random algorithms with and without reduction, and compare the results.
    ///
    /// For n = 1..3 the same claims must fail, after the same number of rounds. Without symmetry
    /// the numbers of states must be equal too.
    Reduction {
        /// The number of algorithms.
        #[arg(long, default_value_t = 1000)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Check random algorithms that store process ids with all reductions, with all but the
    /// renaming of these ids, and with none.
    ///
    /// For n = 2..4, as far as the states are few, every function must get the same result, after
    /// the same number of rounds. Every counterexample and witness must replay.
    Renaming {
        /// The number of algorithms.
        #[arg(long, default_value_t = 1000)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Check random algorithms that store phases, by rank and without reduction.
    Phases {
        /// The number of algorithms.
        #[arg(long, default_value_t = 200)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Check random algorithms on decision diagrams, and on rows without reduction.
    ///
    /// For n = 1..4, as far as the states are few, each layer must have the same states, and every
    /// function must get the same result, after the same number of rounds.
    Diagrams {
        /// The number of algorithms.
        #[arg(long, default_value_t = 1000)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Compose random algorithms, and compare their modular proofs with checks of the whole.
    Compose {
        /// The number of composed algorithms.
        #[arg(long, default_value_t = 500)]
        cases: u64,
        /// The kind of the algorithms.
        #[arg(long, value_enum, default_value_t = Composition::Components)]
        kind: Composition,
        #[command(flatten)]
        common: Common,
    },
    /// Compare late messages, restarts and roles with explicit encodings that use none of them.
    ///
    /// Both forms of an algorithm must violate the same claims after the same number of rounds,
    /// also without reduction. Every counterexample must replay, and the prover must not prove its
    /// last step.
    Features {
        /// The number of algorithms.
        #[arg(long, default_value_t = 300)]
        cases: u64,
        /// For every seed that is a multiple of this number, the prover gets more violated claims,
        /// and also some that hold.
        #[arg(long, default_value_t = 8)]
        prove_every: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Compare the checker and the prover with a naive observer, on objects with clients.
    ///
    /// The observer logs calls, answers and restarts as separate events, and tries every order of
    /// the calls. The checker must find the same violations after the same number of rounds, and
    /// the prover must prove none of them. What a report says that the runs include must occur.
    Observe {
        /// The number of algorithms.
        #[arg(long, default_value_t = 300)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Compare the prover, the checker and a plain search on algorithms with fairness and a rank.
    ///
    /// With n = 2 the checker must find a fair loop exactly if the plain search does. With
    /// n = 1..3 it must refute no goal that the rank proves.
    Ranks {
        /// The number of algorithms.
        #[arg(long, default_value_t = 2000)]
        cases: u64,
        #[command(flatten)]
        common: Common,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Common {
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// The time limit for reducing each source that shows a disagreement, in seconds.
    #[arg(long, default_value_t = 20)]
    reduce: u64,
    /// The directory for sources that show a disagreement.
    #[arg(long, default_value = "target/campaign")]
    keep: PathBuf,
    /// Print every source and its outcome.
    #[arg(long)]
    print: bool,
}

impl Command {
    pub(crate) fn run(self) -> Result<ExitCode, Failure> {
        let report = match self {
            Command::Compile { files, cases, batch, ordinary: true, common }
                if files.is_empty() =>
            {
                compile_ordinary(Report::new(common), cases, batch)?
            }
            Command::Compile { files, cases, batch, common, .. } if files.is_empty() => {
                compile(Report::new(common), cases, batch)?
            }
            Command::Compile { files, common, .. } => compile_files(Report::new(common), &files)?,
            Command::Rewrite { cases, prove_every, common } => {
                rewrite(Report::new(common), cases, prove_every)?
            }
            Command::Compose { cases, kind, common } => compose(Report::new(common), cases, kind)?,
            Command::Features { cases, prove_every, common } => {
                features(Report::new(common), cases, prove_every)?
            }
            Command::Observe { cases, common } => observe(Report::new(common), cases)?,
            Command::Ranks { cases, common } => ranks(Report::new(common), cases)?,
            Command::Reduction { cases, common } => reduction(Report::new(common), cases)?,
            Command::Diagrams { cases, common } => diagrams(Report::new(common), cases)?,
            Command::Phases { cases, common } => phases(Report::new(common), cases)?,
            Command::Renaming { cases, common } => renaming(Report::new(common), cases)?,
        };
        report
            .counts
            .iter()
            .chain(&report.disagreements)
            .for_each(|(what, count)| println!("{count:>9}  {what}"));
        println!(
            "{} disagreements ({:.0} s)",
            report.disagreements.values().sum::<usize>(),
            report.started.elapsed().as_secs_f64()
        );
        Ok(ExitCode::from(u8::from(!report.disagreements.is_empty())))
    }
}

struct Report {
    options: Common,
    started: Stopwatch,
    last_progress: Duration,
    /// The lines of the summary with their counts.
    counts: BTreeMap<String, usize>,
    disagreements: BTreeMap<String, usize>,
}

impl Report {
    fn new(options: Common) -> Report {
        Report {
            options,
            started: Stopwatch::start(),
            last_progress: Duration::ZERO,
            counts: BTreeMap::new(),
            disagreements: BTreeMap::new(),
        }
    }

    fn seeds(&self, cases: u64) -> std::ops::Range<u64> {
        self.options.seed..self.options.seed.saturating_add(cases)
    }

    fn count(&mut self, what: impl Into<String>, amount: usize) {
        *self.counts.entry(what.into()).or_default() += amount;
    }

    fn progress(&mut self, seed: u64, cases: u64) {
        if self.started.elapsed() > self.last_progress + PROGRESS_INTERVAL {
            self.last_progress = self.started.elapsed();
            let (done, found) =
                (seed - self.options.seed + 1, self.disagreements.values().sum::<usize>());
            eprintln!(
                "seed {seed}: {done} of {cases}, {found} disagreements ({} s)",
                self.last_progress.as_secs()
            );
        }
    }

    /// Prints and counts a disagreement, and returns whether its source is to be shown.
    fn disagreement(&mut self, name: &str, kind: &str, details: &str) -> bool {
        println!("{name}: {kind}: {details}");
        let count = self.disagreements.entry(format!("DISAGREEMENT: {kind}")).or_default();
        *count += 1;
        *count <= SHOWN_PER_KIND
    }

    fn reduction_deadline(&self) -> impl Fn() -> bool + use<> {
        let (started, limit) = (Stopwatch::start(), Duration::from_secs(self.options.reduce));
        move || started.elapsed() >= limit
    }

    fn show(&self, name: &str, source: &impl ToString) -> Result<(), Failure> {
        let (path, text) = (self.options.keep.join(name), source.to_string());
        println!("// {}\n{text}", path.display());
        let written =
            std::fs::create_dir_all(&self.options.keep).and_then(|()| std::fs::write(&path, text));
        Ok(written.map_err(|error| format!("{}: {error}", path.display()))?)
    }

    /// Counts an outcome. Returns the kind of a disagreement whose source is to be shown.
    fn outcome(&mut self, name: &str, outcome: &Outcome) -> Option<Disagreement> {
        match outcome {
            Outcome::Agree { calls, panics } => {
                self.count("algorithms compiled and equal", 1);
                self.count("calls compared", *calls);
                self.count("calls compared that panic", *panics);
            }
            Outcome::BothRefuse(_) => self.count("refused by rustc and the reader", 1),
            Outcome::ReaderRefuses(error) => {
                println!("{name}: only the reader refuses: {error}");
                self.count("refused by the reader alone", 1);
            }
            Outcome::MacrosRefuse(error) => {
                println!("{name}: only the macros' description is refused: {error}");
                self.count("refused by `describe` alone", 1);
            }
            Outcome::Disagree(kind, details) => {
                return self.disagreement(name, &kind.to_string(), details).then_some(*kind);
            }
        }
        None
    }
}

fn compile_files(mut report: Report, files: &[PathBuf]) -> Result<Report, Failure> {
    let read = |file: &PathBuf| {
        std::fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))
    };
    let texts = files.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    for (file, outcome) in files.iter().zip(compiled::compare(&Compiler::new()?, &texts)?) {
        if let Outcome::BothRefuse(error) = &outcome {
            println!("{}:{error}", file.display());
        }
        report.outcome(&file.display().to_string(), &outcome);
    }
    Ok(report)
}

fn compile(mut report: Report, cases: u64, batch: u64) -> Result<Report, Failure> {
    let compiler = Compiler::new()?;
    let compare = |sources: &[Source]| {
        compiled::compare(&compiler, &sources.iter().map(Source::to_string).collect::<Vec<_>>())
    };
    let all = report.seeds(cases);
    for first in all.clone().step_by(usize::try_from(batch)?) {
        let seeds = first..first.saturating_add(batch).min(all.end);
        let sources: Vec<Source> = seeds.clone().map(compiled::source).collect();
        let outcomes = compare(&sources)?;
        for ((seed, source), outcome) in seeds.clone().zip(sources).zip(outcomes) {
            if report.options.print {
                println!("// seed {seed}: {outcome:?}\n{source}");
            }
            let Some(kind) = report.outcome(&format!("seed {seed}"), &outcome) else { continue };
            let shows = |outcome: &Outcome| matches!(outcome, Outcome::Disagree(found, _) if *found == kind);
            let mut first_showing =
                |candidates: &[Source]| compare(candidates).ok()?.iter().position(shows);
            report.show(
                &format!("compile_{seed}.rs"),
                &reduce(source, REDUCTION_BATCH, &report.reduction_deadline(), &mut first_showing),
            )?;
            println!(
                "reproduce: {COMMAND} compile --seed {seed} --cases 1, or {COMMAND} compile FILE\n"
            );
        }
        report.progress(seeds.end - 1, cases);
    }
    Ok(report)
}

fn compile_ordinary(mut report: Report, cases: u64, batch: u64) -> Result<Report, Failure> {
    let (compiler, all) = (Compiler::new()?, report.seeds(cases));
    for first in all.clone().step_by(usize::try_from(batch)?) {
        let seeds = first..first.saturating_add(batch).min(all.end);
        let sources: Vec<String> = seeds.clone().map(ordinary::source).collect();
        for ((seed, source), outcome) in
            seeds.clone().zip(&sources).zip(compiled::compare(&compiler, &sources)?)
        {
            if report.options.print {
                println!("// seed {seed}: {outcome:?}\n{source}");
            }
            if let Outcome::BothRefuse(error) = &outcome {
                println!("seed {seed}: rustc refuses: {error}");
            }
            if report.outcome(&format!("seed {seed}"), &outcome).is_some() {
                report.show(&format!("ordinary_{seed}.rs"), source)?;
                println!("reproduce: {COMMAND} compile --ordinary --seed {seed} --cases 1\n");
            }
        }
        report.progress(seeds.end - 1, cases);
    }
    Ok(report)
}

fn rewrite(mut report: Report, cases: u64, prove_every: u64) -> Result<Report, Failure> {
    let prover = (prove_every > 0).then(Tool::prover).transpose()?;
    let mut checked_original: Option<Verdict> = None;
    for seed in report.seeds(cases) {
        let trial = Trial::new(seed);
        let (original, rewritten) = (&trial.original, trial.rewritten());
        trial.kinds().iter().for_each(|kind| report.count(format!("rewrites: {kind:?}"), 1));
        let known = checked_original.take().filter(|_| !seed.is_multiple_of(SEEDS_PER_ALGORITHM));
        let checked = checked_original
            .insert(known.unwrap_or_else(|| Tool::Checker.verdict(original, original)));
        let mut tools = vec![("check", &Tool::Checker, checked.clone())];
        tools.extend(
            prover
                .iter()
                .filter(|_| seed.is_multiple_of(prove_every))
                .map(|tool| ("prove", tool, tool.verdict(original, original))),
        );
        for (name, tool, before) in tools {
            let after = tool.verdict(&rewritten, original);
            if report.options.print {
                println!(
                    "// seed {seed}, {name}: {before:?}\n{original}\n// after {:?}: \
                     {after:?}\n{rewritten}",
                    trial.kinds()
                );
            }
            let (change, details) = match before.compare(&after) {
                Ok(compared) => {
                    report.count(format!("{name}: {}", summary(&before, compared)), 1);
                    continue;
                }
                Err(difference) => difference,
            };
            if report.disagreement(
                &format!("seed {seed}"),
                &format!("{name}: {change}"),
                &format!("{:?}: {details}", trial.kinds()),
            ) {
                let shows = |source: &Source| {
                    tool.compare(&trial.of(source.clone())).is_err_and(|(found, _)| found == change)
                };
                let reduced = trial.of(reduce(
                    original.clone(),
                    1,
                    &report.reduction_deadline(),
                    &mut |sources| sources.iter().position(shows),
                ));
                report.show(&format!("rewrite_{seed}_{name}_before.rs"), &reduced.original)?;
                report.show(&format!("rewrite_{seed}_{name}_after.rs"), &reduced.rewritten())?;
                println!(
                    "reproduce: {COMMAND} rewrite --seed {seed} --cases 1 --prove-every {}\n",
                    u8::from(matches!(tool, Tool::Prover(_)))
                );
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

/// The line of the summary for a verdict that a rewrite kept.
fn summary(verdict: &Verdict, compared: usize) -> &'static str {
    match verdict {
        Verdict::Answers(answers) if compared > 0 => match answers.values().max() {
            Some(Answer::Holds) | None => "kept: all claims hold",
            Some(Answer::Violated(_) | Answer::Refuted) => "kept: a claim fails",
            Some(Answer::Stuck) => "kept: a function panics",
            Some(Answer::NotCovered) => "kept: not covered",
        },
        Verdict::Answers(_) => "not compared: a limit is exceeded",
        Verdict::Refused(_) | Verdict::Crash(_) => "not compared: the original is refused",
    }
}

fn reduction(mut report: Report, cases: u64) -> Result<Report, Failure> {
    for seed in report.seeds(cases) {
        let source = reduced::source(seed);
        if report.options.print {
            println!("// seed {seed}\n{source}");
        }
        match reduced::compare(&source) {
            Ok(compared) => {
                report.count("algorithms compared", usize::from(compared.sizes > 0));
                report.count("sizes with equal verdicts", compared.sizes);
                report.count("sizes with equal numbers of states", compared.counted);
                report.count("counterexamples of equal length, at least one round", compared.runs);
            }
            Err(difference)
                if report.disagreement(
                    &format!("seed {seed}"),
                    "reduction changes a result",
                    &difference,
                ) =>
            {
                let is_late = report.reduction_deadline();
                let short =
                    shrink(&source, &mut |text| !is_late() && reduced::compare(text).is_err());
                report.show(&format!("reduction_{seed}.rs"), &short)?;
                println!("repeat: {COMMAND} reduction --seed {seed} --cases 1\n");
            }
            Err(_) => {}
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn diagrams(mut report: Report, cases: u64) -> Result<Report, Failure> {
    for seed in report.seeds(cases) {
        let source = diagrams::source(seed);
        let outcome = diagrams::compare_source(&source);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{source}");
        }

        match outcome {
            Ok(compared) => {
                report.count("algorithms compared", usize::from(compared.sizes > 0));
                report.count("layers with equal states", compared.layers);
                report.count("sizes with equal results", compared.sizes);
                report.count("runs of equal length, at least one round", compared.runs);
            }
            Err(difference) => {
                if report.disagreement(&format!("seed {seed}"), "diagrams", &difference) {
                    report.show(&format!("diagrams_{seed}.rs"), &source)?;
                    println!("repeat: {COMMAND} diagrams --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn phases(mut report: Report, cases: u64) -> Result<Report, Failure> {
    for seed in report.seeds(cases) {
        let source = phases::source(seed);
        let outcome = phases::compare(&source);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{source}");
        }

        match outcome {
            Ok(compared) => {
                report.count("algorithms with equal results", usize::from(compared.sizes > 0));
                report.count("algorithms with fewer states by ranks", compared.is_reduced.into());
                report.count("algorithms with a fixpoint for n > 1", compared.is_closed.into());
                report.count("sizes with equal results", compared.sizes);
                report.count("replayed runs through ranked states", compared.runs);
            }
            Err(difference) => {
                if report.disagreement(&format!("seed {seed}"), "phases", &difference) {
                    report.show(&format!("phases_{seed}.rs"), &source)?;
                    println!("repeat: {COMMAND} phases --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn renaming(mut report: Report, cases: u64) -> Result<Report, Failure> {
    for seed in report.seeds(cases) {
        let source = renamed::source(seed);
        let outcome = renamed::compare(&source);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{source}");
        }

        match outcome {
            Ok(compared) if compared.n == 0 => report.count("not compared: too many states", 1),
            Ok(compared) => {
                let group = match (compared.is_reduced, compared.is_asymmetric) {
                    (true, _) => "fewer states by renaming",
                    (false, true) => "no symmetry",
                    (false, false) => "symmetric, but no state is saved",
                };
                let mut count = |what: &str, applies: bool| {
                    report.count(format!("{group}{what}"), usize::from(applies));
                };
                count("", true);
                count("; safety is violated", compared.violates_safety);
                count("; liveness is violated", compared.violates_liveness);

                report.count("algorithms with equal results", 1);
                report.count(format!("algorithms with equal results up to n = {}", compared.n), 1);
                report.count("replayed runs through renamed states", compared.runs);
            }
            Err(difference) => {
                if report.disagreement(&format!("seed {seed}"), "renaming", &difference) {
                    report.show(&format!("renaming_{seed}.rs"), &source)?;
                    println!("repeat: {COMMAND} renaming --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn compose(mut report: Report, cases: u64, kind: Composition) -> Result<Report, Failure> {
    let mut composer = Composer::new()?;
    for seed in report.seeds(cases) {
        let source = match kind {
            Composition::Components => composer.source(seed)?,
            Composition::Objects => object_source(seed),
            Composition::Requests => request_source(seed),
        };
        let outcome = composer.compare(&source);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{source}");
        }

        match outcome {
            Ok(Agreement::Proved) => report.count("proved, and no run violates it", 1),
            Ok(Agreement::StoppedByRequirement) => {
                report.count("violated, and only a requirement of the component fails", 1);
            }
            Ok(Agreement::Violated) => report.count("violated, and not proved", 1),
            Ok(Agreement::Open) => report.count("neither proved nor violated", 1),
            Err(why) => {
                if report.disagreement(&format!("seed {seed}"), "composition", &why.to_string()) {
                    report.show(&format!("compose_{seed}.rs"), &source)?;
                    let flag = format!(" --kind {kind:?}").to_lowercase();
                    println!("repeat: {COMMAND} compose{flag} --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn features(mut report: Report, cases: u64, prove_every: u64) -> Result<Report, Failure> {
    let settings = features::prover_settings()?;
    for seed in report.seeds(cases) {
        let mut case = Case::new(seed);
        let outcome = case.compare(&settings, seed.is_multiple_of(prove_every));
        if report.options.print {
            println!("// seed {seed}: {outcome:?}");
            case.sources().iter().for_each(|(form, source)| println!("// {form}\n{source}"));
        }

        match outcome {
            Ok(Some(compared)) => count_features(&mut report, &case, compared),
            Ok(None) => report.count("not compared: too many states", 1),
            Err(features::Disagreement { kind, details }) => {
                if report.disagreement(&format!("seed {seed}"), kind, &details) {
                    for (form, source) in case.sources() {
                        report.show(&format!("features_{seed}_{form}.rs"), &source)?;
                    }
                    println!(
                        "repeat: {COMMAND} features --seed {seed} --cases 1 --prove-every 1\n"
                    );
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn observe(mut report: Report, cases: u64) -> Result<Report, Failure> {
    let settings = features::prover_settings()?;
    for seed in report.seeds(cases) {
        let case = observed::Case::new(seed);
        let outcome = case.compare(&settings);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{}", case.source());
        }

        match outcome {
            Ok(agreed) => agreed.into_iter().for_each(|what| report.count(what, 1)),
            Err(features::Disagreement { kind, details }) => {
                if report.disagreement(&format!("seed {seed}"), kind, &details) {
                    report.show(&format!("observe_{seed}.rs"), &case.source())?;
                    println!("repeat: {COMMAND} observe --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn ranks(mut report: Report, cases: u64) -> Result<Report, Failure> {
    let settings = features::prover_settings()?;
    for seed in report.seeds(cases) {
        let source = ranked::source(seed);
        let outcome = ranked::compare(&source, &settings);
        if report.options.print {
            println!("// seed {seed}: {outcome:?}\n{source}");
        }

        match outcome {
            Ok(agreement) => report.count(format!("goals: {agreement:?}").to_lowercase(), 1),
            Err(features::Disagreement { kind, details }) => {
                if report.disagreement(&format!("seed {seed}"), kind, &details) {
                    report.show(&format!("ranks_{seed}.rs"), &source)?;
                    println!("repeat: {COMMAND} ranks --seed {seed} --cases 1\n");
                }
            }
        }
        report.progress(seed, cases);
    }
    Ok(report)
}

fn count_features(report: &mut Report, case: &Case, compared: features::Compared) {
    for group in ["algorithms".into(), format!("algorithms with {}", case.features())] {
        for (what, applies) in [
            ("equal verdicts", true),
            ("a claim holds", compared.holding > 0),
            ("a claim holds only without the features", compared.broken > 0),
            ("a claim is proved", compared.proved > 0),
        ] {
            report.count(format!("{group}: {what}"), usize::from(applies));
        }
    }

    for (what, count) in [
        ("algorithms: equal verdicts with n = 3", usize::from(compared.n == 3)),
        ("algorithms: the prover got claims that hold", usize::from(compared.attempted > 0)),
        ("claims: equal verdicts on safety", compared.safety),
        ("claims: equal verdicts on liveness", compared.liveness),
        ("claims: hold", compared.holding),
        ("claims: hold only without the features", compared.broken),
        ("claims: violated, given to the prover, and not proved", compared.not_proved),
        ("claims: proved", compared.proved),
        ("claims: proved, of `#[sent]` or `#[restarts]` fields", compared.proved_of_filled),
    ] {
        report.count(what, count);
    }
}
