//! Processes that are computed from their numbers.
//!
//! Worked example: `∀k. 0 < k ≤ n ⇒ φ(pid(k))` speaks of every process if
//! `index_of(pid(k)) = k − 1`. To see that for q, the engine needs the instance
//! `k := index_of(q) + 1`, a term that no formula contains.

use super::model::Inverse;
use super::plan::normal;
use crate::clause::Clauses;
use crate::term::linear::linear;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};

/// The name of the injective function from processes to their numbers.
const INDEX: &str = "index_of";

/// What the clauses say about numbers of processes. It only guides the search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Numbering {
    /// The clauses that define a process by its number, each with that process. With inverses,
    /// also those that define other results: each of their instances makes numbers and processes.
    pub computed: Vec<(usize, Term)>,
    /// Those of their equations that give the number as an argument.
    pub inverses: Vec<Inverse>,
}

impl Numbering {
    pub(crate) fn new(terms: &Terms, clauses: &Clauses) -> Numbering {
        let mut numbering = Numbering::default();
        let is_index = |fun: &Fun| terms.symbol(*fun).arguments == [Sort::Process];
        if let Some(index) = terms.find(INDEX).filter(is_index) {
            for (k, clause) in clauses.list.iter().enumerate() {
                numbering.read(terms, index, k, clause.matrix);
            }
        }
        if !numbering.inverses.is_empty() {
            for (k, clause) in clauses.list.iter().enumerate() {
                let defined = numbering.defined(terms, clause.matrix);
                numbering.computed.extend(defined.map(|term| (k, term)));
            }
        }
        numbering
    }

    /// What a clause about an aggregate defines: the next state, or else the latest aggregate.
    fn defined(&self, terms: &Terms, matrix: Term) -> Option<Term> {
        let mut primed = None;
        let mut aggregate = None;
        let mut pending = vec![matrix];
        while let Some(term) = pending.pop() {
            if let TermNode::App(fun, arguments) = terms.node(term)
                && !arguments.is_empty()
            {
                match terms.symbol(*fun).role {
                    Role::Primed => primed = primed.max(Some((*fun, term))),
                    Role::Aggregate if self.inverses.iter().all(|inverse| inverse.of != *fun) => {
                        aggregate = aggregate.max(Some((*fun, term)))
                    }
                    // The coordinator of another phase, in the law of the rotation.
                    Role::Given
                        if terms.sort(term) == Sort::Process
                            && terms.symbol(*fun).arguments == [Sort::Time]
                            && terms.facts(term).open =>
                    {
                        return Some(term);
                    }
                    _ => {}
                }
            }
            pending.extend(terms.children(term));
        }
        aggregate.map(|aggregate| primed.unwrap_or(aggregate).1)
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
        let TermNode::App(fun, ref arguments) = *terms.node(process) else { return };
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
            && let Some(position) = arguments.iter().position(|argument| *argument == only)
        {
            self.inverses.push(Inverse { index, of: fun, position, offset: -constant });
        }
    }

    /// The numbers from which the clauses would compute a process, unless they compute it anyway.
    pub(crate) fn numbers_of(&self, terms: &mut Terms, process: Term) -> Vec<Term> {
        let mut numbers = vec![];
        if let TermNode::App(fun, arguments) = terms.node(process)
            && !arguments.is_empty()
            && matches!(terms.symbol(*fun).role, Role::Given | Role::Aggregate)
        {
            return numbers;
        }
        for &Inverse { index, offset, .. } in &self.inverses {
            let parts = [terms.app(index, &[process]), terms.int(offset)];
            let sum = terms.add(parts);
            numbers.push(normal(terms, sum));
        }
        numbers
    }
}
