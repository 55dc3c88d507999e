//! `bench` of a long-lived algorithm: every process has a generated request at all times, and
//! counts rounds, requests and outputs.

use super::{Row, Setup, measure};
use crate::registry::Entry;
use crate::run::assumed;
use crate::show::{grouped, json, now, spinner, table};
use crate::{Failure, Verdict, args};
use heardof_drivers::generator::Generator;
use heardof_drivers::typed::default_input;
use heardof_net::{Cluster, Ending, Options, Session};
use heardof_node::LongLived;
use serde_json::{Value, json};
use std::path::Path;

/// One process, for the command that has started it.
fn process(entry: &Entry, args: &args::Bench, me: usize, file: &Path) -> Result<Verdict, Failure> {
    let (algorithm, cluster) = (entry.machine.algorithm(), Cluster::read(file)?);
    let input = default_input(&algorithm.input, me, cluster.n());
    let input = input.ok_or_else(|| {
        Failure::usage(format!("inputs of type {} cannot be generated", algorithm.input))
    })?;
    let mut options = Options::new(entry.fingerprint);
    (options.storage, options.time_limit) = (args.storage.clone(), Some(args.lasts));
    options.grace = (!assumed(entry).is_empty()).then_some(cluster.round_timeout);
    let (sort, settings) = (
        entry.program().reads_requests().then_some(&algorithm.request),
        LongLived::of_typed(&entry.program()),
    );
    let session =
        Session::new(options, if sort.is_some() { settings } else { settings.without_rest() });
    let mut generator = Generator::new(sort, me, cluster.n());
    let summary =
        entry.typed.run_long_lived(&cluster, me, &input.to_string(), &session, &mut generator)?;
    if let Ending::Stopped(alarm) = &summary.outcome.ending {
        eprintln!("alarm: p{me}: {alarm}");
        return Ok(Verdict::Violated);
    }
    let figures = json!({
        "rounds": summary.outcome.rounds, "requests": generator.requests, "outputs": generator.outputs,
        "seconds": summary.elapsed.as_secs_f64(), "cpu_seconds": summary.cpu.map(|cpu| cpu.as_secs_f64()),
        "rejected": sort.is_some() && generator.sort.is_none(),
    });
    println!("{figures}");
    Ok(Verdict::Holds)
}

/// The figure `key` of a process, per second.
fn rate(process: &Value, key: &str) -> Option<f64> {
    Some(process[key].as_f64()? / process["seconds"].as_f64()?.max(1e-9))
}

pub(super) fn bench(entry: &Entry, args: &args::Bench) -> Result<Verdict, Failure> {
    if let (Some(me), Some(file)) = (args.process, &args.cluster) {
        return process(entry, args, me, file);
    }
    if args.pictures.any() {
        return Err(Failure::usage(format!(
            "{} is long-lived: its one measurement has no curve to draw",
            entry.name
        )));
    }
    let (start, bar, algorithm) = (now(), spinner(args.json), entry.machine.algorithm());
    bar.set_message(format!("{}: under load", entry.name));
    let Row { processes, problems, .. } = measure(&Setup::of(entry, args)?, args, 1)?;
    bar.finish_and_clear();
    if processes.iter().any(|process| process["rejected"] == true) {
        return Err(Failure::usage(format!(
            "{}: requests cannot be generated: not every {} is a request",
            entry.name, algorithm.request
        )));
    }
    let total = |key: &str| {
        processes
            .iter()
            .map(|process| rate(process, key))
            .sum::<Option<f64>>()
            .filter(|_| !processes.is_empty())
    };
    let slowest = |key: &str| {
        processes.iter().filter_map(|process| rate(process, key)).reduce(f64::min).unwrap_or(0.0)
    };
    let (rounds, requests, outputs, cores) = (
        slowest("rounds"),
        total("requests").unwrap_or(0.0),
        slowest("outputs"),
        total("cpu_seconds"),
    );
    let cpu_per = |rate: f64| cores.filter(|_| rate > 0.0).map(|cores| cores * 1e6 / rate);
    let is_idle = rounds == 0.0 || requests == 0.0 && entry.program().reads_requests();
    let verdict = Verdict::of(problems.is_empty()).and(if is_idle {
        Verdict::Undecided
    } else {
        Verdict::Holds
    });
    if args.json {
        let figures = json!({
            "algorithm": entry.heading(), "n": args.n, "rounds_per_second": rounds.round(), "requests_per_second": requests.round(),
            "outputs_per_second": outputs.round(), "cpu_cores": cores, "cpu_microseconds_per_request": cpu_per(requests),
            "cpu_microseconds_per_round": cpu_per(rounds), "processes": processes, "problems": problems,
        });
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), figures));
        return Ok(verdict);
    }
    let disk = if args.storage.is_some() { ", state synced to disk before sending" } else { "" };
    println!(
        "{}: {} processes over {}{disk}, one long-lived instance",
        entry.heading(),
        args.n,
        args.transport
    );
    let micros = |rate: f64| cpu_per(rate).map_or("–".into(), |micros| format!("{micros:.1} µs"));
    let heads = [
        "rounds per second",
        "requests read per second",
        "outputs per second",
        "CPU",
        "per round",
        "per request",
    ];
    let mut cells = [rounds, requests, outputs].map(|rate| grouped(rate.round() as u128)).to_vec();
    cells.extend([
        cores.map_or("–".into(), |cores| format!("{cores:.2} cores")),
        micros(rounds),
        micros(requests),
    ]);
    print!("{}", table(&[heads.map(String::from).to_vec(), cells]));
    problems.iter().for_each(|problem| println!("{problem}"));
    if is_idle {
        println!("nothing was measured: a process completed no round, or no request was read");
    }
    Ok(verdict)
}
