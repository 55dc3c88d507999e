//! The form of `--full`: a table for each round, with every heard-of set and every state.

use crate::show::table;
use heardof_check::Counterexample;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, visible};
use heardof_core::{Datum, Pid};

/// A run: the states at the start, and a table for each round with heard-of sets and states after
/// it.
pub(crate) fn text(a: &Algorithm, run: &Counterexample) -> String {
    let mut states = run.before.clone();
    let mut rows = vec![vec![
        "process".to_string(),
        if run.inputs.is_empty() { "before".into() } else { "at the start".into() },
    ]];
    let byzantine = |p: Pid| run.byzantine.contains(&p);
    let at_start = |(p, s): (Pid, &Datum)| {
        let role = heardof_core::roles::role_of(&run.parameters, p);
        let name = role.map_or_else(|| p.to_string(), |role| format!("{p} {role}"));
        vec![name, if byzantine(p) { "Byzantine".into() } else { state_text(s, None) }]
    };
    rows.extend(Pid::all(run.n).zip(&states).map(at_start));
    if run.inputs.is_empty() && run.initially != run.before {
        rows[0].push("initially".into());
        rows[1..].iter_mut().zip(&run.initially).for_each(|(row, s)| row.push(state_text(s, None)));
    }
    let mut out = indented(&table(&rows));
    for round in &run.rounds {
        let k = round.number % a.rounds.len();
        let phase = round.number / a.rounds.len();
        let good = if round.good { ", good" } else { "" };
        out += &format!("  round {} ({}, phase {phase}{good})\n", round.number, a.rounds[k].name);
        let mut rows = vec![vec!["process".to_string(), "hears".into(), "afterwards".into()]];
        let choices = |p: Pid| Choices::of(round.requests[p.index()].as_ref());
        for p in Pid::all(run.n).filter(|p| !byzantine(*p)) {
            let i = p.index();
            let heard: Vec<String> = round.heard[i]
                .iter()
                .map(|q| match choices(*q).late.get(&p) {
                    Some(message) => format!("{q} (late {message})"),
                    None => heard_text(*q, round.forged[i].get(q), byzantine(*q)),
                })
                .collect();
            let coin = round.coins[i].map_or(String::new(), |c| format!("  coin {c}"));
            let asked = choices(p)
                .request
                .map_or(String::new(), |request| format!("  asked for {request}"));
            let restarts = if choices(p).restarts { "  restarts" } else { "" };
            let ties = if round.ties[i].iter().any(|t| *t > 0) {
                format!("  ties {:?}", round.ties[i])
            } else {
                String::new()
            };
            rows.push(vec![
                p.to_string(),
                format!("{{{}}}{coin}{asked}{ties}{restarts}", heard.join(", ")),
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
    let Datum::Struct(_, names, values) = visible(state) else { return state.to_string() };
    let field = |(name, value): (&&str, &Datum)| {
        let changed = before.is_some_and(|b| b.field(name) != Some(value));
        format!("{name}: {value}{}", if changed { "*" } else { "" })
    };
    names.iter().zip(values.iter()).map(field).collect::<Vec<_>>().join(", ")
}
