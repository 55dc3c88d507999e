//! Counts of the processes that pass two tests, on different parts of their state.
//!
//! Example: Fast Paxos needs that two thirds have the decided value from a late ballot,
//! `3 * s.count(|q| s[j].ballot <= s[q].ballot && s[i].decision.is(&s[q].value)) > 2 * s.n()`.

use super::operand::{Form, Operand, Root};
use super::relation::{equal, less};
use super::{Generator, Kind, Placed, core};
use crate::term::{I, J, Node, Term};

/// The most conjunctions. The dearest are the first to go.
const MAX_CONJUNCTIONS: usize = 400;
/// What a conjunction costs besides its tests.
const COST: u32 = 24;

/// A test of a process q.
struct Test<'a> {
    field: &'a Operand,
    term: Term,
    word: String,
    cost: u32,
}

impl Generator {
    pub(super) fn conjunctions(&mut self, Placed { of_q, both, .. }: &Placed) {
        // The fields of processes with stored ids would crowd out those of q itself.
        let is_own = |field: &&Operand| field.term.count(&|it| it.is(&Node::Index)) == 1;
        let fields = of_q.iter().filter(|field| field.root == Root::State).filter(is_own);
        let tests: Vec<Test<'_>> = fields.flat_map(|field| self.tests_of(field, both)).collect();

        let mut pairs = vec![];
        for (position, a) in tests.iter().enumerate() {
            for b in tests[position + 1..].iter().filter(|b| b.field.term != a.field.term) {
                // A clause about j alone has its mirror image.
                let is_about = |process| [a, b].iter().any(|test| test.term.mentions(&process));
                if is_about(I) || !is_about(J) {
                    pairs.push((a, b));
                }
            }
        }
        pairs.sort_by_key(|(a, b)| a.cost + b.cost);
        pairs.truncate(MAX_CONJUNCTIONS);

        for (a, b) in pairs {
            for threshold in self.thresholds.clone() {
                let word = format!("quorum_with_{}_and_{}", a.word, b.word);
                let cost = core(COST + a.cost + b.cost);
                let term = threshold.of_processes(&a.term.and(&b.term));
                self.claim(Kind::Count, term, word, &[a.field, b.field], cost);
            }
        }
    }

    fn tests_of<'a>(&self, field: &'a Operand, subjects: &[Operand]) -> Vec<Test<'a>> {
        let name = &field.name;
        let mut tests = vec![];
        for (_, term, [no, yes]) in self.conditions(field) {
            tests.push(Test { field, term: term.clone(), word: yes, cost: 1 });
            tests.push(Test { field, term: term.negated(), word: no, cost: 3 });
        }

        let is_subject = |subject: &&Operand| {
            self.are_comparable(field, subject)
                && !matches!(subject.root, Root::Initial | Root::Computed)
                && subject.form != Form::Test
        };
        for subject in subjects.iter().filter(is_subject) {
            let cost = u32::from(subject.name != *name && subject.root != Root::Variable);
            let term = equal(field, subject, &self.sorts);
            tests.push(Test { field, term, word: format!("same_{name}"), cost });

            if self.order_cost(&field.sort, 0) == core(0) {
                let term = less(field, subject, &self.sorts).negated();
                tests.push(Test { field, term, word: format!("late_{name}"), cost });
            }
        }
        tests
    }
}
