//! `cluster`: a local cluster of OS processes with injected faults; the run is checked and
//! replayed.

mod clients;
pub(crate) mod faulty;
mod incarnations;
mod inputs;
mod process;
mod progress;
mod report;
mod verdict;

use crate::args;
use crate::brief::Detail;
use crate::check::{no_parameters, parameters};
use crate::registry::{Entry, Registry};
use crate::replay::{Judging, read, replay_traces};
use crate::run::{assumed, secure};
use crate::show::{json, now, program, spinner};
use crate::simulate::lies::most_tolerant;
use crate::source::is_standard_input;
use crate::{Failure, Verdict};
use clients::Clients;
use heardof_core::history::Object;
use heardof_core::process::Faults;
use heardof_core::trace::{Findings, Forgeries, Trace};
use heardof_core::{Datum, Pid, Set};
use heardof_explorer::page::Page;
use heardof_net::cluster::{AUTHENTIC_LINKS, must_not_restart};
use heardof_net::{Recovery, TransportKind};
use heardof_node::operations::served_object;
use heardof_sim::campaign::{byzantine, tolerated};
use heardof_sim::{Condition, Judgement, Lasting, quorum};
use incarnations::{Kills, Lived, Lives};
use process::Process;
use progress::{Commits, Progress};
use serde_json::json;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use verdict::Assessment;

/// The default length of a long-lived run: whichever of the two ends first.
const DEFAULT_ROUNDS: usize = 1000;
const DEFAULT_DURATION: Duration = Duration::from_secs(2);

/// With `--condition`, the default length grows by this many round trips for each process.
const ROUND_TRIPS_PER_PROCESS: u64 = 10;
/// A member of a log may wait this many round time-outs longer than in a simulation.
const STALL_TIMEOUTS: u32 = 100;

/// Everything that a run of the cluster is made of.
struct Plan<'a> {
    entry: &'a Entry,
    args: &'a args::Cluster,
    inputs: &'a [Datum],
    parameters: &'a Datum,
    faulty: &'a Set<Pid>,
    /// `None`: the processes decide once.
    long_lived: Option<LongRun>,
    /// `None` unless the algorithm is `Linearizable`.
    object: &'a Option<Arc<Object>>,
    seed: u64,
    folder: PathBuf,
}

/// How long-lived processes run. They end at the first of the limits.
#[derive(Clone, Copy)]
struct LongRun {
    rounds: Option<usize>,
    lasts: Option<Duration>,
    has_requests: bool,
}

/// What became of one run.
struct Ran {
    processes: Vec<Process>,
    traces: Vec<Trace>,
    forgeries: Forgeries,
    found: Findings,
    kills: Kills,
    /// The rounds that each process came back into.
    recovered: Vec<Vec<usize>>,
    assessment: Assessment,
    /// `None` unless the algorithm is a log, and a quorum is connected.
    progress: Option<Progress>,
    /// What the clients of a `Linearizable` algorithm saw, and the number of pauses.
    clients: Option<(Judgement, u64)>,
    seconds: f64,
}

impl LongRun {
    /// Only a long-lived process takes requests, so an algorithm that reads them runs as one even
    /// if it decides once.
    fn of(entry: &Entry, args: &args::Cluster) -> Result<Option<LongRun>, Failure> {
        let has_requests = entry.program().reads_requests();
        let has_length = args.rounds.is_some() || args.lasts.is_some();
        if !has_requests && !entry.program().lifetime().is_long_lived() {
            if args.lasting.condition.is_some() {
                return Err(Failure::usage(format!(
                    "{} decides once: --condition needs a long-lived algorithm",
                    entry.name
                )));
            }
            let refusal = || {
                Failure::usage(format!(
                    "{} decides once: expected neither --rounds nor --lasts",
                    entry.name
                ))
            };
            return if has_length { Err(refusal()) } else { Ok(None) };
        }
        if has_length {
            return Ok(Some(LongRun { rounds: args.rounds, lasts: args.lasts, has_requests }));
        }
        // A limit of rounds could end the run before its faults.
        let has_faults =
            !args.kills.is_empty() || args.restarts.is_some() || args.lasting.condition.is_some();
        let rounds = (!has_faults).then_some(DEFAULT_ROUNDS);
        let last_kill = args.kills.iter().map(|(_, at)| *at).max().unwrap_or_default();
        Ok(Some(LongRun {
            rounds,
            lasts: Some(last_kill.saturating_add(DEFAULT_DURATION)),
            has_requests,
        }))
    }
}

/// The algorithm, if it can run as the arguments say.
fn admitted<'a>(registry: &'a Registry, args: &args::Cluster) -> Result<&'a Entry, Failure> {
    if is_standard_input(&args.algorithm) {
        return Err(Failure::usage(
            "-: expected a file, because each process reads it; standard input can be read only \
             once",
        ));
    }
    let entry = registry.running(&args.algorithm)?;
    if args.n() > 64 {
        return Err(Failure::usage(format!(
            "-n {}: expected 1 to 64 processes in a local cluster",
            args.n()
        )));
    }
    if let Some((id, at)) = args.kills.iter().find(|(id, _)| *id >= args.n()) {
        return Err(Failure::usage(format!(
            "--kill {id}@{at:?}: expected a process of this cluster, 0 to {}",
            args.n() - 1
        )));
    }
    if (args.restarts.is_some() || args.folders.storage.is_some())
        && let Some(predicate) = assumed(entry).first()
    {
        return Err(Failure::usage(format!(
            "expected neither --restarts nor --storage: {}",
            must_not_restart(&entry.name, predicate)
        )));
    }
    if args.lasting.condition == Some(Condition::SlowSyncs)
        && args.restarts.is_none()
        && args.folders.storage.is_none()
    {
        return Err(Failure::usage("--condition slow-syncs needs disks: add --storage FOLDER"));
    }
    Ok(entry)
}

pub(crate) fn cluster(registry: &Registry, args: &args::Cluster) -> Result<Verdict, Failure> {
    let (start, entry) = (now(), admitted(registry, args)?);
    let (long_lived, parameters) = (LongRun::of(entry, args)?, &instance(entry, args)?);
    let object = &object(entry, parameters)?;
    let faulty = &faulty::members(entry, args, parameters)?;
    let inputs = &inputs::inputs(entry, args, parameters, faulty)?;
    // Readers of JSON keep only 53 bits of a number.
    let first_seed = args.seed.unwrap_or_else(|| heardof_net::random_seed() >> 11);
    let (mut verdicts, mut runs, mut below, mut kills, mut recovered) =
        (vec![], vec![], 0u64, Kills::default(), 0);
    let mut page = Page::new(&format!("{} cluster", program()));
    for number in 0..args.repeat {
        let seed = first_seed.wrapping_add(number as u64);
        let base = args.folders.keep.clone().unwrap_or_else(|| {
            std::env::temp_dir().join(format!("heardof-{}-{seed}", std::process::id()))
        });
        let folder =
            if args.repeat > 1 { base.join(format!("run-{number}")) } else { base.clone() };
        std::fs::create_dir_all(&folder)
            .map_err(|e| Failure::usage(format!("{}: {e}", folder.display())))?;
        let mut plan =
            Plan { entry, args, inputs, parameters, faulty, long_lived, object, seed, folder };
        let bar = spinner(args.json || args.detail == Detail::Full);
        bar.set_message(format!("{}: {} processes are running", entry.name, args.n()));
        let ran = plan.run_long_enough();
        bar.finish_and_clear();

        let ran = ran?;
        let holds = ran.assessment.verdict() == Verdict::Holds;
        verdicts.push(ran.assessment.verdict());
        below += ran.processes.iter().map(Process::left_below_ready).sum::<u64>();
        (kills.all, kills.undecided) =
            (kills.all + ran.kills.all, kills.undecided + ran.kills.undecided);
        recovered += ran.came_back();
        if !args.json && (args.repeat == 1 || !holds) {
            plan.print(&ran);
        } else if !args.json {
            println!("run {number}: {}", plan.one_line(&ran));
        }
        if holds && args.folders.keep.is_none() {
            // Only a courtesy: a folder that stays is no failure of the run.
            let _ = std::fs::remove_dir_all(&base);
            let _ = plan.storage().map(std::fs::remove_dir_all);
        } else if !args.json {
            println!("traces and cluster file: {}", plan.folder.display());
        }
        // Of many runs those that went wrong, and the last one.
        if args.pictures.any() && (!holds || number + 1 == args.repeat) {
            page.story(plan.story(&ran)?);
        }
        runs.push(plan.json(&ran));
    }
    args.pictures.write(&page, args.json)?;
    let verdict = verdicts.iter().copied().fold(Verdict::Holds, Verdict::and);
    if args.json {
        let figures = json!({
            "algorithm": entry.name, "left_below_ready": below, "kills": kills.all, "kills_undecided": kills.undecided, "recovered": recovered,
            "runs": runs, "lock_step_only": crate::lock_step::json(entry),
        });
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), figures));
    } else if args.repeat > 1 {
        let count = |wanted: Verdict| verdicts.iter().filter(|verdict| **verdict == wanted).count();
        let (bad, open) = (count(Verdict::Violated), count(Verdict::Undecided));
        let open = if open > 0 { format!(", {open} inconclusive") } else { String::new() };
        println!(
            "{} runs, {bad} with problems{open}, {below} rounds ended while `ready` blocked",
            args.repeat
        );
        if args.restarts.is_some() {
            println!("{}", report::crashes(long_lived.is_some(), kills, recovered));
        }
    }
    Ok(verdict)
}

/// The object that the processes serve. They report it themselves if `faults` has no result.
fn object(entry: &Entry, parameters: &Datum) -> Result<Option<Arc<Object>>, Failure> {
    let faults = entry.machine.faults(parameters).unwrap_or(Faults::Benign);
    served_object(&entry.program(), faults)
        .map_err(|why| Failure::usage(format!("{}: {why}", entry.name)))
}

/// The parameters: those given, the others the first admissible ones that tolerate the most faulty
/// members.
fn instance(entry: &Entry, args: &args::Cluster) -> Result<Datum, Failure> {
    let given = parameters(&*entry.machine, &args.parameters)?;
    // With value faults, the messages of a faulty member count as altered.
    let bound = |faults| byzantine(faults).max(tolerated(faults).min(args.liars.faulty.len()));
    let found = most_tolerant(entry, args.n(), &given, bound).map(|(parameters, _)| parameters);
    found.ok_or_else(|| no_parameters(entry, args.n(), &args.parameters))
}

/// Parameters as a cluster file has them: name and value.
pub(crate) fn written(parameters: &Datum) -> Vec<(String, String)> {
    match parameters {
        Datum::Struct(_, names, values) => names
            .iter()
            .zip(values.iter())
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect(),
        _ => vec![],
    }
}

impl Plan<'_> {
    /// Unless the user has chosen the length, a run that is too short to show the progress of a log
    /// is followed by one that can tell a delay from a stall.
    fn run_long_enough(&mut self) -> Result<Ran, Failure> {
        if self.args.rounds.is_some() || self.args.lasts.is_some() {
            return self.run();
        }

        let trips = ROUND_TRIPS_PER_PROCESS * self.args.n() as u64;
        self.extend(Duration::from_nanos(trips * self.lasting().round_trip()));
        let ran = self.run()?;
        let Some(Progress::Open(wait)) = ran.progress else { return Ok(ran) };
        if !ran.assessment.problems.is_empty() || !self.faults_end() {
            return Ok(ran);
        }

        let extension = self.stall_time().saturating_mul(2);
        eprintln!("{wait}; running again, {} s longer", extension.as_secs());
        self.extend(extension);
        self.long_lived = self.long_lived.map(|run| LongRun { rounds: None, ..run });
        self.run()
    }

    fn extend(&mut self, by: Duration) {
        if let Some(LongRun { lasts: Some(lasts), .. }) = &mut self.long_lived {
            *lasts = lasts.saturating_add(by);
        }
    }

    fn lasting(&self) -> Lasting {
        let of = |condition| Lasting::of(condition, self.seed, self.args.n());
        self.args.lasting.condition.map(of).unwrap_or_default()
    }

    /// Loss and lies last for the whole run, and may prevent every good phase.
    fn faults_end(&self) -> bool {
        self.args.lasting.loss == 0.0 && self.faulty.is_empty()
    }

    /// A connected member of a log that waits this long has stalled.
    fn stall_time(&self) -> Duration {
        let allowance = self.args.round_timeout.saturating_mul(STALL_TIMEOUTS);
        Duration::from_nanos(self.lasting().starvation_time()).saturating_add(allowance)
    }

    fn progress(&self, commits: &Commits, processes: &[Process]) -> Option<Progress> {
        let is_alive = |(id, p): (usize, &Process)| !p.killed && !self.is_faulty(id);
        let alive: Vec<bool> = processes.iter().enumerate().map(is_alive).collect();
        let quorum = quorum(self.entry.machine.faults(self.parameters).ok()?, self.args.n());
        commits.progress(&self.lasting().connected(&alive, quorum), self.stall_time())
    }

    fn run(&self) -> Result<Ran, Failure> {
        let start = now();
        let file = self.folder.join("cluster.toml");
        // Processes come back at their addresses, so these stay reserved until the last one has
        // ended.
        let addresses = heardof_net::reserve_addresses(self.args.n())
            .map_err(|e| Failure::usage(format!("no free port: {e}")))?;
        std::fs::write(&file, self.cluster_file(&addresses))
            .map_err(|e| Failure::usage(format!("{}: {e}", file.display())))?;
        // What an earlier run with this seed has left, which had the same name.
        let _ = std::fs::remove_dir_all(self.folder.join(self.certificates()));
        secure(self.args.transport, self.entry.machine.algorithm().has_signatures(), &file)?;
        if let Some(storage) = self.storage() {
            let _ = std::fs::remove_dir_all(storage);
        }
        let Lived { processes, kills, timed_out, commits, clients } =
            Lives::new(self, &file, start).run()?;
        if processes.iter().any(|process| process.has_rejected) {
            let sort = &self.entry.machine.algorithm().request;
            return Err(Failure::usage(format!(
                "{}: requests cannot be generated: not every {sort} is a request",
                self.entry.name
            )));
        }
        // A process killed before it wrote its first line took no step, so no other process heard
        // it.
        let traces: Vec<PathBuf> = (0..self.args.n())
            .filter(|id| !self.is_faulty(*id))
            .map(|id| self.trace(id))
            .filter(|p| std::fs::metadata(p).is_ok_and(|m| m.len() > 0))
            .collect();
        if traces.is_empty() {
            let why = processes.iter().find_map(|p| p.errors.last());
            return Err(Failure::usage(format!(
                "no process of {} took a step{}",
                file.display(),
                why.map_or(String::new(), |w| format!(": {w}"))
            )));
        }
        let (traces, mut forgeries) = read(&traces)?;
        self.faulty.iter().for_each(|p| forgeries.add_faulty(*p));
        let found = replay_traces(self.entry, &traces, &forgeries, Judging::Sampled)?;
        let mut assessment = self.assess(&processes, &traces, &found, timed_out);
        let progress = commits.as_ref().and_then(|commits| self.progress(commits, &processes));
        if let Some(commits) = &commits {
            self.assess_progress(progress, commits.log.is_declared, &mut assessment);
        }

        let clients = clients.map(Clients::judge);
        clients.iter().for_each(|(judgement, _)| assessment.add_history(judgement, &found));

        let mut recovered = vec![vec![]; self.args.n()];
        traces
            .iter()
            .for_each(|trace| recovered[trace.header.id.index()].clone_from(&trace.recovered));
        Ok(Ran {
            processes,
            traces,
            forgeries,
            found,
            kills,
            recovered,
            assessment,
            progress,
            clients,
            seconds: start.elapsed().as_secs_f64(),
        })
    }

    fn trace(&self, id: usize) -> PathBuf {
        self.folder.join(format!("p{id}.trace"))
    }

    /// Where processes keep what they must not forget, if they come back.
    fn storage(&self) -> Option<PathBuf> {
        let own = || self.args.restarts.map(|_| self.folder.join("storage"));
        self.args
            .folders
            .storage
            .as_ref()
            .map(|folder| folder.join(format!("local-{}", self.seed)))
            .or_else(own)
    }

    /// The folder of the TLS certificates, private to this run.
    fn certificates(&self) -> String {
        format!("local-{}-certificates", self.seed)
    }

    /// What is assumed of the network: the predicates that the algorithm does not enforce and, with
    /// Byzantine processes, that no other program on this machine impersonates a process.
    fn assumed(&self) -> Vec<String> {
        let lies = matches!(
            self.entry.machine.faults(self.parameters),
            Ok(Faults::Byzantine { at_most: 1.. })
        );
        let links = (lies && self.args.transport != TransportKind::Tls)
            .then(|| AUTHENTIC_LINKS.to_string());
        assumed(self.entry).into_iter().chain(links).collect()
    }

    fn cluster_file(&self, addresses: &[SocketAddr]) -> String {
        let mut out = format!(
            "cluster = \"local-{}\"\nalgorithm = \"{}\"\ntransport = \"{}\"\ncertificates = \
             \"{}\"\nround_timeout = \"{}ms\"\nassume = {:?}\nrecovery = \"{}\"\nloss = {:?}\n",
            self.seed,
            self.entry.name,
            self.args.transport,
            self.certificates(),
            self.args.round_timeout.as_millis(),
            self.assumed(),
            if self.storage().is_some() { Recovery::Disk } else { Recovery::None },
            self.args.lasting.loss,
        );
        let parameters = written(self.parameters);
        if !parameters.is_empty() {
            out += "\n[parameters]\n";
            parameters.iter().for_each(|(name, value)| _ = writeln!(out, "{name} = \"{value}\""));
        }
        for (id, address) in addresses.iter().enumerate() {
            let _ = write!(out, "\n[[process]]\nid = {id}\naddress = \"{address}\"\n");
        }
        out
    }
}

impl Ran {
    /// How often a process came back into a round.
    fn came_back(&self) -> usize {
        self.recovered.iter().map(Vec::len).sum()
    }
}
