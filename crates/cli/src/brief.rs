//! How much a report shows, and the layout of the shorter forms.
//!
//! For example, a proof is shown as the names of its requirements, without its conditions.

use crate::Verdict;
use crate::markdown::at_spaces;

/// The width of [`Detail::Brief`], in columns.
const MAX_COLUMNS: usize = 80;
/// The width of [`Detail::Short`].
const SHORT_COLUMNS: usize = 100;

/// How much a command reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Detail {
    #[default]
    Full,
    /// The default of `check` and `prove`: the verdicts, what they cover, and one next step.
    Short,
    /// How `demo` shows a success. A failure has its whole report.
    Brief,
}

impl Detail {
    /// The detail of the report on a result with this verdict.
    pub(crate) fn for_verdict(self, verdict: Verdict) -> Detail {
        if self == Detail::Brief && verdict != Verdict::Holds { Detail::Full } else { self }
    }
}

/// Prints `text`, and continues each line that is too long on an indented one.
pub(crate) fn print(text: &str) {
    text.lines().for_each(|line| println!("{}", wrapped(line, MAX_COLUMNS)));
}

/// `text` in the width of a short report. A table that is too wide becomes a list.
pub(crate) fn fitted(text: &str) -> String {
    let mut lines = Vec::from_iter(text.lines().map(String::from));
    let is_wide_rule =
        |line: &String| line.trim_start().starts_with('─') && line.chars().count() > SHORT_COLUMNS;

    while let Some(head) = lines.iter().skip(1).position(is_wide_rule) {
        let names = lines.remove(head);
        let rule = lines.remove(head);
        let is_row = |line: &&mut String| !line.is_empty() && line.starts_with(indentation(&rule));
        for row in lines[head..].iter_mut().take_while(is_row) {
            *row = listed(&names, &rule, row);
        }
    }
    lines.iter().map(|line| wrapped(line, SHORT_COLUMNS) + "\n").collect()
}

/// At most `max_lines` of `text`: its beginning and its end.
pub(crate) fn clipped(text: &str, max_lines: usize) -> String {
    let mut lines = Vec::from_iter(text.lines().map(String::from));
    if lines.len() > max_lines {
        let omitted = lines.len() + 1 - max_lines;
        let gap = format!("  .. {omitted} more lines, which --details shows");
        lines.splice(max_lines / 2..max_lines / 2 + omitted, [gap]);
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// A row of a table with the name of each cell. The `rule` below the `names` shows the columns.
fn listed(names: &str, rule: &str, row: &str) -> String {
    let mut start = 0;
    let mut cells = vec![];
    for width in rule.split(' ').map(|column| column.chars().count()) {
        let cell = |line: &str| String::from_iter(line.chars().skip(start).take(width));
        match cell(row).trim() {
            "" => {}
            first if start == indentation(rule).len() => cells.push(format!("{first}:")),
            value => cells.push(format!("{} = {value};", cell(names).trim())),
        }
        start += width + 1;
    }
    format!("{}{}", indentation(rule), cells.join(" ").trim_end_matches(';'))
}

fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

fn wrapped(line: &str, columns: usize) -> String {
    let indent = format!("{}  ", indentation(line));
    textwrap::fill(line, at_spaces(columns).subsequent_indent(&indent))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_wraps_after_the_last_column() {
        let long = "φ".repeat(MAX_COLUMNS - 2);
        assert_eq!(wrapped(&format!("{long} a b c"), MAX_COLUMNS), format!("{long} a\n  b c"));
        assert_eq!(wrapped(&format!("{long} ab"), MAX_COLUMNS), format!("{long}\n  ab"));
    }

    #[test]
    fn a_wide_table_becomes_a_list() {
        let long = "x".repeat(SHORT_COLUMNS - 6);
        let rows =
            [["process", "a", "b"], ["p0", "1", &long]].map(|row| row.map(String::from).to_vec());
        assert_eq!(fitted(&crate::show::table(&rows)), format!("p0: a = 1; b =\n  {long}\n"));
    }

    #[test]
    fn a_long_text_keeps_both_ends() {
        assert_eq!(clipped("a\nb\nc\n", 3), "a\nb\nc\n");
        assert_eq!(clipped("a\nb\nc\nd\n", 3), "a\n  .. 2 more lines, which --details shows\nd\n");
    }

    #[test]
    fn only_a_success_is_brief() {
        let verdicts = [Verdict::Holds, Verdict::Violated, Verdict::Undecided];
        assert_eq!(
            verdicts.map(|verdict| Detail::Brief.for_verdict(verdict)),
            [Detail::Brief, Detail::Full, Detail::Full]
        );
    }
}
