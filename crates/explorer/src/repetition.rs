//! The loop at the end of a run, and the words in which all views describe it.
//!
//! Example: a candidate loses every election. The rounds from 12 on repeat for ever, each time with
//! a larger term.

use heardof_check::Violation;
use heardof_core::Datum;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::Extension;

/// The rounds from `start` to the end of the run repeat for ever.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Loop {
    /// The number of its first round.
    pub start: usize,
    pub laps: Laps,
}

/// How the states after a lap relate to those before it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Laps {
    Equal,
    /// They differ only in numbers, and no number falls.
    Growing,
}

impl Loop {
    pub fn of(violation: &Violation) -> Option<Loop> {
        let laps = if violation.loop_grows { Laps::Growing } else { Laps::Equal };
        Some(Loop { start: violation.loop_start?, laps })
    }

    /// What stands before its first round.
    pub fn mark(self) -> String {
        format!("the following rounds repeat for ever{}", self.growth())
    }

    /// What a headline says. The explorer executes one lap, which does not show that numbers go on
    /// growing.
    pub(crate) fn clause(self) -> String {
        let source = if self.laps == Laps::Growing { "as the scenario says, " } else { "" };
        format!("{source}the run repeats for ever from round {}{}", self.start, self.growth())
    }

    fn growth(self) -> &'static str {
        match self.laps {
            Laps::Equal => "",
            Laps::Growing => ", each time with larger numbers",
        }
    }

    /// Whether a lap may lead from the states `first` to the states `last`.
    pub(crate) fn connects(self, algorithm: &Algorithm, first: &[Datum], last: &[Datum]) -> bool {
        if self.laps == Laps::Equal {
            return first == last;
        }

        // Each lap adds its messages to the histories, and the loop delivers none of them late.
        let extension = Extension::of(algorithm);
        let histories = extension.as_ref().map_or(&[][..], Extension::histories);
        let mut fields = algorithm.fields.iter().map(|field| field.name);
        fields.all(|field| {
            let pairs = first.iter().zip(last);
            let mut values = pairs.filter_map(|(a, b)| a.field(field).zip(b.field(field)));
            histories.iter().any(|it| it == field) || values.all(|(a, b)| only_grows(a, b))
        })
    }
}

fn only_grows(a: &Datum, b: &Datum) -> bool {
    let all = |a: &[Datum], b: &[Datum]| a.iter().zip(b).all(|(a, b)| only_grows(a, b));
    match (a, b) {
        (Datum::Nat(_) | Datum::Int(_) | Datum::Phase(_), _) => a <= b,
        (Datum::Option(Some(a)), Datum::Option(Some(b))) => only_grows(a, b),
        (Datum::Tuple(a), Datum::Tuple(b)) | (Datum::Struct(.., a), Datum::Struct(.., b)) => {
            a.len() == b.len() && all(a, b)
        }
        (Datum::Variant(j, .., a), Datum::Variant(k, .., b)) => j == k && all(a, b),
        (Datum::Set(a), Datum::Set(b)) => {
            a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| only_grows(a, b))
        }
        (Datum::Map(a), Datum::Map(b)) => {
            let mut entries = a.iter().zip(b.iter());
            a.len() == b.len() && entries.all(|(a, b)| only_grows(a.0, b.0) && only_grows(a.1, b.1))
        }
        _ => a == b,
    }
}
