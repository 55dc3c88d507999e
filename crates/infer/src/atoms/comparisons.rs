//! The atoms that the types of the operands suggest.
//!
//! | atom | example |
//! |---|---|
//! | a test | `s[i].vote.is_some()`, `s[i].votes.contains_key(&k)` |
//! | a comparison | `s[j].decision.is(&s[i].x)`, `s[i].ts < Some(s.phase())`, `s[j].log.starts_with(&s[i].applied)` |
//! | a common prefix | `s[i].log.get(..s[i].commit) == s[j].log.get(..s[i].commit)` |
//! | a threshold | `2 * s.count(\|q\| s[i].ts < s[q].ts) > s.n()`, also over inputs |
//! | a number of values | `s.image(\|q\| s[q].vote.clone()).len() <= s.parameters().k` |
//! | an origin | `s.exists(\|q\| s[i].x == s.initially(q).x)` |
//! | unanimity | `s.forall_pairs(\|q, r\| s[q].x == s[r].x)` |
//! | a distance | `s[i].x <= s[j].x + s[j].width`, `s.kernel().len() + s.round() <= s.n()` |

use super::operand::{Form, Operand, Root};
use super::relation::{equal, if_present, included, less};
use super::sorts::Inclusion;
use super::vocabulary::kernel_size;
use super::{Cost, Generator, Kind, Placed, core, distinct, extended, placed};
use crate::term::{BODY, I, J, K, M, NEW, Node, Q, S, Term};
use crate::term::{forall_pairs, number, over_processes, path, some};
use heardof_core::Sort;
use heardof_core::ir::Op;

impl Generator {
    /// The atoms without quantifiers.
    pub(super) fn relations(&mut self, placed: &Placed) {
        self.relate(&placed.both);
    }

    pub(super) fn relations_of_three(&mut self, Placed { operands, both, .. }: &Placed) {
        let of_m = placed(operands, &[[M, I], [M, M], [M, J], [I, M], [J, M]]);
        let of_m = of_m.into_iter().filter(|operand| operand.mentions(&M));
        self.relate(&distinct(both.iter().cloned().chain(of_m)));
    }

    /// The atoms about all processes, some of them, or enough.
    pub(super) fn quantifiers(&mut self, Placed { of_q, subjects, .. }: &Placed) {
        for a in of_q {
            self.unanimity(a);
            subjects.iter().for_each(|b| self.quantified(a, b));
        }
    }

    /// The atoms about the sizes and prefixes of collections, and about distances.
    pub(super) fn wholes(&mut self, Placed { operands, both, subjects, .. }: &Placed) {
        let mut of_i = subjects.clone();
        of_i.retain(|it| !it.mentions(&J) || it.mentions(&I));
        for operand in operands.iter().filter(|operand| operand.root == Root::State) {
            self.of_collection(operand, &of_i);
            self.distances(operand, both);
        }
        self.kernel(both);
    }

    fn relate(&mut self, operands: &[Operand]) {
        operands.iter().for_each(|operand| self.tests(operand));
        for (position, a) in operands.iter().enumerate() {
            operands[position + 1..].iter().for_each(|b| self.comparisons(a, b));
        }
        self.contents(operands);
    }

    /// The conditions on one operand, each with its kind and its words.
    pub(super) fn conditions(&self, a: &Operand) -> Vec<(Kind, Term, [String; 2])> {
        let Operand { term, name, .. } = a;
        let is = |value: Term| term.equals(&if a.is_optional() { some(&value) } else { value });
        let words = |word: &str| [format!("{name}_not_{word}"), format!("{name}_{word}")];

        let mut found = vec![];
        if a.is_optional() || a.binder.is_some() {
            let term = if a.is_optional() { term.get("is_some") } else { term.clone() };
            found.push((Kind::Presence, term, [format!("no_{name}"), name.clone()]));
        }
        match &a.sort {
            _ if a.binder.is_some() || a.root == Root::Variable => {}
            Sort::Bool if !a.is_optional() => {
                found.push((Kind::Test, term.clone(), [format!("not_{name}"), name.clone()]))
            }
            _ if a.root == Root::Computed => {}
            Sort::Bool if a.form == Form::Optional => {
                found.extend(["true", "false"].map(|it| (Kind::Test, is(path(it)), words(it))))
            }
            sort if self.sorts.is_number(sort) && a.form != Form::Borrowed => {
                found.push((Kind::Test, is(number(0)), words("zero")))
            }
            _ => {}
        }
        found
    }
    pub(super) fn tests(&mut self, a: &Operand) {
        for (kind, term, words) in self.conditions(a) {
            let cost = if kind == Kind::Test && a.sort != Sort::Bool { 12 } else { 10 };
            self.add(kind, term, words, &[a], [core(cost); 2]);
        }
    }

    pub(super) fn are_comparable(&self, a: &Operand, b: &Operand) -> bool {
        let is_value = |operand: &Operand| operand.form != Form::Test && operand.sort != Sort::Unit;
        // Two flags are related by clauses. Truth values are compared where they are passed on.
        let are_flags = a.sort == Sort::Bool
            && !a.is_optional()
            && !b.is_optional()
            && a.term.field_name() != b.term.field_name();
        let are_computed = a.root == Root::Computed && b.root == Root::Computed;
        let are_akin = a.dimension.zip(b.dimension).is_none_or(|(a, b)| a.is_akin(b));
        a.sort == b.sort && are_akin && is_value(a) && is_value(b) && !are_flags && !are_computed
    }
    /// The cost of an order. That of a type parameter only breaks ties in most algorithms.
    pub(super) fn order_cost(&self, sort: &Sort, cost: u32) -> Cost {
        let is_tie_break = self.sorts.is_generic(sort) && !self.sorts.is_number(sort);
        let cost = if *sort == Sort::Pid { cost + 2 } else { cost };
        (if is_tie_break { extended(cost + 4) } else { core(cost) })
            .filter(|_| self.sorts.is_ordered(sort))
    }

    pub(super) fn comparisons(&mut self, a: &Operand, b: &Operand) {
        if !self.are_comparable(a, b) {
            return;
        }

        let is_one_process = [I, J].iter().any(|it| !a.mentions(it) && !b.mentions(it));
        let is_change =
            b.name == format!("initial_{}", a.name) || a.name == format!("new_{}", b.name);
        let words = match (&a.name, &b.name) {
            (a, b) if a == b => [format!("different_{a}"), format!("same_{a}")],
            (a, b) if a == "process" => [format!("not_{b}"), b.clone()],
            (a, _) if is_one_process && is_change => {
                ["changed", "unchanged"].map(|it| format!("{}_{it}", a.trim_start_matches("new_")))
            }
            (a, b) if is_one_process => [format!("{a}_is_not_{b}"), format!("{a}_is_{b}")],
            (a, b) => [format!("{a}_differs_from_{b}"), format!("{a}_agrees_with_{b}")],
        };
        let is_case =
            [a, b].iter().any(|operand| matches!(operand.root, Root::Global | Root::Variable))
                || a.name == b.name && self.sorts.is_copy(&a.sort);
        // Numbers that advance in large steps skip most values, which explains nothing.
        let is_offset = |it: &&Operand| {
            it.root == Root::Computed && it.dimension.is_some_and(|it| it.has_constants)
        };
        let differ = core(if is_case { 12 } else { 17 }).filter(|_| ![a, b].iter().any(is_offset));
        self.add(Kind::Test, equal(a, b, &self.sorts), words, &[a, b], [differ, core(11)]);
        for (a, b) in [(a, b), (b, a)] {
            let (small, large) = (&a.name, &b.name);
            if let Some(cost) = self.order_cost(&a.sort, 11) {
                let words = [format!("{large}_at_most_{small}"), format!("{small}_below_{large}")];
                let term = less(a, b, &self.sorts);
                self.add(Kind::Comparison, term, words, &[a, b], [Some(cost); 2]);
            }
            if let Some(inclusion) = self.sorts.inclusion(&a.sort) {
                let words = ["not_within", "within"].map(|it| format!("{small}_{it}_{large}"));
                let term = included(a, b, inclusion);
                self.add(Kind::Test, term, words, &[a, b], [core(20), core(11)]);
            }
        }
    }

    /// The atoms about all processes q, or enough of them, that mention no other process.
    pub(super) fn unanimity(&mut self, a: &Operand) {
        let (name, cost) = (&a.name, if a.root == Root::Initial { core(15) } else { extended(16) });
        for (_, test, [no, yes]) in self.conditions(a) {
            for (test, word, opposite) in [(test.clone(), &yes, &no), (test.negated(), &no, &yes)] {
                let words = [format!("some_{opposite}"), format!("all_{word}")];
                self.add(Kind::Test, over_processes("forall", &test), words, &[a], [cost, None]);
                self.counts(&test, word, &[a], core(19));
            }
        }
        if a.form == Form::Plain && !a.mentions(&J) && !a.mentions(&K) {
            let other = Term::Variable("r");
            let term = forall_pairs(&Q, &other, &equal(a, &a.replace(&Q, &other), &self.sorts));
            let words = [format!("{name}_not_unanimous"), format!("{name}_unanimous")];
            self.add(Kind::Test, term, words, &[a], [core(12), None]);
        }
    }

    pub(super) fn counts(&mut self, test: &Term, word: &str, of: &[&Operand], cost: Cost) {
        // A count of inputs never changes, so it can also be a premise.
        let (kind, negation) = match of[0].root {
            Root::Initial => (Kind::Test, cost),
            _ => (Kind::Count, cost.and_then(|(cost, _)| extended(cost + 8))),
        };
        for threshold in self.thresholds.clone() {
            let words = [format!("no_quorum_with_{word}"), format!("quorum_with_{word}")];
            self.add(kind, threshold.of_processes(test), words, of, [negation, cost]);
        }
    }

    /// The atoms that relate `b` to the operand `a` of some processes q, or of enough of them.
    pub(super) fn quantified(&mut self, a: &Operand, b: &Operand) {
        if !self.are_comparable(a, b) {
            return;
        }

        let name = &a.name;
        let same = equal(a, b, &self.sorts);
        let later = less(b, a, &self.sorts);
        let at_least = less(a, b, &self.sorts).negated();
        let inclusion = self.sorts.inclusion(&a.sort);

        let word =
            if a.name == b.name { format!("same_{name}") } else { format!("{name}_at_{}", b.name) };
        self.counts(&same, &word, &[a, b], core(19));
        if self.sorts.is_ordered(&a.sort) && b.root != Root::Global {
            self.counts(&later, &format!("later_{name}"), &[a, b], self.order_cost(&a.sort, 19));
            let word = format!("{name}_at_least_{}", b.name);
            self.counts(&at_least, &word, &[a, b], self.order_cost(&a.sort, 20));
        }
        if let Some(inclusion) = inclusion {
            let word = format!("{name}_above_{}", b.name);
            self.counts(&included(b, a, inclusion), &word, &[a, b], core(19));
        }
        if b.root != Root::State || a.name == b.name {
            return;
        }

        let (origin, cost) = match a.root {
            // Where messages can be altered, it takes a counting argument to trace a value to an
            // input. Of two truth values, unanimity says the same.
            Root::Initial if self.is_benign && a.sort != Sort::Bool => ("inputs", core(12)),
            Root::Initial => ("inputs", extended(16)),
            _ => (&a.name[..], extended(18)),
        };
        let mut origins = vec![("from", same)];
        if self.sorts.is_number(&a.sort) {
            origins.extend([("below", at_least), ("above", later.negated())]);
        }
        origins.extend(inclusion.map(|inclusion| ("within_one_of", included(b, a, inclusion))));
        for (word, test) in origins {
            let word = format!("{}_{word}_{origin}", b.name);
            self.claim(Kind::Comparison, over_processes("exists", &test), word, &[a, b], cost);
        }
        if let Some(inclusion @ (Inclusion::Lattice | Inclusion::Subset)) = inclusion
            && (a.form, a.root) == (Form::Plain, Root::Initial)
        {
            let all = path(format!("all_{name}"));
            let term = included(b, &Operand { term: all.clone(), ..a.clone() }, inclusion);
            let word = format!("{}_from_inputs", b.name);
            let join = over_processes("join", &a.term.get("clone"));
            let atom = self.claim(Kind::Comparison, term, word, &[a, b], core(10));
            atom.definition = Some(join.with("is_some_and", &all, &BODY));
        }
    }

    /// That a set of processes is a quorum, or that two sequences agree up to some length.
    pub(super) fn of_collection(&mut self, collection: &Operand, numbers: &[Operand]) {
        let (a, b, name) = (collection.at(&I, &J), collection.at(&J, &I), &collection.name);
        if a.form != Form::Plain {
            return;
        }
        if a.has_processes() {
            for threshold in self.thresholds.clone() {
                self.enough(&a, threshold.of_number(a.term.get("len")));
            }
        }
        let is_length =
            |it: &&Operand| it.is_nat() && matches!(it.root, Root::State | Root::Variable);
        for length in numbers.iter().filter(is_length).filter(|_| a.sort.as_sequence().is_some()) {
            let end = if length.term == K { K.plus(&number(1)) } else { length.term.clone() };
            let prefix = |it: &Operand| it.term.method("get", &[&Node::Range.of(&[&end])]);
            let words =
                ["differs", "agrees"].map(|word| format!("{name}_{word}_up_to_{}", length.name));
            let term = prefix(&a).equals(&prefix(&b));
            self.add(Kind::Test, term, words, &[&a, length], [extended(18), core(13)]);
        }
    }

    /// Adds the test that a set of processes is a quorum.
    pub(super) fn enough(&mut self, voters: &Operand, test: Term) {
        let words = ["few", "enough"].map(|word| format!("{word}_{}", voters.name));
        self.add(Kind::Count, test, words, &[voters], [core(18), core(16)]);
    }

    fn distances(&mut self, operand: &Operand, numbers: &[Operand]) {
        let (a, b) = (operand.at(&I, &J), operand.at(&J, &I));
        if !self.sorts.is_number(&a.sort) || !self.sorts.is_copy(&a.sort) || a.term == b.term {
            return;
        }
        let is_distance = |d: &&Operand| {
            d.sort == a.sort && d.form == Form::Plain && d.name != a.name && !d.mentions(&I)
        };
        let one = Operand::new(number(1), "one", a.sort.clone(), Root::Global);
        let stored = numbers.iter().filter(|d| matches!(d.root, Root::State | Root::Global));
        for distance in stored.filter(is_distance).chain([&one]) {
            let term = if_present(&[&a, &b], |it| it[0].at_most(&it[1].plus(&distance.term)));
            let word = format!("{}_apart_at_most_{}", a.name, distance.name);
            self.claim(Kind::Comparison, term, word, &[&a, distance], extended(14));
        }
    }

    /// Compares the number of processes that some process has missed with other numbers.
    fn kernel(&mut self, numbers: &[Operand]) {
        let kernel = kernel_size();
        let all = S.get("n");
        let excluded = [kernel.replace(&S, &NEW), kernel.clone(), all.clone()];
        let is_number = |a: &&Operand| a.is_nat() && !a.mentions(&J) && !excluded.contains(&a.term);

        let has_kernel = numbers.iter().any(|operand| operand.term == kernel);
        for a in numbers.iter().filter(is_number).filter(|_| has_kernel) {
            for (op, word) in [(Op::Le, "at_least"), (Op::Ge, "at_most")] {
                let word = format!("{word}_{}_crashed", a.name);
                let term = kernel.plus(&a.term).op(op, &all);
                self.claim(Kind::Comparison, term, word, &[a], core(14));
            }
        }
    }
}
