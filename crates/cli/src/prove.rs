//! `prove`: every verification condition, for all n.

pub(crate) mod adversary;
pub(crate) mod assumptions;
pub(crate) mod certificates;
pub(crate) mod components;
pub(crate) mod cross_check;
mod diagnose;
pub(crate) mod execution;
mod explain_proof;
mod hint;
mod html;
mod induction;
mod infer;
mod interim;
pub(crate) mod judgement;
mod object;
pub(crate) mod output;
mod progress;
mod record;
mod reuse;
mod second;
mod short;
mod stored;
pub(crate) mod witness;
mod words;
mod write;

use crate::args;
use crate::brief::{self, Detail};
use crate::check::for_proof::Violations;
use crate::check::threads;
use crate::registry::{Entry, Registry};
use crate::show::{json, now};
use crate::stage::{stage, times, uninterrupted};
use crate::ways::Known;
use crate::{Failure, Verdict, derived, explore, rustc, scenario};
use cross_check::Objection;
use heardof_explorer::warnings;
use heardof_prove::condition::Problem;
use heardof_prove::crosscheck::Report;
use heardof_prove::lower::Lowering;
use heardof_prove::minimal::minimise;
use heardof_prove::prove::{self, Proof, Settings, Shortcuts};
use heardof_prove::requirement::Requirements;
use heardof_prove::solver::{self, Choice};
use heardof_prove::{explain, notation};
use html::ProofPage;
use induction::Induction;
use infer::Inferred;
use interim::Interim;
use judgement::{Attempted, Judgement, judge};
use progress::Progress;
use record::Recorder;
use reuse::Reuse;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use stored::Stored;

/// The most work for minimising one proof, or for putting it into words.
const PROOF_EDITING: Duration = Duration::from_secs(10);

pub(crate) fn prove(registry: &Registry, args: &args::Prove) -> Result<Verdict, Failure> {
    let interim = Interim::new(args);
    let Some((found, start)) = interim.within_limit(|| attempt(registry, args, &interim))? else {
        return Ok(Verdict::Holds);
    };

    let Found { verdict, results, page, known, .. } = found;
    if let Some(path) = &args.html {
        explore::write(path, page.text())?;
    }
    if let Some(path) = &args.ways {
        explore::write(path, known.to_string())?;
    }
    print_summary(registry, verdict, results, start, args);
    Ok(verdict)
}

/// The results and the time at which the proofs began; `None` if the conditions are only listed.
fn attempt<'a>(
    registry: &Registry,
    args: &args::Prove,
    interim: &'a Interim,
) -> Result<Option<(Found<'a>, Instant)>, Failure> {
    scenario::check_name(args.evidence.save.as_deref())?;
    let named = entries(registry, args)?;
    let recorder = Recorder::new(registry, &named, args)?;
    let fixed = derived::for_proof(&named, &args.parameters)?;
    let mut entries = derived::or_original(&fixed, named);
    if !(args.list || args.show || args.only.is_some()) {
        entries = components::with_components(&entries);
    }

    entries.iter().for_each(|entry| interim.expect(&entry.name));

    let contracted =
        entries.iter().map(|entry| components::contracted(registry, entry, args.timeout));
    let contracted = contracted.collect::<Result<Vec<_>, _>>()?;
    let entries = entries.into_iter().zip(&contracted);
    let entries = Vec::from_iter(entries.map(|(own, with)| with.as_ref().unwrap_or(own)));

    let stored = entries.iter().copied().map(stored::extended).collect::<Result<Vec<_>, _>>()?;
    let entries = entries.into_iter().zip(&stored);
    let entries = Vec::from_iter(entries.map(|(own, with)| with.as_ref().unwrap_or(own)));
    if args.list || args.show {
        return list(entries, args).map(|()| None);
    }
    let start = now();
    Ok(Some((prove_all(registry, entries, &recorder, args, interim)?, start)))
}

/// Proves the entries, each of which follows its components.
fn prove_all<'a>(
    registry: &Registry,
    entries: Vec<&Entry>,
    recorder: &Recorder<'_>,
    args: &args::Prove,
    interim: &'a Interim,
) -> Result<Found<'a>, Failure> {
    let known = Known::read(registry, args.ways.as_deref())?;
    let settings = settings(args)?;
    let inferred = entries
        .iter()
        .map(|entry| infer::of(registry, entry, args, &settings, interim.remaining()))
        .collect::<Result<Vec<_>, Failure>>()?;
    let extended = entries
        .into_iter()
        .zip(&inferred)
        .map(|(entry, inferred)| inferred.as_ref().map_or(entry, |inferred| inferred.entry(entry)));
    let entries: Vec<&Entry> = extended.collect();
    let lowerings = entries
        .iter()
        .map(|entry| lowering(entry, args))
        .collect::<Result<Vec<Lowering>, Failure>>()?;
    let compared = cross_check::of_entries(registry, &entries, &lowerings, &settings);
    let solver = Some(settings.solver.clone());
    let rustc = rustc::Request { registry, flags: args.rustc, solver, timeout: args.timeout };
    let mut found = Found {
        verdict: Verdict::Holds,
        results: vec![],
        page: ProofPage::new(args.only.clone()),
        known,
        earlier: components::Verdicts::default(),
        interim,
    };
    let (mut problems, mut algorithms) = (vec![], vec![]);
    for (((entry, Lowering { problem, requirements, .. }), compared), inferred) in
        entries.into_iter().zip(lowerings).zip(compared).zip(&inferred)
    {
        match compared {
            Ok(_) if stops_at_run(entry, &problem, inferred.as_ref(), args) => {
                found.finish(entry, Verdict::Violated, None);
                save(registry, entry, inferred.as_ref().and_then(Inferred::violations), args)?;
                found.earlier.record(entry, Verdict::Violated);
                recorder.withdraw(entry)?;
            }
            Ok(cross_check) => {
                // A component starts with the ways of its algorithm.
                let mut ways = found.known.of(&entry.machine.algorithm().name);
                ways.extend(found.known.of(&entry.name));
                ways.extend(inferred.iter().flat_map(Inferred::ways));
                problems.push(Problem { ways, ..problem });
                algorithms.push(Checked {
                    rustc: &rustc,
                    recorder,
                    entry,
                    requirements,
                    cross_check,
                    inferred: inferred.as_ref(),
                });
            }
            // Wrong formulas get neither verdicts nor certificates.
            Err(objection) => {
                found.page.defect(&entry.name, &objection);
                let result = report_defect(entry, &problem, &objection, args);
                found.finish(entry, Verdict::Undecided, Some(result));
                recorder.withdraw(entry)?;
            }
        }
    }
    // What else is asked for takes solvers, too: then it is one algorithm after the other.
    let together = if args.asks_for_proofs() || args.vacuity { 1 } else { problems.len().max(1) };
    for (algorithms, problems) in algorithms.chunks(together).zip(problems.chunks(together)) {
        prove_these(algorithms, problems, args, &settings, &mut found)?;
    }
    Ok(found)
}

/// Reports a run that the inference has found, unless the arguments ask about the conditions.
fn stops_at_run(
    entry: &Entry,
    problem: &Problem,
    inferred: Option<&Inferred>,
    args: &args::Prove,
) -> bool {
    let inferred = inferred.filter(|_| args.detail() == Detail::Short && !args.asks_for_proofs());
    let Some((runs, time)) = inferred.and_then(|it| Some((it.violations()?, it.time))) else {
        return false;
    };

    println!("{}", short::refutation(entry, problem, runs, time.as_secs_f64()));
    true
}

/// Writes the run that the report shows first, if `--save` asks for it.
fn save(
    registry: &Registry,
    judged: &Entry,
    runs: Option<&Violations>,
    args: &args::Prove,
) -> Result<(), Failure> {
    let written = entries(registry, args)?.into_iter().find(|entry| entry.name == judged.name);
    let Some((path, entry)) = args.evidence.save.as_ref().zip(written) else { return Ok(()) };
    let Some(runs) = runs else {
        eprintln!("note: no run refutes {}, so --save writes nothing", entry.name);
        return Ok(());
    };
    explore::save(registry, entry, &runs.first().0, path)
}

/// Prints the object of `--json`, or else the algorithms that `--all` has left out.
fn print_summary(
    registry: &Registry,
    verdict: Verdict,
    results: Vec<Value>,
    start: Instant,
    args: &args::Prove,
) {
    let gaps = registry
        .right()
        .filter(|_| args.all)
        .filter_map(|entry| Some((&entry.name, registry.gap(&entry.name)?)));
    if args.json {
        let gaps: Vec<Value> =
            gaps.map(|(name, why)| json!({ "algorithm": name, "why": why })).collect();
        println!(
            "{}",
            json(
                verdict,
                start.elapsed().as_secs_f64(),
                json!({ "algorithms": results, "not_proved": gaps })
            )
        );
    } else {
        gaps.for_each(|(name, why)| println!("{name}: NOT PROVED FOR EVERY n: {why}"));
    }
}

/// Shows the conditions, which takes no solver.
fn list(entries: Vec<&Entry>, args: &args::Prove) -> Result<(), Failure> {
    for entry in entries {
        let problem = lowering(entry, args)?.problem;
        for condition in &problem.conditions {
            println!("{}", condition.name);
            if args.show {
                condition
                    .hypotheses
                    .iter()
                    .for_each(|h| println!("  {}: {}", h.label, problem.terms.display(h.formula)));
                println!("  goal: {}", problem.terms.display(condition.goal));
            }
        }
        problem.uncovered.iter().for_each(|u| println!("not covered: {u}"));
    }
    Ok(())
}

/// The algorithms asked for.
fn entries<'a>(registry: &'a Registry, args: &args::Prove) -> Result<Vec<&'a Entry>, Failure> {
    if args.all {
        return Ok(registry.right().filter(|entry| registry.gap(&entry.name).is_none()).collect());
    }
    registry.named(&args.algorithms)
}

fn settings(args: &args::Prove) -> Result<Settings, Failure> {
    Ok(Settings {
        solver: solver(args)?,
        seed: args.solver_seed,
        timeout: args.timeout,
        threads: threads(args.threads),
    })
}

/// The solver that searches. That a second one is there, if there has to be one, is seen before
/// anything is proved.
pub(crate) fn solver(args: &args::Prove) -> Result<Choice, Failure> {
    let find = |choice| solver::locate(&choice).map_err(|e| Failure::usage(e.to_string()));
    match args.solver {
        args::SolverChoice::Z3 => find(Choice::Z3),
        args::SolverChoice::Cvc5 => find(Choice::Cvc5),
        args::SolverChoice::Both => find(Choice::Cvc5).and_then(|_| find(Choice::Z3)),
    }
}

/// The conditions of an algorithm, as far as `--only` asks for them.
fn lowering(entry: &Entry, args: &args::Prove) -> Result<Lowering, Failure> {
    let mut lowering = cross_check::lower(entry, args.timeout);
    notation::set(&mut lowering, entry.machine.algorithm());
    let problem = &mut lowering.problem;
    if let Some(only) = &args.only {
        // The conditions of `linearizable` say little by themselves.
        let algorithm = entry.machine.algorithm();
        let is_named = |k: &usize| algorithm.specs[*k].name.contains(only.as_str());
        let object = algorithm.linearizable().filter(is_named).map(|k| &algorithm.specs[k].name);
        let premises = object.map(|name| lowering.requirements.basis(name)).unwrap_or_default();
        problem.conditions.retain(|c| c.name.contains(only.as_str()) || premises.contains(&c.name));
        if problem.conditions.is_empty() {
            return Err(Failure::usage(format!(
                "--only {only}: no condition of {} has this in its name; --list shows all",
                entry.name
            )));
        }
    }
    Ok(lowering)
}

/// An algorithm whose formulas have passed the cross-check.
struct Checked<'a> {
    rustc: &'a rustc::Request<'a>,
    recorder: &'a Recorder<'a>,
    entry: &'a Entry,
    requirements: Requirements,
    cross_check: Report,
    inferred: Option<&'a Inferred>,
}

/// Prints an objection of the cross-check, and returns the algorithm's object for `--json`.
fn report_defect(
    entry: &Entry,
    problem: &Problem,
    objection: &Objection,
    args: &args::Prove,
) -> Value {
    if !args.json {
        println!("{}\n{}\n", entry.heading(), objection.text());
    }
    output::defect(&entry.name, problem, objection)
}

/// What came of all algorithms so far.
struct Found<'a> {
    verdict: Verdict,
    results: Vec<Value>,
    page: ProofPage,
    known: Known,
    earlier: components::Verdicts,
    interim: &'a Interim,
}

impl Found<'_> {
    /// Adds an algorithm that has its report, with its object for `--json`.
    fn finish(&mut self, entry: &Entry, verdict: Verdict, result: Option<Value>) {
        self.interim.finish(&entry.name, verdict, result.as_ref());
        self.verdict = self.verdict.and(verdict);
        self.results.extend(result);
    }
}

/// Proves these problems of these algorithms, and reports each as it ends.
fn prove_these(
    algorithms: &[Checked<'_>],
    problems: &[Problem],
    args: &args::Prove,
    settings: &Settings,
    found: &mut Found<'_>,
) -> Result<(), Failure> {
    let look_up = |(algorithm, problem): (&Checked<'_>, _)| {
        Reuse::new(algorithm.entry, problem, args, settings)
    };
    let reuse = Vec::from_iter(algorithms.iter().zip(problems).map(look_up));
    let remaining = Vec::from_iter(reuse.iter().map(Reuse::remaining));
    let names = Vec::from_iter(algorithms.iter().map(|algorithm| algorithm.entry.name.as_str()));
    let progress = Progress::new(&names, &remaining, args);
    let interim = found.interim;
    for (checked, reuse) in algorithms.iter().zip(&reuse) {
        interim.begin(&checked.entry.name, (reuse.problem, &checked.requirements), reuse.reused());
    }

    let done = |which: usize, proof: &Proof| {
        interim.add(names[which], proof);
        reuse[which].record(proof);
        progress.add(which, proof);
    };
    let mut reported = Ok(());
    let mut ended = |which: usize, proofs| {
        let one = progress.report(|since| {
            report(&algorithms[which], args, &reuse[which], proofs, settings, since, found)
        });
        reported = std::mem::replace(&mut reported, Ok(())).and(one);
    };

    // A search for small counterexamples would only repeat what a complete inference has done.
    let are_inferred = algorithms.iter().all(|it| it.inferred.is_some_and(Inferred::is_complete));
    let shortcuts = Shortcuts {
        stop_at_refutation: !args.keep_going
            && args.evidence.certificates.is_none()
            && !are_inferred,
        early_quantifiers: !args.asks_for_proofs(),
    };
    let proved = std::thread::scope(|scope| {
        // With reused proofs, rustc takes longer than the search, which leaves cores idle.
        if settings.threads > 1
            && let Some(k) = reuse.iter().position(|reuse| reuse.reused().contains(&true))
        {
            let Checked { rustc, entry, .. } = algorithms[k];
            scope.spawn(move || rustc.compile_ahead(entry));
        }
        progress.during(|| prove::prove_each(&remaining, settings, shortcuts, &done, &mut ended))
    });
    proved.map_err(|e| Failure::usage(e.to_string()))?;
    reported
}

/// What became of one algorithm, whose proofs have been searched for `since` then.
fn report(
    checked: &Checked<'_>,
    args: &args::Prove,
    reuse: &Reuse<'_>,
    searched: Vec<Proof>,
    settings: &Settings,
    since: Instant,
    found: &mut Found<'_>,
) -> Result<(), Failure> {
    let Checked { rustc, recorder, entry, requirements, cross_check, inferred } = checked;
    let problem = reuse.problem;
    let mut proofs = reuse.complete(searched);
    finish_proofs(checked, args, problem, &mut proofs, settings, &mut found.known)?;
    let attempted = Attempted {
        entry,
        problem,
        requirements,
        cross_check,
        proofs: &proofs,
        reused: reuse.reused(),
        known_runs: inferred.map_or(&[], Inferred::runs),
        earlier: &found.earlier,
    };
    let (mut judgement, inductions) = found
        .interim
        .during_diagnosis(&entry.name, || diagnosed(attempted, *inferred, args, settings))?;
    let confirmation = rustc.confirm(entry, judgement.verdict)?;
    confirmation.withhold(&mut judgement.requirements);
    judgement.verdict = judgement.verdict.and(confirmation.verdict());

    let seconds = (since.elapsed() + inferred.map(|inferred| inferred.time).unwrap_or_default())
        .as_secs_f64();
    let mut result = output::result(entry, problem, &judgement, seconds);
    if let Some(inferred) = inferred {
        inferred.add_json(&mut result, entry, &judgement);
        result["induction"] = inductions.iter().map(Induction::json).collect();
    }
    result["rustc"] = confirmation.json();

    let output = uninterrupted();
    if !args.json {
        print_report(checked, args, problem, &judgement, &inductions, &confirmation, seconds);
    }
    save(rustc.registry, entry, judgement.runs.as_ref(), args)?;
    recorder.judged(entry, inferred.and_then(Inferred::rewritten), &judgement)?;
    found.interim.finish(&entry.name, judgement.verdict, Some(&result));
    drop(output);

    if args.explain || args.html.is_some() {
        let explanations = {
            let work = times(PROOF_EDITING, proof_count(problem));
            let _stage = stage(&entry.name, "explaining the proofs", work);
            explain::explain(&proofs, settings).map_err(|e| Failure::usage(e.to_string()))?
        };
        found.page.algorithm(
            &format!("{}{}", entry.name, entry.restriction()),
            problem,
            &judgement.conditions,
            &explanations,
            seconds,
        );
        inductions.iter().for_each(|induction| found.page.preformatted(&induction.text()));
        if let Some(inferred) = inferred {
            found.page.preformatted(&inferred.functions_text());
            found.page.preformatted(&inferred.failure_text(judgement.verdict));
        }
        found.page.requirements(&judgement);
        if args.explain {
            explain_proof::print(&judgement.conditions, &explanations);
        }
    }
    found.verdict = found.verdict.and(judgement.verdict);
    found.results.push(result);
    if args.only.is_none() {
        found.earlier.record(entry, judgement.verdict);
    }
    Ok(())
}

/// Judges the answers of the prover, and looks for the causes of those that fail.
fn diagnosed<'a>(
    attempted: Attempted<'a>,
    inferred: Option<&Inferred>,
    args: &args::Prove,
    settings: &Settings,
) -> Result<(Judgement<'a>, Vec<Induction>), Failure> {
    let Attempted { entry, problem, .. } = attempted;
    let mut judgement = judge(attempted, args, settings)?;
    let mut inductions = vec![];
    if let Some(inferred) = inferred {
        judgement.verdict = judgement.verdict.and(inferred.verdict());
        inductions = induction::examine(entry, &mut judgement, settings)?;
    }

    if judgement.runs.is_none() || args.detail() != Detail::Short {
        diagnose::add_hints(&entry.name, problem, &mut judgement.conditions, args, settings);
    }
    Ok((judgement, inductions))
}

/// A condition over several rounds has a proof for each.
fn proof_count(problem: &Problem) -> usize {
    problem.conditions.iter().map(|condition| 1 + condition.steps.len()).sum()
}

/// Notes the ways of the proofs, and minimises and writes them if the arguments ask for it.
fn finish_proofs(
    Checked { entry, inferred, .. }: &Checked<'_>,
    args: &args::Prove,
    problem: &Problem,
    proofs: &mut [Proof],
    settings: &Settings,
    known: &mut Known,
) -> Result<(), Failure> {
    let failed = |e: solver::SolverError| Failure::usage(e.to_string());
    let count = proof_count(problem);
    if args.evidence.certificates.is_some() {
        let work = times(settings.timeout, count);
        let _stage = stage(&entry.name, "searching for proofs with certificates", work);
        prove::make_certifiable(problem, proofs, settings).map_err(failed)?;
    }
    known.learn(&entry.name, proofs);
    if args.asks_for_proofs() {
        let _stage = stage(&entry.name, "minimising the proofs", times(PROOF_EDITING, count));
        minimise(proofs, settings).map_err(failed)?;
    }
    if let Some(folder) = &args.evidence.certificates {
        let work = times(PROOF_EDITING, count) + Duration::from_secs(certificates::LIMIT);
        let _stage = stage(&entry.name, "writing the certificates", work);
        certificates::write(entry, folder, problem, proofs)?;

        let stored = Stored::of(entry)?;
        let unwritten = inferred.map(Inferred::unwritten).unwrap_or_default();
        let source = format!("{}{unwritten}", stored.as_ref().map_or("", Stored::source));
        certificates::write_inferred(entry, folder, &source)?;
    }
    Ok(())
}

fn print_report(
    Checked { entry, inferred, rustc: request, .. }: &Checked<'_>,
    args: &args::Prove,
    problem: &Problem,
    judgement: &Judgement<'_>,
    inductions: &[Induction],
    confirmation: &rustc::Confirmation,
    seconds: f64,
) {
    let with = inferred.map(Inferred::summary).unwrap_or_default();
    let witnesses = judgement
        .witnesses
        .iter()
        .filter(|_| judgement.verdict == Verdict::Holds && !entry.machine.algorithm().is_object());
    let reservation = witness::reservation(witnesses);
    let scope = match (&args.only, judgement.verdict) {
        (Some(_), Verdict::Holds) => "; no verdict on the conditions that --only skipped",
        _ => "",
    };
    let totals = output::totals(entry, problem, judgement);
    let rustc = confirmation.summary();
    let named = entries(request.registry, args).unwrap_or_default();
    let notes = named
        .into_iter()
        .filter(|it| it.name == entry.name)
        .flat_map(|it| warnings::notes(&it.program()));
    let stale = (judgement.verdict != Verdict::Holds).then(|| stored::advice(entry)).flatten();
    let notes = String::from_iter(notes.map(|note| format!("note: {note}\n")).chain(stale));
    let last_line = format!("{totals}{with}{rustc}{reservation}{scope} ({seconds:.2} s)");

    let heading = confirmation.heading(entry);
    if args.detail() == Detail::Short {
        let text = short::text(entry, problem, judgement, inductions, *inferred);
        let objection = (confirmation.verdict() != Verdict::Holds).then(|| confirmation.text());
        let text = format!("{heading}\n{}{text}{notes}", objection.unwrap_or_default());
        let ending = short::ending(&totals, &(rustc + &reservation), seconds);
        return println!("{}{ending}\n", brief::fitted(&text));
    }
    if args.detail().for_verdict(judgement.verdict) == Detail::Brief {
        brief::print(&(output::assumptions(problem) + &notes));
        if args.only.is_none() {
            brief::print(&output::requirements_by_status(entry, judgement));
        }
        return brief::print(&format!("{heading}: {last_line}"));
    }

    println!("{heading}");
    judgement.runs.iter().for_each(|runs| runs.print(entry));
    inferred.iter().for_each(|inferred| print!("{}", inferred.functions_text()));
    // Inferred functions have many conditions, and the table of requirements has their
    // verdicts.
    let is_brief = inferred.is_some_and(Inferred::has_functions);
    let shown = judgement.conditions.iter().filter(|judged| !judged.is_superseded);
    output::print_conditions(
        problem,
        shown.filter(|judged| !is_brief || judged.verdict != Verdict::Holds),
    );
    inductions.iter().for_each(|induction| print!("\n{}", induction.text()));
    diagnose::print_hints(&judgement.conditions);
    output::print_growth_advice(entry, &judgement.conditions);
    if judgement.runs.is_none()
        && judgement.conditions.iter().any(|judged| !judged.is_proved())
        && !inferred.is_some_and(Inferred::reads_sent_fields)
        && stored::advice(entry).is_none()
        && let Some(advice) = adversary::history_advice(entry)
    {
        println!("{advice}");
    }
    if args.only.is_none() {
        output::print_requirements(judgement);
        if judgement.verdict == Verdict::Holds {
            print!("{}", crate::lock_step::line(entry));
            let algorithm = entry.machine.algorithm();
            algorithm.is_object().then(|| print!("{}", object::coverage(algorithm)));
        }
    }
    if judgement.conditions.iter().any(|j| j.refuted.is_some() || j.hint.is_some()) {
        println!();
    }
    inferred.iter().for_each(|inferred| print!("{}", inferred.failure_text(judgement.verdict)));
    println!("{}{}{notes}{last_line}\n", confirmation.text(), output::evidence(judgement));
}
