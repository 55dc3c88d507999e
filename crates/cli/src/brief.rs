//! The short form in which `demo` shows a success. A failure always has its whole report.
//!
//! For example, a proof is shown as the names of its requirements, without its conditions.

use crate::Verdict;

/// The width of the short form, in columns.
const MAX_COLUMNS: usize = 80;

/// How much a command reports of a success.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Detail {
    #[default]
    Full,
    Brief,
}

impl Detail {
    /// The detail of the report on a result with this verdict.
    pub fn for_verdict(self, verdict: Verdict) -> Detail {
        if verdict == Verdict::Holds { self } else { Detail::Full }
    }
}

/// Prints `text`, and continues each line that is too long on an indented one.
pub fn print(text: &str) {
    text.lines().for_each(|line| println!("{}", wrapped(line)));
}

fn wrapped(line: &str) -> String {
    let mut rows: Vec<String> = vec![];
    for word in line.split(' ') {
        match rows.last_mut() {
            None => rows.push(word.into()),
            Some(row) if row.chars().count() + 1 + word.chars().count() <= MAX_COLUMNS => {
                row.extend([" ", word]);
            }
            Some(_) => rows.push(format!("  {word}")),
        }
    }
    rows.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_wraps_after_the_last_column() {
        let long = "φ".repeat(MAX_COLUMNS - 2);
        assert_eq!(wrapped(&format!("{long} a b c")), format!("{long} a\n  b c"));
        assert_eq!(wrapped(&format!("{long} ab")), format!("{long}\n  ab"));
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
