//! A run of a local cluster as text, as JSON and as a page.

use super::incarnations::Kills;
use super::process::Process;
use super::progress::Progress;
use super::verdict::Assessment;
use super::{Plan, Ran};
use crate::brief::{self, Detail};
use crate::registry::quoted;
use crate::replay::{abbreviated, claims_json, coverage, drawn, outside};
use crate::show::{dash, program, table};
use crate::{Failure, Verdict};
use heardof_core::Datum;
use heardof_explorer::page::story::Story;
use heardof_sim::Judgement;
use serde_json::{Value, json};

impl Plan<'_> {
    fn decision(&self, ran: &Ran) -> Option<String> {
        ran.processes
            .iter()
            .find_map(|p| p.outputs.last())
            .map(|(field, value)| format!("{field} = {value}"))
    }

    /// One of many runs, which has passed.
    pub(super) fn one_line(&self, ran: &Ran) -> String {
        let result = match self.long_lived {
            Some(_) => {
                let requests: u64 = ran.processes.iter().map(|p| p.requests_read).sum();
                format!("{} rounds and {requests} requests", ran.found.replay.rounds)
            }
            None => self.decision(ran).unwrap_or_else(|| "no decision".into()),
        };
        let crashes = if self.args.restarts.is_some() {
            format!(", {} kills", ran.kills.all)
        } else {
            String::new()
        };
        format!("{result} in {:.2} s{crashes}", ran.seconds)
    }

    /// `last_voting: 3 processes over tcp`
    fn heading(&self) -> String {
        let parameters = if *self.parameters == Datum::Unit {
            String::new()
        } else {
            format!(", {}", self.parameters)
        };
        let loss = if self.args.lasting.loss > 0.0 {
            format!(", {} % loss", self.args.lasting.loss * 100.0)
        } else {
            String::new()
        };
        let condition =
            self.args.lasting.condition.map_or(String::new(), |_| format!(", {}", self.lasting()));
        format!(
            "{}: {} processes over {}{loss}{condition}{parameters}",
            self.entry.heading(),
            self.args.n(),
            self.args.transport
        )
    }

    /// The run as a page tells it.
    pub(super) fn story(&self, ran: &Ran) -> Result<Story, Failure> {
        let Assessment { problems, doubts, notes, success } = &ran.assessment;
        let replayed = format!(
            "{} process-rounds were replayed in lock-step, and the recorded run is an execution \
             of the model.",
            ran.found.replay.process_rounds
        );
        let mut findings = problems.iter().chain(doubts).cloned();
        let verdict =
            findings.next().unwrap_or_else(|| success[..1].to_uppercase() + &success[1..]);
        let rest = findings
            .chain(notes.iter().cloned())
            .chain((ran.found.replay.mismatch_count == 0).then_some(replayed));
        Ok(Story {
            of: self.heading(),
            verdict,
            holds: ran.assessment.verdict() == Verdict::Holds,
            remarks: rest.chain(outside(&ran.found.replay)).collect(),
            reproduce: self.command(),
            run: drawn(self.entry, &ran.traces, &ran.forgeries, &ran.found.replay, &|p| {
                !ran.processes[p].killed
            })?,
        })
    }

    /// The command that starts such a run again; real processes never do exactly the same.
    fn command(&self) -> String {
        let args = self.args;
        let mut words = vec![format!(
            "{} cluster {} -n {} --transport {}",
            program(),
            self.entry.argument(),
            args.n(),
            args.transport
        )];
        words.extend(
            (!args.inputs.is_empty())
                .then(|| format!("--inputs {}", quoted(&args.inputs.join(",")))),
        );
        words.extend((args.lasting.loss > 0.0).then(|| format!("--loss {}", args.lasting.loss)));
        words.extend(args.kills.iter().map(|(id, at)| format!("--kill {id}@{}ms", at.as_millis())));
        words.extend(self.faulty.iter().map(|p| format!("--faulty {}", p.index())));
        words.extend(
            (!self.faulty.is_empty())
                .then(|| format!("--lies {}", super::faulty::names(&args.liars.lies))),
        );
        words.extend(args.lasting.condition.map(|condition| format!("--condition {condition}")));
        words.extend(args.restarts.map(|restarts| format!("--restarts {restarts}")));
        words.extend(args.rounds.map(|rounds| format!("--rounds {rounds}")));
        words.extend(args.lasts.map(|lasts| format!("--lasts {}ms", lasts.as_millis())));
        words.extend(
            args.folders.storage.as_ref().map(|folder| format!("--storage {}", folder.display())),
        );
        words.extend(args.parameters.iter().map(|p| format!("--param {}", quoted(p))));
        words.push(format!(
            "--round-timeout {}ms --seed {}",
            args.round_timeout.as_millis(),
            self.seed
        ));
        words.join(" ")
    }

    /// The table of processes that decide once.
    fn decisions(&self, ran: &Ran) -> Vec<Vec<String>> {
        let mut rows = vec![
            ["process", "input", "output", "after", "rounds", "fate"].map(String::from).to_vec(),
        ];
        for (id, p) in ran.processes.iter().enumerate() {
            let outputs: Vec<String> =
                p.outputs.iter().map(|(f, v)| format!("{f} = {v}")).collect();
            let after = p
                .end
                .as_ref()
                .and_then(|e| e["milliseconds"].as_u64())
                .map_or("–".into(), |ms| format!("{ms} ms"));
            let rounds = ran
                .found
                .replay
                .outcomes
                .iter()
                .find(|o| o.process.index() == id)
                .map_or("–".into(), |o| o.rounds.to_string());
            let fate = match (p.killed, p.told, p.decided_in) {
                _ if self.is_faulty(id) => told(p),
                (true, ..) => "killed".to_string(),
                _ if p.code == Some(2) => "exit code 2".into(),
                (_, true, _) => "learned from a peer".into(),
                (_, _, Some(round)) => format!("decided in round {round}"),
                _ if !p.outputs.is_empty() => "remembered".into(),
                _ => "–".into(),
            };
            rows.push(vec![
                format!("p{id}"),
                self.inputs[id].to_string(),
                dash(outputs.join(", ")),
                after,
                rounds,
                fate + &crashed(p),
            ]);
        }
        rows
    }

    pub(super) fn print(&self, ran: &Ran) {
        let detail = self.args.detail.for_verdict(ran.assessment.verdict());
        let print = |line: &str| match detail {
            Detail::Full => println!("{line}"),
            Detail::Short | Detail::Brief => brief::print(line),
        };

        // The command above a brief report has the facts of the heading.
        if detail == Detail::Full {
            println!("{}", self.heading());
        }
        print!(
            "{}",
            table(&if self.long_lived.is_some() { progress(ran) } else { self.decisions(ran) })
        );
        if self.args.restarts.is_some() {
            println!("{}", crashes(self.long_lived.is_some(), ran.kills, ran.came_back()));
        }
        println!(
            "replayed in lock-step: {} process-rounds, {} mismatches",
            ran.found.replay.process_rounds, ran.found.replay.mismatch_count
        );
        for p in ran.found.replay.predicates.iter().filter(|_| detail == Detail::Full) {
            println!(
                "predicate {}: held in {} of {} rounds",
                p.name,
                p.checked - p.violated.len(),
                p.checked
            );
        }
        if self.long_lived.is_some() {
            coverage(&ran.found).iter().for_each(|line| print(line));
        }
        if detail == Detail::Full {
            print!("{}", crate::lock_step::line(self.entry));
        }
        if let Some((Judgement { answers, linearizable, .. }, pauses)) = &ran.clients {
            println!(
                "linearizable in real time: {linearizable} of {answers} answers; pauses: {pauses}"
            );
        }
        if ran.progress == Some(Progress::Shown) {
            println!("progress: every connected member committed requests and kept up");
        }
        let Assessment { problems, doubts, notes, success } = &ran.assessment;
        notes.iter().for_each(|note| print(&format!("note: {note}")));
        // The last line has the first finding.
        problems.iter().skip(1).for_each(|problem| println!("PROBLEM: {problem}"));
        doubts
            .iter()
            .skip(usize::from(problems.is_empty()))
            .for_each(|doubt| println!("INCONCLUSIVE: {doubt}"));
        let said = match (problems.first(), doubts.first()) {
            (Some(problem), _) => format!("PROBLEM: {problem}"),
            (None, Some(doubt)) => format!("INCONCLUSIVE: {doubt}"),
            (None, None) => format!("{success}; the run is an execution of the model"),
        };
        match detail {
            Detail::Full => println!("{said} (seed {}, {:.2} s)", self.seed, ran.seconds),
            Detail::Short | Detail::Brief => {
                brief::print(&format!("{said} ({:.2} s)", ran.seconds))
            }
        }
    }

    pub(super) fn json(&self, ran: &Ran) -> Value {
        let one = |(id, p): (usize, &Process)| {
            let outputs: Vec<Value> = match self.long_lived {
                Some(_) => last_outputs(ran, id)
                    .map(|(f, v)| json!({ "field": f, "value": v.to_string() }))
                    .collect(),
                None => p.outputs.iter().map(|(f, v)| json!({ "field": f, "value": v })).collect(),
            };
            json!({
                "id": id, "input": self.inputs[id].to_string(), "outputs": outputs, "killed": p.killed, "restarts": p.restarts,
                "recovered": ran.recovered[id], "forwarded": p.told, "exit": p.code, "end": p.end, "requests_read": p.requests_read,
                "faulty": self.is_faulty(id),
            })
        };
        let processes: Vec<Value> = ran.processes.iter().enumerate().map(one).collect();
        let predicates: Vec<Value> = ran
            .found
            .replay
            .predicates
            .iter()
            .map(|p| json!({ "name": p.name, "checked": p.checked, "violated": p.violated }))
            .collect();
        json!({
            "seed": self.seed, "seconds": ran.seconds, "decision": self.decision(ran), "processes": processes, "predicates": predicates,
            "kills": ran.kills.all, "kills_undecided": ran.kills.undecided,
            "process_rounds": ran.found.replay.process_rounds, "mismatches": ran.found.replay.mismatch_count, "problems": ran.assessment.problems,
            "inconclusive": ran.assessment.doubts, "notes": ran.assessment.notes, "compared_states": ran.found.compared_states,
            "claims": claims_json(&ran.found),
            "answers": ran.clients.as_ref().map(|(it, _)| it.answers),
            "linearizable_answers": ran.clients.as_ref().map(|(it, _)| it.linearizable),
            "pauses": ran.clients.as_ref().map(|(_, pauses)| pauses),
            "progress_shown": ran.progress.map(|progress| progress == Progress::Shown),
        })
    }
}

/// What the kills were good for.
pub(crate) fn crashes(
    is_long_lived: bool,
    Kills { all, undecided }: Kills,
    recovered: usize,
) -> String {
    let kills = if is_long_lived {
        format!("kills: {all}")
    } else {
        format!("kills that hit an undecided process: {undecided} of {all}")
    };
    format!("{kills}; processes that recovered into a round: {recovered}")
}

/// The fate of a faulty member: how often it has told each lie.
fn told(process: &Process) -> String {
    let lies = process.end.iter().filter_map(|end| end["lies"].as_object()).flatten();
    std::iter::once("faulty".to_string())
        .chain(lies.map(|(lie, times)| format!("{lie} {times}")))
        .collect::<Vec<_>>()
        .join(", ")
}

fn crashed(process: &Process) -> String {
    match process.restarts {
        0 => String::new(),
        1 => ", after a crash".into(),
        many => format!(", after {many} crashes"),
    }
}

/// The outputs of a process after its last round.
fn last_outputs(ran: &Ran, id: usize) -> impl Iterator<Item = (&str, &Datum)> {
    let outcomes =
        ran.found.replay.outcomes.iter().filter(move |outcome| outcome.process.index() == id);
    outcomes.flat_map(|outcome| &outcome.outputs).map(|(field, value, _)| (*field, value))
}

/// The table of long-lived processes.
fn progress(ran: &Ran) -> Vec<Vec<String>> {
    let mut rows =
        vec![["process", "rounds", "requests read", "outputs", "fate"].map(String::from).to_vec()];
    for (id, p) in ran.processes.iter().enumerate() {
        let outputs: Vec<String> = last_outputs(ran, id)
            .map(|(field, value)| format!("{field} = {}", abbreviated(value)))
            .collect();
        let rounds = ran
            .found
            .replay
            .outcomes
            .iter()
            .find(|o| o.process.index() == id)
            .map_or("–".into(), |o| o.rounds.to_string());
        let fate = match p.code {
            _ if ran.forgeries.faulty().iter().any(|q| q.index() == id) => told(p),
            _ if p.killed => "killed".to_string(),
            Some(0) => "ran to the end".into(),
            Some(code) => format!("exit code {code}"),
            None => "did not reach the end".into(),
        };
        rows.push(vec![
            format!("p{id}"),
            rounds,
            p.requests_read.to_string(),
            dash(outputs.join(", ")),
            fate + &crashed(p),
        ]);
    }
    rows
}
