//! `cluster`: a local cluster of OS processes with injected faults; the run is checked and replayed.

mod incarnations;

use crate::args;
use crate::check::{admissible, no_parameters, parameters};
use crate::page::Page;
use crate::page::story::Story;
use crate::registry::{Entry, Registry, quoted};
use crate::replay::{drawn, outside, read, replay_traces};
use crate::run::{assumed, secure, stays_away};
use crate::show::{dash, json, now, program, table};
use crate::source::is_standard_input;
use crate::typed::default_input;
use crate::{Failure, Verdict};
use heardof_core::Datum;
use heardof_core::process::Faults;
use heardof_core::trace::{Replay, Trace};
use heardof_net::cluster::AUTHENTIC_LINKS;
use heardof_net::{Recovery, TransportKind};
use incarnations::{Kills, Lived, Lives, Process};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;

/// Everything that a run of the cluster is made of.
struct Plan<'a> {
    entry: &'a Entry,
    args: &'a args::Cluster,
    inputs: Vec<Datum>,
    parameters: Datum,
    seed: u64,
    folder: PathBuf,
}

/// What became of one run.
struct Ran {
    processes: Vec<Process>,
    traces: Vec<Trace>,
    replay: Replay,
    kills: Kills,
    /// The rounds that each process came back into.
    recovered: Vec<Vec<usize>>,
    problems: Vec<String>,
    seconds: f64,
}

pub fn cluster(registry: &Registry, args: &args::Cluster) -> Result<Verdict, Failure> {
    let start = now();
    if is_standard_input(&args.algorithm) {
        return Err(Failure::usage("-: expected a file, because each process reads it; standard input can be read only once"));
    }
    let entry = registry.running(&args.algorithm)?;
    if args.n > 64 {
        return Err(Failure::usage(format!("-n {}: expected 1 to 64 processes in a local cluster", args.n)));
    }
    if let Some((id, at)) = args.kills.iter().find(|(id, _)| *id >= args.n) {
        return Err(Failure::usage(format!("--kill {id}@{at:?}: expected a process of this cluster, 0 to {}", args.n - 1)));
    }
    if (args.restarts.is_some() || args.storage.is_some())
        && let Some(why) = stays_away(entry)
    {
        return Err(Failure::usage(format!("expected neither --restarts nor --storage: {why}")));
    }
    let first_seed = args.seed.unwrap_or_else(|| u64::from(std::process::id()) << 16);
    let (mut verdict, mut runs, mut below, mut kills, mut recovered) = (Verdict::Holds, vec![], 0u64, Kills::default(), 0);
    let mut page = Page::new(&format!("{} cluster", program()));
    for number in 0..args.repeat {
        let seed = first_seed + number as u64;
        let base = args.keep.clone().unwrap_or_else(|| std::env::temp_dir().join(format!("heardof-{}-{seed}", std::process::id())));
        let folder = if args.repeat > 1 { base.join(format!("run-{number}")) } else { base.clone() };
        std::fs::create_dir_all(&folder).map_err(|e| Failure::usage(format!("{}: {e}", folder.display())))?;
        let plan = Plan { entry, args, inputs: inputs(entry, args)?, parameters: instance(entry, args)?, seed, folder };
        let ran = plan.run(registry)?;
        let holds = ran.problems.is_empty();
        verdict = verdict.and(Verdict::of(holds));
        below += ran.processes.iter().filter_map(|p| p.end.as_ref()?["counters"]["left_below_ready"].as_u64()).sum::<u64>();
        (kills.all, kills.undecided) = (kills.all + ran.kills.all, kills.undecided + ran.kills.undecided);
        recovered += ran.came_back();
        if !args.json && (args.repeat == 1 || !holds) {
            plan.print(&ran);
        } else if !args.json {
            let decision = plan.decision(&ran).unwrap_or_else(|| "no decision".into());
            let crashes = if args.restarts.is_some() { format!(", {} kills", ran.kills.all) } else { String::new() };
            println!("run {number}: {decision} in {:.2} s{crashes}", ran.seconds);
        }
        if holds && args.keep.is_none() {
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
    page.write(&args.pictures, args.json)?;
    if args.json {
        let figures = json!({
            "algorithm": entry.name, "left_below_ready": below, "kills": kills.all, "kills_undecided": kills.undecided, "recovered": recovered,
            "runs": runs,
        });
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), figures));
    } else if args.repeat > 1 {
        let bad = runs.iter().filter(|r| r["problems"].as_array().is_some_and(|p| !p.is_empty())).count();
        println!("{} runs, {bad} with problems, {below} rounds ended while `ready` blocked", args.repeat);
        if args.restarts.is_some() {
            println!("{}", crashes(kills, recovered));
        }
    }
    Ok(verdict)
}

/// What the kills were good for.
fn crashes(kills: Kills, recovered: usize) -> String {
    let Kills { all, undecided } = kills;
    format!("kills that hit an undecided process: {undecided} of {all}; processes that recovered into a round: {recovered}")
}

/// The values in a list that was split at every comma, including those inside brackets.
fn rejoined(pieces: &[String]) -> Vec<String> {
    let mut values: Vec<String> = vec![];
    for piece in pieces {
        match values.last_mut() {
            Some(open) if open.matches(['[', '(', '{']).count() > open.matches([']', ')', '}']).count() => *open += &format!(",{piece}"),
            _ => values.push(piece.clone()),
        }
    }
    values
}

fn inputs(entry: &Entry, args: &args::Cluster) -> Result<Vec<Datum>, Failure> {
    let sort = &entry.machine.algorithm().input;
    let given = if args.inputs.len() == args.n { args.inputs.clone() } else { rejoined(&args.inputs) };
    if !given.is_empty() && given.len() != args.n {
        return Err(Failure::usage(format!(
            "--inputs {}: expected {} values, one per process, found {}",
            args.inputs.join(","),
            args.n,
            given.len()
        )));
    }
    let one = |k: usize| match given.get(k) {
        Some(text) => Datum::parse(text, sort).map_err(|e| Failure::usage(format!("--inputs {text}: expected a {sort}: {e}"))),
        None => default_input(sort, k, args.n).ok_or_else(|| Failure::usage(format!("--inputs is required: values of type {sort}"))),
    };
    (0..args.n).map(one).collect()
}

/// The parameters: those given, the others the first admissible ones.
fn instance(entry: &Entry, args: &args::Cluster) -> Result<Datum, Failure> {
    let given = parameters(&*entry.machine, &args.parameters)?;
    let found = admissible(&*entry.machine, args.n, &given).next();
    found.ok_or_else(|| no_parameters(entry, args.n, &args.parameters))
}

/// Parameters as a cluster file has them: name and value.
pub fn written(parameters: &Datum) -> Vec<(String, String)> {
    match parameters {
        Datum::Struct(_, names, values) => {
            names.iter().zip(values.iter()).map(|(name, value)| (name.to_string(), value.to_string())).collect()
        }
        _ => vec![],
    }
}

impl Plan<'_> {
    fn run(&self, registry: &Registry) -> Result<Ran, Failure> {
        let start = now();
        let file = self.folder.join("cluster.toml");
        // Processes come back at their addresses, so these stay reserved until the last one has ended.
        let addresses = heardof_net::reserve_addresses(self.args.n).map_err(|e| Failure::usage(format!("no free port: {e}")))?;
        std::fs::write(&file, self.cluster_file(&addresses)).map_err(|e| Failure::usage(format!("{}: {e}", file.display())))?;
        // What an earlier run with this seed has left, which had the same name.
        let _ = std::fs::remove_dir_all(self.folder.join(self.certificates()));
        secure(self.args.transport, &file)?;
        if let Some(storage) = self.storage() {
            let _ = std::fs::remove_dir_all(storage);
        }
        let Lived { processes, kills, timed_out } = Lives::new(self, &file, start).run()?;
        // A process killed before it wrote its first line took no step, so no other process heard it.
        let traces: Vec<PathBuf> =
            (0..self.args.n).map(|id| self.trace(id)).filter(|p| std::fs::metadata(p).is_ok_and(|m| m.len() > 0)).collect();
        if traces.is_empty() {
            let why = processes.iter().find_map(|p| p.errors.last());
            return Err(Failure::usage(format!(
                "no process of {} took a step{}",
                file.display(),
                why.map_or(String::new(), |w| format!(": {w}"))
            )));
        }
        let traces = read(&traces)?;
        let (_, replay) = replay_traces(registry, &traces)?;
        let problems = self.problems(&processes, &replay, timed_out);
        let mut recovered = vec![vec![]; self.args.n];
        traces.iter().for_each(|trace| recovered[trace.header.id.index()].clone_from(&trace.recovered));
        Ok(Ran { processes, traces, replay, kills, recovered, problems, seconds: start.elapsed().as_secs_f64() })
    }

    fn trace(&self, id: usize) -> PathBuf {
        self.folder.join(format!("p{id}.trace"))
    }

    /// Where processes keep what they must not forget, if they come back.
    fn storage(&self) -> Option<PathBuf> {
        let own = || self.args.restarts.map(|_| self.folder.join("storage"));
        self.args.storage.as_ref().map(|folder| folder.join(format!("local-{}", self.seed))).or_else(own)
    }

    /// The folder of the TLS certificates, private to this run.
    fn certificates(&self) -> String {
        format!("local-{}-certificates", self.seed)
    }

    /// What is assumed of the network: the predicates that the algorithm does not enforce and, with Byzantine processes, that no other
    /// program on this machine impersonates a process.
    fn assumed(&self) -> Vec<String> {
        let lies = matches!(self.entry.machine.faults(&self.parameters), Ok(Faults::Byzantine { at_most: 1.. }));
        let links = (lies && self.args.transport != TransportKind::Tls).then(|| AUTHENTIC_LINKS.to_string());
        assumed(self.entry).into_iter().chain(links).collect()
    }

    fn cluster_file(&self, addresses: &[SocketAddr]) -> String {
        let mut out = format!(
            "cluster = \"local-{}\"\nalgorithm = \"{}\"\ntransport = \"{}\"\ncertificates = \"{}\"\nround_timeout = \"{}ms\"\nassume = {:?}\nrecovery = \"{}\"\nloss = {:?}\n",
            self.seed,
            self.entry.name,
            self.args.transport,
            self.certificates(),
            self.args.round_timeout.as_millis(),
            self.assumed(),
            if self.storage().is_some() { Recovery::Disk } else { Recovery::None },
            self.args.loss,
        );
        let parameters = written(&self.parameters);
        if !parameters.is_empty() {
            out += "\n[parameters]\n";
            parameters.iter().for_each(|(name, value)| _ = writeln!(out, "{name} = \"{value}\""));
        }
        for (id, address) in addresses.iter().enumerate() {
            let _ = write!(out, "\n[[process]]\nid = {id}\naddress = \"{address}\"\n");
        }
        out
    }

    /// What is wrong with a run: a survivor without decision, decisions that differ or were not proposed, a replay that differs.
    fn problems(&self, processes: &[Process], replay: &Replay, timed_out: bool) -> Vec<String> {
        let mut problems = vec![];
        if timed_out {
            problems.push(format!("not all processes had ended after {:?}", self.args.timeout));
        }
        for (id, p) in processes.iter().enumerate().filter(|(_, p)| !p.killed) {
            problems.extend(p.contradiction().map(|(before, now)| format!("p{id} output {before} before a crash and {now} after it")));
            problems.extend(p.complaint().map(|what| format!("p{id} {what}")));
        }
        let a = self.entry.machine.algorithm();
        let agrees = a.specs.iter().any(|s| s.name == "agreement") && !a.problems.contains(&"KSetAgreement".to_string());
        let decided: Vec<&(String, String)> = processes.iter().flat_map(|p| p.before.last().into_iter().chain(p.outputs.last())).collect();
        if agrees && decided.windows(2).any(|w| w[0].1 != w[1].1) {
            problems.push("decisions differ".into());
        }
        if a.problems.contains(&"Consensus".to_string()) {
            let proposed = |value: &str| self.inputs.iter().any(|i| value == i.to_string() || value == format!("Some({i})"));
            if let Some((_, value)) = decided.iter().find(|(_, value)| !proposed(value)) {
                problems.push(format!("{value} was decided but never proposed"));
            }
        }
        if replay.mismatch_count > 0 {
            problems.push(format!("{} mismatches between the run and its replay in lock-step", replay.mismatch_count));
        }
        for p in replay.predicates.iter().filter(|p| !p.violated.is_empty()) {
            let assumed = assumed(self.entry).contains(&p.name.to_string());
            if !assumed {
                problems.push(format!("the enforced predicate {} was violated in rounds {:?}", p.name, p.violated));
            }
        }
        let below: u64 = processes.iter().filter_map(|p| p.end.as_ref()?["counters"]["left_below_ready"].as_u64()).sum();
        if below > 0 {
            problems.push(format!("{below} rounds ended while `ready` returned `Block`"));
        }
        problems
    }

    fn decision(&self, ran: &Ran) -> Option<String> {
        ran.processes.iter().find_map(|p| p.outputs.last()).map(|(field, value)| format!("{field} = {value}"))
    }

    /// `last_voting: 3 processes over tcp`
    fn heading(&self) -> String {
        let parameters = if self.parameters == Datum::Unit { String::new() } else { format!(", {}", self.parameters) };
        let loss = if self.args.loss > 0.0 { format!(", {} % loss", self.args.loss * 100.0) } else { String::new() };
        format!("{}: {} processes over {}{loss}{parameters}", self.entry.heading(), self.args.n, self.args.transport)
    }

    /// The run as a page tells it.
    fn story(&self, ran: &Ran) -> Result<Story, Failure> {
        let holds = ran.problems.is_empty();
        let replayed = format!(
            "{} process-rounds were replayed in lock-step, and the recorded run is an execution of the model.",
            ran.replay.process_rounds
        );
        let verdict = if holds { "All survivors decided".into() } else { ran.problems[0].clone() };
        let rest = ran.problems.iter().skip(1).cloned().chain((ran.replay.mismatch_count == 0).then_some(replayed));
        Ok(Story {
            of: self.heading(),
            verdict,
            holds,
            remarks: rest.chain(outside(&ran.replay)).collect(),
            reproduce: self.command(),
            run: drawn(self.entry, &ran.traces, &ran.replay, &|p| !ran.processes[p].killed)?,
        })
    }

    /// The command that starts such a run again; real processes never do exactly the same.
    fn command(&self) -> String {
        let args = self.args;
        let mut words = vec![format!("{} cluster {} -n {} --transport {}", program(), self.entry.argument(), args.n, args.transport)];
        words.extend((!args.inputs.is_empty()).then(|| format!("--inputs {}", quoted(&args.inputs.join(",")))));
        words.extend((args.loss > 0.0).then(|| format!("--loss {}", args.loss)));
        words.extend(args.kills.iter().map(|(id, at)| format!("--kill {id}@{}ms", at.as_millis())));
        words.extend(args.restarts.map(|restarts| format!("--restarts {restarts}")));
        words.extend(args.storage.as_ref().map(|folder| format!("--storage {}", folder.display())));
        words.extend(args.parameters.iter().map(|p| format!("--param {}", quoted(p))));
        words.push(format!("--round-timeout {}ms --seed {}", args.round_timeout.as_millis(), self.seed));
        words.join(" ")
    }

    fn print(&self, ran: &Ran) {
        println!("{}", self.heading());
        let mut rows = vec![["process", "input", "output", "after", "rounds", "fate"].map(String::from).to_vec()];
        for (id, p) in ran.processes.iter().enumerate() {
            let outputs: Vec<String> = p.outputs.iter().map(|(f, v)| format!("{f} = {v}")).collect();
            let after = p.end.as_ref().and_then(|e| e["milliseconds"].as_u64()).map_or("–".into(), |ms| format!("{ms} ms"));
            let rounds = ran.replay.outcomes.iter().find(|o| o.process.index() == id).map_or("–".into(), |o| o.rounds.to_string());
            let fate = match (p.killed, p.told, p.decided_in) {
                (true, ..) => "killed".to_string(),
                _ if p.code == Some(2) => "exit code 2".into(),
                (_, true, _) => "learned from a peer".into(),
                (_, _, Some(round)) => format!("decided in round {round}"),
                _ if !p.outputs.is_empty() => "remembered".into(),
                _ => "–".into(),
            };
            let crashed = match p.restarts {
                0 => String::new(),
                1 => ", after a crash".into(),
                many => format!(", after {many} crashes"),
            };
            rows.push(vec![format!("p{id}"), self.inputs[id].to_string(), dash(outputs.join(", ")), after, rounds, fate + &crashed]);
        }
        print!("{}", table(&rows));
        if self.args.restarts.is_some() {
            println!("{}", crashes(ran.kills, ran.came_back()));
        }
        println!("replayed in lock-step: {} process-rounds, {} mismatches", ran.replay.process_rounds, ran.replay.mismatch_count);
        for p in ran.replay.predicates.iter() {
            println!("predicate {}: held in {} of {} rounds", p.name, p.checked - p.violated.len(), p.checked);
        }
        ran.problems.iter().for_each(|p| println!("PROBLEM: {p}"));
        let said = if ran.problems.is_empty() { "all survivors decided; the run is an execution of the model" } else { "NOT all right" };
        println!("{said} (seed {}, {:.2} s)", self.seed, ran.seconds);
    }

    fn json(&self, ran: &Ran) -> Value {
        let one = |(id, p): (usize, &Process)| {
            let outputs: Vec<Value> = p.outputs.iter().map(|(f, v)| json!({ "field": f, "value": v })).collect();
            json!({
                "id": id, "input": self.inputs[id].to_string(), "outputs": outputs, "killed": p.killed, "restarts": p.restarts,
                "recovered": ran.recovered[id], "forwarded": p.told, "exit": p.code, "end": p.end,
            })
        };
        let processes: Vec<Value> = ran.processes.iter().enumerate().map(one).collect();
        let predicates: Vec<Value> =
            ran.replay.predicates.iter().map(|p| json!({ "name": p.name, "checked": p.checked, "violated": p.violated })).collect();
        json!({
            "seed": self.seed, "seconds": ran.seconds, "decision": self.decision(ran), "processes": processes, "predicates": predicates,
            "kills": ran.kills.all, "kills_undecided": ran.kills.undecided,
            "process_rounds": ran.replay.process_rounds, "mismatches": ran.replay.mismatch_count, "problems": ran.problems,
        })
    }
}

impl Ran {
    /// How often a process came back into a round.
    fn came_back(&self) -> usize {
        self.recovered.iter().map(Vec::len).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::rejoined;

    #[test]
    fn commas_inside_brackets_separate_no_inputs() {
        for (list, values) in [("1,2", "1;2"), ("[1,2],[],[3]", "[1,2];[];[3]"), ("(1,{2,3}),(4,{})", "(1,{2,3});(4,{})")] {
            assert_eq!(rejoined(&list.split(',').map(String::from).collect::<Vec<_>>()).join(";"), values);
        }
    }
}
