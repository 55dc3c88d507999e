//! Boolean circuits of conjunctions and negations, with equal gates shared.
//!
//! Example: `or([a, b])` is the negation of the gate `and([!a, !b])`, and `and([a, !a])` is
//! [`Wire::FALSE`] without a gate.

use rustc_hash::FxHashMap;
use std::collections::BTreeMap;
use std::ops::Not;
use std::rc::Rc;

/// The output of a node, or its negation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Wire(u32);

impl Wire {
    pub(crate) const FALSE: Wire = Wire(0);
    pub(crate) const TRUE: Wire = Wire(1);

    pub(crate) fn constant(value: bool) -> Wire {
        Wire(value.into())
    }
    pub(crate) fn node(self) -> usize {
        (self.0 >> 1) as usize
    }
    pub(crate) fn is_negated(self) -> bool {
        self.0 & 1 == 1
    }
    /// The wire if `positive`, otherwise its negation.
    pub(crate) fn with(self, positive: bool) -> Wire {
        if positive { self } else { !self }
    }
    /// Its value, given those of the nodes.
    pub(crate) fn value(self, nodes: &[bool]) -> bool {
        nodes[self.node()] != self.is_negated()
    }
}

impl Not for Wire {
    type Output = Wire;
    fn not(self) -> Wire {
        Wire(self.0 ^ 1)
    }
}

/// Variables with their factors, and a constant. Like all of a small system it only guides the
/// search, so its arithmetic may saturate.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Linear {
    /// A variable has the number of a node of the circuit.
    pub factors: BTreeMap<usize, i64>,
    pub constant: i64,
}

/// What an input of the circuit stands for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Meaning {
    /// Any integer.
    Unknown,
    /// The first sum if the wire is true, otherwise the second.
    Choice(Wire, Linear, Linear),
    /// That the sum is at most 0.
    Bound(Linear),
}

/// Node 0 is the constant false. A gate comes after its operands.
pub(super) struct Circuit {
    /// The operands of each gate; `None` for an input.
    nodes: Vec<Option<Rc<[Wire]>>>,
    gates: FxHashMap<Rc<[Wire]>, Wire>,
    /// The inputs that stand for arithmetic, in both directions.
    meanings: BTreeMap<usize, Meaning>,
    meant: BTreeMap<Meaning, Wire>,
}

impl Circuit {
    pub(crate) fn new() -> Circuit {
        Circuit {
            nodes: vec![None],
            gates: FxHashMap::default(),
            meanings: BTreeMap::new(),
            meant: BTreeMap::new(),
        }
    }
    pub(crate) fn len(&self) -> usize {
        self.nodes.len()
    }
    pub(crate) fn operands(&self, node: usize) -> Option<&[Wire]> {
        self.nodes[node].as_deref()
    }
    pub(crate) fn input(&mut self) -> Wire {
        self.push(None)
    }
    /// An input with a meaning. Equal ones are shared, except for unknowns.
    pub(crate) fn arithmetic(&mut self, meaning: Meaning) -> Wire {
        if let Some(known) = self.meant.get(&meaning).filter(|_| meaning != Meaning::Unknown) {
            return *known;
        }
        let input = self.input();
        self.meanings.insert(input.node(), meaning.clone());
        self.meant.insert(meaning, input);
        input
    }

    pub(crate) fn meaning(&self, node: usize) -> Option<&Meaning> {
        self.meanings.get(&node)
    }

    fn push(&mut self, operands: Option<Rc<[Wire]>>) -> Wire {
        self.nodes.push(operands);
        Wire((self.nodes.len() as u32 - 1) << 1)
    }

    pub(crate) fn and(&mut self, operands: impl IntoIterator<Item = Wire>) -> Wire {
        let mut operands: Vec<Wire> =
            operands.into_iter().filter(|wire| *wire != Wire::TRUE).collect();
        operands.sort_unstable();
        operands.dedup();
        match operands[..] {
            [] => Wire::TRUE,
            [only] => only,
            [Wire::FALSE, ..] => Wire::FALSE,
            _ if operands.windows(2).any(|pair| pair[0] == !pair[1]) => Wire::FALSE,
            _ if let Some(known) = self.gates.get(&operands[..]) => *known,
            _ => {
                let operands: Rc<[Wire]> = operands.into();
                let gate = self.push(Some(operands.clone()));
                self.gates.insert(operands, gate);
                gate
            }
        }
    }
    pub(crate) fn or(&mut self, operands: impl IntoIterator<Item = Wire>) -> Wire {
        !self.and(operands.into_iter().map(Not::not))
    }
    pub(crate) fn choose(&mut self, condition: Wire, then: Wire, otherwise: Wire) -> Wire {
        if then == otherwise {
            return then;
        }
        let cases = [self.and([condition, then]), self.and([!condition, otherwise])];
        self.or(cases)
    }
    pub(crate) fn same(&mut self, a: Wire, b: Wire) -> Wire {
        if a == b { Wire::TRUE } else { self.choose(a, b, !b) }
    }

    /// Extends `values`, which are those of the first nodes, to the first `end` nodes.
    pub(crate) fn evaluate(
        &self,
        values: &mut Vec<bool>,
        end: usize,
        input: impl Fn(usize, &[bool]) -> bool,
    ) {
        for node in values.len()..end {
            let value = match &self.nodes[node] {
                None => node > 0 && input(node, values),
                Some(operands) => operands.iter().all(|wire| wire.value(values)),
            };
            values.push(value);
        }
    }
}
