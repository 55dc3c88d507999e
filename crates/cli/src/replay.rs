//! `replay`: recorded runs against the lock-step model.

use crate::args;
use crate::page::story::{Mark, Run, Story};
use crate::page::{Page, tell};
use crate::registry::{Entry, Registry};
use crate::show::{dash, json, now, program, table};
use crate::{Failure, Verdict};
use heardof_core::Pid;
use heardof_core::trace::{End, Replay, Trace, replay_on};
use serde_json::json;
use std::path::PathBuf;

/// Reads the traces of one run.
pub fn read(files: &[PathBuf]) -> Result<Vec<Trace>, Failure> {
    let one = |file: &PathBuf| {
        let name = file.display().to_string();
        let bytes = std::fs::read(file).map_err(|e| Failure::usage(format!("{name}: {e}; nothing was replayed")))?;
        let text = String::from_utf8(bytes)
            .map_err(|_| Failure::usage(format!("{name}: expected a trace, found invalid UTF-8; nothing was replayed")))?;
        Trace::parse(&name, &text).map_err(|e| Failure::usage(e.to_string()))
    };
    files.iter().map(one).collect()
}

/// Replays the traces of one run.
pub fn replay_traces<'a>(registry: &'a Registry, traces: &[Trace]) -> Result<(&'a Entry, Replay), Failure> {
    let first = traces.first().ok_or_else(|| Failure::usage("no trace"))?;
    let entry = registry.recorded(&first.header.algorithm)?;
    let replay = replay_on(&*entry.machine, traces, entry.fingerprint).map_err(|error| Failure::usage(error.to_string()))?;
    Ok((entry, replay))
}

/// The run of these traces as a picture, with the places where it is not the model's; `alive` are those that were not killed.
pub fn drawn(entry: &Entry, traces: &[Trace], replay: &Replay, alive: &dyn Fn(usize) -> bool) -> Result<Run, Failure> {
    let undrawn = |why| Failure::usage(format!("{}: the run cannot be drawn: {why}", entry.name));
    let mut run = tell::traces(&*entry.machine, traces, alive).map_err(undrawn)?;
    let mark = |m: &heardof_core::trace::Mismatch| {
        let says = format!("✗ {}: {} differs", m.process, m.what);
        Mark { after: m.round + 1, process: Some(m.process.index()), says }
    };
    run.marks.extend(replay.mismatches.iter().map(mark));
    Ok(run)
}

/// What a replay says of predicates that did not hold.
pub fn outside(replay: &Replay) -> impl Iterator<Item = String> {
    let violated = replay.predicates.iter().filter(|p| !p.violated.is_empty());
    violated.map(|p| format!("`{}` does not hold in rounds {:?}.", p.name, p.violated))
}

pub fn replay(registry: &Registry, args: &args::Replay) -> Result<Verdict, Failure> {
    let start = now();
    let traces = read(&args.recordings())?;
    let (entry, replay) = replay_traces(registry, &traces)?;
    let recovered = |p: Pid| traces.iter().find(|trace| trace.header.id == p).map_or(&[][..], |trace| &trace.recovered);
    let verdict = Verdict::of(replay.mismatch_count == 0);
    if args.pictures.any() {
        let files: Vec<String> = args.traces.iter().map(|file| file.display().to_string()).collect();
        let mut page = Page::new(&format!("{} replay", program()));
        page.story(Story {
            of: format!("{}, {} processes", entry.name, traces[0].header.n),
            verdict: match replay.mismatch_count {
                0 => "An execution of the model".into(),
                count => format!("{count} differences between run and model"),
            },
            holds: verdict == Verdict::Holds,
            remarks: outside(&replay).collect(),
            reproduce: format!("{} replay {}", program(), files.join(" ")),
            run: drawn(entry, &traces, &replay, &|_| false)?,
        });
        page.write(&args.pictures, args.json)?;
    }
    if args.json {
        let mismatches: Vec<_> = replay
            .mismatches
            .iter()
            .map(|m| json!({ "process": m.process.index(), "round": m.round, "what": format!("{:?}", m.what), "expected": m.expected, "found": m.found }))
            .collect();
        let predicates: Vec<_> =
            replay.predicates.iter().map(|p| json!({ "name": p.name, "checked": p.checked, "violated": p.violated })).collect();
        let figures = json!({
            "process_rounds": replay.process_rounds, "rounds": replay.rounds, "mismatch_count": replay.mismatch_count, "mismatches": mismatches,
            "predicates": predicates, "recovered": traces.iter().map(|trace| trace.recovered.len()).sum::<usize>(),
        });
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), figures));
        return Ok(verdict);
    }
    let mut rows = vec![["process", "rounds", "outputs", "learned from peers", "end"].map(String::from).to_vec()];
    for o in &replay.outcomes {
        let outputs = o
            .outputs
            .iter()
            .map(|(f, v, r)| format!("{f} = {v}{}", r.map_or(String::new(), |r| format!(" (round {r})"))))
            .collect::<Vec<_>>();
        let forwarded = o.forwarded.iter().map(|(f, v)| format!("{f} = {v}")).collect::<Vec<_>>();
        let end = match &o.end {
            Some(End::Halted(round)) => format!("halted before round {round}"),
            Some(End::Retired(round)) => format!("retired in round {round}"),
            Some(End::Stopped(round)) => format!("stopped in round {round}"),
            None => "cut off".into(),
        };
        let back: Vec<String> = recovered(o.process).iter().map(ToString::to_string).collect();
        let end = if back.is_empty() { end } else { format!("{end}, after crashes in rounds {}", back.join(", ")) };
        rows.push(vec![o.process.to_string(), o.rounds.to_string(), dash(outputs.join(", ")), dash(forwarded.join(", ")), end]);
    }
    print!("{}", table(&rows));
    for m in &replay.mismatches {
        println!("MISMATCH {} round {}: {:?}: the model has {}, the run has {}", m.process, m.round, m.what, m.expected, m.found);
    }
    for p in &replay.predicates {
        println!("predicate {}: checked in {} rounds, violated in {:?}", p.name, p.checked, p.violated);
    }
    println!("{} process-rounds replayed in lock-step, {} mismatches", replay.process_rounds, replay.mismatch_count);
    Ok(verdict)
}
