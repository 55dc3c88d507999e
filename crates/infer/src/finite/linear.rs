//! Integers without bounds, for the numbers that a program combines with large constants.
//!
//! Such a number is a sum of variables. A comparison is an input of the circuit, whose meaning only
//! the SMT solver of `smt` knows.
//!
//! Example: `until <= now + 1000` is the input for `until − now − 1000 ≤ 0`.

use super::circuit::{Circuit, Linear, Meaning, Wire};
use super::number::Number;
use std::collections::BTreeMap;

impl Linear {
    pub(crate) fn constant(constant: i64) -> Linear {
        Linear { factors: BTreeMap::new(), constant }
    }

    pub(crate) fn unknown(circuit: &mut Circuit) -> Linear {
        Linear::variable(circuit, Meaning::Unknown)
    }

    fn variable(circuit: &mut Circuit, meaning: Meaning) -> Linear {
        Linear { factors: [(circuit.arithmetic(meaning).node(), 1)].into(), constant: 0 }
    }

    pub(crate) fn of(circuit: &mut Circuit, number: &Number) -> Linear {
        number.values().fold(Linear::default(), |lower, value| {
            Linear::choose(circuit, number.at_least(value), Linear::constant(value), lower)
        })
    }

    pub(crate) fn choose(
        circuit: &mut Circuit,
        condition: Wire,
        then: Linear,
        otherwise: Linear,
    ) -> Linear {
        match condition {
            Wire::TRUE => then,
            Wire::FALSE => otherwise,
            _ => Linear::variable(circuit, Meaning::Choice(condition, then, otherwise)),
        }
    }

    pub(crate) fn plus(mut self, factor: i64, other: &Linear) -> Linear {
        let add = |own: &mut i64, more: i64| *own = own.saturating_add(more.saturating_mul(factor));
        add(&mut self.constant, other.constant);
        for (variable, more) in &other.factors {
            add(self.factors.entry(*variable).or_default(), *more);
        }
        self.factors.retain(|_, own| *own != 0);
        self
    }

    pub(crate) fn at_most(self, circuit: &mut Circuit, other: &Linear) -> Wire {
        let difference = self.plus(-1, other);
        if difference.factors.is_empty() {
            return Wire::constant(difference.constant <= 0);
        }
        circuit.arithmetic(Meaning::Bound(difference))
    }
}
