//! The figures of a check as a table. Example: a row for each n, with its states and its depth.

use crate::page::grouped;
use heardof_check::{InductionReport, Report};
use heardof_core::Datum;

pub fn figures_text(report: &Report) -> String {
    let head = ["n", "parameters", "states", "successors", "assignments", "depth", "good phases"];
    let mut rows = vec![head.map(String::from).to_vec()];
    for f in &report.figures {
        let parameters =
            if f.parameters == Datum::Unit { "–".into() } else { f.parameters.to_string() };
        let depth = f.rounds.map_or(format!("{} (all rounds)", f.depth), |r| format!("{r} rounds"));
        let good = f.good_phases.map_or("–".into(), |g| g.to_string());
        rows.push(vec![
            f.n.to_string(),
            parameters,
            grouped(f.states.into()),
            grouped(f.successors),
            grouped(f.assignments),
            depth,
            good,
        ]);
    }
    table(&rows)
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
