//! `check`: figures as a table, violations as runs that a person can follow.

pub(crate) mod bounds;
pub(crate) mod for_proof;
mod late;
mod requirements;
pub(crate) mod search;
mod short;
pub(crate) mod watchdog;

use crate::args;
use crate::branches::{Recorder, SplitRecorder};
use crate::brief::{self, Detail};
use crate::counterexample::{Printer, meant, violation_json};
use crate::registry::{Entry, Registry, quoted};
use crate::show::{grouped, json, now, program, spinner};
use crate::{Failure, Verdict};
use heardof_check::limits::Cause;
use heardof_check::options::parameter_values;
use heardof_check::run::search::{Origin, add_complete_part};
use heardof_check::{
    Assessment, CheckError, Limit, Monitor, Note, Options, Progress, Report, Values, Violation,
    assess, assess_induction,
};
use heardof_core::machine::Machine;
use heardof_core::{Bounds, Datum};
use heardof_explorer::checking::{Checked, Deepening, Explored, Plan};
use heardof_explorer::diagnosis::Diagnosis;
use heardof_explorer::page::story::Story;
use heardof_explorer::page::{Page, tell};
use heardof_explorer::parameters::constraint;
use heardof_explorer::report::{
    figures_text, induction_figures_text, induction_summary, omit_conjuncts, progress_text,
    requirements_text, states_text, verdict,
};
use serde_json::{Value, json};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};
use watchdog::Limits;

/// The time for one algorithm if neither `-n` nor `--time-limit` is given, and the check is not a
/// search.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(60);

/// The most worker threads. The operating system refuses to start an arbitrary number.
const MAX_THREADS: usize = 256;

/// What the checker refuses, with what the user can do about it.
fn refused(entry: &Entry, args: &args::Check, error: CheckError) -> Failure {
    match error {
        CheckError::NoParameters { .. } if let Some(roles) = &args.roles.roles => {
            crate::roles::excluded(entry, roles)
        }
        CheckError::NoParameters { n } => no_parameters(entry, n, &args.parameters),
        other => Failure::usage(format!("{}: {other}", entry.name)),
    }
}

/// No parameters, or not those given, satisfy the constraint with n processes.
pub(crate) fn no_parameters(entry: &Entry, n: usize, given: &[String]) -> Failure {
    let fixed = parameters(&*entry.machine, given).unwrap_or_default();
    let given: Vec<String> = given.iter().map(|p| format!(" --param {p}")).collect();
    let a = entry.machine.algorithm();
    if let Some(why) = fixed.iter().find_map(|(_, value)| heardof_core::roles::misfit(value, n)) {
        return Failure::usage(format!("{} -n {n}{}: {why}", entry.name, given.concat()));
    }
    if let Err(error) = parameter_values(
        heardof_core::ir::schedule::given_sort(a),
        &Bounds { n, values: n, phases: 1, nat: n },
        &fixed,
    ) {
        return Failure::usage(format!(
            "{} -n {n}{}: {error}; fix some with --param",
            entry.name,
            given.concat()
        ));
    }
    Failure::usage(format!(
        "{} -n {n}{}: expected parameters with {}",
        entry.name,
        given.concat(),
        constraint(a)
    ))
}

/// `k=v` read as a value of the parameter's sort.
pub(crate) fn parameters(
    machine: &dyn Machine,
    given: &[String],
) -> Result<Vec<(String, Datum)>, Failure> {
    heardof_explorer::arguments::parameters(machine.algorithm(), given).map_err(Failure::usage)
}

/// So many threads as cores, unless told otherwise.
pub(crate) fn threads(given: Option<usize>) -> usize {
    given
        .unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from))
        .min(MAX_THREADS)
}

/// The plan of these arguments, without the parameters.
fn plan(args: &args::Check) -> Plan {
    let options = Options {
        n: args.n.clone(),
        phases: args.phases,
        reduce: !args.engine.no_reduction,
        liveness: !args.no_liveness,
        threads: threads(args.threads),
        ..Options::default()
    };
    let values = args.values.map(|values| match values {
        args::Values::Fixed(k) => Values::Fixed(k),
        args::Values::N => Values::N,
    });
    let deepening = match (args.all, args.shallow) {
        (true, _) => Deepening::Never,
        (false, true) => Deepening::NotForGivenSizes,
        (false, false) => Deepening::WhereUseful,
    };
    Plan { options, values, time_limit: args.time_limit, seed: args.seed, deepening }
}

fn options(entry: &Entry, args: &args::Check) -> Result<Options, Failure> {
    let mut parameters = parameters(&*entry.machine, &args.parameters)?;
    if let Some(given) = &args.roles.roles {
        parameters.push(crate::roles::fixed(entry.machine.algorithm(), given)?);
    }
    Ok(Options { parameters, ..plan(args).options(entry.machine.algorithm()) })
}

/// What is left of the limits for an algorithm whose check has `begun` earlier.
fn limits(args: &args::Check, begun: Instant) -> Limits {
    let time = args.time_limit.or(args.n.is_none().then_some(DEFAULT_TIME_LIMIT));
    let time = time.map(|limit| limit.saturating_sub(begun.elapsed()));
    Limits { time, memory: args.memory_limit.or_else(watchdog::default_memory_limit) }
}

/// How long a violation waits for the rest of a check, so that a short one is a table with its
/// violations below.
const PATIENCE: Duration = Duration::from_secs(1);

/// Does it, and shows what it sends once that has waited for [`PATIENCE`]; with the result come the
/// violations that were shown, and the others.
fn showing<T>(
    show: &(dyn Fn(&Violation) + Sync),
    work: &dyn Fn(&Sender<Violation>) -> T,
) -> (T, Vec<Violation>, Vec<Violation>) {
    std::thread::scope(|scope| {
        let (sender, found) = mpsc::channel();
        let shower = scope.spawn(move || {
            let (mut shown, mut waiting) = (vec![], vec![]);
            loop {
                let next = if waiting.is_empty() {
                    found.recv().map_err(RecvTimeoutError::from)
                } else {
                    found.recv_timeout(PATIENCE)
                };
                match next {
                    Ok(violation) => waiting.push(violation),
                    Err(RecvTimeoutError::Timeout) => {
                        waiting.iter().for_each(show);
                        shown.append(&mut waiting);
                    }
                    Err(RecvTimeoutError::Disconnected) => return (shown, waiting),
                }
            }
        });
        let result = work(&sender);
        drop(sender);
        let (shown, waiting) =
            shower.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        (result, shown, waiting)
    })
}

/// The command that shows a violation with `n` processes again.
fn command(name: &str, args: &args::Check, n: usize, origin: Origin) -> String {
    let mut words = vec![format!("{} check {name}", program())];
    let phases = if let Origin::Bounds { phases } | Origin::Safety { phases, .. } = origin {
        words.push(format!("-n {n}"));
        phases
    } else {
        // The same search finds the same violation.
        let sizes = |n: &std::ops::RangeInclusive<usize>| {
            if n.start() == n.end() {
                format!("-n {}", n.end())
            } else {
                format!("-n {}..{}", n.start(), n.end())
            }
        };
        let time = |limit: Duration| {
            if limit.subsec_millis() == 0 {
                format!("{}s", limit.as_secs())
            } else {
                format!("{}ms", limit.as_millis())
            }
        };
        words.extend(
            args.n
                .iter()
                .map(sizes)
                .chain(args.time_limit.map(|limit| format!("--time-limit {}", time(limit)))),
        );
        words.extend(args.seed.map(|seed| format!("--seed {seed}")));
        words.extend(plan(args).samplers().map(|samplers| format!("--threads {samplers}")));
        None
    };
    let is_safety = matches!(origin, Origin::Safety { .. });
    match args.values {
        _ if matches!(origin, Origin::Safety { has_one_value: true, .. }) => {
            words.push("--values 1".into())
        }
        None => {}
        Some(args::Values::Fixed(k)) => words.push(format!("--values {k}")),
        Some(args::Values::N) => words.push("--values n".into()),
    }
    words.extend(phases.map(|p| format!("--phases {p}")));
    words.extend(args.late.map(|count| format!("--late {count}")));
    words.extend(args.parameters.iter().map(|p| format!("--param {}", quoted(p))));
    words.extend(args.roles.roles.iter().map(|roles| format!("--roles {}", quoted(&roles.text))));
    words.extend(
        [
            (args.induction, "--induction"),
            (args.engine.interpret, "--interpret"),
            (args.engine.no_reduction, "--no-reduction"),
            (args.no_liveness || is_safety, "--no-liveness"),
        ]
        .iter()
        .filter(|(on, _)| *on)
        .map(|(_, w)| w.to_string()),
    );
    words.join(" ")
}

pub(crate) fn check(registry: &Registry, args: &args::Check) -> Result<Verdict, Failure> {
    let start = now();
    let entries: Vec<&Entry> =
        if args.all { registry.right().collect() } else { registry.named(&args.algorithms)? };
    // The evaluator detects overflows in every build.
    if registry.wraps() && !args.engine.interpret && entries.iter().any(|entry| entry.is_compiled) {
        return Err(Failure::usage(
            "this program was built without overflow checks or with `panic = \"abort\"`, so it \
             cannot report a subtraction below zero: set `overflow-checks = true` and `panic = \
             \"unwind\"` in [profile.release] of Cargo.toml, or give --interpret",
        ));
    }
    if args.memory_limit.is_some() && watchdog::resident_bytes().is_none() {
        return Err(Failure::usage(
            "--memory-limit: this operating system does not report the memory of a process \
             through /proc",
        ));
    }
    let (mut verdict, mut results, mut page) =
        (Verdict::Holds, vec![], Page::new(&format!("{} check", program())));
    let mut begun = start;
    for entry in entries {
        if let Some(why) = entry.missing_text() {
            return Err(Failure::usage(why));
        }
        let confirmation = crate::rustc::before_check(registry, entry, args)?;
        let written = &*entry.machine;
        let late = late::entry(entry, args);
        let entry = late.as_ref().unwrap_or(entry);
        let scheduled = entry.scheduled()?;
        let entry = scheduled.as_ref().unwrap_or(entry);
        let (one, mut figures) = if confirmation.verdict() != Verdict::Holds {
            (
                Verdict::Undecided,
                json!({ "algorithm": entry.name, "verdict": Verdict::Undecided.word() }),
            )
        } else if args.induction {
            check_induction((written, entry), args, begun, &mut page)?
        } else {
            check_one((written, entry), args, begun, &mut page)?
        };
        begun = now();
        verdict = verdict.and(one);
        figures["rustc"] = confirmation.json();
        results.push(figures);
    }
    args.pictures.write(&page, args.json)?;
    if args.json {
        println!(
            "{}",
            json(verdict, start.elapsed().as_secs_f64(), json!({ "algorithms": results }))
        );
    }
    Ok(verdict)
}

/// A check within given or default bounds. Returns the violations that `show` has shown as well.
fn within_bounds(
    machine: &dyn Machine,
    options: &Options,
    limits: Limits,
    progress: &(dyn Fn(Progress) + Sync),
    show: &(dyn Fn(&Violation) + Sync),
) -> Result<(Assessment<Report>, Vec<Violation>), CheckError> {
    let (monitor, start) = (Monitor::default().on_progress(progress), now());
    let (result, shown, waiting) = showing(show, &|found| {
        // The receiver lasts as long as the check.
        let send = |violation: &Violation| _ = found.send(violation.clone());
        limits.enforce(|interrupt| {
            assess(machine, options, monitor.on_violation(&send).interrupted_by(interrupt))
        })
    });
    // What smaller sizes have shown is true despite an error.
    let mut assessment = result.inspect_err(|_| waiting.iter().for_each(show))?;
    // Fewer phases need less memory, and leave fewer operations open.
    let grows_with_phases = |cause: &Cause| match cause {
        Cause::TooLarge(_) => machine.algorithm().linearizable().is_some(),
        cause => *cause == Cause::Limit(Limit::Memory),
    };
    if assessment.incomplete.as_ref().is_some_and(|stopped| grows_with_phases(&stopped.cause)) {
        let limits = Limits {
            time: limits.time.map(|time| time.saturating_sub(start.elapsed())),
            ..limits.reusing_memory()
        };
        limits.enforce(|interrupt| {
            add_complete_part(machine, options, &mut assessment, monitor.interrupted_by(interrupt))
        })?;
    }
    Ok((assessment, shown))
}

/// `entry` is what the checker explores for the `written` algorithm.
fn check_one(
    (written, entry): (&dyn Machine, &Entry),
    args: &args::Check,
    begun: Instant,
    page: &mut Page,
) -> Result<(Verdict, Value), Failure> {
    let options = options(entry, args)?;
    let (bar, printer) = (spinner(args.json), Printer::new(entry, args));
    let given = Origin::Bounds { phases: args.phases };
    let has_time = || args.time_limit.is_none_or(|limit| begun.elapsed() < limit);
    let show = |v: &Violation| {
        if !args.json {
            let reproduce = command(entry.argument(), args, v.run.n, given);
            let diagnosis = Diagnosis::new(written.algorithm(), &*entry.machine, v, &has_time);
            bar.suspend(|| printer.violation(&diagnosis, &reproduce))
        }
    };
    let (start, cpu) = (now(), cpu_seconds());
    let recorder = Recorder::new(entry, args.engine.interpret)?;
    let machine = recorder.machine();
    let mut sampled_branches = 0;
    let result = if let Some(selected) = plan(args).search(machine) {
        let split = SplitRecorder::new(&recorder, args.engine.interpret)?;
        let machines = [&split, split.for_samples()];
        let searched =
            search::run(&entry.name, machines, (&options, selected), (args, begun), &bar);
        sampled_branches = split.only_sampled();
        searched.map(|searched| (Explored::Searched(searched.into()), vec![]))
    } else {
        let progress = |news| bar.set_message(progress_text(&entry.name, news));
        let result = within_bounds(machine, &options, limits(args, begun), &progress, &show);
        result.map(|(assessment, shown)| {
            let found = assessment.report.violations.iter();
            let is_shown = Vec::from_iter(found.map(|v| shown.contains(v)));
            (Explored::WithinBounds(assessment.into()), is_shown)
        })
    };
    bar.finish_and_clear();
    let (explored, is_shown) = result.map_err(|e| refused(entry, args, e))?;
    let checked = Checked::new(written, &*entry.machine, explored, &has_time);

    let (verdict, summary) = (checked.verdict(), checked.summary());
    let Checked { assessment, searched, diagnoses } = checked;
    let report = &assessment.report;
    let (seconds, cpu) =
        (start.elapsed().as_secs_f64(), cpu_seconds().zip(cpu).map(|(now, then)| now - then));
    let sampled = searched.as_ref().map(|it| search::only_sampled(it, sampled_branches));
    let sampled = sampled.unwrap_or_default();
    let origin = searched.as_ref().map_or(given, |searched| searched.origin);
    let reproduce = |v: &Diagnosis| command(entry.argument(), args, v.violation.run.n, origin);
    let unshown = diagnoses.iter().enumerate().filter(|(k, _)| is_shown.get(*k) != Some(&true));
    let unshown = unshown.map(|(_, diagnosis)| diagnosis);
    let detail = (!args.json).then(|| args.detail().for_verdict(verdict));
    if detail == Some(Detail::Brief) {
        print_brief(entry, &assessment, &summary, seconds);
    } else if detail == Some(Detail::Short) {
        println!("{}", entry.heading());
        unshown.for_each(|v| printer.violation(v, &reproduce(v)));
        printer.stalls(&assessment.requirements);
        let text = short::text(entry, &assessment, searched.as_ref());
        println!("{text}{sampled} ({seconds:.2} s)\n");
    } else if !args.json {
        print_figures(entry, report);
        unshown.for_each(|v| printer.violation(v, &reproduce(v)));
        printer.witnesses(&assessment.requirements);
        print!("{}{}", recorder.text(&assessment), requirements_text(&assessment));
        if verdict != Verdict::Violated {
            print!("{}", crate::lock_step::line(entry));
        }
        // A search spends much of its time on work that the table does not show.
        let rate =
            cpu.filter(|cpu| *cpu > 0.0 && searched.is_none()).map(|cpu| rate_text(report, cpu));
        println!("{summary}{sampled} ({seconds:.2} s{})\n", rate.unwrap_or_default());
    }
    if args.pictures.any() {
        let figures = figures_text(report) + &requirements_text(&assessment);
        draw(page, &*entry.machine, &reproduce, &diagnoses, (verdict, &summary), &figures)?;
    }
    let violations: Vec<Value> =
        diagnoses.iter().map(|v| violation_json(entry, v, &reproduce(v))).collect();
    let mut result = report_json(entry, report, verdict, seconds, cpu, violations);
    requirements::add_json(&mut result, entry, &assessment);
    result["summary"] = json!(summary);
    result["branches"] = recorder.json(&assessment);
    result["search"] = json!(searched.as_ref().map(|it| search::to_json(it, sampled_branches)));
    Ok((verdict, result))
}

fn report_json(
    entry: &Entry,
    report: &Report,
    verdict: Verdict,
    seconds: f64,
    cpu: Option<f64>,
    violations: Vec<Value>,
) -> Value {
    let figures: Vec<Value> = report
        .figures
        .iter()
        .map(|f| {
            json!({
                "n": f.n, "parameters": f.parameters.to_string(), "first_configurations": f.configurations, "states": f.states,
                "successors": f.successors.to_string(), "generated": f.generated, "assignments": f.assignments.to_string(),
                "depth": f.depth, "rounds": f.rounds, "good_phases": f.good_phases, "blocked": f.blocked, "dead_ends": f.dead_ends,
            })
        })
        .collect();
    json!({
        "algorithm": entry.name, "digest": entry.digest(), "verdict": verdict.word(), "seconds": seconds, "cpu_seconds": cpu, "figures": figures,
        "violations": violations, "notes": Vec::from_iter(report.notes.iter().map(Note::to_string)),
    })
}

/// What is found, drawn: every violation, or else that there is none, with the figures.
fn draw(
    page: &mut Page,
    machine: &dyn Machine,
    reproduce: &dyn Fn(&Diagnosis) -> String,
    diagnoses: &[Diagnosis],
    (verdict, summary): (Verdict, &str),
    figures: &str,
) -> Result<(), Failure> {
    let a = machine.algorithm();
    for diagnosis in diagnoses {
        let v = &diagnosis.violation;
        let parameters = if v.run.start().parameters == Datum::Unit {
            String::new()
        } else {
            format!(", {}", v.run.start().parameters)
        };
        let undrawn =
            |why| Failure::usage(format!("{}: the counterexample cannot be drawn: {why}", a.name));
        let run = tell::violation(machine, v).map_err(undrawn)?;
        let story = Story {
            of: format!("{}, n = {}{parameters}", a.name, v.run.n),
            verdict: v.explanation.clone(),
            holds: false,
            remarks: meant(a, v).into_iter().chain(diagnosis.remarks()).collect(),
            reproduce: reproduce(diagnosis),
            run,
        };
        page.model_story(story, diagnosis.outline.as_ref().map_or(&[], |it| &it.outboxes));
    }
    if diagnoses.is_empty() {
        page.verdict(&a.name, summary, verdict == Verdict::Holds, figures);
    }
    Ok(())
}

fn print_figures(entry: &Entry, report: &Report) {
    println!("{}", entry.heading());
    if !report.figures.is_empty() {
        print!("{}", figures_text(report));
    }
    report.notes.iter().for_each(|note| println!("note: {note}"));
}

/// Prints a success without its table, its witnesses and its branches.
fn print_brief(entry: &Entry, assessment: &Assessment<Report>, summary: &str, seconds: f64) {
    let counts = assessment.report.figures.iter().map(|row| row.states);
    let states = states_text(counts.fold(0, u64::saturating_add));

    brief::print(&short::notes(&assessment.report));
    brief::print(&requirements_text(assessment));
    brief::print(&format!("{}: {summary} ({states} states, {seconds:.2} s)", entry.heading()));
}

fn rate_text(report: &Report, cpu: f64) -> String {
    // Decision diagrams count no successors.
    if report.figures.iter().any(|row| row.successors == 0 && row.depth > 0) {
        return String::new();
    }

    let successors: u128 = report.figures.iter().fold(0, |sum, f| sum.saturating_add(f.successors));
    format!(", {} successors per second and core", grouped((successors as f64 / cpu) as u128))
}

fn check_induction(
    (written, entry): (&dyn Machine, &Entry),
    args: &args::Check,
    begun: Instant,
    page: &mut Page,
) -> Result<(Verdict, Value), Failure> {
    let options = options(entry, args)?;
    let bar = spinner(args.json);
    let start = now();
    let progress = |p: Progress| {
        bar.set_message(format!("{}: n = {}, {} of {} parts", entry.name, p.n, p.done, p.total))
    };
    let monitor = Monitor::default().on_progress(&progress);
    let assessment = limits(args, begun).enforce(|interrupt| {
        assess_induction(&*entry.machine, &options, monitor.interrupted_by(interrupt))
    });
    bar.finish_and_clear();
    let mut assessment = assessment.map_err(|e| refused(entry, args, e))?;
    omit_conjuncts(&mut assessment, entry.machine.algorithm());
    let (report, seconds) = (&assessment.report, start.elapsed().as_secs_f64());
    let verdict = verdict(&assessment, &report.violations);
    let summary = induction_summary(verdict, &assessment);
    let diagnose = |found| Diagnosis::new(written.algorithm(), &*entry.machine, found, &|| true);
    let diagnoses = Vec::from_iter(report.violations.iter().map(diagnose));
    let reproduce = |v: &Diagnosis| {
        command(entry.argument(), args, v.violation.run.n, Origin::Bounds { phases: args.phases })
    };
    let figures: Vec<Value> = report
        .figures
        .iter()
        .map(|f| json!({ "n": f.n, "states": f.states, "successors": f.successors.to_string(), "assignments": f.assignments.to_string() }))
        .collect();
    if args.pictures.any() {
        draw(
            page,
            &*entry.machine,
            &reproduce,
            &diagnoses,
            (verdict, &summary),
            &(induction_figures_text(report) + &requirements_text(&assessment)),
        )?;
    }
    if !args.json {
        println!(
            "{}: every state that satisfies the invariants, reachable or not, through each round",
            entry.name
        );
        print!("{}", induction_figures_text(report));
        report.notes.iter().for_each(|note| println!("note: {note}"));
        let printer = Printer::new(entry, args);
        for violation in &diagnoses {
            printer.violation(violation, &reproduce(violation));
        }
        printer.witnesses(&assessment.requirements);
        println!("{}{summary} ({seconds:.2} s)\n", requirements_text(&assessment));
    }
    let violations: Vec<Value> =
        diagnoses.iter().map(|v| violation_json(entry, v, &reproduce(v))).collect();
    let mut result = json!({
        "algorithm": entry.name, "verdict": verdict.word(), "seconds": seconds, "figures": figures, "violations": violations, "notes": report.notes,
    });
    requirements::add_json(&mut result, entry, &assessment);
    Ok((verdict, result))
}

/// User and system time of this process so far, where the system tells.
pub(crate) fn cpu_seconds() -> Option<f64> {
    // Linux: fields 14 and 15 of /proc/self/stat, in ticks of 1/100 s.
    let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
    let after = stat.rsplit_once(')')?.1;
    let mut fields = after.split_whitespace().skip(11);
    let (user, system): (f64, f64) = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
    Some((user + system) / 100.0)
}
