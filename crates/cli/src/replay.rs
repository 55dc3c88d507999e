//! `replay`: recorded runs against the lock-step model.

use crate::args;
use crate::registry::{Entry, Registry};
use crate::show::{dash, json, now, program, table};
use crate::{Failure, Verdict};
use heardof_core::trace::{
    Budget, Claim, End, Findings, Forgeries, Outside, Replay, Replayer, Trace,
};
use heardof_core::{Datum, Pid};
use heardof_explorer::page::story::{Mark, Run, Story};
use heardof_explorer::page::{Page, tell};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::Duration;

/// Reads the traces of one run, and the messages of the processes that have none.
pub(crate) fn read(files: &[PathBuf]) -> Result<(Vec<Trace>, Forgeries), Failure> {
    let one = |file: &PathBuf| {
        let name = file.display().to_string();
        let bytes = std::fs::read(file)
            .map_err(|e| Failure::usage(format!("{name}: {e}; nothing was replayed")))?;
        let text = String::from_utf8(bytes).map_err(|_| {
            Failure::usage(format!(
                "{name}: expected a trace, found invalid UTF-8; nothing was replayed"
            ))
        })?;
        Ok((name, text))
    };
    Forgeries::parse(&files.iter().map(one).collect::<Result<Vec<_>, Failure>>()?)
        .map_err(|e| Failure::usage(e.to_string()))
}

/// How long a replay evaluates each property and invariant.
const TIME_PER_CLAIM: Duration = Duration::from_secs(1);

/// The most characters of a value in a table.
const WIDEST_VALUE: usize = 60;

/// In which states a replay evaluates properties and invariants.
#[derive(Clone, Copy)]
pub(crate) enum Judging {
    Never,
    /// In as many as [`TIME_PER_CLAIM`] allows.
    Sampled,
    Always,
}

/// Replays the traces of one run.
pub(crate) fn replay_traces(
    entry: &Entry,
    traces: &[Trace],
    forgeries: &Forgeries,
    judging: Judging,
) -> Result<Findings, Failure> {
    let (start, replayer) = (now(), Replayer::new(&*entry.machine).with_forgeries(forgeries));
    let clock = || start.elapsed().as_nanos() as u64;
    let replayer = match judging {
        Judging::Never => replayer,
        Judging::Sampled => {
            replayer.with_claims(Budget::timed(TIME_PER_CLAIM.as_nanos() as u64, &clock))
        }
        Judging::Always => replayer.with_claims(Budget::unlimited()),
    };
    entry
        .typed
        .replay(replayer, traces, entry.fingerprint)
        .map_err(|error| Failure::usage(error.to_string()))
}

/// A value for a table: a long one is cut, and a long `Vec` is given by its length.
pub(crate) fn abbreviated(value: &Datum) -> String {
    let fits = |text: &String| text.chars().nth(WIDEST_VALUE).is_none();
    match value.as_sequence() {
        Some(elements) => {
            let text = (elements.len() < WIDEST_VALUE).then(|| value.to_string());
            text.filter(fits).unwrap_or_else(|| format!("[{} elements]", elements.len()))
        }
        None => {
            let text = value.to_string();
            if fits(&text) {
                text
            } else {
                text.chars().take(WIDEST_VALUE - 2).chain("..".chars()).collect()
            }
        }
    }
}

/// The first of some rounds, as `[3, 4]` or `[3, 4, .., 12] and 70 more`.
pub(crate) fn some_rounds(rounds: &[usize]) -> String {
    match rounds.split_at_checked(20) {
        Some((first, rest @ [_, ..])) => format!("{first:?} and {} more", rest.len()),
        _ => format!("{rounds:?}"),
    }
}

/// A sentence for each property or invariant that the run violates.
pub(crate) fn violations(found: &Findings) -> impl Iterator<Item = String> {
    found.claims.iter().filter_map(|claim| {
        let (name, rounds) = (&claim.name, claim.violated?);
        let when = rounds
            .checked_sub(1)
            .map_or("at the start".into(), |round| format!("after round {round}"));
        Some(claim.stuck.as_ref().map_or_else(
            || format!("`{name}` is violated {when}"),
            |why| format!("`{name}` has no value {when}: {why}"),
        ))
    })
}

/// Lines that say how much of the run was compared and judged.
pub(crate) fn coverage(found: &Findings) -> Vec<String> {
    let (all, held) =
        (found.replay.process_rounds, found.claims.iter().filter(|claim| claim.violated.is_none()));
    let (complete, partial): (Vec<&Claim>, Vec<&Claim>) =
        held.partition(|claim| claim.evaluated == claim.applicable && claim.evaluated > 0);
    let mut lines = vec![format!("states compared: {} of {all}", found.compared_states)];
    let rounds = match found.outside {
        Some(Outside::Predicate { round, .. } | Outside::Absent { round, .. }) => round,
        _ => found.replay.rounds,
    };
    if !complete.is_empty() {
        let names: Vec<&str> = complete.iter().map(|claim| claim.name.as_str()).collect();
        lines.push(format!("held throughout {rounds} rounds: {}", names.join(", ")));
    }
    lines.extend(partial.iter().map(|claim| match claim.evaluated {
        0 => format!("not evaluated: {}", claim.name),
        evaluated => {
            format!("held in a sample: {} ({evaluated} of {} states)", claim.name, claim.applicable)
        }
    }));
    lines.extend(
        found.claims.is_empty().then(|| "the specification has no property or invariant".into()),
    );
    lines
}

/// The properties and invariants, for `--json`.
pub(crate) fn claims_json(found: &Findings) -> Vec<Value> {
    let one = |c: &Claim| json!({ "name": c.name, "applicable": c.applicable, "evaluated": c.evaluated, "violated_after_rounds": c.violated });
    found.claims.iter().map(one).collect()
}

/// The run of these traces as a picture, with the places where it is not the model's; `alive` are
/// those that were not killed.
pub(crate) fn drawn(
    entry: &Entry,
    traces: &[Trace],
    forgeries: &Forgeries,
    replay: &Replay,
    alive: &dyn Fn(usize) -> bool,
) -> Result<Run, Failure> {
    let undrawn = |why| Failure::usage(format!("{}: the run cannot be drawn: {why}", entry.name));
    let mut run = tell::traces(&*entry.machine, traces, forgeries, alive).map_err(undrawn)?;
    let mark = |m: &heardof_core::trace::Mismatch| {
        let says = format!("✗ {}: {} differs", m.process, m.what);
        Mark { after: m.round + 1, process: Some(m.process.index()), says }
    };
    run.marks.extend(replay.mismatches.iter().map(mark));
    Ok(run)
}

/// What a replay says of predicates that did not hold.
pub(crate) fn outside(replay: &Replay) -> impl Iterator<Item = String> {
    let violated = replay.predicates.iter().filter(|p| !p.violated.is_empty());
    violated.map(|p| format!("`{}` does not hold in rounds {}.", p.name, some_rounds(&p.violated)))
}

pub(crate) fn replay(registry: &Registry, args: &args::Replay) -> Result<Verdict, Failure> {
    let start = now();
    let (traces, forgeries) = read(&args.recordings())?;
    let entry = registry
        .recorded(&traces.first().ok_or_else(|| Failure::usage("no trace"))?.header.algorithm)?;
    let is_long_lived = entry.program().lifetime().is_long_lived();
    let judging = match (args.all_rounds, is_long_lived) {
        (true, _) => Judging::Always,
        (false, true) => Judging::Sampled,
        (false, false) => Judging::Never,
    };
    let found = replay_traces(entry, &traces, &forgeries, judging)?;
    let (replay, violations) = (&found.replay, violations(&found).collect::<Vec<_>>());
    let doubt = (is_long_lived && replay.rounds == 0)
        .then(|| "nothing was tested: the traces have no round".to_string());
    let note = found.outside.as_ref().map(|outside| {
        format!("{outside}; properties and invariants were evaluated only before that")
    });
    let verdict = Verdict::of(replay.mismatch_count == 0 && violations.is_empty());
    let verdict = if doubt.is_some() { verdict.and(Verdict::Undecided) } else { verdict };
    if args.pictures.any() {
        let files: Vec<String> =
            args.traces.iter().map(|file| file.display().to_string()).collect();
        let mut page = Page::new(&format!("{} replay", program()));
        page.story(Story {
            of: format!("{}, {} processes", entry.name, traces[0].header.n),
            verdict: match replay.mismatch_count {
                0 => violations
                    .first()
                    .or(doubt.as_ref())
                    .cloned()
                    .unwrap_or_else(|| "An execution of the model".into()),
                count => format!("{count} differences between run and model"),
            },
            holds: verdict == Verdict::Holds,
            remarks: outside(replay).chain(note.clone()).collect(),
            reproduce: format!("{} replay {}", program(), files.join(" ")),
            run: drawn(entry, &traces, &forgeries, replay, &|_| false)?,
        });
        args.pictures.write(&page, args.json)?;
    }
    if args.json {
        let mismatches: Vec<_> = replay
            .mismatches
            .iter()
            .map(|m| json!({ "process": m.process.index(), "round": m.round, "what": format!("{:?}", m.what), "expected": m.expected, "found": m.found }))
            .collect();
        let predicates: Vec<_> = replay
            .predicates
            .iter()
            .map(|p| json!({ "name": p.name, "checked": p.checked, "violated": p.violated }))
            .collect();
        let figures = json!({
            "process_rounds": replay.process_rounds, "rounds": replay.rounds, "mismatch_count": replay.mismatch_count, "mismatches": mismatches,
            "predicates": predicates, "recovered": traces.iter().map(|trace| trace.recovered.len()).sum::<usize>(),
            "compared_states": found.compared_states, "claims": claims_json(&found), "inconclusive": doubt.as_slice(), "notes": note.as_slice(),
            "faulty": forgeries.faulty().iter().map(|p| p.index()).collect::<Vec<_>>(),
        });
        println!("{}", json(verdict, start.elapsed().as_secs_f64(), figures));
        return Ok(verdict);
    }
    print_outcomes(&traces, replay);
    forgeries.faulty().iter().for_each(|p| {
        println!(
            "{p} has no trace and counts as faulty: its messages are those that the others \
             recorded"
        )
    });
    for m in &replay.mismatches {
        println!(
            "MISMATCH {} round {}: {:?}: the model has {}, the run has {}",
            m.process, m.round, m.what, m.expected, m.found
        );
    }
    for p in &replay.predicates {
        println!(
            "predicate {}: checked in {} rounds, violated in {}",
            p.name,
            p.checked,
            some_rounds(&p.violated)
        );
    }
    if !matches!(judging, Judging::Never) {
        coverage(&found).iter().for_each(|line| println!("{line}"));
    }
    note.iter().for_each(|note| println!("note: {note}"));
    violations.iter().for_each(|violation| println!("VIOLATION: {violation}"));
    doubt.iter().for_each(|doubt| println!("INCONCLUSIVE: {doubt}"));
    println!(
        "{} process-rounds replayed in lock-step, {} mismatches",
        replay.process_rounds, replay.mismatch_count
    );
    Ok(verdict)
}

fn print_outcomes(traces: &[Trace], replay: &Replay) {
    let recovered = |p: Pid| {
        traces.iter().find(|trace| trace.header.id == p).map_or(&[][..], |trace| &trace.recovered)
    };
    let mut rows = vec![
        ["process", "rounds", "outputs", "learned from peers", "end"].map(String::from).to_vec(),
    ];
    for o in &replay.outcomes {
        let outputs = o
            .outputs
            .iter()
            .map(|(f, v, r)| {
                format!(
                    "{f} = {}{}",
                    abbreviated(v),
                    r.map_or(String::new(), |r| format!(" (round {r})"))
                )
            })
            .collect::<Vec<_>>();
        let forwarded = o.forwarded.iter().map(|(f, v)| format!("{f} = {v}")).collect::<Vec<_>>();
        let end = match &o.end {
            Some(End::Halted(round)) => format!("halted before round {round}"),
            Some(End::Retired(round)) => format!("retired in round {round}"),
            Some(End::Stopped(round)) => format!("stopped in round {round}"),
            None => "cut off".into(),
        };
        let back: Vec<String> = recovered(o.process).iter().map(ToString::to_string).collect();
        let end = if back.is_empty() {
            end
        } else {
            format!("{end}, after crashes in rounds {}", back.join(", "))
        };
        rows.push(vec![
            o.process.to_string(),
            o.rounds.to_string(),
            dash(outputs.join(", ")),
            dash(forwarded.join(", ")),
            end,
        ]);
    }
    print!("{}", table(&rows));
}
