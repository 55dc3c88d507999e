//! Processes that are computed from their numbers.
//!
//! Worked example: `∀k. 0 < k ≤ n ⇒ φ(pid(k))` speaks of every process if
//! `index_of(pid(k)) = k − 1`. To see that for q, the engine needs the instance
//! `k := index_of(q) + 1`, a term that no formula contains.

use super::plan::normal;
use crate::clause::Clauses;
use crate::term::linear::linear;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};

/// The name of the injective function from processes to their numbers.
const INDEX: &str = "index_of";

/// What the clauses say about numbers of processes. It only guides the search.
#[derive(Clone, Debug, Default)]
pub struct Numbering {
    /// The clauses that define a process by its number, each with that process.
    pub computed: Vec<(usize, Term)>,
    /// Each c of an equation `index_of(f(..)) + c = k` with a variable k.
    offsets: Vec<i64>,
}

impl Numbering {
    pub fn new(terms: &Terms, clauses: &Clauses) -> Numbering {
        let mut numbering = Numbering::default();
        let is_index = |fun: &Fun| terms.symbol(*fun).arguments == [Sort::Process];
        if let Some(index) = terms.find(INDEX).filter(is_index) {
            for (k, clause) in clauses.list.iter().enumerate() {
                numbering.read(terms, index, k, clause.matrix);
            }
        }
        numbering
    }

    fn read(&mut self, terms: &Terms, index: Fun, clause: usize, formula: Term) {
        let indexed = |number: Term| match terms.node(number) {
            TermNode::App(fun, arguments) if *fun == index => Some(arguments[0]),
            _ => None,
        };
        let (process, number) = match *terms.node(formula) {
            TermNode::Or(ref parts) => {
                return parts.iter().for_each(|part| self.read(terms, index, clause, *part));
            }
            TermNode::Eq(a, b) => match (indexed(a), indexed(b)) {
                (Some(process), None) => (process, b),
                (None, Some(process)) => (process, a),
                _ => return,
            },
            _ => return,
        };
        let TermNode::App(fun, _) = *terms.node(process) else { return };
        let symbol = terms.symbol(fun);
        let is_step = symbol.role == Role::Given && symbol.arguments == [Sort::Process];
        if symbol.role != Role::Aggregate && !is_step {
            return;
        }

        self.computed.push((clause, process));
        let (mut summands, constant) = linear(terms, number);
        if let Some((only, 1)) = summands.pop_first()
            && summands.is_empty()
            && matches!(terms.node(only), TermNode::Var(_))
            && !self.offsets.contains(&-constant)
        {
            self.offsets.push(-constant);
        }
    }

    /// The numbers from which the clauses would compute a process, unless they compute it anyway.
    pub fn numbers_of(&self, terms: &mut Terms, process: Term) -> Vec<Term> {
        let mut numbers = vec![];
        if let TermNode::App(fun, arguments) = terms.node(process)
            && !arguments.is_empty()
            && matches!(terms.symbol(*fun).role, Role::Given | Role::Aggregate)
        {
            return numbers;
        }
        for &offset in &self.offsets {
            let index = terms.find(INDEX).expect("an equation with it gave the offset");
            let parts = [terms.app(index, &[process]), terms.int(offset)];
            let sum = terms.add(parts);
            numbers.push(normal(terms, sum));
        }
        numbers
    }
}
