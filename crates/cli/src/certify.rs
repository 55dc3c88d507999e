//! `certify`: checks proofs independently of the prover, against the conditions generated from the
//! algorithms.

use crate::args;
use crate::check::threads;
use crate::prove::certificates::{LIMIT, file_names, with_inferred, with_steps};
use crate::prove::cross_check;
use crate::prove::judgement::withhold_unfounded;
use crate::prove::output::{self, NO_CLAIM};
use crate::registry::{Entry, Registry};
use crate::show::{json, now};
use crate::{Failure, Verdict, derived};
use heardof_certify::{SolverProgram, check_condition};
use heardof_prove::certificate;
use heardof_prove::condition::Condition;
use heardof_prove::crosscheck::{Disagreement, Report};
use heardof_prove::lower::{Lowering, lower_within};
use heardof_prove::prove::Settings;
use heardof_prove::requirement::{Outcome, Requirement, Status};
use heardof_prove::solver::{self, Choice};
use heardof_prove::vacuity::{self, Consistency};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub fn certify(registry: &Registry, args: &args::Certify) -> Result<Verdict, Failure> {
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
    let fixed = derived::for_proof(&named, &args.parameters)?;
    let entries = derived::or_original(&fixed, named);
    let extended = entries
        .iter()
        .map(|entry| with_inferred(entry, &args.folder))
        .collect::<Result<Vec<_>, _>>()?;
    let algorithms: Vec<Demanded<'_>> = entries
        .into_iter()
        .zip(&extended)
        .map(|(own, with)| Demanded::of(with.as_ref().unwrap_or(own)))
        .collect();
    let restriction = fixed.first().map(Entry::restriction).unwrap_or_default();
    let rejected = rejected(&texts, &algorithms, &program);
    let mut coverage = vec![];
    for algorithm in &algorithms {
        let vacuous = if args.complete { algorithm.vacuous(&program)? } else { vec![] };
        let compare = || {
            cross_check::of_entry(
                registry,
                algorithm.entry,
                &algorithm.lowering,
                Duration::from_secs(LIMIT),
            )
        };
        let mut covered = Coverage {
            cross_check: args.complete.then(compare),
            ..algorithm.coverage(&texts, &rejected, vacuous)
        };
        if let Some(Ok(report)) = &covered.cross_check {
            withhold_unfounded(&mut covered.requirements, algorithm.entry, report);
        }
        coverage.push(covered);
    }
    let mut verdict = Verdict::of(rejected.is_empty());
    if args.complete {
        verdict = coverage.iter().fold(verdict, |all, one| all.and(one.verdict()));
    }
    let rejected: Vec<String> =
        rejected.iter().map(|(file, why)| format!("{file}: {why}")).collect();
    let missing: BTreeSet<&String> = coverage.iter().flat_map(|one| &one.missing).collect();
    let seconds = start.elapsed().as_secs_f64();
    if args.json {
        let algorithms: Vec<Value> = coverage.iter().map(Coverage::json).collect();
        let mut fields = json!({ "certificates": texts.len(), "rejected": rejected, "missing": missing, "algorithms": algorithms });
        fields["fixed_parameters"] = fixed.first().map_or(json!({}), derived::fixed_json);
        println!("{}", json(verdict, seconds, fields));
        return Ok(verdict);
    }
    for Demanded { entry, .. } in &algorithms {
        println!(
            "{}",
            if entry.file.is_some() {
                entry.heading()
            } else {
                format!("{} (built into this program)", entry.name)
            }
        );
    }
    rejected.iter().for_each(|line| println!("REJECTED {line}"));
    missing.iter().for_each(|name| println!("no certificate: {name}"));
    if args.complete {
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
        if args.complete && verdict != Verdict::Holds { "; the proof is NOT COMPLETE" } else { "" };
    let (total, accepted) = (texts.len(), texts.len() - rejected.len());
    println!(
        "{total} certificates: {accepted} accepted{restriction}, {} rejected{lacking}{refused} \
         ({seconds:.2} s)",
        rejected.len()
    );
    Ok(verdict)
}

/// What the source of one algorithm demands.
struct Demanded<'a> {
    entry: &'a Entry,
    lowering: Lowering,
    /// The file of each condition and each step, by its name.
    files: BTreeMap<String, String>,
}

/// The algorithms that some file belongs to, from those that the arguments name or else from the
/// program. `--complete` also demands the named algorithms that have no file.
fn algorithms<'a>(
    registry: &'a Registry,
    args: &args::Certify,
    files: &BTreeMap<String, String>,
) -> Result<Vec<&'a Entry>, Failure> {
    let mut names: BTreeSet<&str> =
        files.keys().filter_map(|name| name.split('.').next()).collect();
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
    if args.complete {
        names.extend(given.iter().map(|entry| entry.name.as_str()));
    }
    let find = |name: &str| {
        given.iter().find(|entry| entry.name == name).copied().or_else(|| registry.find(name).ok())
    };
    Ok(names.into_iter().filter_map(find).collect())
}

impl Demanded<'_> {
    fn of(entry: &Entry) -> Demanded<'_> {
        let lowering = lower_within(entry.machine.algorithm(), Duration::from_secs(LIMIT));
        Demanded { entry, files: file_names(&entry.name, &lowering.problem), lowering }
    }

    /// The condition or step whose certificate belongs in this file.
    fn condition(&self, file: &str) -> Option<&Condition> {
        with_steps(&self.lowering.problem).find(|condition| self.files[&condition.name] == file)
    }

    /// The conditions whose hypotheses contradict each other. Their certificates are valid and show
    /// nothing.
    fn vacuous(&self, program: &Path) -> Result<Vec<&str>, Failure> {
        let settings = Settings {
            solver: Choice::At(program.into()),
            seed: 0,
            timeout: Duration::from_secs(LIMIT),
            threads: 1,
        };
        let problem = &self.lowering.problem;
        let found =
            vacuity::consistency(problem, &settings).map_err(|e| Failure::usage(e.to_string()))?;
        let vacuous = problem
            .conditions
            .iter()
            .zip(found)
            .filter(|(_, hypotheses)| *hypotheses == Consistency::Contradictory);
        Ok(vacuous.map(|(condition, _)| condition.name.as_str()).collect())
    }

    fn coverage<'a>(
        &'a self,
        texts: &BTreeMap<String, String>,
        rejected: &BTreeMap<String, String>,
        vacuous: Vec<&'a str>,
    ) -> Coverage<'a> {
        let (name, Lowering { problem, requirements, .. }) = (&self.entry.name, &self.lowering);
        // A condition has one file, or one for each of its steps.
        let has_files = |condition: &Condition, wanted: &dyn Fn(&String) -> bool| {
            let has_file = |condition: &Condition| wanted(&self.files[&condition.name]);
            has_file(condition)
                || !condition.steps.is_empty() && condition.steps.iter().all(has_file)
        };
        let lacking = problem
            .conditions
            .iter()
            .filter(|condition| !has_files(condition, &|file| texts.contains_key(file)));
        let missing = lacking
            .map(|condition| &condition.name)
            .chain(&problem.uncovered)
            .map(|what| format!("{name} {what}"))
            .collect();
        let outcome = |condition: &Condition| match has_files(condition, &|file| {
            texts.contains_key(file) && !rejected.contains_key(file)
        }) {
            _ if vacuous.contains(&condition.name.as_str()) => Outcome::Vacuous,
            true => Outcome::Proved,
            false => Outcome::Unknown,
        };
        let outcomes: BTreeMap<&str, Outcome> =
            problem.conditions.iter().map(|c| (c.name.as_str(), outcome(c))).collect();
        let judged = requirements.judge(&|condition| outcomes.get(condition).copied());
        Coverage {
            name,
            missing,
            vacuous,
            requirements: judged,
            has_claim: requirements.has_claim(),
            cross_check: None,
        }
    }
}

/// How far the certificates prove one algorithm.
struct Coverage<'a> {
    name: &'a str,
    /// The conditions without a file, and what has no condition.
    missing: Vec<String>,
    vacuous: Vec<&'a str>,
    requirements: Vec<(&'a Requirement, Status)>,
    has_claim: bool,
    /// Only with `--complete`.
    cross_check: Option<Result<Report, Box<Disagreement>>>,
}

impl Coverage<'_> {
    /// The verdict of `--complete`.
    fn verdict(&self) -> Verdict {
        let Some(Ok(compared)) = &self.cross_check else { return Verdict::Undecided };
        let complete = compared.confirms_a_step()
            && self.has_claim
            && self.missing.is_empty()
            && self.requirements.iter().all(|(_, status)| status.is_settled());
        Verdict::of(self.vacuous.is_empty()).and(if complete {
            Verdict::Holds
        } else {
            Verdict::Undecided
        })
    }

    fn print_objections(&self) {
        let name = self.name;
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
        if !self.has_claim {
            println!("{name}: NOTHING TO PROVE: {NO_CLAIM}");
        }
        match &self.cross_check {
            Some(Ok(report)) => {
                cross_check::lines(report).iter().for_each(|line| println!("{name}: {line}"))
            }
            Some(Err(disagreement)) => println!("{name}: {}", cross_check::defect(disagreement)),
            None => {}
        }
    }

    fn json(&self) -> Value {
        let requirements = output::requirements(&self.requirements);
        let compared = self.cross_check.as_ref().map(|result| match result {
            Ok(report) => cross_check::report_json(report),
            Err(disagreement) => cross_check::disagreement_json(disagreement),
        });
        json!({
            "algorithm": self.name, "requirements": requirements, "vacuous": self.vacuous, "nothing_to_prove": !self.has_claim,
            "cross_check": compared,
        })
    }
}

/// The files that are not certificates of what they should be, with the reasons. Each thread keeps
/// a solver.
fn rejected(
    files: &BTreeMap<String, String>,
    algorithms: &[Demanded<'_>],
    program: &Path,
) -> BTreeMap<String, String> {
    let expected = |file: &String| {
        let name = file.split('.').next().unwrap_or_default();
        let algorithm = algorithms.iter().find(|algorithm| algorithm.entry.name == name);
        let algorithm = algorithm.ok_or_else(|| {
            format!("unknown algorithm `{name}`: add its source, as in `certify FOLDER {name}.rs`")
        })?;
        let condition = algorithm
            .condition(file)
            .ok_or_else(|| format!("the file name matches no condition of `{name}`"))?;
        Ok((&algorithm.lowering.problem.terms, condition))
    };
    let jobs: Vec<(&String, &String, Result<_, String>)> =
        files.iter().map(|(file, text)| (file, text, expected(file))).collect();
    let check = |solver: &mut SolverProgram,
                 (file, text, expected): (&String, &String, Result<_, String>)| {
        let result = expected.and_then(|(terms, condition)| {
            check_condition(text, &certificate::condition(terms, condition), solver)
                .map_err(|why| why.to_string())
        });
        Ok::<_, Infallible>(result.err().map(|why| (file.clone(), why)))
    };
    let Ok(reasons) =
        heardof_parallel::map(threads(None), jobs, || Ok(SolverProgram::z3(program, LIMIT)), check);
    reasons.into_iter().flatten().collect()
}
