//! An incremental SAT solver for questions about a circuit. A gate becomes clauses when a question
//! first depends on it.
//!
//! Example: `solve(circuit, &[a, !b])` asks for inputs that make `a` true and `b` false.

use super::circuit::{Circuit, Wire};
use batsat::{Callbacks, ClauseKind, Lit, Solver, SolverInterface, SolverOpts, Var, lbool};

/// The conflicts after which a question is given up.
const MAX_CONFLICTS: u64 = 20_000;

pub(super) enum Answer {
    Satisfiable,
    /// With the positions of assumptions that suffice for it.
    Unsatisfiable(Vec<usize>),
    GivenUp,
}

/// Counts the conflicts of the current question.
#[derive(Default)]
struct Conflicts(u64);

impl Callbacks for Conflicts {
    fn on_start(&mut self) {
        self.0 = 0;
    }
    fn on_new_clause(&mut self, _: &[Lit], kind: ClauseKind) {
        self.0 += u64::from(matches!(kind, ClauseKind::Learnt));
    }
    fn stop(&self) -> bool {
        self.0 >= MAX_CONFLICTS
    }
}

pub(super) struct Sat {
    solver: Solver<Conflicts>,
    /// By node.
    variables: Vec<Option<Var>>,
}

impl Sat {
    pub(crate) fn new() -> Sat {
        let options = SolverOpts { min_learnts_lim: 4000, ..SolverOpts::default() };
        let mut solver = Solver::new(options, Conflicts::default());
        let never = solver.new_var_default();
        solver.add_clause_reuse(&mut vec![Lit::new(never, false)]);
        Sat { solver, variables: vec![Some(never)] }
    }

    /// The work so far, which does not depend on the machine.
    pub(crate) fn propagations(&self) -> u64 {
        self.solver.num_propagations()
    }

    pub(crate) fn solve(&mut self, circuit: &Circuit, assumptions: &[Wire]) -> Answer {
        self.variables.resize(circuit.len(), None);
        let literals: Vec<Lit> =
            assumptions.iter().map(|wire| self.encode(circuit, *wire)).collect();
        let answer = self.solver.solve_limited(&literals);
        if answer == lbool::TRUE {
            Answer::Satisfiable
        } else if answer == lbool::FALSE {
            let is_needed = |k: &usize| self.solver.unsat_core_contains_lit(!literals[*k]);
            Answer::Unsatisfiable((0..literals.len()).filter(is_needed).collect())
        } else {
            Answer::GivenUp
        }
    }

    /// The value of an input in the last satisfying assignment. One that no question depends on is
    /// false.
    pub(crate) fn input(&self, node: usize) -> bool {
        let Some(Some(variable)) = self.variables.get(node) else { return false };
        self.solver.value_var(*variable) == lbool::TRUE
    }

    fn literal(&self, wire: Wire) -> Lit {
        let variable = self.variables[wire.node()].expect("operands are encoded before their gate");
        Lit::new(variable, !wire.is_negated())
    }

    /// Tseitin's encoding of the gates below a wire.
    fn encode(&mut self, circuit: &Circuit, wire: Wire) -> Lit {
        let mut pending = vec![wire.node()];
        while let Some(&node) = pending.last() {
            let (operands, depth) = (circuit.operands(node), pending.len());
            if self.variables[node].is_none() {
                let below = operands.into_iter().flatten().map(|wire| wire.node());
                pending.extend(below.filter(|node| self.variables[*node].is_none()));
                if pending.len() > depth {
                    continue;
                }
                let variable = self.solver.new_var_default();
                self.variables[node] = Some(variable);
                if let Some(operands) = operands {
                    self.define(Lit::new(variable, true), operands);
                }
            }
            pending.pop();
        }
        self.literal(wire)
    }

    fn define(&mut self, gate: Lit, operands: &[Wire]) {
        let mut all = vec![gate];
        for operand in operands {
            let operand = self.literal(*operand);
            self.solver.add_clause_reuse(&mut vec![!gate, operand]);
            all.push(!operand);
        }
        self.solver.add_clause_reuse(&mut all);
    }
}
