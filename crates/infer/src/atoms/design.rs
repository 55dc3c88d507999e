//! The atoms for the design of a system, with clients and servers, old messages and timers.
//!
//! Besides the tests and comparisons of all passes, and those of `messages`, `bounds` and `laws`:
//!
//! | atom | example |
//! |---|---|
//! | a key that `init` names | `s[i].data.contains_key(&1)` |
//! | a relation has only j | `s.forall(\|q\| q == j \|\| !s[i].granted.contains(&q))` |
//! | i has the largest number | `s.forall(\|q\| s[q].epoch <= s[i].epoch)` |
//! | a quorum that stores the id of i | `2 * s.count(\|q\| s[q].leader == Some(i) && s[i].timer <= s[q].timer) > s.n()` |
//! | a majority of a role | `2 * s.count(\|q\| is_server(q) && s[q].done) > servers` |
//! | a later event | `s.exists(\|q\| (0..s[q].events.len()).any(\|l\| is_write(q, l) && s[i].time < time(q, l)))` |

use super::bounds::Constants;
use super::operand::{BODY, Form, Operand, Root};
use super::relation::{Test, call, equal, less, negated};
use super::threshold::Threshold;
use super::{Generator, Kind, Tier, core, drop_deepest, usage};
use crate::histories::History;
use crate::rust::{mentions, rename};
use crate::survey::Survey;
use heardof_core::Sort;
use heardof_core::typed::{Node, Typed};
use std::collections::BTreeSet;

/// The largest key that an atom names. The small systems have no larger ones.
const MAX_NAMED_KEY: u64 = 2;

/// The process that has an operand, and the one that is its key.
const PAIRS: [[&str; 2]; 4] = [["i", "j"], ["i", "i"], ["j", "i"], ["j", "j"]];

impl Generator {
    pub(super) fn design(
        &mut self,
        typed: &Typed,
        survey: &mut Survey<'_>,
        operands: &mut Vec<Operand>,
    ) {
        // "At most one" is a claim, and no quorum.
        self.thresholds.retain(|threshold| !threshold.is_two());
        let histories = History::all(&typed.source);
        let constants = Constants::of(typed, &self.sorts).for_scale(survey.scale());
        let is_event = |operand: &Operand| {
            let mut records =
                typed.source.fields.iter().filter(|it| it.ghost && it.sort.as_sequence().is_some());
            records.any(|field| reads(operand, field.name))
        };

        // A ghost sequence records events. Their positions mean nothing, also to another process.
        operands.retain(|it| !is_event(it) || mentions(&it.text, "k"));
        operands.retain(|it| histories.iter().all(|history| !reads(it, &history.field)));
        // Only a tuple of numbers and ids, such as a ballot, says more than its parts.
        let is_rank =
            |sort: &Sort| matches!(sort, Sort::Nat | Sort::Word(_) | Sort::Phase | Sort::Pid);
        operands.retain(|it| !matches!(&it.sort, Sort::Tuple(parts) if !parts.iter().all(is_rank)));
        // The equality of a struct with collections is many conditions, and few are needed.
        let is_collection = |sort: &Sort| matches!(sort, Sort::Set(_) | Sort::Map(..));
        operands.retain(|it| {
            it.is_optional()
                || it.sort.as_btree().is_some()
                || !matches!(it.sort, Sort::Struct(..))
                || !it.sort.any(&is_collection)
        });

        let statistics = usage::statistics(typed);
        operands.retain(|it| statistics.iter().all(|field| !reads(it, field)));
        let idle = usage::take_idle(survey, &self.sorts, operands);
        drop_deepest(operands);
        usage::measure(survey, operands, "true");
        operands.extend(self.named_keys(typed, operands));
        let is_size = |it: &mut Operand| it.root == Root::Global && it.text.contains(".count(");
        let sizes = Vec::from_iter(operands.extract_if(.., is_size));

        let mut both = placed(operands, &PAIRS);
        both.retain(|it| !is_event(it) || !it.text.contains("s[j]"));
        let mut of_q = placed(operands, &[["q", "i"]]);
        of_q.retain(|it| matches!(it.root, Root::State | Root::Initial) && mentions(&it.text, "q"));
        let deadlines = constants.outlasting(&[&of_q[..], &placed(&idle, &[["q", "i"]])].concat());

        // Of local time, only the distances to the own clock have a meaning.
        let times = Vec::from_iter(both.extract_if(.., |it| constants.is_local_time(&it.sort)));
        both.retain(|it| {
            times.iter().all(|time| !it.text.starts_with(&format!("{} == ", time.text)))
        });
        of_q.retain(|it| !constants.is_local_time(&it.sort));
        // A clause about two processes has its mirror image, unless it has an event.
        let has_events = both.iter().any(is_event);
        let mut subjects = both.clone();
        subjects.retain(|it| has_events || !it.text.contains("s[j]") && it.text != "j");

        self.relations(&both);
        placed(&idle, &PAIRS).iter().for_each(|operand| self.tests(operand));
        self.bounds(&constants, &[&both[..], &times].concat(), &deadlines);
        self.sums(survey, &constants, &subjects, &both);

        for operand in operands.iter().filter(|operand| operand.root == Root::State) {
            self.of_collection(operand, &subjects);
            if operand.form == Form::Test && operand.text.contains('$') {
                self.only_for_j(&operand.at("i", "j"), 15);
            }
        }
        histories.iter().for_each(|history| self.messages(survey, &constants, history, &both));
        self.events(&of_q, &subjects);

        of_q.retain(|operand| !is_event(operand));
        of_q.iter().for_each(|number| self.maximum(number));
        let tests = self.quorums(deadlines, &of_q, &subjects);
        self.majorities_of_roles(&tests, &sizes, operands);
        self.atoms
            .retain(|atom| atom.costs.iter().flatten().any(|(_, tier)| *tier < Tier::Extended));
    }

    fn named_keys(&self, typed: &Typed, operands: &[Operand]) -> Vec<Operand> {
        let mut largest = 0;
        for body in typed.reachable([&typed.init]) {
            body.walk(&mut |e| {
                if let Node::Nat(key) = e.node
                    && typed.sort(&e.ty).as_ref() == self.sorts.key()
                {
                    largest = largest.max(key.min(MAX_NAMED_KEY));
                }
            });
        }

        let mut found = vec![];
        for flag in operands
            .iter()
            .filter(|it| it.sort == Sort::Bool && mentions(&it.text, "k") && largest > 0)
        {
            let Operand { name, root, .. } = flag;
            let text = &if flag.is_optional() {
                format!("{}.unwrap_or(false)", flag.text)
            } else {
                flag.text.clone()
            };
            for key in (0..=largest).map(|key| key.to_string()) {
                found.push(Operand::test(
                    rename(text, "k", &key),
                    format!("{name}_at_{key}"),
                    *root,
                ));
            }
        }
        found
    }

    /// That a test holds for no other process than j. This saves clauses a third process.
    pub(super) fn only_for_j(&mut self, test: &Operand, cost: u32) {
        let text = format!("s.forall(|q| q == j || !{})", rename(&test.text, "j", "q"));
        let words = [String::new(), format!("unique_{}", test.name)];
        self.add(Kind::Comparison, call(text), words, &[test], [None, core(cost)]);
    }

    /// That i has the largest value of a number of q. This also saves clauses a third process.
    fn maximum(&mut self, number: &Operand) {
        let has_key = ["i", "k"].iter().any(|key| mentions(&number.text, key));
        if number.root != Root::State || number.dimension.is_none() || has_key {
            return;
        }

        let own = Operand { text: rename(&number.text, "q", "i"), ..number.clone() };
        let [at_most, _] = less(&own, number, &self.sorts);
        let words = [String::new(), format!("largest_{}", number.name)];
        let texts = call(format!("s.forall(|q| {at_most})"));
        self.add(Kind::Comparison, texts, words, &[number], [None, core(22)]);
    }

    /// That some collection has an entry of a certain variant, with a part at or above an operand.
    fn events(&mut self, of_q: &[Operand], subjects: &[Operand]) {
        for collection in of_q {
            let Some(binder) = collection.binder.as_ref().filter(|it| !it.contains("is_none_or"))
            else {
                continue;
            };
            let is_part = |it: &&Operand| {
                it.sort != Sort::Bool
                    && it.name.starts_with(&collection.name)
                    && mentions(&it.text, "k")
            };
            let entry =
                collection.text.replace(".contains_key(", ".get(").replace(".is_some()", "");
            let is_variant = |it: &&Operand| {
                it.form == Form::Test && it.binder.is_none() && it.text.starts_with(&entry)
            };

            for variant in of_q.iter().filter(is_variant) {
                for part in of_q.iter().filter(is_part) {
                    self.event(binder, variant, part, subjects);
                }
            }
        }
    }

    fn event(&mut self, binder: &str, variant: &Operand, part: &Operand, subjects: &[Operand]) {
        let own = |text: &str| rename(text, "k", "l");
        let part = Operand { text: own(&part.text), ..part.clone() };
        for test in self.comparisons_of(&part, subjects) {
            let body = format!("{} && {}", own(&variant.text), test.texts[1]);
            let any = own(binder).replace(".all(", ".any(").replace(BODY, &body);
            let words = [String::new(), format!("some_{}_with_{}", variant.name, test.word)];
            self.add(
                Kind::Comparison,
                call(format!("s.exists(|q| {any})")),
                words,
                &[&part],
                [None, core(23)],
            );
        }
    }

    /// That a scalar of q is at, above, or at least at each of the subjects.
    fn comparisons_of(&self, a: &Operand, subjects: &[Operand]) -> Vec<Test> {
        let mut tests = vec![];
        for b in subjects.iter().filter(|b| b.root != Root::Computed && self.are_comparable(a, b)) {
            let test =
                |texts, relation| Test { texts, word: format!("{}_{relation}_{}", a.name, b.name) };
            tests.push(test(equal(a, b, &self.sorts), "at"));
            if a.sort != Sort::Pid && self.sorts.is_ordered(&a.sort) {
                tests.push(test(less(b, a, &self.sorts), "above"));
                tests.push(test(negated(less(a, b, &self.sorts)), "at_least"));
            }
        }
        tests
    }

    /// Counts the processes that pass a test, and returns these tests.
    fn quorums(&mut self, mut timers: Vec<Test>, of_q: &[Operand], of_i: &[Operand]) -> Vec<Test> {
        let mut simple = vec![];
        let mut links = vec![];

        for a in of_q.iter().filter(|a| !matches!(a.sort, Sort::Tuple(_))) {
            if a.root == Root::Initial {
                self.unanimity(a);
            }
            for (_, texts, [_, word]) in self.conditions(a) {
                self.counts(&texts, &word, &[a], 19, Tier::Core);
            }
            for b in of_i.iter().filter(|b| b.root != Root::Computed) {
                if self.are_comparable(a, b) && a.sort != Sort::Bool {
                    self.quantified(a, b);
                }
            }

            simple.extend(
                self.conditions(a).into_iter().map(|(_, texts, [_, word])| Test { texts, word }),
            );
            simple.extend(self.comparisons_of(a, of_i));
            if a.sort == Sort::Pid {
                let id = Operand::new("i", "process", Sort::Pid, Root::Variable);
                links.push((a, Test { texts: equal(a, &id, &self.sorts), word: a.name.clone() }));
            } else if self.sorts.is_number(&a.sort) {
                timers.extend(self.comparisons_of(a, of_i));
            }
        }

        for (id, link) in links {
            for test in timers.iter().map(|timer| link.and(timer)) {
                self.counts(&test.texts, &test.word, &[id], 22, Tier::Core);
                simple.push(test);
            }
        }
        simple
    }

    fn majorities_of_roles(&mut self, tests: &[Test], sizes: &[Operand], operands: &[Operand]) {
        let has = |text: String| operands.iter().any(|operand| operand.text == text);
        for size in sizes {
            let Some((roles, role)) = size.text.split_once(".count(") else { continue };
            if has(format!("{roles}.only({role}")) {
                continue;
            }

            let is_member = |it: &&Operand| {
                it.form == Form::Test && it.text.contains(role) && it.text.contains('@')
            };
            let Some(member) = operands.iter().find(is_member) else { continue };
            let member = Test { texts: call(member.at("q", "q").text), word: String::new() };
            let majority = Threshold::majority_of(&size.text);
            for voters in operands.iter().filter(|it| it.root == Root::State && it.has_processes())
            {
                let voters = voters.at("i", "j");
                let texts = match voters.is_optional() {
                    true => call(voters.is_some_and(&majority.of_number("e.len()".into())[1])),
                    false => majority.of_number(format!("{}.len()", voters.text)),
                };
                let words = ["few", "enough"].map(|word| format!("{word}_{}", voters.name));
                self.add(Kind::Count, texts, words, &[&voters], [core(18), core(16)]);
            }

            for test in tests {
                let texts = majority.of_processes(&member.and(test).texts);
                let words = [String::new(), format!("majority_with_{}", test.word)];
                // One set is easier for the prover than a set for each process.
                let cost = if mentions(&texts[1], "i") { 36 } else { 32 };
                self.add(Kind::Count, texts, words, &[size], [None, core(cost)]);
            }
        }
    }
}

/// Whether an operand is this field of a state, or a part of it.
fn reads(operand: &Operand, field: &str) -> bool {
    mentions(&operand.text.replace("].", "] "), field)
}

/// The operands for each of these pairs of processes, without repetitions.
fn placed(operands: &[Operand], pairs: &[[&str; 2]]) -> Vec<Operand> {
    let mut seen = BTreeSet::new();
    let all = pairs.iter().flat_map(|[own, other]| operands.iter().map(|it| it.at(own, other)));
    all.filter(|operand| seen.insert(operand.text.clone())).collect()
}
