//! Questions about a circuit with [unbounded integers](super::linear), for the SMT solver. Each has
//! its own scope, because the solver would decide the bounds of all earlier questions again.
//!
//! Example: the bound `x − 1000 ≤ 0` at node 7 is `(assert (= n7 (<= (+ n3 (- 1000)) 0)))`.

use super::circuit::{Circuit, Linear, Meaning, Wire};
use super::sat::Answer;
use heardof_prove::effort::Meter;
use heardof_prove::solver::{self, Choice, Options, Solver};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The work after which a question is given up.
const LIMIT: Duration = Duration::from_secs(1);
/// The work of a question besides that of the solver.
const QUESTION_WORK: Duration = Duration::from_millis(2);

pub(super) struct Smt {
    solver: Solver,
    meter: Meter,
    /// The free inputs that the last question depends on, with their values in its model.
    inputs: BTreeMap<usize, i64>,
}

impl Smt {
    pub(crate) fn start(choice: &Choice) -> Option<Smt> {
        let options = Options { limit: LIMIT, cores: true, ..Options::default() };
        let mut solver = Solver::start(choice, &options).ok()?;
        solver.send("(declare-fun n0 () Bool)(assert (not n0))");
        solver.push();
        Some(Smt { meter: solver.effort().meter(), solver, inputs: BTreeMap::new() })
    }

    pub(crate) fn work(&self) -> Duration {
        self.meter.work()
    }

    /// `None` if the solver has failed.
    pub(crate) fn solve(&mut self, circuit: &Circuit, assumptions: &[Wire]) -> Option<Answer> {
        self.meter.add(QUESTION_WORK);
        self.solver.pop();
        self.solver.push();
        self.send(circuit, assumptions);

        let names = Vec::from_iter((0..assumptions.len()).map(|position| format!("a{position}")));
        for (name, wire) in names.iter().zip(assumptions) {
            self.solver.send(&format!("(declare-fun {name} () Bool)"));
            self.solver.send(&format!("(assert (=> {name} {}))", literal(*wire)));
        }

        match self.solver.check_assuming(&borrowed(&names)).ok()? {
            solver::Answer::Sat => {
                let names = Vec::from_iter(self.inputs.keys().map(|node| format!("n{node}")));
                let values = self.solver.values(&borrowed(&names)).ok()?;
                for (input, value) in self.inputs.values_mut().zip(values) {
                    *input = value.integer().or(value.truth().map(i64::from))?;
                }
                Some(Answer::Satisfiable)
            }
            solver::Answer::Unsat => {
                let core = self.solver.core().ok()?;
                let positions = (0..names.len()).filter(|k| core.contains(&names[*k]));
                Some(Answer::Unsatisfiable(positions.collect()))
            }
            solver::Answer::Unknown(_) => Some(Answer::GivenUp),
        }
    }

    /// The value of an input in the last model, given those of the earlier nodes.
    pub(crate) fn input(&self, circuit: &Circuit, node: usize, nodes: &[bool]) -> bool {
        self.value(circuit, node, nodes) != 0
    }

    fn value(&self, circuit: &Circuit, node: usize, nodes: &[bool]) -> i64 {
        let sum = |sum: &Linear| {
            let part =
                |(own, k): (&usize, &i64)| self.value(circuit, *own, nodes).saturating_mul(*k);
            sum.factors.iter().map(part).fold(sum.constant, i64::saturating_add)
        };
        match circuit.meaning(node) {
            None | Some(Meaning::Unknown) => self.inputs.get(&node).copied().unwrap_or(0),
            Some(Meaning::Choice(wire, a, b)) => sum(if wire.value(nodes) { a } else { b }),
            Some(Meaning::Bound(bounded)) => i64::from(sum(bounded) <= 0),
        }
    }

    fn send(&mut self, circuit: &Circuit, wires: &[Wire]) {
        let mut pending = Vec::from_iter(wires.iter().map(|wire| wire.node()));
        let mut definitions = String::new();
        let mut sent = BTreeSet::from([0]);
        self.inputs.clear();
        while let Some(node) = pending.pop() {
            if !sent.insert(node) {
                continue;
            }

            let (sort, value) = match (circuit.operands(node), circuit.meaning(node)) {
                (Some(operands), _) => {
                    pending.extend(operands.iter().map(|wire| wire.node()));
                    let operands = Vec::from_iter(operands.iter().copied().map(literal));
                    ("Bool", Some(format!("(and {})", operands.join(" "))))
                }
                (None, None) => ("Bool", None),
                (None, Some(Meaning::Unknown)) => ("Int", None),
                (None, Some(Meaning::Choice(wire, a, b))) => {
                    pending.extend(a.factors.keys().chain(b.factors.keys()).chain([&wire.node()]));
                    ("Int", Some(format!("(ite {} {} {})", literal(*wire), sum(a), sum(b))))
                }
                (None, Some(Meaning::Bound(bounded))) => {
                    pending.extend(bounded.factors.keys());
                    ("Bool", Some(format!("(<= {} 0)", sum(bounded))))
                }
            };

            self.solver.send(&format!("(declare-fun n{node} () {sort})"));
            match value {
                Some(value) => definitions += &format!("(assert (= n{node} {value}))\n"),
                None => _ = self.inputs.insert(node, 0),
            }
        }
        self.solver.send(&definitions);
    }
}

fn borrowed(names: &[String]) -> Vec<&str> {
    names.iter().map(String::as_str).collect()
}

fn literal(wire: Wire) -> String {
    let node = wire.node();
    if wire.is_negated() { format!("(not n{node})") } else { format!("n{node}") }
}

fn sum(sum: &Linear) -> String {
    let numeral = |k: i64| if k < 0 { format!("(- {})", k.unsigned_abs()) } else { k.to_string() };
    let parts = sum.factors.iter().map(|(node, k)| format!(" (* {} n{node})", numeral(*k)));
    format!("(+ 0 {}{})", numeral(sum.constant), String::from_iter(parts))
}
