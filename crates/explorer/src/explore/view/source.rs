//! The source of a round, with the branches that the selected process has taken.
//!
//! Example: if p0 hears too few processes, the condition of its `update` is labelled "false", and
//! the block after it is greyed out.

use super::markup::act;
use crate::explore::action::FocusEdit;
use crate::explore::coverage::{self, Coverage};
use crate::explore::inspector::Inspector;
use crate::page::escaped;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use heardof_core::Pid;
use heardof_core::ir::Pos;
use heardof_core::ir::adversary::visible;
use heardof_reader::{File, outline};
use std::collections::BTreeMap;
use std::ops::Range;

/// The panel for the round that leads to the frame `at`. The start has none.
pub(crate) fn panel(
    model: &Model<'_>,
    run: &Run,
    at: usize,
    inspector: &Inspector,
) -> Option<String> {
    let frame = &run.frames()[at];
    let round = frame.round.as_ref()?;
    let before = &run.frames()[at - 1].state;
    if !inspector.has_sources() {
        return Some(section(
            "",
            "<p class=\"idle\">The algorithm is compiled into this program. Give \
             <code>explore</code> its file to see the source.</p>",
        ));
    }

    let active = || round.sets.active.iter().copied();
    let has_changed =
        |p: &Pid| visible(&before.now[p.index()]) != visible(&frame.state.now[p.index()]);
    let chosen = active().find(|p| Some(p.index()) == inspector.focus.process);
    let selected = chosen.or_else(|| active().find(has_changed)).or_else(|| active().next())?;
    let tab = |p: Pid| {
        let action = act(&FocusEdit::Select { p: p.index() });
        format!("<button {action} aria-pressed=\"{}\">{p}</button>", p == selected)
    };
    let tabs = format!(
        "<span class=\"group\">as executed by {}</span><span class=\"legend\"><span \
         class=\"taken\">branch taken</span><span class=\"skipped\">not executed</span></span>",
        active().map(tab).collect::<String>()
    );

    let typed = run.machine(model).typed_program().ok()?;
    let mut listings = String::new();
    let mut functions = coverage::of_process(&typed, before, round, selected);
    // With late messages, the written `send` is a helper of a generated one.
    functions.sort_by_key(|function| !function.name.starts_with("$adversary.current"));
    for coverage in functions {
        if let Some((file, function)) = inspector.source(&coverage) {
            listings += &Listing::new(function, &coverage).html(file);
        }
    }
    Some(section(&tabs, &format!("<div class=\"listings scroll\"><div>{listings}</div></div>")))
}

fn section(controls: &str, content: &str) -> String {
    format!(
        "<section class=\"source\"><div class=\"heading\"><h2>Source</h2>{controls}</div>{content}\
         </section>"
    )
}

/// Where regions overlap, the later variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Shade {
    Taken,
    Skipped,
}

struct Listing<'a> {
    function: &'a outline::Function,
    regions: Vec<(&'a Range<Pos>, Shade)>,
    /// The values that each condition had, by the position of its end.
    conditions: BTreeMap<Pos, &'static str>,
}

impl<'a> Listing<'a> {
    fn new(function: &'a outline::Function, coverage: &Coverage) -> Listing<'a> {
        let mut listing = Listing { function, regions: vec![], conditions: BTreeMap::new() };
        for fork in &function.forks {
            // A fork that the translation has restructured gets no marks.
            let recorded = coverage.forks.get(&fork.at);
            let Some(taken) = recorded.filter(|all| all.len() >= fork.branches.len()) else {
                continue;
            };
            for (branch, is_taken) in fork.branches.iter().zip(taken) {
                let shade = if *is_taken { Shade::Taken } else { Shade::Skipped };
                listing.regions.extend(branch.as_ref().map(|range| (range, shade)));
            }

            let value = match taken.as_slice() {
                [true, false] => "true",
                [false, true] => "false",
                [true, true] => "true and false",
                _ => continue,
            };
            listing.conditions.extend(fork.condition_end.map(|end| (end, value)));
        }

        // These follow an early exit, or are in a loop without iterations.
        for statement in &function.statements {
            let nodes = coverage.nodes.range(statement.clone());
            if nodes.map(|(_, is_reached)| *is_reached).max() == Some(false) {
                listing.regions.push((statement, Shade::Skipped));
            }
        }
        listing
    }

    fn html(&self, file: &File) -> String {
        let Range { start, end } = self.function.range;
        let numbered = (1..=end.line).zip(file.text.lines());
        let lines: Vec<(u32, &str)> = numbered.filter(|(line, _)| *line >= start.line).collect();
        let indentations = lines.iter().filter_map(|(_, text)| indentation(text));
        let margin = indentations.min().unwrap_or(0);

        let code: String =
            lines.iter().map(|(line, text)| self.line(*line, text, margin)).collect();
        let name = file.path.file_name().unwrap_or_default().to_string_lossy();
        format!("<pre title=\"{}:{}\">{code}</pre>", escaped(&name), start.line)
    }

    /// One line without its first `margin` characters.
    fn line(&self, line: u32, text: &str, margin: usize) -> String {
        let code_start = indentation(text).unwrap_or(0) as u32;
        let mut regions = self.regions.clone();
        regions.retain(|(range, _)| (range.start.line..=range.end.line).contains(&line));
        let shade = |column: u32| {
            let around = regions.iter().filter(|(range, _)| range.contains(&Pos { line, column }));
            around.map(|(_, shade)| *shade).max().filter(|_| column > code_start)
        };
        let label_after = |column: u32| self.conditions.get(&Pos { line, column: column + 1 });

        let mut out = format!("<i data-line=\"{line}\"></i>");
        let characters: Vec<(u32, char)> = (1..).zip(text.chars()).skip(margin).collect();
        for piece in characters
            .chunk_by(|(a, _), (b, _)| shade(*a) == shade(*b) && label_after(*a).is_none())
        {
            let (last, _) = piece[piece.len() - 1];
            let text = escaped(&piece.iter().map(|(_, c)| c).collect::<String>());
            out += &match shade(last) {
                Some(Shade::Taken) => format!("<span class=\"taken\">{text}</span>"),
                Some(Shade::Skipped) => format!("<span class=\"skipped\">{text}</span>"),
                None => text,
            };
            out.extend(label_after(last).map(|value| format!("<b data-value=\"{value}\"></b>")));
        }
        out + "\n"
    }
}

/// `None` for a blank line.
fn indentation(line: &str) -> Option<usize> {
    line.chars().position(|c| !c.is_whitespace())
}
