//! Sums over processes or numbers, as pairs of symbols: `total(a) = Σ_k summand(a, k)`.
//!
//! An ordinary hypothesis defines the summand, so clauses and certificates need no further binder.
//! Finite models have no tables for the two symbols: they compute them.
//!
//! Worked example: the stake that process i hears is `sum(i)`, with the definition
//! `∀i, j. sum_term(i, j) = if j ∈ HO(i) then stake(j) else 0`.

use super::{Fun, Role, Sort, Term, TermNode, Terms, Var};

/// A sum with finitely many summands other than 0.
#[derive(Clone, Debug)]
pub struct Sum {
    /// A function of the parameters.
    pub total: Fun,
    /// A function of the parameters and the key.
    pub summand: Fun,
    /// The parameters, and then the key.
    pub variables: Vec<Var>,
    /// The value of the summand at these variables.
    pub body: Term,
    /// A finite set of keys, outside of which the body is 0. It depends on the parameters.
    pub support: Term,
    /// The hypothesis that equates summand and body.
    pub definition: Term,
}

impl Sum {
    /// The variable over which it sums.
    pub fn key(&self) -> Var {
        *self.variables.last().expect("a sum has a key")
    }

    /// The other variables.
    pub fn parameters(&self) -> &[Var] {
        &self.variables[..self.variables.len() - 1]
    }
}

impl Terms {
    /// Declares the sum of `body` over the last of `variables`, which no other formula may use. The
    /// body must be 0 unless `guard` holds, and `guard` must hold of finitely many keys.
    ///
    /// # Panics
    /// If there is no variable, or the last one has a sort without sets.
    pub fn declare_sum(&mut self, variables: &[Var], guard: Term, body: Term, sort: Sort) -> Sum {
        let (key, parameters) = variables.split_last().expect("a sum has a key");
        let sorts: Vec<Sort> = variables.iter().map(|v| self.variable_sort(*v)).collect();
        let total = self.declare("sum", &sorts[..parameters.len()], sort, Role::Aggregate);
        let name = format!("{}_term", self.symbol(total).name);
        let summand = self.declare(&name, &sorts, sort, Role::Aggregate);

        let arguments: Vec<Term> = variables.iter().map(|v| self.var(*v)).collect();
        let applied = self.app(summand, &arguments);
        let equation = self.eq(applied, body);
        let definition = self.forall(variables, equation);
        let support = self.comprehension(*key, guard);

        let sum = Sum { total, summand, variables: variables.to_vec(), body, support, definition };
        self.sums.push(sum.clone());
        sum
    }

    /// All sums, in the order of their declaration.
    pub fn sums(&self) -> &[Sum] {
        &self.sums
    }

    /// The sum of which `fun` is the total or the summand.
    pub fn sum(&self, fun: Fun) -> Option<&Sum> {
        self.sums.iter().find(|sum| sum.total == fun || sum.summand == fun)
    }

    /// The sum whose total `term` applies.
    pub fn as_total(&self, term: Term) -> Option<&Sum> {
        let (table, row) = self.row(term);
        let TermNode::App(fun, _) = table.nodes[row] else { return None };
        self.sum(fun).filter(|sum| sum.total == fun)
    }

    /// Whether the form of a sum shows that every summand is 0 or 1.
    pub fn is_count(&self, sum: &Sum) -> bool {
        let TermNode::Ite(_, a, b) = *self.node(sum.body) else { return false };
        [a, b].iter().all(|branch| matches!(self.node(*branch), TermNode::Int(0 | 1)))
    }

    /// Whether `formula` is the definition of a summand.
    pub(crate) fn defines_summand(&self, formula: Term) -> bool {
        self.sums.iter().any(|sum| sum.definition == formula)
    }
}
