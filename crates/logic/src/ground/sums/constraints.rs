//! What the relevant literals say about the totals of sums, as a linear program.
//!
//! Worked example: `2·A > T` and `2·B > T` force A + B − T to be positive, so a lemma about that
//! combination makes progress. They do not force A − B to be positive, whatever the model says.

use crate::ground::lp::{self, Bound};
use crate::ground::rows::{Row, Unknown};

/// Values up to this are taken for 0.
const EPSILON: f64 = 1e-6;

/// Unknown k is the difference of the variables 2·k and 2·k + 1. The measures come first.
pub(super) struct Constraints {
    rows: Vec<lp::Row>,
    unknowns: usize,
    /// The solutions so far. They answer most questions.
    solutions: Vec<Vec<f64>>,
}

impl Constraints {
    /// `Unknown::Card(k)` stands for measure k in the rows.
    pub(super) fn new(rows: &[Row], measures: usize) -> Constraints {
        let mut unknowns: Vec<Unknown> = (0..measures).map(Unknown::Card).collect();
        let mut program = vec![];
        for row in rows {
            let mut factors = vec![];
            for (unknown, factor) in &row.coefficients {
                let known = unknowns.iter().position(|known| known == unknown);
                factors.push((-factor, known.unwrap_or(unknowns.len())));
                unknowns.extend(known.is_none().then_some(*unknown));
            }
            program.push(at_most(&factors, -row.at_least));
        }
        Constraints { rows: program, unknowns: unknowns.len(), solutions: vec![] }
    }

    /// Whether a combination of measures is positive in every solution.
    pub(super) fn force(&mut self, factors: &[(i64, usize)]) -> bool {
        let row = at_most(factors, 0);
        let value = |x: &Vec<f64>| row.coefficients.iter().map(|(k, a)| a * x[*k]).sum::<f64>();
        if self.solutions.iter().any(|solution| value(solution) <= EPSILON) {
            return false;
        }

        self.rows.push(row);
        let solution = lp::minimise(&vec![0.0; 2 * self.unknowns], &self.rows);
        self.rows.pop();

        let is_forced = solution.is_none();
        self.solutions.extend(solution);
        is_forced
    }
}

fn at_most(factors: &[(i64, usize)], right: i64) -> lp::Row {
    let parts = |&(a, k): &(i64, usize)| [(2 * k, a as f64), (2 * k + 1, -a as f64)];
    let coefficients = factors.iter().flat_map(parts).collect();
    lp::Row { coefficients, bound: Bound::AtMost, right: right as f64 }
}
