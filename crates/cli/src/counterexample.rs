//! The runs that `check` reports, as text and as JSON.

use crate::args;
use crate::registry::Entry;
use crate::show::table;
use heardof_check::{Counterexample, Violation};
use heardof_core::ir::Algorithm;
use heardof_core::{Datum, Pid};
use serde_json::{Value, json};

/// Prints the runs of one algorithm. Use one printer for all of them.
pub struct Printer<'a> {
    entry: &'a Entry,
}

impl<'a> Printer<'a> {
    pub fn new(entry: &'a Entry, _args: &args::Check) -> Self {
        Printer { entry }
    }

    /// Prints what is violated, the run, and the `command` that reproduces it.
    pub fn violation(&self, v: &Violation, command: &str) {
        let entry = self.entry;
        println!("\n{} `{}`: {}", v.kind.to_uppercase(), v.property, v.explanation);
        entry.place(&v.property).into_iter().for_each(|(file, at)| println!("  --> {file}:{}:{}", at.line, at.column));
        meant(entry.machine.algorithm(), v).into_iter().for_each(|meant| println!("  {meant}"));
        print!("{}", run_text(entry.machine.algorithm(), &v.run));
        println!("reproduce: {command}\n");
    }
}

pub fn violation_json(entry: &Entry, v: &Violation, command: &str) -> Value {
    let rounds: Vec<Value> = v
        .run
        .rounds
        .iter()
        .map(|r| {
            let heard: Vec<Vec<usize>> = r.heard.iter().map(|h| h.iter().map(|p| p.index()).collect()).collect();
            let after: Vec<String> = r.after.iter().map(Datum::to_string).collect();
            let forged = r.forged.iter().enumerate().flat_map(|(to, of)| {
                of.iter().map(move |(from, m)| json!({ "from": from.index(), "to": to, "message": m.to_string() }))
            });
            let forged: Vec<Value> = forged.collect();
            let requests: Vec<Option<String>> = r.requests.iter().map(|request| request.as_ref().map(Datum::to_string)).collect();
            json!({ "round": r.number, "name": r.name, "heard": heard, "forged": forged, "coins": r.coins, "requests": requests, "ties": r.ties, "good": r.good, "after": after })
        })
        .collect();
    let mut out = json!({
        "algorithm": entry.name, "property": v.property, "kind": v.kind, "explanation": v.explanation, "n": v.run.n,
        "parameters": v.run.parameters.to_string(), "byzantine": v.run.byzantine.iter().map(|p| p.index()).collect::<Vec<_>>(), "inputs": v.run.inputs.iter().map(Datum::to_string).collect::<Vec<_>>(),
        "before": v.run.before.iter().map(Datum::to_string).collect::<Vec<_>>(), "rounds": rounds, "command": command,
    });
    if let Some((file, at)) = entry.place(&v.property) {
        (out["file"], out["line"], out["column"]) = (json!(file), json!(at.line), json!(at.column));
    }
    out
}

/// What is violated, in the words of its author.
pub fn meant(a: &Algorithm, v: &Violation) -> Option<String> {
    a.specs.iter().find(|s| s.name == v.property && !s.doc.is_empty()).map(|s| format!("“{}”", s.doc.replace('\n', " ")))
}

/// A run: the states at the start, and a table for each round with heard-of sets and states after it.
fn run_text(a: &Algorithm, run: &Counterexample) -> String {
    if run.before.is_empty() {
        return String::new();
    }
    let mut out = format!("  n = {}", run.n);
    if run.parameters != Datum::Unit {
        out += &format!(", {}", run.parameters);
    }
    out.push('\n');
    let mut states = run.before.clone();
    let mut rows = vec![vec!["process".to_string(), if run.inputs.is_empty() { "before".into() } else { "at the start".into() }]];
    let byzantine = |p: Pid| run.byzantine.contains(&p);
    let at_start = |(p, s): (Pid, &Datum)| vec![p.to_string(), if byzantine(p) { "Byzantine".into() } else { state_text(s, None) }];
    rows.extend(Pid::all(run.n).zip(&states).map(at_start));
    if run.inputs.is_empty() && run.initially != run.before {
        rows[0].push("initially".into());
        rows[1..].iter_mut().zip(&run.initially).for_each(|(row, s)| row.push(state_text(s, None)));
    }
    out += &indented(&table(&rows));
    for round in &run.rounds {
        let k = round.number % a.rounds.len();
        let phase = round.number / a.rounds.len();
        let good = if round.good { ", good" } else { "" };
        out += &format!("  round {} ({}, phase {phase}{good})\n", round.number, a.rounds[k].name);
        let mut rows = vec![vec!["process".to_string(), "hears".into(), "afterwards".into()]];
        for p in Pid::all(run.n).filter(|p| !byzantine(*p)) {
            let i = p.index();
            let heard: Vec<String> = round.heard[i].iter().map(|q| heard_text(*q, round.forged[i].get(q), byzantine(*q))).collect();
            let coin = round.coins[i].map_or(String::new(), |c| format!("  coin {c}"));
            let asked = round.requests[i].as_ref().map_or(String::new(), |request| format!("  asked for {request}"));
            let ties = if round.ties[i].iter().any(|t| *t > 0) { format!("  ties {:?}", round.ties[i]) } else { String::new() };
            rows.push(vec![
                p.to_string(),
                format!("{{{}}}{coin}{asked}{ties}", heard.join(", ")),
                state_text(&round.after[i], Some(&states[i])),
            ]);
        }
        out += &indented(&table(&rows));
        states.clone_from(&round.after);
    }
    out
}

/// `p1`, `p1 (altered to 3)`, `p1 (says 3)`
fn heard_text(q: Pid, instead: Option<&Datum>, byzantine: bool) -> String {
    match instead {
        None => q.to_string(),
        Some(m) if byzantine => format!("{q} (sends {m})"),
        Some(m) => format!("{q} (altered to {m})"),
    }
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}

/// `x: 1, vote: Some(1)*`: fields that changed carry a star.
fn state_text(state: &Datum, before: Option<&Datum>) -> String {
    let Datum::Struct(_, names, values) = state else { return state.to_string() };
    let field = |(name, value): (&&str, &Datum)| {
        let changed = before.is_some_and(|b| b.field(name) != Some(value));
        format!("{name}: {value}{}", if changed { "*" } else { "" })
    };
    names.iter().zip(values.iter()).map(field).collect::<Vec<_>>().join(", ")
}
