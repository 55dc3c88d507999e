//! Counts of the processes that pass two tests, on different parts of their state.
//!
//! Example: Fast Paxos needs that two thirds have the decided value from a late ballot,
//! `3 * s.count(|q| s[j].ballot <= s[q].ballot && s[i].decision.is(&s[q].value)) > 2 * s.n()`.

use super::operand::{Form, Operand, Root};
use super::relation::{Texts, equal, less, negated};
use super::{Generator, Kind, core};
use crate::rust::mentions;
use heardof_lean::LeanSort;

/// The most conjunctions. The dearest are the first to go.
const MAX_CONJUNCTIONS: usize = 400;
/// What a conjunction costs besides its tests.
const COST: u32 = 24;

/// A test of a process q.
struct Test<'a> {
    field: &'a Operand,
    texts: Texts,
    word: String,
    cost: u32,
}

impl Generator {
    /// `of_q` are the operands of the counted process, and `subjects` what they are compared with.
    pub(super) fn conjunctions(&mut self, of_q: &[Operand], subjects: &[Operand]) {
        // The fields of processes with stored ids would crowd out those of q itself.
        let is_own = |field: &&Operand| field.text.matches("s[").count() == 1;
        let fields = of_q.iter().filter(|field| field.root == Root::State).filter(is_own);
        let tests: Vec<Test<'_>> =
            fields.flat_map(|field| self.tests_of(field, subjects)).collect();

        let mut pairs = vec![];
        for (position, a) in tests.iter().enumerate() {
            for b in tests[position + 1..].iter().filter(|b| b.field.text != a.field.text) {
                // A clause about j alone has its mirror image.
                let is_about =
                    |process| [a, b].iter().any(|test| mentions(&test.texts[1], process));
                if is_about("i") || !is_about("j") {
                    pairs.push((a, b));
                }
            }
        }
        pairs.lean_sort_by_key(|(a, b)| a.cost + b.cost);
        pairs.truncate(MAX_CONJUNCTIONS);

        for (a, b) in pairs {
            let fails = format!("{} || {}", a.texts[0], b.texts[0]);
            let passes = format!("{} && {}", a.texts[1], b.texts[1]);
            let both = [fails, passes];
            for threshold in self.thresholds.clone() {
                let words = [String::new(), format!("quorum_with_{}_and_{}", a.word, b.word)];
                let costs = [None, core(COST + a.cost + b.cost)];
                let texts = threshold.of_processes(&both);
                self.add(Kind::Count, texts, words, &[a.field, b.field], costs);
            }
        }
    }

    fn tests_of<'a>(&self, field: &'a Operand, subjects: &[Operand]) -> Vec<Test<'a>> {
        let name = &field.name;
        let mut tests = vec![];
        for (_, texts, [no, yes]) in self.conditions(field) {
            tests.push(Test { field, texts: texts.clone(), word: yes, cost: 1 });
            tests.push(Test { field, texts: negated(texts), word: no, cost: 3 });
        }

        let is_subject = |subject: &&Operand| {
            self.are_comparable(field, subject)
                && !matches!(subject.root, Root::Initial | Root::Computed)
                && subject.form != Form::Test
        };
        for subject in subjects.iter().filter(is_subject) {
            let cost = u32::from(subject.name != *name && subject.root != Root::Variable);
            let texts = equal(field, subject, &self.sorts);
            tests.push(Test { field, texts, word: format!("same_{name}"), cost });

            if self.order_cost(&field.sort, 0) == core(0) {
                let texts = negated(less(field, subject, &self.sorts));
                tests.push(Test { field, texts, word: format!("late_{name}"), cost });
            }
        }
        tests
    }
}
