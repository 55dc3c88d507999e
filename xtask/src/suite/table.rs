//! The results of the benchmark as Markdown, for example
//! ``| `paxos` | certified | 4 | 6.0 | 0.25 | 80 |``.

use std::fmt;

pub(crate) const HEAD: &str = "\
| algorithm | verdict | inferred functions | CPU seconds | ratio to `prove raft` | peak memory, MiB |
|---|---|--:|--:|--:|--:|";

/// The format in which GNU time writes a [`Usage`].
pub(crate) const USAGE_FORMAT: &str = "%U %S %M";

/// The resources of a command and its child processes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Usage {
    pub cpu_seconds: f64,
    /// Of the largest process.
    pub peak_kib: f64,
}

impl Usage {
    /// Reads the last line. An earlier one has the exit code, unless that is 0.
    pub(crate) fn parse(text: &str) -> Option<Usage> {
        let mut numbers = text.lines().last()?.split(' ').map(|word| word.parse::<f64>().ok());
        let cpu_seconds = numbers.next()?? + numbers.next()??;
        Some(Usage { cpu_seconds, peak_kib: numbers.next()?? })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Verdict {
    Certified,
    /// Proved, but `certify --complete` has not accepted a proof.
    Uncertified,
    NotProved,
    /// The program has printed no report.
    Error,
    TimedOut,
    NotRun,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Verdict::Certified => "certified",
            Verdict::Uncertified => "proved, not certified",
            Verdict::NotProved => "not proved",
            Verdict::Error => "error",
            Verdict::TimedOut => "timed out",
            Verdict::NotRun => "not run",
        })
    }
}

/// The result for one algorithm.
pub(crate) struct Row {
    pub verdict: Verdict,
    /// The number of inferred functions, and the resources of `prove`, if it has ended.
    pub figures: Option<(usize, Usage)>,
}

impl Row {
    pub(crate) fn text(&self, name: &str, raft: Usage) -> String {
        let figures = match self.figures {
            Some((functions, Usage { cpu_seconds, peak_kib })) => {
                let ratio = cpu_seconds / raft.cpu_seconds;
                format!("{functions} | {cpu_seconds:.1} | {ratio:.2} | {:.0}", peak_kib / 1024.0)
            }
            None => ["–"; 4].join(" | "),
        };
        format!("| `{name}` | {} | {figures} |", self.verdict)
    }
}

/// The sentences below the table.
pub(crate) fn summary(rows: &[Row], raft: Usage) -> String {
    let certified = rows.iter().filter(|row| row.verdict == Verdict::Certified).count();
    let measured = rows.iter().filter_map(|row| row.figures);
    let total = measured.fold(0.0, |total, (_, usage)| total + usage.cpu_seconds);
    format!(
        "{certified} of {} are certified. The CPU seconds add up to {total:.1}; `prove raft` takes \
         {:.1}.",
        rows.len(),
        raft.cpu_seconds
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_output_of_time_becomes_a_table() {
        let raft = Usage::parse("20.00 4.00 1024\n").unwrap();
        let usage = Usage::parse("Command exited with non-zero status 1\n5.50 0.50 81920\n");
        let rows = [
            Row { verdict: Verdict::Certified, figures: Some((4, usage.unwrap())) },
            Row { verdict: Verdict::TimedOut, figures: None },
        ];

        assert_eq!(rows[0].text("paxos", raft), "| `paxos` | certified | 4 | 6.0 | 0.25 | 80 |");
        assert_eq!(rows[1].text("ute", raft), "| `ute` | timed out | – | – | – | – |");
        assert_eq!(
            summary(&rows, raft),
            "1 of 2 are certified. The CPU seconds add up to 6.0; `prove raft` takes 24.0."
        );
        assert_eq!([Usage::parse(""), Usage::parse("1.0 2.0")], [None, None]);
    }
}
