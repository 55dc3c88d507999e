//! Draws calls that cannot be ordered, for the terminal and as a page.
//!
//! Example: `12–15  p3  ├──┤  write 1 → ok` is a call from line 12 to line 15.

use crate::show::program;
use heardof_check::scope::counted;
use heardof_explorer::page::{document, escaped};
use heardof_judge::history::{Call, Violation};
use heardof_judge::{File, Line};
use std::collections::BTreeSet;

/// The last calls that the terminal shows, and that a page shows.
const MAX_TEXT_ROWS: usize = 16;
const MAX_PAGE_ROWS: usize = 500;
/// The characters of an operation or a result that the terminal shows.
const MAX_QUOTED: usize = 60;

const STYLE: &str = "table { width: 100%; table-layout: fixed }
td, th { padding: .3em .4em; white-space: normal; overflow-wrap: anywhere }
th:nth-child(-n + 2) { width: min(4.5em, 20vw) }
.bar { height: .9em; margin-top: .3em; background: var(--heard); border-radius: .2em }
.unknown { background: linear-gradient(to right, var(--heard), transparent) }
.wrong { font-weight: bold } .wrong .bar { background: var(--bad) }
";

/// A call, with the ranks of its times among those that are shown.
struct Row<'a> {
    call: &'a Call,
    lines: String,
    start: usize,
    end: Option<usize>,
    is_wrong: bool,
}

/// The rows of the wrong call and of the last others, and the number of their times.
fn rows<'a>(files: &[File], violation: &'a Violation, most: usize) -> (Vec<Row<'a>>, usize) {
    let hidden = violation.calls.len().saturating_sub(most);
    let shown = violation.calls.iter().enumerate().filter(|(k, it)| *k >= hidden || it.is_wrong);
    let shown = Vec::from_iter(shown.map(|(_, call)| call));

    let times = shown.iter().flat_map(|call| [Some(call.start), call.end]).flatten();
    let times = BTreeSet::from_iter(times);
    let rank = |time: u64| times.range(..time).count();
    let row = |call: &'a Call| {
        let first = match files.len() {
            1 => call.line.within_file(),
            _ => call.line.shown(files),
        };
        let last = call.answer_line.map_or(String::new(), Line::within_file);
        let lines = format!("{first}–{last}");
        Row {
            call,
            lines,
            start: rank(call.start),
            end: call.end.map(rank),
            is_wrong: call.is_wrong,
        }
    };
    (shown.into_iter().map(row).collect(), times.len())
}

fn heading(violation: &Violation, shown: usize) -> String {
    let count = violation.calls.len();
    let key = violation.key.as_ref().map_or(String::new(), |key| format!(" of the key {key}"));
    let size = if violation.is_smallest { "a smallest part" } else { "a part" };
    let hidden =
        if shown < count { format!(", of which {shown} are shown") } else { String::new() };
    format!("{size}{key} that cannot be ordered has {}{hidden}", counted(count, "call"))
}

/// `quote` prepares a text of the history.
fn description(call: &Call, quote: impl Fn(&str) -> String) -> String {
    let result = call.result.as_deref().map_or("unknown".into(), &quote);
    format!("{} → {result}", quote(&call.text))
}

/// A long text by its two ends.
fn shortened(text: &str) -> String {
    let all = Vec::from_iter(text.chars());
    if all.len() <= MAX_QUOTED {
        return text.into();
    }
    let ends = [&all[..MAX_QUOTED / 3], &['…'], &all[all.len() - 2 * MAX_QUOTED / 3..]];
    String::from_iter(ends.concat())
}

pub(crate) fn text(files: &[File], violation: &Violation) -> Vec<String> {
    let (rows, times) = rows(files, violation, MAX_TEXT_ROWS);
    let width = |cell: &dyn Fn(&Row<'_>) -> usize| rows.iter().map(cell).max().unwrap_or(0);
    let first = width(&|row| row.lines.chars().count()).max("lines".len());
    let second = width(&|row| row.call.process.chars().count()).max("process".len());
    let third = 2 * times;

    let mut lines = vec![heading(violation, rows.len()) + ":"];
    lines.push(format!("  {:first$}  {:second$}  time", "lines", "process"));
    for Row { call, lines: place, start, end, is_wrong } in &rows {
        let bar = match end {
            Some(end) => format!("├{}┤", "─".repeat((2 * (end - start)).saturating_sub(1))),
            None => format!("├{}", "╌".repeat(third - 2 * start - 1)),
        };
        let bar = " ".repeat(2 * start) + &bar;
        let call_text = description(call, shortened);
        let mark = if *is_wrong { "  ✗" } else { "" };
        lines.push(format!(
            "  {place:first$}  {:second$}  {bar:third$} {call_text}{mark}",
            call.process
        ));
    }
    lines
}

pub(crate) fn html(files: &[File], violation: &Violation) -> String {
    let (rows, times) = rows(files, violation, MAX_PAGE_ROWS);
    let percent = |ranks: usize| 100.0 * ranks as f64 / times as f64;
    let row = |Row { call, lines, start, end, is_wrong }: &Row<'_>| {
        format!(
            "<tr class=\"{}\"><td>{}<td>{}<td><div class=\"bar {}\" style=\"margin-left: {:.2}%; \
             width: {:.2}%\"></div><td>{}\n",
            if *is_wrong { "wrong" } else { "" },
            escaped(lines),
            escaped(&call.process),
            if end.is_some() { "" } else { "unknown" },
            percent(*start),
            percent((end.unwrap_or(times) - start).max(1)),
            description(call, escaped),
        )
    };

    let body = format!(
        "<h2 class=bad>Not linearizable</h2>\n<p>No order explains the answer at {}: {}.</p>\n\
         <table>\n<tr><th>lines<th>process<th>time<th>call\n{}</table>\n",
        escaped(&violation.line.shown(files)),
        escaped(&heading(violation, rows.len())),
        String::from_iter(rows.iter().map(row)),
    );
    document(&format!("{} judge", program()), STYLE, &body)
}
