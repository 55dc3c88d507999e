//! The operations of a run on a time line. It has a column for each round in which one starts or is
//! answered.
//!
//! ```text
//! round  0  2  3  5
//! p0     ├╌╌╌╌╌╌╌╌╌  Write(1), no answer
//! p1     ├──┤        Read → 1
//! p2           ├──┤  Read → 0
//! ```

use super::{Calls, End};
use crate::{Datum, Pid};
use std::collections::BTreeSet;
use std::fmt;

/// A longer time line shows only its end.
const MAX_COLUMNS: usize = 20;

/// One operation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Span {
    /// The process that works on it.
    pub process: Pid,
    /// The request.
    pub operation: Datum,
    /// The round in which it starts.
    pub started: usize,
    /// The round of its answer, and the answer.
    pub answered: Option<(usize, Datum)>,
}

/// The operations of a run, in the order of their starts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Timeline(pub Vec<Span>);

impl Timeline {
    /// The operations that start in these rounds, of which the first has the number `first_round`.
    pub fn of(first_round: usize, rounds: &[Vec<Calls>]) -> Timeline {
        let mut spans: Vec<Span> = vec![];
        let mut pending: Vec<Option<usize>> = vec![None; rounds.first().map_or(0, Vec::len)];
        for (round, calls) in (first_round..).zip(rounds) {
            for (p, Calls { change, is_lost, .. }) in calls.iter().cloned().enumerate() {
                let ended = pending[p].take_if(|_| change.end.is_some());
                if let (Some(k), Some(End::Answered(answer))) = (ended, change.end) {
                    spans[k].answered = Some((round, answer));
                }
                if let Some(operation) = change.start {
                    pending[p] = Some(spans.len());
                    spans.push(Span {
                        process: Pid::new(p),
                        operation,
                        started: round,
                        answered: None,
                    });
                }
                pending[p].take_if(|_| is_lost);
            }
        }
        Timeline(spans)
    }
}

impl fmt::Display for Timeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = |span: &Span| span.answered.as_ref().map(|(round, _)| *round);
        let mut rounds = BTreeSet::new();
        rounds.extend(self.0.iter().flat_map(|span| [Some(span.started), end(span)]).flatten());
        let rounds =
            Vec::from_iter(rounds.iter().skip(rounds.len().saturating_sub(MAX_COLUMNS)).copied());
        let Some(last) = rounds.last() else { return writeln!(f, "no operation has started") };
        let width = last.to_string().len().max(2) + 1;

        write!(f, "round")?;
        rounds.iter().try_for_each(|round| write!(f, "{round:>width$}"))?;
        writeln!(f)?;

        for span in self.0.iter().filter(|span| end(span).is_none_or(|end| end >= rounds[0])) {
            write!(f, "{:<5}", span.process.to_string())?;
            for round in rounds.iter().copied() {
                let (line, mark) = match end(span) {
                    _ if round < span.started => (" ", " "),
                    _ if round == span.started => (" ", "├"),
                    None => ("╌", "╌"),
                    Some(end) if round < end => ("─", "─"),
                    Some(end) if round == end => ("─", "┤"),
                    Some(_) => (" ", " "),
                };
                write!(f, "{}{mark}", line.repeat(width - 1))?;
            }
            match &span.answered {
                Some((_, answer)) => writeln!(f, "  {} → {answer}", span.operation)?,
                None => writeln!(f, "  {}, no answer", span.operation)?,
            }
        }
        Ok(())
    }
}
