//! `simulate`: the real node under every fault, replayed in lock-step.

mod drawn;
pub(crate) mod lies;
mod progress;
mod sizes;
mod subject;

use crate::args;
use crate::check::threads;
use crate::registry::{Entry, Registry};
use crate::run::assumed;
use crate::show::{grouped, json, now, program, spinner, table};
use crate::{Failure, Verdict, derived};
use drawn::Album;
use heardof_check::run::role_sizes;
use heardof_core::process::Faults;
use heardof_core::{Bounds, MAX_PROCESSES};
use heardof_drivers::typed::{Campaign, VALUES};
use heardof_node::faulty::Lie;
use heardof_sim::campaign::{MAX_CHOICES, open_parameters};
use heardof_sim::{Condition, Failure as Wrong, FaultKind, Judged, Plan, Swarm, Tally, What};
use serde_json::{Value, json};
use sizes::OfSize;
use subject::{Allowed, Runs, Subject};

pub(crate) fn simulate(registry: &Registry, args: &args::Simulate) -> Result<Verdict, Failure> {
    let start = now();
    let entries: Vec<&Entry> = match args.all {
        true => crate::registry::without_replicated_objects(registry.right().collect()),
        false => registry.protocols(&args.algorithms)?,
    };
    if let Some(why) = entries.iter().find_map(|entry| entry.cannot_run()) {
        return Err(Failure::usage(why));
    }
    let fixed = derived::for_simulation(&entries, &args.parameters)?;
    let (entries, swarm) = (derived::or_original(&fixed, entries), swarm(args)?);
    entries.iter().try_for_each(|entry| enumerable(entry, &of_entry(&swarm, entry, args)))?;
    if let Some(seed) = args.seed {
        return one(&entries, args, &swarm, seed);
    }
    let (mut verdict, mut results, mut total, mut count) = (Verdict::Holds, vec![], 0, 0);
    let mut album = Album::new(&args.pictures);
    for (k, entry) in entries.iter().enumerate() {
        let (begun, subject) = (now(), Subject::new(entry, args.rounds, &faults(args)?)?);
        let bar = spinner(args.json);
        // What time there is, is there for all.
        let limit = args
            .time_limit
            .map(|limit| limit.saturating_sub(start.elapsed()) / (entries.len() - k) as u32);
        let going = |runs: u64| {
            if runs.is_multiple_of(256) {
                bar.set_message(format!(
                    "{}: {} of {} runs",
                    entry.name,
                    grouped(runs.into()),
                    grouped(args.seeds.into())
                ));
            }
            limit.is_none_or(|limit| begun.elapsed() < limit)
        };
        let seeds = args.from..args.from.saturating_add(args.seeds);
        let campaign = Campaign {
            swarm: of_entry(&swarm, entry, args),
            seeds,
            threads: threads(args.threads),
            going: &going,
        };
        let swarm = &campaign.swarm;
        let (runs, sizes) = match &args.n {
            Some(n) if n.parts.len() > 1 => sizes::each(&subject, &campaign, n)?,
            _ => (subject.simulate(&campaign)?, vec![]),
        };
        let (tally, seconds) = (&runs.tally, begun.elapsed().as_secs_f64());
        bar.set_message(format!("{}: shrinking the failing run", entry.name));
        let smallest = match tally.first.first_key_value() {
            Some((_, (plan, failures))) => {
                Some(subject.typed().shrink(plan, failures[0].what, &campaign)?)
            }
            None => None,
        };
        let n = sizes_again(args, tally);
        album.add(&subject, &campaign, &runs, smallest.as_ref(), &|seed| {
            reproduce(entry, args, &n, seed)
        })?;
        bar.finish_and_clear();
        verdict = verdict.and(subject.verdict(&runs));
        total += tally.process_rounds;
        count += tally.runs;
        if !args.json {
            print(&subject, &runs, swarm, seconds, campaign.threads);
            sizes::print(&sizes);
            if let Some(smallest) = &smallest {
                print_failures(
                    &reproduce(entry, args, &n, smallest.plan.seed),
                    &subject,
                    tally,
                    smallest,
                );
            }
        }
        results.push(subject.add_json(result(entry, tally, &sizes, swarm, seconds), &runs));
    }
    album.write(args.json)?;
    let seconds = start.elapsed().as_secs_f64();
    if args.json {
        println!("{}", json(verdict, seconds, json!({ "algorithms": results })));
    } else if entries.len() > 1 {
        print_total(entries.len(), verdict, total, count, seconds);
    }
    Ok(verdict)
}

/// The last line of a simulation of several algorithms.
fn print_total(algorithms: usize, verdict: Verdict, process_rounds: u64, runs: u64, seconds: f64) {
    let said = match verdict {
        Verdict::Holds => "no run fails",
        Verdict::Violated => "RUNS FAIL",
        Verdict::Undecided => "UNDECIDED",
    };
    let (each, total) =
        (grouped((process_rounds / runs.max(1)).into()), grouped(process_rounds.into()));
    println!(
        "{algorithms} algorithms, {total} process-rounds replayed, {each} per run: {said} \
         ({seconds:.2} s)"
    );
}

/// Refuses an algorithm whose inputs or parameters are too many to draw from.
fn enumerable(entry: &Entry, swarm: &Swarm) -> Result<(), Failure> {
    let a = entry.machine.algorithm();
    let open = open_parameters(&a.parameters, entry.fixed());
    for (n, (role, sort)) in
        swarm.sizes.iter().flat_map(|n| [(*n, ("inputs", &a.input)), (*n, ("parameters", &open))])
    {
        if sort.count(&Bounds { n, values: VALUES, phases: 1, nat: n }) > MAX_CHOICES {
            let advice = "lower -n, or use a smaller type";
            return Err(Failure::usage(format!(
                "{}: {role} with n = {n}: more than {MAX_CHOICES} values of {sort}; {advice}",
                entry.name
            )));
        }
    }
    Ok(())
}

fn swarm(args: &args::Simulate) -> Result<Swarm, Failure> {
    let mut swarm =
        Swarm { slots: args.instances.unwrap_or(Swarm::default().slots), ..Swarm::default() };
    if let Some(sizes) = &args.n {
        if let Some(large) =
            sizes.parts.iter().map(|part| *part.end()).find(|end| *end > MAX_PROCESSES)
        {
            return Err(Failure::usage(format!(
                "-n: expected at most {MAX_PROCESSES} processes, found {large}"
            )));
        }
        swarm.sizes = sizes.parts.iter().cloned().flatten().collect();
    }
    Ok(Swarm { allowed: faults(args)?.faults, ..swarm })
}

/// What `--faults` allows.
fn faults(args: &args::Simulate) -> Result<Allowed, Failure> {
    let all: Vec<&str> = FaultKind::ALL
        .iter()
        .map(|kind| kind.name())
        .chain(Lie::ALL.iter().map(|lie| lie.name()))
        .chain(Condition::ALL.iter().map(|condition| condition.name()))
        .collect();
    let names: Vec<&str> = match args.faults.as_deref() {
        None => all.clone(),
        Some("none") => vec![],
        Some(names) => names.split(',').collect(),
    };
    if let Some(name) = names.iter().find(|name| !all.contains(name)) {
        return Err(Failure::usage(format!("--faults: `{name}` is none of {}", all.join(", "))));
    }

    Ok(Allowed {
        faults: names.iter().copied().filter_map(FaultKind::named).collect(),
        lies: names.iter().copied().filter_map(Lie::named).collect(),
        conditions: names.into_iter().filter_map(Condition::named).collect(),
    })
}

/// Where synchrony is assumed no process runs ahead of the clock. Without `-n`, most runs are large
/// enough for a faulty member, and all for every role.
fn of_entry(swarm: &Swarm, entry: &Entry, args: &args::Simulate) -> Swarm {
    let mut sizes = swarm.sizes.clone();
    if args.n.is_none() {
        let roles = role_sizes(entry.machine.algorithm(), entry.fixed());
        sizes = lies::sizes(entry).unwrap_or(sizes);
        sizes.iter_mut().filter(|n| **n < roles.least()).for_each(|n| *n = roles.contended());
    }
    Swarm { synchronous: !assumed(entry).is_empty(), sizes, ..swarm.clone() }
}

/// What is to be said again, so that a seed means the same run.
fn options(args: &args::Simulate, n: &str) -> String {
    let n = if n.is_empty() { String::new() } else { format!(" -n {n}") };
    let instances = args.instances.filter(|slots| *slots != Swarm::default().slots);
    let instances = instances.map_or(String::new(), |slots| format!(" --instances {slots}"));
    let rounds = args.rounds.map_or(String::new(), |rounds| format!(" --rounds {rounds}"));
    let faults = args.faults.as_ref().map_or(String::new(), |faults| format!(" --faults {faults}"));
    n + &instances + &rounds + &faults
}

/// The numbers of processes that the seed of the first run that fails was drawn with: of a list,
/// each was run by itself.
fn sizes_again(args: &args::Simulate, tally: &Tally) -> String {
    match (&args.n, tally.first.values().next()) {
        (Some(n), Some((plan, _))) if n.parts.len() > 1 => plan.n.to_string(),
        (Some(n), _) => n.text.clone(),
        (None, _) => String::new(),
    }
}

/// The command that shows a run again.
fn reproduce(entry: &Entry, args: &args::Simulate, n: &str, seed: u64) -> String {
    format!("{} simulate {} --seed {seed}{}", program(), entry.argument(), options(args, n))
}

/// One run of each algorithm, told. On a page of all of them each is shown undisturbed first.
fn one(
    entries: &[&Entry],
    args: &args::Simulate,
    swarm: &Swarm,
    seed: u64,
) -> Result<Verdict, Failure> {
    let (mut verdict, mut results, start) = (Verdict::Holds, vec![], now());
    let mut album = Album::new(&args.pictures);
    for entry in entries {
        let (begun, subject) = (now(), Subject::new(entry, args.rounds, &faults(args)?)?);
        let swarm = of_entry(swarm, entry, args);
        if args.all && args.pictures.any() {
            let swarm = Swarm { allowed: vec![], ..swarm.clone() };
            let campaign = Campaign {
                swarm,
                seeds: seed..seed.saturating_add(1),
                threads: 1,
                going: &|_| true,
            };
            let subject = Subject::new(entry, args.rounds, &Allowed::default())?;
            let judged = subject.typed().simulate_one(seed, &campaign)?;
            album.one(&subject, &campaign, &judged, &|seed| {
                format!("{} simulate {} --seed {seed} --faults none", program(), entry.argument())
            })?;
        }
        let campaign =
            Campaign { swarm, seeds: seed..seed.saturating_add(1), threads: 1, going: &|_| true };
        let judged = subject.typed().simulate_one(seed, &campaign)?;
        let seconds = begun.elapsed().as_secs_f64();
        // A seed always gives the same run, so this is the coverage of the one above.
        let runs = subject.simulate(&campaign)?;
        let rounds = runs.tally.process_rounds;
        verdict = verdict.and(subject.verdict(&runs));
        album.one(&subject, &campaign, &judged, &|seed| {
            reproduce(entry, args, &sizes_again(args, &Tally::default()), seed)
        })?;
        if args.json {
            let result = json!({ "algorithm": entry.name, "seed": seed, "process_rounds": rounds, "log": format!("{:016x}", judged.outcome.log),
                "failures": said(&judged.failures), "excused": judged.excused, "outside": judged.outside,
                "fixed_parameters": derived::fixed_json(entry) });
            results.push(subject.add_json(result, &runs));
            continue;
        }
        println!("{}, seed {seed}: {}", entry.heading(), subject.describe(&judged.plan));
        let fired: Vec<String> = FaultKind::ALL
            .iter()
            .filter(|kind| judged.outcome.fired.times(**kind) > 0)
            .map(|kind| format!("{kind} {}", judged.outcome.fired.times(*kind)))
            .chain(runs.coverage.lies.iter().map(|(lie, times)| format!("{lie} {times}")))
            .collect();
        println!("fired: {}", if fired.is_empty() { "nothing".into() } else { fired.join(", ") });
        println!(
            "{} events, {} process-rounds replayed, log {:016x}",
            judged.outcome.events, rounds, judged.outcome.log
        );
        let since =
            if subject.lifetime.is_long_lived() || lies::fault_model(entry) != Faults::Benign {
                "from then on "
            } else {
                ""
            };
        judged.outside.iter().for_each(|name| {
            println!("the run violates the assumed `{name}`: {since}only the replay is checked")
        });
        subject.print_requests(&runs);
        subject.print_progress(&runs);
        if let Some(why) = &judged.excused {
            println!("{} decisions missing but excused: {why}", judged.outcome.undecided.len());
        }
        judged.failures.iter().for_each(|failure| {
            println!("{}: {}", failure.what.name().to_uppercase(), failure.says)
        });
        subject.print_left_to_check();
        let said = match subject.untested(&runs) {
            Some(why) => format!("UNDECIDED: {why}"),
            None if judged.failures.is_empty() => "an execution of the model".into(),
            None => "FAILS".into(),
        };
        println!("{said} ({seconds:.2} s)");
    }
    album.write(args.json)?;
    if args.json {
        println!(
            "{}",
            json(verdict, start.elapsed().as_secs_f64(), json!({ "algorithms": results }))
        );
    }
    Ok(verdict)
}

fn said(failures: &[Wrong]) -> Vec<String> {
    failures.iter().map(|failure| format!("{}: {}", failure.what.name(), failure.says)).collect()
}

/// The kinds of fault in columns of the table.
fn print(subject: &Subject<'_>, runs: &Runs, swarm: &Swarm, seconds: f64, threads: usize) {
    let tally = &runs.tally;
    println!("{}", subject.entry.heading());
    let mut rows = vec![["fault", "runs with it", "times"].map(String::from).to_vec()];
    for kind in &swarm.allowed {
        let runs = tally.with.get(kind).copied().unwrap_or(0);
        rows.push(vec![
            kind.to_string(),
            grouped(runs.into()),
            grouped(tally.fired.times(*kind).into()),
        ]);
    }
    rows.extend(subject.lies.iter().map(|lie| lies::row(&runs.coverage, *lie)));
    if rows.len() > 1 {
        print!("{}", table(&rows));
    }
    let (together, pairs) = tally.pairs_of_kinds(&swarm.allowed);
    let a_core = tally.process_rounds as f64 / seconds.max(0.001) / threads as f64;
    let is_long_lived = subject.lifetime.is_long_lived();
    println!(
        "{} runs of {}, {} with heavy loss{}; {together} of {pairs} pairs of faults occurred \
         together",
        grouped(tally.runs.into()),
        subject.each_run(swarm.slots),
        grouped(tally.hostile.into()),
        if is_long_lived { "" } else { " and all processes proposing" }
    );
    println!(
        "{} process-rounds replayed, {} per second and core",
        grouped(tally.process_rounds.into()),
        grouped(a_core as u128)
    );
    if !is_long_lived {
        println!(
            "{} decisions expected of survivors, {} missing but excused; {} runs violated an \
             assumed predicate",
            grouped(tally.pairs.into()),
            grouped(tally.excused.into()),
            grouped(tally.outside.into())
        );
    }
    subject.print_lies(runs);
    subject.print_bound(tally);
    subject.print_requests(runs);
    runs.print_assumptions();
    subject.print_progress(runs);
    subject.print_left_to_check();
    let failed: Vec<String> = tally
        .failed
        .iter()
        .map(|(what, runs)| format!("{} in {}", what.name(), grouped((*runs).into())))
        .collect();
    let failed = match subject.untested(runs) {
        Some(why) => format!("UNDECIDED: {why}"),
        None if tally.failed_runs == 0 => "no run fails".into(),
        None => format!("{} RUNS FAIL: {}", tally.failed_runs, failed.join(", ")),
    };
    println!("{failed} ({seconds:.2} s)\n");
}

/// The first run that fails, as small as it was made.
fn print_failures(reproduce: &str, subject: &Subject<'_>, tally: &Tally, smallest: &Judged) {
    let Some((seed, (plan, failures))) = tally.first.first_key_value() else { return };
    println!("seed {seed}: {}", subject.describe(plan));
    failures
        .iter()
        .take(3)
        .for_each(|failure| println!("  {}: {}", failure.what.name().to_uppercase(), failure.says));
    println!("still fails with {}", subject.describe(&smallest.plan));
    smallest
        .failures
        .iter()
        .take(3)
        .for_each(|failure| println!("  {}: {}", failure.what.name().to_uppercase(), failure.says));
    println!("reproduce: {reproduce}\n");
}

fn result(entry: &Entry, tally: &Tally, sizes: &[OfSize], swarm: &Swarm, seconds: f64) -> Value {
    let kinds: Vec<Value> = swarm
        .allowed
        .iter()
        .map(|kind| json!({ "fault": kind.name(), "runs": tally.with.get(kind), "times": tally.fired.times(*kind) }))
        .collect();
    let failed: Vec<Value> = What::ALL
        .into_iter()
        .filter_map(|what| {
            tally.failed.get(&what).map(|runs| json!({ "what": what.name(), "runs": runs }))
        })
        .collect();
    let first: Vec<Value> = tally
        .first
        .iter()
        .map(|(seed, (plan, failures)): (&u64, &(Plan, Vec<Wrong>))| json!({ "seed": seed, "n": plan.n, "failures": said(failures) }))
        .collect();
    let (together, pairs) = tally.pairs_of_kinds(&swarm.allowed);
    json!({
        "algorithm": entry.name, "digest": entry.digest(), "fixed_parameters": derived::fixed_json(entry),
        "seconds": seconds, "runs": tally.runs, "process_rounds": tally.process_rounds, "hostile": tally.hostile,
        "faults": kinds, "pairs_together": together, "pairs_of_faults": pairs, "decisions": tally.pairs, "excused": tally.excused,
        "outside": tally.outside, "bounded": tally.bounded, "failed_runs": tally.failed_runs, "failed": failed, "first": first,
        "sizes": sizes.iter().map(OfSize::json).collect::<Vec<_>>(), "log": format!("{:016x}", tally.log),
    })
}
