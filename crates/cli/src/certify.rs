//! `certify`: checks proofs independently of the prover, against the conditions generated from the
//! algorithms.

use crate::args;
use crate::check::for_proof::Violations;
use crate::check::threads;
use crate::prove::adversary::vacuity_timeout;
use crate::prove::assumptions::Assumptions;
use crate::prove::certificates::{LIMIT, candidates, file_names, with_inferred, with_steps};
use crate::prove::components::{self, Usage, Verdicts};
use crate::prove::cross_check::{self, Objection};
use crate::prove::execution::Execution;
use crate::prove::judgement::{test_vacuity, withhold_unfounded};
use crate::prove::output::{self, NO_CLAIM};
use crate::prove::witness;
use crate::registry::{Entry, Registry};
use crate::rustc::{self, Confirmation};
use crate::show::{json, now};
use crate::stage::{stage, times};
use crate::{Failure, Verdict, derived};
use heardof_certify::{Solver, SolverProgram, check_condition};
use heardof_prove::certificate;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::crosscheck::Report;
use heardof_prove::lower::{self, Lowering, Revision};
use heardof_prove::prove::Settings;
use heardof_prove::requirement::{Outcome, Requirement, Status};
use heardof_prove::solver::{self, Choice};
use heardof_prove::vacuity::Consistency;
use heardof_prove::witness::Witnesses;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

pub(crate) fn certify(registry: &Registry, args: &args::Certify) -> Result<Verdict, Failure> {
    let start = now();
    let program = match solver::locate(&Choice::Z3).map_err(|e| Failure::usage(e.to_string()))? {
        Choice::At(path) => path,
        _ => PathBuf::from("z3"),
    };
    let failed =
        |path: &Path, e: std::io::Error| Failure::usage(format!("{}: {e}", path.display()));
    let entries = std::fs::read_dir(&args.folder).map_err(|e| failed(&args.folder, e))?;
    let mut texts = BTreeMap::new();
    for entry in entries {
        let path = entry.map_err(|e| failed(&args.folder, e))?.path();
        if path.extension().is_some_and(|e| e == "cert") {
            let name = path
                .file_name()
                .map(|name| name.to_string_lossy().into_owned())
                .unwrap_or_default();
            texts.insert(name, std::fs::read_to_string(&path).map_err(|e| failed(&path, e))?);
        }
    }
    if texts.is_empty() {
        return Err(Failure::usage(format!(
            "{}: no certificate (*.cert); `prove --certificates` writes them",
            args.folder.display()
        )));
    }
    let named = algorithms(registry, args, &texts)?;
    // The catalogue gains claims with a release, so its stored certificates may prove only a part.
    let demands_all =
        args.complete || !args.algorithms.is_empty() || named.iter().any(|it| it.is_compiled);
    let fixed = derived::for_proof(&named, &args.parameters)?;
    let entries = components::with_components(&derived::or_original(&fixed, named));
    let extended = entries
        .iter()
        .map(|entry| as_proved(registry, entry, &args.folder))
        .collect::<Result<Vec<_>, _>>()?;
    let mut algorithms: Vec<Demanded<'_>> = entries
        .into_iter()
        .zip(&extended)
        .map(|(own, with)| Demanded::of(with.as_ref().unwrap_or(own)))
        .collect();
    let restriction = fixed.first().map(Entry::restriction).unwrap_or_default();
    let mut checked = check_files(&texts, &algorithms, &program);
    let has_failures = !checked.rejected.is_empty() || !checked.superseded.is_empty();
    let suspects = algorithms.iter().enumerate().filter(|_| has_failures);
    let older = Vec::from_iter(suspects.filter_map(|(k, own)| Some((k, own.as_earlier(&texts)?))));
    if !older.is_empty() {
        for (k, algorithm) in older {
            algorithms[k] = algorithm;
        }
        checked = check_files(&texts, &algorithms, &program);
    }
    let Checked { proved, superseded, rejected } = checked;
    let solver = Some(Choice::At(program.clone()));
    let rustc =
        rustc::Request { registry, flags: args.rustc, solver, timeout: Duration::from_secs(LIMIT) };
    let mut coverage = vec![];
    let mut earlier = Verdicts::default();
    for algorithm in &algorithms {
        let vacuous = if demands_all { algorithm.vacuous(&program)? } else { vec![] };
        let mut covered = algorithm.coverage(&proved, &rejected, vacuous);
        earlier.withhold(algorithm.entry, &mut covered.requirements);
        if demands_all {
            covered.components = earlier.usage(algorithm.entry, &algorithm.lowering.problem);
            covered.compare(algorithm, &rustc)?;
        }
        earlier.record(algorithm.entry, covered.verdict());
        coverage.push(covered);
    }
    let mut verdict = Verdict::of(rejected.is_empty());
    if demands_all {
        verdict = coverage.iter().fold(verdict, |all, one| all.and(one.verdict()));
    }
    let rejected: Vec<String> =
        rejected.iter().map(|(file, why)| format!("{file}: {why}")).collect();
    let missing: BTreeSet<&String> = coverage.iter().flat_map(|one| &one.missing).collect();
    let seconds = start.elapsed().as_secs_f64();
    if args.json {
        let algorithms: Vec<Value> = coverage.iter().map(Coverage::json).collect();
        let mut fields = json!({ "certificates": texts.len(), "rejected": rejected, "missing": missing, "algorithms": algorithms });
        fields["superseded"] = json!(superseded);
        fields["fixed_parameters"] = fixed.first().map_or(json!({}), derived::fixed_json);
        println!("{}", json(verdict, seconds, fields));
        return Ok(verdict);
    }
    for (Demanded { entry, .. }, covered) in algorithms.iter().zip(&coverage) {
        println!(
            "{}",
            if entry.file.is_some() || entry.is_component() {
                covered.confirmation.heading(entry)
            } else {
                format!("{} (built into this program)", entry.name)
            }
        );
    }
    rejected.iter().for_each(|line| println!("REJECTED {line}"));
    for file in &superseded {
        println!("superseded: {file} is valid, but of an earlier translation");
    }
    missing.iter().for_each(|name| println!("no certificate: {name}"));
    if demands_all {
        coverage.iter().for_each(Coverage::print_objections);
    }
    if !rejected.is_empty() && !algorithms.is_empty() {
        println!(
            "help: if the algorithm has changed, write the certificates again with `prove \
             --certificates`"
        );
        println!("help: certificates of `prove --param` need the same --param here");
    }
    let lacking = if missing.is_empty() {
        String::new()
    } else {
        format!("; conditions WITHOUT a certificate: {}", missing.len())
    };
    let refused =
        if demands_all && verdict != Verdict::Holds { "; the proof is NOT COMPLETE" } else { "" };
    let confirmed = Confirmation::summary_of(coverage.iter().map(|one| &one.confirmation));
    let of_protocols = coverage.iter().filter(|one| !one.entry.machine.algorithm().is_object());
    let reservation = witness::reservation(of_protocols.flat_map(|one| &one.witnesses));
    let (total, accepted) = (texts.len(), texts.len() - rejected.len());
    println!(
        "{total} certificates: {accepted} accepted{restriction}, {} rejected{lacking}{refused}\
         {confirmed}{reservation} ({seconds:.2} s)",
        rejected.len()
    );
    Ok(verdict)
}

/// The entry with its contracts and inferred functions, if it has any.
fn as_proved(registry: &Registry, entry: &Entry, folder: &Path) -> Result<Option<Entry>, Failure> {
    let contracted = components::contracted(registry, entry, Duration::from_secs(LIMIT))?;
    Ok(with_inferred(contracted.as_ref().unwrap_or(entry), folder)?.or(contracted))
}

/// What the source of one algorithm demands.
struct Demanded<'a> {
    entry: &'a Entry,
    lowering: Lowering,
    /// The file of each condition and each step, by its name.
    files: BTreeMap<String, String>,
    /// Computed for the first certificate that proves no condition of `lowering`.
    superseded: OnceLock<Option<Problem>>,
}

/// The algorithms that the arguments name, and those of the program that some other file belongs
/// to.
fn algorithms<'a>(
    registry: &'a Registry,
    args: &args::Certify,
    files: &BTreeMap<String, String>,
) -> Result<Vec<&'a Entry>, Failure> {
    let mut names: BTreeSet<&str> =
        files.keys().filter_map(|name| name.split(['.', '@']).next()).collect();
    let given = registry.named(&args.algorithms)?;
    for word in &args.algorithms {
        if !registry
            .named(std::slice::from_ref(word))?
            .iter()
            .any(|entry| names.contains(entry.name.as_str()))
        {
            let found = names.iter().copied().collect::<Vec<_>>().join(", ");
            return Err(Failure::usage(format!(
                "{word}: the folder has no certificate for it, only for {found}"
            )));
        }
    }
    for entry in &given {
        let name = &entry.name;
        if given.iter().any(|other| other.name == *name && other.digest() != entry.digest()) {
            return Err(Failure::usage(format!(
                "two different algorithms are called `{name}`: certify each with its own folder"
            )));
        }
        names.insert(name);
    }
    let find = |name: &str| {
        given.iter().find(|entry| entry.name == name).copied().or_else(|| registry.find(name).ok())
    };
    Ok(names.into_iter().filter_map(find).collect())
}

impl<'e> Demanded<'e> {
    fn of(entry: &'e Entry) -> Demanded<'e> {
        let lowering = cross_check::lower(entry, Duration::from_secs(LIMIT));
        let files = file_names(&entry.name, &lowering.problem);
        Demanded { entry, lowering, files, superseded: OnceLock::new() }
    }

    /// The same with the formulas of an earlier release, if more of the files state these. Every
    /// translation yields a proof, but the conditions of one proof must all come from the same.
    fn as_earlier(&self, texts: &BTreeMap<String, String>) -> Option<Demanded<'e>> {
        let entry = self.entry;
        let foreign = |demanded: &Demanded<'_>| {
            let own = texts.iter().filter(|(file, _)| file.split('.').next() == Some(&entry.name));
            let is_foreign = |(file, text): &(&String, &String)| {
                let problem = &demanded.lowering.problem;
                !Targets::of(&entry.name, problem, &demanded.files, file).is_stated_by(text)
            };
            own.filter(is_foreign).count()
        };
        let unmatched = Some(foreign(self)).filter(|count| *count > 0)?;

        let earlier = [Revision::Of016, Revision::Of013].map(|revision| {
            let lowering =
                lower::lower_machine(&*entry.machine, Duration::from_secs(LIMIT), revision);
            let files = file_names(&entry.name, &lowering.problem);
            let demanded = Demanded { entry, lowering, files, superseded: OnceLock::new() };
            (foreign(&demanded), demanded)
        });
        let (fewest, best) = earlier.into_iter().min_by_key(|(count, _)| *count)?;
        (fewest < unmatched).then_some(best)
    }

    /// Checks the certificate in `file`.
    fn check(&self, file: &str, text: &str, solver: &SolverProgram) -> Finding<'_> {
        let name = &self.entry.name;
        let current = Targets::of(name, &self.lowering.problem, &self.files, file);
        let why = match current.check(text, solver) {
            Ok(proved) => return Finding::Proves(proved),
            Err(why) => why,
        };

        let superseded = self.superseded.get_or_init(|| lower::superseded(&*self.entry.machine));
        let is_valid = superseded.as_ref().is_some_and(|problem| {
            let files = file_names(name, problem);
            Targets::of(name, problem, &files, file).check(text, solver).is_ok()
        });

        // Earlier releases bounded the growth of some numbers by conditions that no longer exist.
        let is_obsolete = current.own.is_none()
            && file.contains("growth")
            && heardof_certify::check(text, solver).is_ok();
        if is_valid || is_obsolete { Finding::Superseded } else { Finding::Rejected(why) }
    }

    /// The conditions whose hypotheses contradict each other. Their certificates are valid and show
    /// nothing.
    fn vacuous(&self, program: &Path) -> Result<Vec<&str>, Failure> {
        let mut settings = settings(Choice::At(program.into()));
        settings.timeout = vacuity_timeout(self.entry, settings.timeout);
        let problem = &self.lowering.problem;
        let found = test_vacuity(self.entry, problem, &settings)?;
        let vacuous = problem
            .conditions
            .iter()
            .zip(found)
            .filter(|(_, hypotheses)| *hypotheses == Consistency::Contradictory);
        Ok(vacuous.map(|(condition, _)| condition.name.as_str()).collect())
    }

    fn coverage<'a>(
        &'a self,
        proved: &BTreeSet<(&str, &str)>,
        rejected: &BTreeMap<String, String>,
        vacuous: Vec<&'a str>,
    ) -> Coverage<'a> {
        let (name, Lowering { problem, requirements, .. }) = (&self.entry.name, &self.lowering);
        let is_proved = |condition: &Condition| proved.contains(&(name, &condition.name));
        let has_file = |condition: &Condition| {
            is_proved(condition) || rejected.contains_key(&self.files[&condition.name])
        };
        // A condition has one file, or one for each of its steps.
        let whole_or_steps = |condition: &Condition, holds: &dyn Fn(&Condition) -> bool| {
            holds(condition) || !condition.steps.is_empty() && condition.steps.iter().all(holds)
        };

        let lacking =
            problem.conditions.iter().filter(|condition| !whole_or_steps(condition, &has_file));
        let missing = lacking
            .map(|condition| condition.name.clone())
            .chain(problem.uncovered.iter().map(ToString::to_string))
            .map(|what| format!("{name} {what}"))
            .collect();
        let outcome = |condition: &Condition| match whole_or_steps(condition, &is_proved) {
            _ if vacuous.contains(&condition.name.as_str()) => Outcome::Vacuous,
            true => Outcome::Proved,
            false => Outcome::Unknown,
        };
        let outcomes: BTreeMap<&str, Outcome> =
            problem.conditions.iter().map(|c| (c.name.as_str(), outcome(c))).collect();
        let judged = requirements.judge(&|condition| outcomes.get(condition).copied());
        Coverage {
            entry: self.entry,
            missing,
            vacuous,
            requirements: judged,
            has_claim: requirements.has_claim(),
            cross_check: None,
            witnesses: None,
            components: vec![],
            execution: None,
            runs: None,
            assumptions: Assumptions::default(),
            confirmation: Confirmation::default(),
        }
    }
}

/// The settings for the search for contradictory hypotheses.
fn settings(solver: Choice) -> Settings {
    Settings { solver, seed: 0, timeout: Duration::from_secs(LIMIT), threads: 1 }
}

/// How far the certificates prove one algorithm.
struct Coverage<'a> {
    entry: &'a Entry,
    /// The conditions without a file, and what has no condition.
    missing: Vec<String>,
    vacuous: Vec<&'a str>,
    requirements: Vec<(&'a Requirement, Status)>,
    has_claim: bool,
    /// Only if the whole proof is demanded.
    cross_check: Option<Result<Report, Objection>>,
    witnesses: Option<Witnesses>,
    confirmation: Confirmation,
    execution: Option<Execution>,
    /// The runs with which the execution vetoes the proof.
    runs: Option<Violations>,
    assumptions: Assumptions,
    components: Vec<Usage>,
}

impl Coverage<'_> {
    /// Compares the formulas with the evaluator, and the evaluator with the compiled file.
    fn compare(
        &mut self,
        Demanded { entry, lowering, .. }: &Demanded<'_>,
        rustc: &rustc::Request<'_>,
    ) -> Result<(), Failure> {
        let compared = cross_check::of_entry(rustc.registry, entry, lowering, rustc.timeout);
        if let Ok(report) = self.cross_check.insert(compared) {
            self.witnesses =
                withhold_unfounded(&mut self.requirements, entry, report, rustc.timeout);
        }

        if self.verdict() == Verdict::Holds {
            let execution = Execution::of(entry, &lowering.problem, rustc.timeout);
            execution.withhold(&mut self.requirements);
            self.runs = Violations::new(entry, execution.runs(entry));
            self.execution = Some(execution);
        }

        self.assumptions = Assumptions::of(entry);
        self.confirmation = rustc.confirm(entry, self.verdict())?;
        self.confirmation.withhold(&mut self.requirements);
        Ok(())
    }

    /// The verdict on the whole proof.
    fn verdict(&self) -> Verdict {
        let Some(Ok(compared)) = &self.cross_check else { return Verdict::Undecided };
        let complete = compared.confirms_a_step()
            && self.confirmation.verdict() == Verdict::Holds
            && self.has_claim
            && self.missing.is_empty()
            && self.requirements.iter().all(|(_, status)| status.is_settled());
        let verdict = if complete { Verdict::Holds } else { Verdict::Undecided };
        let executed = self.execution.as_ref().map_or(Verdict::Holds, Execution::verdict);
        Verdict::of(self.vacuous.is_empty()).and(verdict).and(executed)
    }

    fn print_objections(&self) {
        let name = &self.entry.name;
        self.runs.iter().for_each(|runs| runs.print(self.entry));
        self.vacuous.iter().for_each(|condition| {
            println!(
                "VACUOUS {name} {condition}: its hypotheses contradict each other, for every n"
            )
        });
        for (requirement, status) in
            self.requirements.iter().filter(|(_, status)| !status.is_established())
        {
            println!(
                "{name}: {} `{}`: {}",
                requirement.mark(),
                requirement.name,
                output::status_text(status)
            );
        }
        self.components.iter().for_each(|usage| print!("{}", usage.text()));
        if !self.has_claim {
            println!("{name}: NOTHING TO PROVE: {NO_CLAIM}");
        }
        let witnesses = self.witnesses.iter().filter_map(witness::line);
        let execution = self.execution.iter().map(Execution::text);
        let assumed = (self.verdict() == Verdict::Holds).then(|| self.assumptions.lines());
        let lines = witnesses.chain(execution).chain(assumed.into_iter().flatten());
        lines.for_each(|line| println!("{name}: {line}"));
        if self.verdict() == Verdict::Holds {
            crate::lock_step::line(self.entry).lines().for_each(|line| println!("{name}: {line}"));
        }
        match &self.cross_check {
            Some(Ok(report)) => {
                cross_check::lines(report).iter().for_each(|line| println!("{name}: {line}"))
            }
            Some(Err(objection)) => println!("{name}: {}", objection.text()),
            None => {}
        }
        self.confirmation.text().lines().for_each(|line| println!("{name}: {line}"));
    }

    fn json(&self) -> Value {
        let requirements = output::requirements(&self.requirements);
        let compared = self.cross_check.as_ref().map(|result| match result {
            Ok(report) => cross_check::report_json(report),
            Err(objection) => objection.json(),
        });
        json!({
            "algorithm": self.entry.name, "requirements": requirements, "vacuous": self.vacuous,
            "unbounded_numbers": self.assumptions.numbers_json(),
            "assumptions": self.assumptions.json(),
            "lock_step_only": crate::lock_step::json(self.entry),
            "execution": self.execution.as_ref().map(Execution::json),
            "runs": self.runs.as_ref().map_or(json!([]), |runs| runs.json(self.entry)),
            "components": Vec::from_iter(self.components.iter().map(Usage::json)),
            "nothing_to_prove": !self.has_claim,
            "witnesses": self.witnesses.as_ref().map(witness::json),
            "cross_check": compared, "rustc": self.confirmation.json(),
        })
    }
}

/// What one file is checked against.
struct Targets<'a> {
    algorithm: &'a str,
    problem: &'a Problem,
    /// The condition or step that `prove` stores under this file name.
    own: Option<&'a Condition>,
    /// The same operation at other positions of its function.
    others: Vec<&'a Condition>,
}

impl<'a> Targets<'a> {
    /// The conditions and steps that the certificate in `file` may prove.
    fn of(
        algorithm: &'a str,
        problem: &'a Problem,
        files: &BTreeMap<String, String>,
        file: &str,
    ) -> Targets<'a> {
        let is_own = |condition: &&Condition| files[&condition.name] == file;
        let mut others = candidates(algorithm, problem, file);
        others.retain(|condition| !is_own(condition));

        Targets { algorithm, problem, own: with_steps(problem).find(is_own), others }
    }

    /// Whether the certificate is well formed and assumes only what one of the conditions does.
    fn is_stated_by(&self, text: &str) -> bool {
        self.own.iter().chain(&self.others).any(|condition| {
            let stated = certificate::condition(&self.problem.terms, condition);
            // Only the rejections of the solver have no line.
            check_condition(text, &stated, &NoSolver).is_err_and(|rejected| rejected.line == 0)
        })
    }

    /// Returns what the certificate proves, as in [`Checked::proved`], or the first reason against
    /// it if it proves nothing.
    fn check(&self, text: &str, solver: &SolverProgram) -> Result<Vec<(&'a str, &'a str)>, String> {
        let check = |condition: &'a Condition| {
            check_condition(text, &certificate::condition(&self.problem.terms, condition), solver)
                .map(|_| (self.algorithm, condition.name.as_str()))
        };
        let mut reason = match self.own.map(check) {
            Some(Ok(own)) => return Ok(vec![own]),
            Some(Err(why)) => Some(why),
            None => None,
        };

        // Two positions may have the same formula, so the search continues after a match.
        let mut proved = vec![];
        for condition in &self.others {
            match check(condition) {
                Ok(other) => proved.push(other),
                Err(why) => reason = reason.or(Some(why)),
            }
        }

        match reason {
            _ if !proved.is_empty() => Ok(proved),
            Some(why) => Err(why.to_string()),
            None => Err(format!("the file name matches no condition of `{}`", self.algorithm)),
        }
    }
}

/// Answers nothing, so that a certificate is only read.
struct NoSolver;

impl Solver for NoSolver {
    fn run(&self, _: &str) -> Result<String, String> {
        Err("no solver was asked".into())
    }
}

/// The result of checking one file. Each variant has a field in [`Checked`].
enum Finding<'a> {
    Proves(Vec<(&'a str, &'a str)>),
    Superseded,
    Rejected(String),
}

/// The result of checking all files.
#[derive(Default)]
struct Checked<'a> {
    /// The algorithm and the name of each condition or step that a certificate was checked against
    /// and accepted for. A file name alone proves nothing.
    proved: BTreeSet<(&'a str, &'a str)>,
    /// The valid certificates of [`lower::superseded`]. They count for no condition, because a
    /// condition of the same name may now state something else.
    superseded: Vec<String>,
    /// The files that prove nothing, with the reasons.
    rejected: BTreeMap<String, String>,
}

/// Checks the files in parallel. Each thread keeps a solver.
fn check_files<'a>(
    files: &BTreeMap<String, String>,
    algorithms: &'a [Demanded<'_>],
    program: &Path,
) -> Checked<'a> {
    let work = times(Duration::from_secs(LIMIT), files.len());
    let stage = stage(&format!("{} certificates", files.len()), "checking", work);
    let check = |solver: &mut SolverProgram, (file, text): (&String, &String)| {
        stage.detail(file);
        let name = file.split('.').next().unwrap_or_default();
        let finding = match algorithms.iter().find(|algorithm| algorithm.entry.name == name) {
            Some(algorithm) => algorithm.check(file, text, solver),
            None => Finding::Rejected(format!(
                "unknown algorithm `{name}`: add its source, as in `certify FOLDER {name}.rs`"
            )),
        };
        Ok::<_, Infallible>((file.clone(), finding))
    };
    let jobs = Vec::from_iter(files);
    let Ok(results) =
        heardof_parallel::map(threads(None), jobs, || Ok(SolverProgram::z3(program, LIMIT)), check);

    let mut checked = Checked::default();
    for (file, result) in results {
        match result {
            Finding::Proves(proved) => checked.proved.extend(proved),
            Finding::Superseded => checked.superseded.push(file),
            Finding::Rejected(why) => _ = checked.rejected.insert(file, why),
        }
    }
    checked
}
