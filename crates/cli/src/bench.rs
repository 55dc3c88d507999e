//! `bench`: decisions per second and their cost, on real sockets.

mod long_lived;

use crate::args;
use crate::check::no_parameters;
use crate::cluster::written;
use crate::registry::{Entry, Registry};
use crate::show::{grouped, json, now, program, spinner, table};
use crate::simulate::lies::default_parameters;
use crate::source::is_standard_input;
use crate::{Failure, Verdict};
use heardof_core::Pid;
use heardof_explorer::page::Page;
use heardof_explorer::page::plot::{Axis, Plot, Series};
use heardof_net::cluster::AUTHENTIC_LINKS;
use heardof_net::{Cluster, Load, Measured, Recovery, ServeOptions, SigningCost};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// How long processes wait for each other.
const PATIENCE: Duration = Duration::from_secs(10);
/// With signatures, a round waits for those of all instances in flight. Its time-out has so much
/// for each instance and process, up to a limit.
const SIGNING_TIME: Duration = Duration::from_millis(1);
const MAX_SIGNING_TIME: Duration = Duration::from_secs(60);
/// The default of `--in-flight`. With signatures the last is left out: a process would verify for
/// so long that its peers close their connections.
const DEFAULT_IN_FLIGHT: [u64; 4] = [1, 20, 1000, 10_000];

type RunLoaded<'a> = dyn Fn(&Cluster, Pid, &ServeOptions, Load) -> Result<Measured, Failure> + 'a;

/// What is put under load: an algorithm that was registered for it, or that of a file.
struct Loaded<'a> {
    name: String,
    setup: Setup<'a>,
    run: Box<RunLoaded<'a>>,
}

/// What the processes of a measurement are started with.
struct Setup<'a> {
    /// What names the algorithm on the command line.
    argument: &'a str,
    /// The parameters under load: name and value.
    parameters: Vec<(String, String)>,
    /// Whether the algorithm has signatures.
    signs: bool,
}

impl<'a> Setup<'a> {
    /// With the default parameters. The processes read theirs from the cluster file.
    fn of(entry: &'a Entry, args: &args::Bench) -> Result<Setup<'a>, Failure> {
        let found = || {
            default_parameters(entry, args.n, &[]).ok_or_else(|| no_parameters(entry, args.n, &[]))
        };
        let parameters = if args.process.is_some() { vec![] } else { written(&found()?) };
        Ok(Setup {
            argument: entry.argument(),
            parameters,
            signs: entry.machine.algorithm().has_signatures(),
        })
    }
}

impl<'a> Loaded<'a> {
    fn of(registry: &'a Registry, args: &args::Bench) -> Result<Loaded<'a>, Failure> {
        let Some(benched) =
            registry.benched().iter().find(|benched| benched.name == args.algorithm)
        else {
            let entry = registry.running(&args.algorithm)?;
            if !entry.typed.takes_load() {
                let names: Vec<&str> =
                    registry.benched().iter().map(|benched| benched.name).collect();
                let message = format!(
                    "{}: expected a file, or an algorithm that can be put under load: {}",
                    args.algorithm,
                    names.join(", ")
                );
                return Err(Failure::usage(message));
            }
            return Ok(Loaded {
                name: entry.heading(),
                setup: Setup::of(entry, args)?,
                run: Box::new(|cluster, me, options, amount| {
                    entry.typed.load(cluster, me, options, amount)
                }),
            });
        };
        let mut parameters: Vec<_> = benched
            .parameters
            .iter()
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect();
        // The number of faults, on which signatures depend, grows with n.
        if benched.signs
            && parameters.is_empty()
            && let Ok(entry) = registry.running(benched.name)
        {
            parameters = Setup::of(entry, args)?.parameters;
        }
        Ok(Loaded {
            name: benched.name.into(),
            setup: Setup { argument: benched.name, parameters, signs: benched.signs },
            run: Box::new(|cluster, me, options, amount| {
                Ok(benched.load(cluster, me, options, amount)?)
            }),
        })
    }
}

/// One line of the table.
struct Row {
    in_flight: u64,
    processes: Vec<Value>,
    problems: Vec<String>,
}

/// Runs the command.
pub(crate) fn bench(registry: &Registry, args: &args::Bench) -> Result<Verdict, Failure> {
    if is_standard_input(&args.algorithm) {
        return Err(Failure::usage(
            "-: expected a file, because each process reads it; standard input can be read only \
             once",
        ));
    }
    if args.n > 64 {
        return Err(Failure::usage(format!(
            "-n {}: expected 1 to 64 processes on one machine",
            args.n
        )));
    }
    if registry.benched().iter().all(|benched| benched.name != args.algorithm) {
        let entry = registry.running(&args.algorithm)?;
        if entry.program().lifetime().is_long_lived() {
            return long_lived::bench(entry, args);
        }
    }
    let benched = &Loaded::of(registry, args)?;
    if let (Some(me), Some(file)) = (args.process, &args.cluster) {
        return process(benched, args, me, file);
    }
    let start = now();
    let bar = spinner(args.json);
    let mut rows = vec![];
    let is_shortened = benched.setup.signs && args.in_flight == DEFAULT_IN_FLIGHT;
    for in_flight in &args.in_flight[..args.in_flight.len() - usize::from(is_shortened)] {
        bar.set_message(format!("{}: {} in flight", benched.name, grouped((*in_flight).into())));
        rows.push(cell(benched, args, *in_flight)?);
    }
    bar.finish_and_clear();
    let verdict = Verdict::of(rows.iter().all(|row| row.problems.is_empty()));
    let mut page = Page::new(&format!("{} bench", program()));
    page.plot(&curves(
        &format!("{}, {} processes over {}", benched.name, args.n, args.transport),
        &rows,
    ));
    args.pictures.write(&page, args.json)?;
    if args.json {
        let cells: Vec<Value> = rows.iter().map(Row::json).collect();
        println!(
            "{}",
            json(
                verdict,
                start.elapsed().as_secs_f64(),
                json!({ "algorithm": benched.name, "n": args.n, "cells": cells })
            )
        );
        return Ok(verdict);
    }
    let disk = if args.storage.is_some() { ", state synced to disk before sending" } else { "" };
    println!(
        "{}: {} processes over {}{disk}, one instance per value, decided by all processes",
        benched.name, args.n, args.transport
    );
    let mut cells = vec![
        ["in flight", "instances per second", "CPU per instance", "p50", "p99"]
            .map(String::from)
            .to_vec(),
    ];
    cells.extend(rows.iter().map(Row::cells));
    print!("{}", table(&cells));
    rows.iter().filter_map(Row::signing).for_each(|line| println!("{line}"));
    rows.iter().flat_map(|row| &row.problems).for_each(|problem| println!("{problem}"));
    Ok(verdict)
}

/// What grows with the number of instances in flight.
fn curves(title: &str, rows: &[Row]) -> Plot {
    let series = |name: &str, of: &dyn Fn(&Row) -> Option<f64>| Series {
        name: name.into(),
        points: rows.iter().filter_map(|row| Some((row.in_flight as f64, of(row)?))).collect(),
    };
    Plot {
        title: title.into(),
        x: Axis { says: "instances in flight".into(), log: true },
        y: Axis { says: "µs for each decided instance".into(), log: true },
        series: vec![
            series("p99", &|row| row.micros("p99_ns")),
            series("p50", &|row| row.micros("p50_ns")),
            series("total CPU", &Row::cpu),
        ],
    }
}

/// One process, for the command that has started it.
fn process(
    benched: &Loaded<'_>,
    args: &args::Bench,
    me: usize,
    file: &Path,
) -> Result<Verdict, Failure> {
    let cluster = Cluster::read(file)?;
    let options = ServeOptions { storage: args.storage.clone(), ..ServeOptions::new(1) };
    let amount = Load {
        proposer: Pid::new(0),
        in_flight: args.in_flight[0],
        lasts: args.lasts,
        patience: PATIENCE.max(cluster.round_timeout),
    };
    let found = (benched.run)(&cluster, cluster.process(me)?, &options, amount)?;
    let signing = SigningCost::measure(&cluster, cluster.process(me)?)?;
    let quantile = |q: f64| found.latency.value_at_quantile(q);
    println!(
        "{}",
        json!({
            "decided": found.decided, "seconds": found.elapsed.as_secs_f64(), "cpu_seconds": found.cpu.map(|cpu| cpu.as_secs_f64()),
            "digest": format!("{:016x}", found.digest), "p50_ns": quantile(0.5), "p99_ns": quantile(0.99), "p999_ns": quantile(0.999),
            "alarms": found.alarms, "overflow": found.served.overflow, "rounds": found.served.counters.rounds,
            "frames": found.served.counters.frames_out,
            "signing": signing.map(|cost| json!({
                "signed": cost.signed, "verified": cost.verified, "cpu_seconds": cost.cpu.map(|cpu| cpu.as_secs_f64()),
            })),
        })
    );
    Ok(Verdict::Holds)
}

/// One measurement, whose processes must have decided the same.
fn cell(benched: &Loaded<'_>, args: &args::Bench, in_flight: u64) -> Result<Row, Failure> {
    let Row { processes, problems, .. } = measure(&benched.setup, args, in_flight)?;
    let mut problems: Vec<String> =
        problems.iter().map(|problem| format!("{in_flight} in flight: {problem}")).collect();
    if benched.setup.signs && processes.iter().any(|process| process["decided"] == 0) {
        problems.push(format!(
            "{in_flight} in flight: no instance was decided in time; verifying so many signatures \
             may overload the processes"
        ));
    }
    let differ = |field: &str| processes.windows(2).any(|w| w[0][field] != w[1][field]);
    if differ("decided") || differ("digest") {
        let decided: Vec<String> = processes.iter().map(|p| p["decided"].to_string()).collect();
        problems.push(format!(
            "{in_flight} in flight: the decisions of the processes differ: {} instances",
            decided.join(", ")
        ));
    }
    Ok(Row { in_flight, processes, problems })
}

/// Starts all processes and takes what they print.
fn measure(benched: &Setup<'_>, args: &args::Bench, in_flight: u64) -> Result<Row, Failure> {
    // Its cluster file and keys must not be in a directory that another user has prepared.
    let folder =
        std::env::temp_dir().join(format!("heardof-bench-{:x}", heardof_net::random_seed()));
    std::fs::create_dir(&folder)
        .map_err(|e| Failure::usage(format!("{}: {e}", folder.display())))?;
    let file = folder.join("cluster.toml");
    let addresses = heardof_net::reserve_addresses(args.n)
        .map_err(|e| Failure::usage(format!("no free port: {e}")))?;
    std::fs::write(&file, cluster_file(benched, args, in_flight, &addresses))
        .map_err(|e| Failure::usage(format!("{}: {e}", file.display())))?;
    crate::run::secure(args.transport, benched.signs, &file)?;
    let own = std::env::current_exe()
        .map_err(|e| Failure::usage(format!("cannot find this executable: {e}")))?;
    let spawn = |id: usize| -> Result<Child, Failure> {
        let mut command = Command::new(&own);
        command.args([
            "bench",
            benched.argument,
            "--process",
            &id.to_string(),
            "--in-flight",
            &in_flight.to_string(),
        ]);
        command
            .args(["--lasts", &format!("{}ms", args.lasts.as_millis())])
            .arg("--cluster")
            .arg(&file);
        if let Some(storage) = &args.storage {
            command
                .arg("--storage")
                .arg(storage.join(format!("{in_flight}-in-flight-{}", std::process::id())));
        }
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        command.spawn().map_err(|e| Failure::usage(format!("cannot start p{id}: {e}")))
    };
    let children = (0..args.n).map(spawn).collect::<Result<Vec<Child>, Failure>>()?;
    let (mut processes, mut problems) = (vec![], vec![]);
    for (id, child) in children.into_iter().enumerate() {
        let output = child.wait_with_output().map_err(|e| Failure::usage(format!("p{id}: {e}")))?;
        match serde_json::from_slice::<Value>(&output.stdout) {
            Ok(found) => processes.push(found),
            Err(_) => problems.push(format!("p{id} ended with {}", output.status)),
        }
    }
    // Only a courtesy: a folder that stays is no failure of the run.
    let _ = std::fs::remove_dir_all(&folder);
    Ok(Row { in_flight, processes, problems })
}

fn cluster_file(
    benched: &Setup<'_>,
    args: &args::Bench,
    in_flight: u64,
    addresses: &[SocketAddr],
) -> String {
    let mut out =
        format!("cluster = \"bench-{}\"\ntransport = \"{}\"\n", std::process::id(), args.transport);
    // All processes are this command's own.
    let _ = writeln!(out, "assume = [\"{AUTHENTIC_LINKS}\"]");
    let signing = SIGNING_TIME
        .saturating_mul(in_flight.saturating_mul(args.n as u64).try_into().unwrap_or(u32::MAX))
        .min(MAX_SIGNING_TIME);
    if benched.signs && signing > heardof_net::cluster::DEFAULT_ROUND_TIMEOUT {
        let _ = writeln!(out, "round_timeout = \"{}ms\"", signing.as_millis());
    }
    if args.storage.is_some() {
        let _ = writeln!(out, "recovery = \"{}\"", Recovery::Disk);
    }
    if !benched.parameters.is_empty() {
        out += "\n[parameters]\n";
        benched
            .parameters
            .iter()
            .for_each(|(name, value)| _ = writeln!(out, "{name} = \"{value}\""));
    }
    for (id, address) in addresses.iter().enumerate() {
        let _ = write!(out, "\n[[process]]\nid = {id}\naddress = \"{address}\"\n");
    }
    out
}

impl Row {
    /// Decisions a second, of the slowest process.
    fn rate(&self) -> f64 {
        let rates = self
            .processes
            .iter()
            .filter_map(|p| Some(p["decided"].as_f64()? / p["seconds"].as_f64()?.max(1e-9)));
        rates.reduce(f64::min).unwrap_or(0.0)
    }
    /// Microseconds of CPU an instance takes at all processes together.
    fn cpu(&self) -> Option<f64> {
        self.processes
            .iter()
            .map(|p| Some(p["cpu_seconds"].as_f64()? * 1e6 / p["decided"].as_f64()?.max(1.0)))
            .sum::<Option<f64>>()
            .filter(|_| !self.processes.is_empty())
    }
    /// The share of signatures in that, if there are any.
    fn signing(&self) -> Option<String> {
        let sum = |field: &str| -> Option<f64> {
            self.processes
                .iter()
                .map(|p| {
                    Some(
                        p["signing"][field].as_f64()?
                            / p["decided"].as_f64().filter(|decided| *decided > 0.0)?,
                    )
                })
                .sum()
        };
        let (signed, verified, alone) =
            (sum("signed")?, sum("verified")?, sum("cpu_seconds").filter(|cpu| *cpu > 0.0)? * 1e6);
        Some(format!(
            "{} in flight: an instance signs {signed:.1} times and verifies {verified:.1} times, \
             which alone takes {alone:.0} µs; its CPU time is {:.2} times that",
            grouped(self.in_flight.into()),
            self.cpu()? / alone
        ))
    }
    /// A time that the proposer measured, in microseconds.
    fn micros(&self, field: &str) -> Option<f64> {
        self.processes.first().and_then(|p| p[field].as_f64()).map(|ns| ns / 1000.0)
    }
    fn cells(&self) -> Vec<String> {
        let micros = |field: &str| {
            self.micros(field).map_or("–".into(), |micros| format!("{micros:.0} µs"))
        };
        let cpu = self.cpu().map_or("–".into(), |cpu| format!("{cpu:.2} µs"));
        vec![
            grouped(self.in_flight.into()),
            grouped(self.rate() as u128),
            cpu,
            micros("p50_ns"),
            micros("p99_ns"),
        ]
    }
    fn json(&self) -> Value {
        json!({
            "in_flight": self.in_flight, "instances_per_second": self.rate().round(), "cpu_microseconds": self.cpu(),
            "processes": self.processes, "problems": self.problems,
        })
    }
}
