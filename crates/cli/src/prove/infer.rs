//! `prove --infer`: infers invariants from the algorithm, and proves the specification with them.

use super::judgement::{Attempted, Judgement, judge};
use super::{output, report_defect, settings};
use crate::args;
use crate::check::watchdog::{Limits, default_memory_limit};
use crate::registry::Entry;
use crate::show::{json, now, spinner, table};
use crate::{Failure, Verdict};
use heardof_infer::candidate::source;
use heardof_infer::{Inference, Report, Settings};
use heardof_prove::condition::Problem;
use heardof_prove::prove;
use serde_json::{Value, json};
use std::time::Duration;

/// The most that one condition may take: most of the conditions that are proved at all are proved in a fraction of this.
const CONDITION: Duration = Duration::from_secs(5);

pub fn infer(entries: Vec<&Entry>, args: &args::Prove) -> Result<Verdict, Failure> {
    let start = now();
    let (mut verdict, mut results) = (Verdict::Holds, vec![]);
    if args.solver == args::SolverChoice::Both {
        return Err(Failure::usage("--infer takes one solver; paste the inferred invariants, then prove them with --solver both"));
    }
    let prover = settings(args)?;
    for entry in entries {
        let (one, figures) = infer_one(entry, args, &prover)?;
        verdict = verdict.and(one);
        results.push(figures);
    }
    if args.json {
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), json!({ "algorithms": results })));
    }
    Ok(verdict)
}

fn infer_one(entry: &Entry, args: &args::Prove, prover: &prove::Settings) -> Result<(Verdict, Value), Failure> {
    let start = now();
    let prove::Settings { solver, seed, timeout, threads } = prover.clone();
    let settings = Settings { solver, seed, threads, condition: timeout.min(CONDITION), budget: timeout };
    let bar = spinner(args.json);
    let progress = |news| bar.set_message(format!("{}: {news}", entry.name));
    let (algorithm, exploration) = (entry.machine.algorithm(), Limits { time: Some(timeout), memory: default_memory_limit() });
    let inference = exploration.enforce(|interrupt| heardof_infer::infer_and_prove(algorithm, &settings, timeout, interrupt, &progress));
    bar.finish_and_clear();
    let Inference { report, lowering, cross_check, .. } = inference.map_err(|e| Failure::usage(e.to_string()))?;
    let problem = &lowering.problem;
    let cross_check = match &cross_check {
        Ok(compared) => compared,
        Err(disagreement) => return Ok((Verdict::Undecided, report_defect(entry, problem, disagreement, args))),
    };
    let judgement =
        judge(Attempted { entry, problem, requirements: &lowering.requirements, cross_check, proofs: &report.proofs }, args, prover)?;
    let seconds = start.elapsed().as_secs_f64();
    if !args.json {
        print_search(entry, &report);
        print_verdicts(entry, problem, &report, &judgement, seconds);
    }
    Ok((judgement.verdict, result(entry, problem, &report, &judgement, seconds)))
}

fn print_search(entry: &Entry, report: &Report) {
    let written = if report.deleted.is_empty() { "none".into() } else { report.deleted.join(", ") };
    println!("{}\nwritten invariants, which the search does not assume: {written}\n", entry.heading());
    let mut rows = vec![["template", "candidates", "says"].map(String::from).to_vec()];
    rows.extend(report.drawn.iter().map(|d| vec![d.template.to_string(), d.candidates.to_string(), d.says.to_string()]));
    print!("{}", table(&rows));
    let left = &report.left;
    println!("\n{} candidates, each formula before each round", left.drawn);
    println!("{} of them hold in all {} states reachable with n = 1..{}", left.reachable, left.states, left.explored);
    println!("{} of these are preserved by every round with n = 1..{}", left.inductive, left.searched);
    println!("{} are chosen as invariants:\n", report.needed);
    for invariant in &report.invariants {
        source(invariant).lines().for_each(|line| println!("    {line}"));
    }
    println!();
}

fn print_verdicts(entry: &Entry, problem: &Problem, report: &Report, judgement: &Judgement<'_>, seconds: f64) {
    output::print_conditions(problem, judgement.conditions.iter().filter(|judged| judged.verdict != Verdict::Holds));
    output::print_requirements(judgement);
    println!();
    if report.properties.iter().any(|property| !property.missing.is_empty()) {
        let why = if report.hurried { "the time limit was reached" } else { "no other choice of candidates is left" };
        println!("not all safety properties are proved: {why}");
    }
    println!("{}, with {} inferred invariants ({seconds:.2} s)\n", output::summary(entry, problem, judgement), report.invariants.len());
}

fn result(entry: &Entry, problem: &Problem, report: &Report, judgement: &Judgement<'_>, seconds: f64) -> Value {
    let left = &report.left;
    let templates: Vec<Value> =
        report.drawn.iter().map(|d| json!({ "template": d.template, "candidates": d.candidates, "says": d.says })).collect();
    let invariants: Vec<Value> = report.invariants.iter().map(|i| json!({ "name": i.name, "source": source(i) })).collect();
    let is_proved = |name: &str| judgement.requirements.iter().all(|(r, status)| r.name != name || status.is_established());
    let properties: Vec<Value> = report
        .properties
        .iter()
        .map(|p| json!({ "property": p.name, "verdict": if is_proved(&p.name) { "proved" } else { "unproved" }, "missing": p.missing }))
        .collect();
    let search = [
        ("deleted", json!(report.deleted)),
        ("templates", json!(templates)),
        ("candidates", json!(left.drawn)),
        ("reachable", json!(left.reachable)),
        ("states", json!(left.states)),
        ("inductive", json!(left.inductive)),
        ("needed", json!(report.needed)),
        ("invariants", json!(invariants)),
        ("properties", json!(properties)),
    ];
    let mut result = output::result(entry, problem, judgement, seconds);
    search.into_iter().for_each(|(field, value)| result[field] = value);
    result
}
