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
use heardof_check::{Counterexample, Requirement, Violation};
use heardof_core::history::{Span, Timeline};
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, visible};
use heardof_core::ir::schedule;
use heardof_core::round::Act;
use heardof_core::typed::Effects;
use heardof_core::{Datum, Phase, Pid, Set};
use heardof_explorer::diagnosis::{Diagnosis, Outline};
use heardof_explorer::repetition::Loop;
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
    pub(crate) fn violation(&self, diagnosis: &Diagnosis, command: &str) {
        print!("{}", self.violation_text(diagnosis, command));
    }

    pub(crate) fn violation_text(&self, diagnosis: &Diagnosis, command: &str) -> String {
        let v = &diagnosis.violation;
        let mut text =
            format!("\n{} `{}`: {}\n", v.kind.word().to_uppercase(), v.property, v.explanation);
        text += &self.run(&v.property, &v.run, Some(diagnosis));
        if let Some(timeline) = timeline(self.entry, v) {
            text += "  the operations of the clients:\n";
            text.extend(timeline.to_string().lines().map(|line| format!("    {line}\n")));
        }
        text.extend(diagnosis.notes.iter().map(|note| format!("  note: {note}\n")));
        text + &format!("reproduce: {command}\n")
    }

    /// Prints the run of each `#[sometimes]` function that was reached, and ends the list of runs.
    pub(crate) fn witnesses(&self, requirements: &[Requirement]) {
        for Requirement { name, witness, .. } in requirements {
            let Some(run) = witness else { continue };
            match run.end().round.checked_sub(1).filter(|_| !run.rounds.is_empty()) {
                Some(round) => println!("\nSOMETIMES `{name}`: reached in round {round}"),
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

    /// `diagnosis` is that of this run, if it is a violation.
    fn run(&self, name: &str, run: &Counterexample, diagnosis: Option<&Diagnosis>) -> String {
        let machine = &*self.entry.machine;
        let a = machine.algorithm();
        let place = self.entry.place(name);
        let violation = diagnosis.map(|diagnosis| &diagnosis.violation);
        let reason = diagnosis.and_then(|diagnosis| diagnosis.reason.as_ref());

        let mut text = String::new();
        text.extend(place.map(|(file, at)| format!("  --> {file}:{}:{}\n", at.line, at.column)));
        text.extend(documentation(a, name).map(|doc| format!("  {doc}\n")));
        text.extend(reason.map(brief::why));
        if a.is_object() {
            let mut printed = self.printed.lock().unwrap_or_else(PoisonError::into_inner);
            printed.push(Printed { name: name.into(), run: run.clone(), outline: None });
            return text + &operations::text(run, violation.and_then(|it| it.request.as_ref()));
        }

        let outline = (!self.is_full && !run.start().now.is_empty()).then(|| match diagnosis {
            Some(diagnosis) => diagnosis.outline.clone(),
            None => Outline::of_run(machine, run),
        });
        let mut printed = self.printed.lock().unwrap_or_else(PoisonError::into_inner);
        if !run.start().now.is_empty() {
            // The short form names the coordinator of each phase in its rows.
            let shown = if self.is_full {
                &run.start().parameters
            } else {
                schedule::given(&run.start().parameters)
            };
            let parameters =
                if *shown == Datum::Unit { String::new() } else { format!(", {shown}") };
            text += &format!("  n = {}{parameters}\n", run.n);
            text += &match &outline {
                None => full::text(a, run),
                Some(Ok(outline)) => {
                    let repeated = violation.and_then(Loop::of);
                    let loop_start = repeated.map(|it| it.start);
                    let brief = Brief {
                        a,
                        typed: &self.entry.program(),
                        run,
                        outline,
                        reason,
                        repeated,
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
        let next = Some(run.end().round)
            .filter(|next| !run.rounds.is_empty() && next.is_multiple_of(typed.rounds.len()))?;
        let phase = next / typed.rounds.len();
        Some((phase, machine.coordinator(Phase::new(phase), run.n, &run.start().parameters).ok()?))
    }
}

/// Says how many steps an outline leaves out, if any.
fn omission(outline: &Outline) -> String {
    match outline.left_out {
        None | Some(0) => String::new(),
        Some(count) => format!(
            "  left out: {} that the violation does not need; --full shows all\n",
            counted(count, "step")
        ),
    }
}

/// The operations of a run that violates `linearizable`.
fn timeline(entry: &Entry, Violation { property, run, .. }: &Violation) -> Option<Timeline> {
    let a = entry.machine.algorithm();
    a.linearizable().filter(|spec| a.specs[*spec].name == *property)?;

    Some(Timeline::of(run.rounds.first().map(|_| run.start().round)?, &run.calls(&*entry.machine)?))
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
    let common = |earlier: &'a Printed| {
        let own = run.path.acts.iter().zip(&run.rounds).zip(&outline.steps);
        let others = earlier.run.path.acts.iter().zip(&earlier.run.rounds);
        let others = others.zip(&earlier.outline.as_ref()?.steps);
        let rounds = own.zip(others).take_while(|(own, other)| own == other).count();
        Some(Shared { name: &earlier.name, rounds: rounds.min(loop_start.unwrap_or(rounds)) })
    };
    let candidates = printed.iter().rev().filter(|earlier| earlier.run.start() == run.start());
    candidates
        .filter_map(common)
        .filter(|shared| shared.rounds >= MIN_SHARED_ROUNDS)
        .max_by_key(|shared| shared.rounds)
}

/// The fields of a run in `--json`.
pub(crate) fn run_json(a: &Algorithm, run: &Counterexample) -> Value {
    let texts = |values: &[Datum]| Vec::from_iter(values.iter().map(|it| visible(it).to_string()));
    let indices = |set: &Set<Pid>| Vec::from_iter(set.iter().map(|p| p.index()));
    let link = |from: usize, to: usize, message: &Datum| json!({ "from": from, "to": to, "message": message.to_string() });

    let round = |(k, acts): (usize, &Vec<Act>)| {
        let number = run.path.states[k].round;
        let choices = Vec::from_iter(acts.iter().map(|act| Choices::of(act.request.as_ref())));
        let forged = acts.iter().enumerate().flat_map(|(to, act)| {
            act.forged.iter().map(move |(from, message)| link(from.index(), to, message))
        });
        let late = choices.iter().enumerate().flat_map(|(from, of)| {
            of.late.iter().map(move |(to, message)| link(from, to.index(), message))
        });
        let requests = choices.iter().map(|of| of.request.as_ref().map(Datum::to_string));
        json!({
            "round": number,
            "name": a.rounds[number % a.rounds.len()].name,
            "heard": Vec::from_iter(acts.iter().map(|act| indices(&act.heard))),
            "forged": Vec::from_iter(forged),
            "late": Vec::from_iter(late),
            "restarts": Vec::from_iter((0..run.n).filter(|p| choices[*p].restarts)),
            "coins": Vec::from_iter(Pid::all(run.n).map(|p| run.coin(k, p))),
            "requests": Vec::from_iter(requests),
            "ties": Vec::from_iter(acts.iter().map(|act| &act.ties)),
            "good": run.rounds[k].good,
            "after": texts(run.states_before(k + 1)),
        })
    };
    json!({
        "n": run.n,
        "parameters": run.start().parameters.to_string(),
        "byzantine": indices(&run.start().byzantine),
        "inputs": texts(&run.path.inputs),
        "before": texts(&run.start().now),
        "rounds": Vec::from_iter(run.path.acts.iter().enumerate().map(round)),
    })
}

pub(crate) fn violation_json(entry: &Entry, diagnosis: &Diagnosis, command: &str) -> Value {
    let v = &diagnosis.violation;
    let mut out = json!({ "algorithm": entry.name, "property": v.property, "kind": v.kind.word(), "explanation": v.explanation });
    if let (Value::Object(out), Value::Object(run)) =
        (&mut out, run_json(entry.machine.algorithm(), &v.run))
    {
        out.extend(run);
    }
    out["why"] = json!(diagnosis.reason.as_ref().map(|reason| reason.json()));
    out["notes"] = json!(diagnosis.notes);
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
