//! Writes the last rounds of a run as a scenario, which expects the fields that were logged.
//!
//! Example: a long run begins with `start`, the states at that time, and the old messages that it needs.

use super::events::{Event, Reading};
use super::records::System;
use super::run::{Round, Run};
use heardof_core::ir::Algorithm;
use heardof_core::{Datum, Pid};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::start::{input_texts, parameter_texts};
use heardof_explorer::scenario::text::{address, link_statement, pick_statement, round_name};
use heardof_explorer::scenario::{Link, Subject};
use std::collections::BTreeSet;

pub(super) fn text(model: &Model<'_>, subject: &Subject, system: &System, run: &Run) -> String {
    let algorithm = model.algorithm();
    let file = subject.file.as_ref().map(|file| file.replace(char::is_control, " "));
    let file = file.map_or(String::new(), |file| format!(" from {file}"));
    let mut lines = vec![
        "heardof scenario 3".into(),
        format!("algorithm {}{file}", subject.algorithm),
        format!("processes {}", system.n()),
    ];
    let parameters = parameter_texts(system.parameters.as_ref().unwrap_or(&Datum::Unit));
    lines.extend(parameters.iter().map(|(name, value)| format!("parameter {name} = {value}")));

    // The model reads no phase, so a long run can start in phase 1.
    let rounds = algorithm.rounds.len();
    let first = run.last_rounds.front().filter(|round| round.number > 0);
    let shift = first.map_or(0, |round| (round.number / rounds).saturating_sub(1) * rounds);
    match first {
        Some(first) => {
            lines.push(format!("start {}", address(algorithm, first.number - shift)));
            lines.extend(origin(algorithm, run, first));
        }
        None => {
            let inputs = system.inputs.iter().map(|input| input.clone().unwrap_or(Datum::Unit));
            lines.extend(
                input_texts(inputs).iter().map(|(p, value)| format!("input {p} = {value}")),
            );
        }
    }

    for round in &run.last_rounds {
        lines.push(address(algorithm, round.number - shift));
        lines.extend(statements(algorithm, round).iter().map(|line| format!("  {line}")));
    }
    lines.join("\n") + "\n"
}

/// The states before `first`, and the messages from before it that arrive later.
fn origin(algorithm: &Algorithm, run: &Run, first: &Round) -> Vec<String> {
    let each = |word: &str, states: &[Datum]| {
        Vec::from_iter(
            Pid::all(states.len()).zip(states).map(|(p, it)| format!("{word} {p} = {it}")),
        )
    };

    let mut sent = BTreeSet::new();
    for round in &run.last_rounds {
        let place = round.number % algorithm.rounds.len();
        let name = round_name(algorithm, place);
        for (from, to, Reading { value, id, .. }) in arrivals(round, place) {
            if run.sent[id] < first.number {
                sent.insert(format!("sent {from} to {to} in {name} = {value}"));
            }
        }
    }
    [each("state", &first.before), each("initially", &run.first), Vec::from_iter(sent)].concat()
}

/// The messages that arrive in a round, with their senders and receivers.
fn arrivals(round: &Round, place: usize) -> Vec<(Pid, Pid, &Reading)> {
    let mut all = vec![];
    for (p, step) in Pid::all(round.steps.len()).zip(&round.steps) {
        let mailbox = step.event.iter().flat_map(|event| event.mailbox());
        all.extend(mailbox.filter_map(|it| Some((it.peer, p, it.in_round(place)?))));
    }
    all
}

fn statements(algorithm: &Algorithm, round: &Round) -> Vec<String> {
    let arrivals = arrivals(round, round.number % algorithm.rounds.len());
    let mut lines = vec![];
    for from in Pid::all(round.steps.len()) {
        let is_cut = |to: &Pid| !arrivals.iter().any(|(p, q, _)| (*p, *q) == (from, *to));
        let cut = Vec::from_iter(Pid::all(round.steps.len()).filter(is_cut));
        lines.extend((!cut.is_empty()).then(|| link_statement(from, &cut, &Link::Cut)));
    }
    lines.extend(
        arrivals.iter().map(|(from, to, it)| format!("late {from} to {to} = {}", it.value)),
    );

    for (p, step) in Pid::all(round.steps.len()).zip(&round.steps) {
        let request = step
            .event
            .as_deref()
            .and_then(Event::update)
            .and_then(|update| update.request.as_ref());
        lines.extend(request.map(|request| format!("request {p} = {request}")));
        lines.extend(step.decision.coin.then(|| format!("coin {p} = true")));

        // `restart` goes on reading the script of `update`.
        let of_restart = step.restart.iter().flat_map(|(_, decision)| &decision.script);
        let script = Vec::from_iter(step.decision.script.iter().chain(of_restart).copied());
        lines.extend(script.iter().any(|choice| *choice > 0).then(|| pick_statement(p, &script)));
        lines.extend(step.restart.as_ref().map(|_| format!("restart {p}")));

        let restart = step.restart.as_ref().map(|(event, _)| event);
        let Some(event) = restart.or(step.event.as_ref()) else { continue };
        lines.push(format!("# line {} of the log of {p}", event.line.number));
        for (field, value) in &event.state {
            lines.push(format!("expect {p}.{} = {value}", algorithm.fields[*field].name));
        }
    }
    lines
}
