//! The runs that `check` reports, as text and as JSON: counterexamples, and the witnesses of
//! `#[sometimes]`.

mod brief;
mod changes;
mod full;
mod operations;

use crate::args;
use crate::registry::Entry;
use brief::{Brief, Shared};
use heardof_check::scope::counted;
use heardof_check::{Counterexample, Requirement, Violation, ViolationKind};
use heardof_core::history::{Span, Timeline};
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, visible};
use heardof_core::ir::schedule;
use heardof_core::typed::Effects;
use heardof_core::{Datum, Phase, Pid};
use heardof_explorer::diagnosis::{Outline, Reason};
use serde_json::{Value, json};
use std::sync::{Mutex, PoisonError};

/// The fewest rounds that a run has in common with an earlier one for them to be left out.
const MIN_SHARED_ROUNDS: usize = 3;

/// Prints the runs of one algorithm. Use one printer for all of them, so that a run can refer to an
/// earlier one.
pub(crate) struct Printer<'a> {
    entry: &'a Entry,
    is_full: bool,
    printed: Mutex<Vec<Printed>>,
}

/// An earlier run.
struct Printed {
    /// The function that it belongs to.
    name: String,
    run: Counterexample,
    /// `None` if it was printed in full.
    outline: Option<Outline>,
}

impl<'a> Printer<'a> {
    pub(crate) fn new(entry: &'a Entry, args: &args::Check) -> Self {
        Printer { entry, is_full: args.full, printed: Mutex::default() }
    }

    /// Prints what is violated, the run, and the `command` that reproduces it.
    pub(crate) fn violation(&self, v: &Violation, command: &str) {
        print!("{}", self.violation_text(v, command));
    }

    pub(crate) fn violation_text(&self, v: &Violation, command: &str) -> String {
        let explanation = match &v.run.stuck {
            Some((_, why)) if self.entry.machine.algorithm().is_object() => {
                format!("the object panics: {why}")
            }
            _ => v.explanation.clone(),
        };
        let mut text =
            format!("\n{} `{}`: {explanation}\n", v.kind.word().to_uppercase(), v.property);
        text += &self.run(&v.property, &v.run, Some(v));
        if let Some(timeline) = timeline(self.entry, v) {
            text += "  the operations of the clients:\n";
            text.extend(timeline.to_string().lines().map(|line| format!("    {line}\n")));
        }
        text.extend(self.crash_note(v).map(|note| format!("  note: {note}\n")));
        text + &format!("reproduce: {command}\n")
    }

    /// Names the processes that crash in the run, if the violated claim does not exempt them.
    fn crash_note(&self, v: &Violation) -> Option<String> {
        let typed = self.entry.program();
        let claim = typed.specs.iter().find(|spec| spec.name == v.property)?;
        if !matches!(v.kind, ViolationKind::Property | ViolationKind::Liveness)
            || !typed.models_crashes()
            || typed.halted.is_some()
            || !v.run.byzantine.is_empty()
            || claim.function.effects().contains(Effects::PAST_KERNEL)
        {
            return None;
        }

        let is_missed = |p: &Pid| {
            v.run.rounds.iter().flat_map(|round| &round.heard).any(|heard| !heard.contains(p))
        };
        let crashed: Vec<String> =
            Pid::all(v.run.n).filter(is_missed).map(|p| p.to_string()).collect();
        (!crashed.is_empty()).then(|| {
            format!(
                "{} crashed. A crashed process still takes steps, and `{}` includes it. To exempt \
             it, quantify over `s.correct()`, as the problem `CrashConsensus` does",
                crashed.join(", "),
                v.property
            )
        })
    }

    /// Prints the run of each `#[sometimes]` function that was reached, and ends the list of runs.
    pub(crate) fn witnesses(&self, requirements: &[Requirement]) {
        for Requirement { name, witness, .. } in requirements {
            let Some(run) = witness else { continue };
            match run.rounds.last() {
                Some(round) => println!("\nSOMETIMES `{name}`: reached in round {}", round.number),
                None => println!("\nSOMETIMES `{name}`: reached at the start"),
            }
            print!("{}", self.run(name, run, None));
        }
        self.stalls(requirements);
    }

    /// Prints each run that stays stuck, and ends the list of runs.
    pub(crate) fn stalls(&self, requirements: &[Requirement]) {
        for Requirement { name, stall, .. } in requirements {
            let Some(run) = stall else { continue };
            println!(
                "\nUNKNOWN `{name}`: this run does not reach it in many good phases, but may later"
            );
            print!("{}", self.run(name, run, None));
        }
        if !self.printed.lock().unwrap_or_else(PoisonError::into_inner).is_empty() {
            println!();
        }
    }

    /// `violation` is the one that has this run.
    fn run(&self, name: &str, run: &Counterexample, violation: Option<&Violation>) -> String {
        let machine = &*self.entry.machine;
        let a = machine.algorithm();
        let place = self.entry.place(name);
        let reason = violation.and_then(|violation| Reason::of_violation(machine, violation));

        let mut text = String::new();
        text.extend(place.map(|(file, at)| format!("  --> {file}:{}:{}\n", at.line, at.column)));
        text.extend(documentation(a, name).map(|doc| format!("  {doc}\n")));
        if a.is_object() {
            let mut printed = self.printed.lock().unwrap_or_else(PoisonError::into_inner);
            printed.push(Printed { name: name.into(), run: run.clone(), outline: None });
            return text + &operations::text(run, violation.and_then(|it| it.request.as_ref()));
        }
        text.extend(reason.as_ref().map(brief::why));

        let outline = (!self.is_full && !run.before.is_empty()).then(|| match violation {
            Some(violation) => Outline::of_violation(machine, violation, reason.as_ref()),
            None => Outline::of_run(machine, run),
        });
        let mut printed = self.printed.lock().unwrap_or_else(PoisonError::into_inner);
        if !run.before.is_empty() {
            // The short form names the coordinator of each phase in its rows.
            let shown =
                if self.is_full { &run.parameters } else { schedule::given(&run.parameters) };
            let parameters =
                if *shown == Datum::Unit { String::new() } else { format!(", {shown}") };
            text += &format!("  n = {}{parameters}\n", run.n);
            text += &match &outline {
                None => full::text(a, run),
                Some(Ok(outline)) => {
                    let loop_start = violation.and_then(|violation| violation.loop_start);
                    let brief = Brief {
                        a,
                        typed: &self.entry.program(),
                        run,
                        outline,
                        reason: reason.as_ref(),
                        loop_start,
                        last_coordinator: self.last_coordinator(name, run),
                    };
                    brief.text(shared(&printed, (run, outline), loop_start)) + &omission(outline)
                }
                Some(Err(error)) => format!(
                    "{}  warning: the algorithm does not repeat this run: {error}\n",
                    full::text(a, run)
                ),
            };
        }

        let outline = outline.and_then(Result::ok);
        printed.push(Printed { name: name.into(), run: run.clone(), outline });
        text
    }

    /// The phase that begins after the run and its coordinator, if the function `name` reads the
    /// coordinator.
    fn last_coordinator(&self, name: &str, run: &Counterexample) -> Option<(usize, Pid)> {
        let machine = &self.entry.machine;
        let typed = self.entry.program();
        typed.specs.iter().find(|spec| {
            spec.name == name && typed.visibly_has([&spec.function], Effects::COORDINATOR)
        })?;
        let next = Some(run.rounds.last()?.number + 1)
            .filter(|next| next.is_multiple_of(typed.rounds.len()))?;
        let phase = next / typed.rounds.len();
        Some((phase, machine.coordinator(Phase::new(phase), run.n, &run.parameters).ok()?))
    }
}

/// Says how many steps an outline leaves out, if any.
fn omission(outline: &Outline) -> String {
    match outline.left_out {
        None | Some(0) => String::new(),
        Some(count) => format!(
            "  left out: {} without effect on the violation; --full shows all\n",
            counted(count, "step")
        ),
    }
}

/// The operations of a run that violates `linearizable`.
fn timeline(entry: &Entry, Violation { property, run, .. }: &Violation) -> Option<Timeline> {
    let a = entry.machine.algorithm();
    a.linearizable().filter(|spec| a.specs[*spec].name == *property)?;

    Some(Timeline::of(run.rounds.first()?.number, &run.calls(&*entry.machine)?))
}

fn span_json(Span { process, operation, started, answered }: Span) -> Value {
    let (round, answer) = answered.map(|(round, answer)| (round, answer.to_string())).unzip();
    json!({
        "process": process.index(), "operation": operation.to_string(), "started": started,
        "answered": round, "answer": answer,
    })
}

/// The longest beginning that `run` has in common with one of `printed`. A loop is always shown.
fn shared<'a>(
    printed: &'a [Printed],
    (run, outline): (&Counterexample, &Outline),
    loop_start: Option<usize>,
) -> Option<Shared<'a>> {
    let start = |run: &Counterexample| {
        (run.parameters.clone(), run.byzantine.clone(), run.initially.clone(), run.before.clone())
    };
    let common = |earlier: &'a Printed| {
        let own = run.rounds.iter().zip(&outline.steps);
        let others = earlier.run.rounds.iter().zip(&earlier.outline.as_ref()?.steps);
        let rounds = own.zip(others).take_while(|(own, other)| own == other).count();
        Some(Shared { name: &earlier.name, rounds: rounds.min(loop_start.unwrap_or(rounds)) })
    };
    let candidates = printed.iter().rev().filter(|earlier| start(&earlier.run) == start(run));
    candidates
        .filter_map(common)
        .filter(|shared| shared.rounds >= MIN_SHARED_ROUNDS)
        .max_by_key(|shared| shared.rounds)
}

/// The fields of a run in `--json`.
pub(crate) fn run_json(run: &Counterexample) -> Value {
    let rounds: Vec<Value> = run
        .rounds
        .iter()
        .map(|r| {
            let heard: Vec<Vec<usize>> = r.heard.iter().map(|h| h.iter().map(|p| p.index()).collect()).collect();
            let after: Vec<String> = r.after.iter().map(|state| visible(state).to_string()).collect();
            let forged = r.forged.iter().enumerate().flat_map(|(to, of)| {
                of.iter().map(move |(from, m)| json!({ "from": from.index(), "to": to, "message": m.to_string() }))
            });
            let forged: Vec<Value> = forged.collect();
            let choices = Vec::from_iter(r.requests.iter().map(|request| Choices::of(request.as_ref())));
            let requests: Vec<Option<String>> = choices.iter().map(|of| of.request.as_ref().map(Datum::to_string)).collect();
            let late = choices.iter().enumerate().flat_map(|(from, of)| {
                of.late.iter().map(move |(to, m)| json!({ "from": from, "to": to.index(), "message": m.to_string() }))
            });
            let restarts = Vec::from_iter((0..run.n).filter(|p| choices[*p].restarts));
            json!({
                "round": r.number, "name": r.name, "heard": heard, "forged": forged, "late": Vec::from_iter(late), "restarts": restarts,
                "coins": r.coins, "requests": requests, "ties": r.ties, "good": r.good, "after": after,
            })
        })
        .collect();
    let texts = |values: &[Datum]| {
        values.iter().map(|value| visible(value).to_string()).collect::<Vec<_>>()
    };
    json!({
        "n": run.n, "parameters": run.parameters.to_string(), "byzantine": run.byzantine.iter().map(|p| p.index()).collect::<Vec<_>>(),
        "inputs": texts(&run.inputs), "before": texts(&run.before), "rounds": rounds,
    })
}

pub(crate) fn violation_json(entry: &Entry, v: &Violation, command: &str) -> Value {
    let mut out = json!({ "algorithm": entry.name, "property": v.property, "kind": v.kind.word(), "explanation": v.explanation });
    if let (Value::Object(out), Value::Object(run)) = (&mut out, run_json(&v.run)) {
        out.extend(run);
    }
    out["why"] = json!(Reason::of_violation(&*entry.machine, v).map(|reason| reason.json()));
    out["loop_start"] = json!(v.loop_start);
    if v.loop_grows {
        out["loop_grows"] = json!(true);
    }
    if let Some(Timeline(spans)) = timeline(entry, v) {
        out["operations"] = spans.into_iter().map(span_json).collect();
    }
    if entry.machine.algorithm().is_object() {
        out["operations"] = operations::json(&v.run, v.request.as_ref());
    }
    out["command"] = json!(command);
    if let Some((file, at)) = entry.place(&v.property) {
        (out["file"], out["line"], out["column"]) = (json!(file), json!(at.line), json!(at.column));
    }
    out
}

/// What is violated, in the words of its author.
pub(crate) fn meant(a: &Algorithm, v: &Violation) -> Option<String> {
    documentation(a, &v.property)
}

fn documentation(a: &Algorithm, function: &str) -> Option<String> {
    a.spec(function)
        .filter(|spec| !spec.doc.is_empty())
        .map(|spec| format!("“{}”", spec.doc.replace('\n', " ")))
}
