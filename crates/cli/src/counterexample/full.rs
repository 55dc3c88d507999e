//! The form of `--full`: a table for each round, with every heard-of set and every state.

use crate::show::table;
use heardof_check::Counterexample;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, visible};
use heardof_core::{Datum, Pid};

/// A run: the states at the start, and a table for each round with heard-of sets and states after
/// it.
pub(crate) fn text(a: &Algorithm, run: &Counterexample) -> String {
    let start = run.start();
    let mut rows = vec![vec![
        "process".to_string(),
        if run.path.inputs.is_empty() { "before".into() } else { "at the start".into() },
    ]];
    let byzantine = |p: Pid| start.byzantine.contains(&p);
    let at_start = |(p, s): (Pid, &Datum)| {
        let role = heardof_core::roles::role_of(&start.parameters, p);
        let name = role.map_or_else(|| p.to_string(), |role| format!("{p} {role}"));
        vec![name, if byzantine(p) { "Byzantine".into() } else { state_text(s, None) }]
    };
    rows.extend(Pid::all(run.n).zip(&start.now).map(at_start));
    if run.path.inputs.is_empty() && start.first != start.now {
        rows[0].push("initially".into());
        rows[1..].iter_mut().zip(&start.first).for_each(|(row, s)| row.push(state_text(s, None)));
    }
    let mut out = indented(&table(&rows));
    for (index, [before, after]) in run.path.states.array_windows().enumerate() {
        let acts = &run.path.acts[index];
        let k = before.round % a.rounds.len();
        let phase = before.round / a.rounds.len();
        let good = if run.rounds[index].good { ", good" } else { "" };
        out += &format!("  round {} ({}, phase {phase}{good})\n", before.round, a.rounds[k].name);
        let mut rows = vec![vec!["process".to_string(), "hears".into(), "afterwards".into()]];
        let choices = |p: Pid| Choices::of(acts[p.index()].request.as_ref());
        for p in Pid::all(run.n).filter(|p| !byzantine(*p)) {
            let i = p.index();
            let heard: Vec<String> = acts[i]
                .heard
                .iter()
                .map(|q| match choices(*q).late.get(&p) {
                    Some(message) => format!("{q} (late {message})"),
                    None => heard_text(*q, acts[i].forged.get(q), byzantine(*q)),
                })
                .collect();
            let coin = run.coin(index, p).map_or(String::new(), |c| format!("  coin {c}"));
            let asked = choices(p)
                .request
                .map_or(String::new(), |request| format!("  asked for {request}"));
            let restarts = if choices(p).restarts { "  restarts" } else { "" };
            let ties = if acts[i].ties.iter().any(|t| *t > 0) {
                format!("  ties {:?}", acts[i].ties)
            } else {
                String::new()
            };
            rows.push(vec![
                p.to_string(),
                format!("{{{}}}{coin}{asked}{ties}{restarts}", heard.join(", ")),
                state_text(&after.now[i], Some(&before.now[i])),
            ]);
        }
        out += &indented(&table(&rows));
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
