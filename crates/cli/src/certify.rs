//! `certify`: checks proofs independently of the prover, against the conditions generated from the algorithms.

use crate::args;
use crate::check::threads;
use crate::registry::Registry;
use crate::show::{json, now};
use crate::{Failure, Verdict};
use heardof_certify::{SolverProgram, check_condition};
use heardof_prove::certificate;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::prove::Proof;
use heardof_prove::solver::{self, Choice};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::{Path, PathBuf};

/// The most seconds that the solver may take for one certificate.
const LIMIT: u64 = 60;

pub fn certify(registry: &Registry, args: &args::Certify) -> Result<Verdict, Failure> {
    let start = now();
    let program = match solver::locate(&Choice::Z3).map_err(|e| Failure::usage(e.to_string()))? {
        Choice::At(path) => path,
        _ => PathBuf::from("z3"),
    };
    let failed = |path: &Path, e: std::io::Error| Failure::usage(format!("{}: {e}", path.display()));
    let entries = std::fs::read_dir(&args.folder).map_err(|e| failed(&args.folder, e))?;
    let mut texts = BTreeMap::new();
    for entry in entries {
        let path = entry.map_err(|e| failed(&args.folder, e))?.path();
        if path.extension().is_some_and(|e| e == "cert") {
            let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            texts.insert(name, std::fs::read_to_string(&path).map_err(|e| failed(&path, e))?);
        }
    }
    if texts.is_empty() {
        return Err(Failure::usage(format!("{}: no certificate (*.cert); `prove --certificates` writes them", args.folder.display())));
    }
    let demanded = Demanded::of(registry, &args.algorithms, &texts)?;
    let rejected = rejected(&texts, &demanded, &program);
    let missing: Vec<&String> = demanded
        .conditions
        .iter()
        .filter(|(_, files)| !files.iter().any(|f| f.iter().all(|f| texts.contains_key(f))))
        .map(|(name, _)| name)
        .collect();
    let is_incomplete = args.complete && !missing.is_empty();
    let verdict = Verdict::of(rejected.is_empty()).and(if is_incomplete { Verdict::Undecided } else { Verdict::Holds });
    let seconds = start.elapsed().as_secs_f64();
    if args.json {
        println!("{}", json(verdict, seconds, json!({ "certificates": texts.len(), "rejected": rejected, "missing": missing })));
        return Ok(verdict);
    }
    demanded.sources.values().for_each(|source| println!("{source}"));
    rejected.iter().for_each(|line| println!("REJECTED {line}"));
    missing.iter().for_each(|name| println!("no certificate: {name}"));
    if !rejected.is_empty() {
        println!("help: if the algorithm has changed, write the certificates again with `prove --certificates`");
    }
    let lacking = if missing.is_empty() { String::new() } else { format!("; conditions WITHOUT a certificate: {}", missing.len()) };
    println!(
        "{} certificates: {} accepted, {} rejected{lacking} ({seconds:.2} s)",
        texts.len(),
        texts.len() - rejected.len(),
        rejected.len()
    );
    Ok(verdict)
}

/// What the texts of the algorithms demand.
#[derive(Default)]
struct Demanded {
    /// For each algorithm, a heading that shows where it was taken from.
    sources: BTreeMap<String, String>,
    /// For each file name, the condition that a certificate in this file is of.
    texts: BTreeMap<String, String>,
    /// For each condition of an algorithm the sets of files each of which proves it: one, or one for each of its steps.
    conditions: BTreeMap<String, Vec<Vec<String>>>,
}

impl Demanded {
    /// Of the algorithms to which some of the files belong: those that `words` name, and otherwise those of the program.
    fn of(registry: &Registry, words: &[String], files: &BTreeMap<String, String>) -> Result<Demanded, Failure> {
        let algorithms: BTreeSet<&str> = files.keys().filter_map(|name| name.split('.').next()).collect();
        let given = registry.named(words)?;
        for word in words {
            if !registry.named(std::slice::from_ref(word))?.iter().any(|entry| algorithms.contains(entry.name.as_str())) {
                let found = algorithms.iter().copied().collect::<Vec<_>>().join(", ");
                return Err(Failure::usage(format!("{word}: the folder has no certificate for it, only for {found}")));
            }
        }
        let find = |name: &&str| given.iter().find(|e| e.name == **name).copied().or_else(|| registry.find(name).ok());
        let mut demanded = Demanded::default();
        for entry in algorithms.iter().filter_map(find) {
            let problem = heardof_prove::lower::lower(entry.machine.algorithm());
            let source = if entry.file.is_some() { entry.heading() } else { format!("{} (built into this program)", entry.name) };
            demanded.sources.insert(entry.name.clone(), source);
            // No set of files proves what has no formula.
            demanded.conditions.extend(problem.uncovered.iter().map(|what| (format!("{} {what}", entry.name), vec![])));
            for condition in &problem.conditions {
                let mut ways = vec![vec![file_name(&entry.name, &condition.name)]];
                if !condition.steps.is_empty() {
                    ways.push(condition.steps.iter().map(|step| file_name(&entry.name, &step.name)).collect());
                }
                demanded.conditions.insert(format!("{} {}", entry.name, condition.name), ways);
                for one in std::iter::once(condition).chain(&condition.steps) {
                    demanded.enter(&entry.name, &problem, one);
                }
            }
        }
        Ok(demanded)
    }
    fn enter(&mut self, algorithm: &str, problem: &Problem, condition: &Condition) {
        self.texts.insert(file_name(algorithm, &condition.name), certificate::condition(&problem.terms, condition));
    }
}

/// The files that are not certificates of what they should be, in the order of their names, and why. Each thread keeps a solver.
fn rejected(files: &BTreeMap<String, String>, demanded: &Demanded, program: &Path) -> Vec<String> {
    let check = |solver: &mut SolverProgram, (name, text): (&String, &String)| {
        let result = match demanded.texts.get(name) {
            Some(condition) => check_condition(text, condition, solver).map_err(|why| why.to_string()),
            None => Err(match name.split('.').next().unwrap_or_default() {
                algorithm if demanded.sources.contains_key(algorithm) => format!("the file name matches no condition of `{algorithm}`"),
                algorithm => format!("unknown algorithm `{algorithm}`: name its source file after the folder"),
            }),
        };
        Ok::<_, Infallible>(result.err().map(|why| format!("{name}: {why}")))
    };
    let Ok(reasons) = heardof_parallel::map(threads(None), files, || Ok(SolverProgram::z3(program, LIMIT)), check);
    reasons.into_iter().flatten().collect()
}

/// The file that a certificate is in.
fn file_name(algorithm: &str, condition: &str) -> String {
    format!("{algorithm}.{}.cert", condition.replace(['/', ':', '@', ' '], "_"))
}

/// One file for each condition that was proved by ground formulas.
pub fn write(algorithm: &str, folder: &Path, problem: &Problem, proofs: &[Proof]) -> Result<(), Failure> {
    let failed = |path: &Path, e: std::io::Error| Failure::usage(format!("{}: {e}", path.display()));
    std::fs::create_dir_all(folder).map_err(|e| failed(folder, e))?;
    for (condition, proof) in problem.conditions.iter().zip(proofs) {
        for (name, text) in proof.certificates(condition) {
            let path = folder.join(file_name(algorithm, &name));
            std::fs::write(&path, text).map_err(|e| failed(&path, e))?;
        }
    }
    Ok(())
}
