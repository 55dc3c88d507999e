//! The figures of a check as a table. Example: a row for each n, with its states and its depth.

use crate::page::grouped;
use heardof_check::{Figures, InductionReport, Report, differ_in_order};
use heardof_core::Datum;

pub fn figures_text(report: &Report) -> String {
    let head = ["n", "parameters", "states", "successors", "assignments", "depth", "good phases"];
    let mut rows = vec![head.map(String::from).to_vec()];
    for (f, orders) in merged(&report.figures) {
        let parameters = match (&f.parameters, orders) {
            (Datum::Unit, _) => "–".into(),
            (parameters, 1) => parameters.to_string(),
            (parameters, _) => format!("{parameters} in {orders} orders"),
        };
        let depth = f.rounds.map_or(format!("{} (all rounds)", f.depth), |r| format!("{r} rounds"));
        let good = f.good_phases.map_or("–".into(), |g| g.to_string());
        // Decision diagrams count no successors.
        let counted = |count| if count == 0 && f.depth > 0 { "–".into() } else { grouped(count) };
        rows.push(vec![
            f.n.to_string(),
            parameters,
            states_text(f.states),
            counted(f.successors),
            counted(f.assignments),
            depth,
            good,
        ]);
    }
    table(&rows)
}

/// A number of states, which saturates.
pub fn states_text(states: u64) -> String {
    let bound = if states == u64::MAX { "at least " } else { "" };
    format!("{bound}{}", grouped(states.into()))
}

/// One row for the assignments of roles that differ only in their order, with their number.
fn merged(figures: &[Figures]) -> Vec<(Figures, usize)> {
    let mut rows: Vec<(Figures, usize)> = vec![];
    for next in figures {
        let is_alike = |row: &Figures| {
            row.rounds == next.rounds && differ_in_order(&row.parameters, &next.parameters)
        };
        let Some((sum, orders)) = rows.iter_mut().find(|(row, _)| is_alike(row)) else {
            rows.push((next.clone(), 1));
            continue;
        };

        *orders += 1;
        sum.states = sum.states.saturating_add(next.states);
        sum.successors = sum.successors.saturating_add(next.successors);
        sum.assignments = sum.assignments.saturating_add(next.assignments);
        sum.depth = sum.depth.max(next.depth);
        sum.good_phases = sum.good_phases.zip(next.good_phases).map(|(a, b)| a.max(b));
    }
    rows
}

pub fn induction_figures_text(report: &InductionReport) -> String {
    let mut rows = vec![["n", "states", "successors", "assignments"].map(String::from).to_vec()];
    rows.extend(report.figures.iter().map(|f| {
        vec![
            f.n.to_string(),
            grouped(f.states.into()),
            grouped(f.successors),
            grouped(f.assignments),
        ]
    }));
    table(&rows)
}

/// Rows of cells as aligned columns; the first row is the head, underlined.
pub fn table(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |k: usize| {
        rows.iter().filter_map(|r| r.get(k)).map(|c| c.chars().count()).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..columns).map(width).collect();
    let mut out = String::new();
    for (k, row) in rows.iter().enumerate() {
        let cells: Vec<String> = row
            .iter()
            .zip(&widths)
            .map(|(cell, w)| format!("{cell}{}", " ".repeat(w - cell.chars().count())))
            .collect();
        out.push_str(cells.join("  ").trim_end());
        out.push('\n');
        if k == 0 && rows.len() > 1 {
            let rule: Vec<String> = widths.iter().map(|w| "─".repeat(*w)).collect();
            out.push_str(&rule.join("  "));
            out.push('\n');
        }
    }
    out
}
