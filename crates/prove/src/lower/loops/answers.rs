//! Remembers the answers of long validity tests. One command lowers an algorithm many times, with
//! other invariants, and each time asks the same about its loops.
//!
//! Example: `x(i) ≤ y` of one lowering and `x(i2) ≤ y` of the next are the same question.

use crate::term::{Fun, Sort, Term, TermNode, Terms, Var};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

/// A thread forgets all answers once it has so many.
const MAX_ANSWERS: usize = 1024;

thread_local! {
    static ANSWERS: RefCell<BTreeMap<Question, bool>> = const { RefCell::new(BTreeMap::new()) };
}

/// A formula up to the names of its symbols and variables, with all else that a test depends on.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Question {
    max_work: u32,
    /// In the order of their numbers, which is the order in which a test splits cases.
    terms: Vec<(Head, Sort, Vec<usize>)>,
}

/// A term without its children.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Head {
    Operator(&'static str, i64),
    Symbol { number: usize, is_identity: bool },
    Variables(&'static str, Vec<(usize, Sort)>),
}

impl Question {
    /// Each theory has its own values of `max_work`.
    pub(super) fn new(terms: &Terms, formula: Term, identities: &[Fun], max_work: u32) -> Question {
        let mut parts = BTreeSet::new();
        let mut pending = vec![formula];
        while let Some(t) = pending.pop() {
            if parts.insert(t) {
                pending.extend(terms.children(t));
            }
        }
        let parts = Vec::from_iter(parts);

        let mut symbols = BTreeMap::new();
        let mut variables = BTreeMap::new();
        let mut named = |kind, own: &[Var]| {
            let each =
                own.iter().map(|it| (number(&mut variables, it.0), terms.variable_sort(*it)));
            Head::Variables(kind, each.collect())
        };
        let describe = |t: &Term| {
            let head = match terms.node(*t) {
                TermNode::App(symbol, _) => Head::Symbol {
                    number: number(&mut symbols, symbol.0),
                    is_identity: identities.contains(symbol),
                },
                TermNode::Var(variable) => named("variable", &[*variable]),
                TermNode::Forall(bound, _) => named("forall", bound),
                TermNode::Exists(bound, _) => named("exists", bound),
                TermNode::Comprehension(variable, _) => named("set", &[*variable]),
                TermNode::Bool(truth) => Head::Operator("truth", (*truth).into()),
                TermNode::Int(k) => Head::Operator("integer", *k),
                TermNode::Mul(factor, _) => Head::Operator("*", *factor),
                TermNode::Not(_) => Head::Operator("not", 0),
                TermNode::And(_) => Head::Operator("and", 0),
                TermNode::Or(_) => Head::Operator("or", 0),
                TermNode::Add(_) => Head::Operator("+", 0),
                TermNode::Eq(..) => Head::Operator("=", 0),
                TermNode::Le(..) => Head::Operator("<=", 0),
                TermNode::Lt(..) => Head::Operator("<", 0),
                TermNode::Ite(..) => Head::Operator("if", 0),
                TermNode::Member(..) => Head::Operator("in", 0),
                TermNode::Card(_) => Head::Operator("size", 0),
            };
            let position = |child| parts.partition_point(|part| *part < child);
            (head, terms.sort(*t), terms.children(*t).into_iter().map(position).collect())
        };
        Question { max_work, terms: parts.iter().map(describe).collect() }
    }

    pub(super) fn recall(&self) -> Option<bool> {
        ANSWERS.with_borrow(|answers| answers.get(self).copied())
    }

    pub(super) fn remember(self, answer: bool) {
        ANSWERS.with_borrow_mut(|answers| {
            if answers.len() == MAX_ANSWERS {
                answers.clear();
            }
            answers.insert(self, answer);
        });
    }
}

/// Numbers names in the order in which they occur.
fn number(known: &mut BTreeMap<u32, usize>, name: u32) -> usize {
    let next = known.len();
    *known.entry(name).or_insert(next)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::term::Role;

    #[test]
    fn an_answer_is_recalled_only_for_a_renamed_formula() {
        // `a < b ∨ x ≤ y + k`, after some unrelated symbols.
        let question = |unrelated: usize, [x, y]: [usize; 2], k| {
            let mut terms = Terms::new();
            let mut numbers = vec![];
            for _ in 0..unrelated + 3 {
                let symbol = terms.declare("a", &[], Sort::Int, Role::Given);
                numbers.insert(0, terms.constant(symbol));
            }
            let k = terms.int(k);
            let sum = terms.add([numbers[y], k]);
            let cases = [terms.lt(numbers[0], numbers[1]), terms.le(numbers[x], sum)];
            let formula = terms.or(cases);
            Question::new(&terms, formula, &[], 1)
        };

        question(0, [1, 0], 1).remember(true);
        assert_eq!(question(5, [1, 0], 1).recall(), Some(true));
        for (sides, k) in [([0, 1], 1), ([2, 0], 1), ([1, 0], -1)] {
            assert_eq!(question(0, sides, k).recall(), None);
        }
    }
}
