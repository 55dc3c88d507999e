//! Every state of a run as a table: a row for each round, a column for each process, and what a
//! round changed.

use super::story::{End, Message, Run, State, Step};
use super::svg::escaped;

/// With more fields only what changes is shown at first.
const MANY_FIELDS: usize = 3;

/// The table of a run.
pub(crate) fn table(run: &Run) -> String {
    let processes: String =
        (0..run.processes.len()).map(|p| format!("<th scope=col>p{p}</th>")).collect();
    let checked = if run.fields.len() > MANY_FIELDS { " checked" } else { "" };
    let mut out = format!(
        "<h3>States</h3>\n<p><label><input type=checkbox class=brief{checked}> only what \
         changes</label></p>\n<div class=wide><table>\n<thead><tr><th \
         scope=col>round</th>{processes}</tr></thead>\n<tbody>\n<tr><th scope=row>at the \
         start</th>"
    );
    for process in &run.processes {
        let state = if process.byzantine {
            "<i>Byzantine</i>".into()
        } else {
            fields(run, &process.start, None)
        };
        out += &format!("<td>{state}</td>");
    }
    out += "</tr>\n";
    for (k, round) in run.rounds.iter().enumerate() {
        let coordinator = round.coordinator.map_or(String::new(), |p| format!(", led by p{p}"));
        let good = if round.good { ", good" } else { "" };
        out += &format!(
            "<tr data-round={}><th scope=row>{} {}<small>phase {}{coordinator}{good}</small></th>",
            round.number,
            round.number,
            escaped(&round.name),
            round.phase
        );
        for (p, step) in round.steps.iter().enumerate() {
            out += &format!("<td>{}</td>", cell(run, k, p, step));
        }
        out += "</tr>\n";
    }
    out + &ends(run) + "</tbody>\n</table></div>\n"
}

fn cell(run: &Run, k: usize, p: usize, step: &Step) -> String {
    if !step.acts {
        return String::new();
    }

    let one = |message: &Message, is_heard: bool| match (is_heard, message.forged) {
        (false, _) => format!("<s>p{}</s>", message.from),
        (true, _) if let Some(late) = message.late => {
            format!("p{} <b>({late}: {})</b>", message.from, escaped(&message.text))
        }
        (true, false) => format!("p{}", message.from),
        (true, true) => format!("p{} <b>({})</b>", message.from, escaped(&message.text)),
    };
    let mut sent: Vec<(usize, String)> =
        step.heard.iter().map(|m| (m.from, one(m, true))).collect();
    sent.extend(step.missed.iter().map(|m| (m.from, one(m, false))));
    sent.sort();
    let heard: Vec<String> = sent.into_iter().map(|(_, text)| text).collect();
    let heard = if heard.is_empty() { "nobody".into() } else { heard.join(" ") };
    let mut out = format!("<div class=hears>hears {heard}</div>");
    if let Some(coin) = step.coin {
        out += &format!("<div class=hears>coin {coin}</div>");
    }
    if step.ties.iter().any(|tie| *tie > 0) {
        out += &format!("<div class=hears>ties {:?}</div>", step.ties);
    }
    if let Some(request) = &step.request {
        out += &format!("<div class=hears>request {}</div>", escaped(request));
    }
    if step.restarts {
        out += "<div class=hears><b>restarts</b></div>";
    }
    out + &fields(run, &step.after, Some(run.before(k, p)))
}

/// `x 0 → 1`
fn fields(run: &Run, state: &State, before: Option<&State>) -> String {
    let name = |f: usize| run.fields.get(f).map_or("", |field| field.name.as_str());
    let one = |(f, value): (usize, &String)| match before.map(|before| before.get(f)) {
        Some(Some(old)) if old == value => {
            format!("<div class=same>{} {}</div>", name(f), escaped(value))
        }
        Some(Some(old)) => format!(
            "<div class=new>{} <del>{}</del> → <b>{}</b></div>",
            name(f),
            escaped(old),
            escaped(value)
        ),
        Some(None) => format!("<div class=new>{} <b>{}</b></div>", name(f), escaped(value)),
        None => format!("<div>{} {}</div>", name(f), escaped(value)),
    };
    state.iter().enumerate().map(one).collect()
}

/// A last row for those that did not go on.
fn ends(run: &Run) -> String {
    let one = |end: &Option<(usize, End)>| match end {
        None => String::new(),
        Some((round, End::Crashed)) => format!("crashed in round {round}"),
        Some((round, End::Halted)) => format!("halted before round {round}"),
        Some((round, End::Retired)) => format!("left before round {round}, decided"),
        Some((round, End::Stopped)) => format!("stopped in round {round}"),
        Some((round, End::Told(outputs))) => {
            let outputs: Vec<String> =
                outputs.iter().map(|(field, value)| format!("{field} = {value}")).collect();
            format!("learned in round {round}: {}", escaped(&outputs.join(", ")))
        }
    };
    if run.processes.iter().all(|process| process.end.is_none()) {
        return String::new();
    }
    let cells: String =
        run.processes.iter().map(|process| format!("<td>{}</td>", one(&process.end))).collect();
    format!("<tr class=ends><th scope=row>in the end</th>{cells}</tr>\n")
}
