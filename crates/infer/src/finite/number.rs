//! Integers with few possible values, in the order encoding (Tamura et al. 2009): a wire for each
//! statement "it is at least v".
//!
//! Example: a number from 0 to 2 has the wires `≥ 1` and `≥ 2`. Three times that number has the
//! same wires, as `≥ 3` and `≥ 6`.

use super::circuit::{Circuit, Wire};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::rc::Rc;

/// The possible values in ascending order, each with the wire that says "at least this". The first
/// wire is true.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Number(Rc<[(i64, Wire)]>);

impl Number {
    pub(crate) fn constant(value: i64) -> Number {
        Number(Rc::new([(value, Wire::TRUE)]))
    }
    /// A number of its own inputs. Each wire implies the one before it by construction.
    pub(crate) fn unknown(circuit: &mut Circuit, range: RangeInclusive<i64>) -> Number {
        let mut steps = vec![(*range.start(), Wire::TRUE)];
        for value in range.skip(1) {
            let (below, input) = (steps[steps.len() - 1].1, circuit.input());
            steps.push((value, circuit.and([below, input])));
        }
        Number(steps.into())
    }
    /// 1 if the wire is true, otherwise 0.
    pub(crate) fn of_truth(wire: Wire) -> Number {
        Number::from_steps([(0, Wire::TRUE), (1, wire)])
    }
    /// Drops the values that the wires exclude.
    fn from_steps(steps: impl IntoIterator<Item = (i64, Wire)>) -> Number {
        let mut kept: Vec<(i64, Wire)> = vec![];
        for (value, wire) in steps.into_iter().take_while(|(_, wire)| *wire != Wire::FALSE) {
            kept.pop_if(|(_, below)| *below == wire);
            kept.push((value, wire));
        }
        Number(kept.into())
    }

    pub(crate) fn values(&self) -> impl ExactSizeIterator<Item = i64> + '_ {
        self.0.iter().map(|(value, _)| *value)
    }
    pub(crate) fn as_constant(&self) -> Option<i64> {
        if let [(value, _)] = self.0[..] { Some(value) } else { None }
    }
    /// How many nodes of the circuit its value depends on.
    pub(crate) fn end(&self) -> usize {
        self.0.iter().map(|(_, wire)| wire.node() + 1).max().unwrap_or(0)
    }
    /// Its value, given those of the nodes.
    pub(crate) fn value(&self, nodes: &[bool]) -> i64 {
        self.0.iter().rfind(|(_, wire)| wire.value(nodes)).map_or(self.0[0].0, |(value, _)| *value)
    }
    pub(crate) fn at_least(&self, bound: i64) -> Wire {
        self.0.iter().find(|(value, _)| *value >= bound).map_or(Wire::FALSE, |(_, wire)| *wire)
    }
    /// Two wires that are both true exactly if it has this value.
    pub(crate) fn bounds(&self, value: i64) -> [Wire; 2] {
        [self.at_least(value), !self.at_least(value.saturating_add(1))]
    }

    pub(crate) fn at_most(&self, circuit: &mut Circuit, other: &Number) -> Wire {
        let step = |&(value, wire): &(i64, Wire)| circuit.or([!wire, other.at_least(value)]);
        let steps = Vec::from_iter(self.0.iter().map(step));
        circuit.and(steps)
    }
    pub(crate) fn equals(&self, circuit: &mut Circuit, other: &Number) -> Wire {
        let both = [self.at_most(circuit, other), other.at_most(circuit, self)];
        circuit.and(both)
    }

    pub(crate) fn plus(&self, circuit: &mut Circuit, other: &Number) -> Number {
        let mut ways: BTreeMap<i64, Vec<Wire>> = BTreeMap::new();
        for &(a, at_least_a) in self.0.iter() {
            for &(b, at_least_b) in other.0.iter() {
                let both = circuit.and([at_least_a, at_least_b]);
                ways.entry(a.saturating_add(b)).or_default().push(both);
            }
        }
        // The sum is at least v if some pair adds up to v, or to the next larger value.
        let mut larger = Wire::FALSE;
        let mut steps = vec![];
        let is_shift = self.0.len() == 1 || other.0.len() == 1;
        while let Some((value, wires)) = ways.pop_last() {
            larger = circuit.or(wires.into_iter().chain((!is_shift).then_some(larger)));
            steps.push((value, larger));
        }
        Number::from_steps(steps.into_iter().rev())
    }
    pub(crate) fn times(&self, factor: i64) -> Number {
        let scaled = |value: i64| value.saturating_mul(factor);
        match factor {
            0 => Number::constant(0),
            1.. => Number::from_steps(self.0.iter().map(|&(value, wire)| (scaled(value), wire))),
            _ => Number::from_steps(
                self.0.iter().rev().map(|&(value, _)| (scaled(value), self.bounds(value)[1])),
            ),
        }
    }
    /// The number of the case whose condition holds. Exactly one does.
    pub(crate) fn select(circuit: &mut Circuit, cases: &[(Wire, Number)]) -> Number {
        let values: BTreeSet<i64> = cases.iter().flat_map(|(_, number)| number.values()).collect();
        let step = |value: i64| {
            let wires = cases.iter().map(|(case, number)| (*case, number.at_least(value)));
            (value, select(circuit, &Vec::from_iter(wires)))
        };
        Number::from_steps(Vec::from_iter(values.into_iter().map(step)))
    }
}

/// The wire of the case whose condition holds. Exactly one does.
pub(super) fn select(circuit: &mut Circuit, cases: &[(Wire, Wire)]) -> Wire {
    if let [(_, first), rest @ ..] = cases
        && rest.iter().all(|(_, wire)| wire == first)
    {
        return *first;
    }
    let taken: Vec<Wire> =
        cases.iter().map(|&(condition, wire)| circuit.and([condition, wire])).collect();
    circuit.or(taken)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arithmetic_agrees_with_integers_on_every_input() {
        let mut circuit = Circuit::new();
        let (a, b) = (Number::unknown(&mut circuit, -1..=2), Number::unknown(&mut circuit, 0..=3));
        let inputs: Vec<usize> =
            (1..circuit.len()).filter(|node| circuit.operands(*node).is_none()).collect();
        let sum =
            a.times(3).plus(&mut circuit, &b.times(-2)).plus(&mut circuit, &Number::constant(5));
        let (below, same) = (a.at_most(&mut circuit, &b), a.times(2).equals(&mut circuit, &b));
        let larger = Number::select(&mut circuit, &[(below, b.clone()), (!below, a.clone())]);
        let mut seen = BTreeSet::new();
        for bits in 0..1u32 << inputs.len() {
            let mut nodes = vec![];
            circuit.evaluate(&mut nodes, circuit.len(), |node, _| {
                inputs.iter().position(|n| *n == node).is_some_and(|k| bits >> k & 1 == 1)
            });
            let (x, y) = (a.value(&nodes), b.value(&nodes));
            assert_eq!((sum.value(&nodes), larger.value(&nodes)), (3 * x - 2 * y + 5, x.max(y)));
            assert_eq!((below.value(&nodes), same.value(&nodes)), (x <= y, 2 * x == y));
            assert!(
                (-9..12)
                    .all(|bound| sum.at_least(bound).value(&nodes) == (3 * x - 2 * y + 5 >= bound))
            );
            seen.insert((x, y));
        }
        assert_eq!(seen.len(), 16);
    }
}
